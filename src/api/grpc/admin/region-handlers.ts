// AdminService handler that lists regions with their nodes, replicas and placement settings.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { RaftStatus } from "../../../core/raft/status.js";
import type { cache } from "../../../gen/messages.js";
import type { NodeId } from "../../../model/ids.js";
import { followersOf, type Member } from "../../../model/shard-map.js";
import type { AdminService, StatusReport } from "../../../service/admin/admin-service.js";
import { type CallContext, unary } from "../unary.js";
import { asOfMessage, regionSettingsMessage } from "./admin-messages.js";

type Backend = {
  readonly admin: Pick<AdminService, "status">;
  readonly self: string;
  readonly raftStatus: () => RaftStatus;
};

export function regionHandlers(
  context: CallContext,
  { admin, self, raftStatus }: Backend,
): UntypedServiceImplementation {
  return {
    listRegions: unary<unknown, cache.v1.ListRegionsResponse.$Properties>(
      context,
      (_request, _deadline, reply) =>
        admin.status((status) => {
          const voters = new Set(raftStatus().membership.voters.map(({ id }) => id));
          reply.ok({
            settings: regionSettingsMessage(status.state.settings),
            regions: regionMessages(status, voters),
            asOf: asOfMessage(status.asOf, self),
          });
        }),
    ),
  };
}

function regionMessages(
  { state, reports }: StatusReport,
  voters: ReadonlySet<NodeId>,
): cache.v1.Region.$Properties[] {
  const { nodes, shards, settings } = state;
  const members = [...nodes.values()].filter((node) => node.state !== "GONE");
  const names = [...new Set(members.map(({ region }) => region))].sort(
    (a, b) => Number(b === settings.home) - Number(a === settings.home) || (a < b ? -1 : 1),
  );
  return names.map((name) => {
    const inRegion = members.filter(({ region }) => region === name);
    const ids = inRegion.map(({ id }) => id).sort();
    const isInRegion = (member: Member | undefined): boolean =>
      member !== undefined && ids.includes(member.node);
    // A replica on an unresponsive node does not count for its region.
    const isAvailable = (member: Member): boolean => isInRegion(member) && reports.has(member.node);
    return {
      name,
      nodes: ids,
      answering: ids.filter((id) => reports.has(id)),
      voters: ids.filter((id) => voters.has(id)),
      memoryBytes: inRegion
        .filter((node) => node.state === "ACTIVE")
        .reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
      primaries: shards.filter(({ primary }) => isInRegion(primary)).length,
      copies: shards.filter(({ inSync }) => inSync.some(isAvailable)).length,
      followers: shards.filter((shard) => followersOf(shard).some(isAvailable)).length,
    };
  });
}
