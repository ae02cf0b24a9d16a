// gRPC handlers of AdminService: translate requests for the admin service, and its results back.
// Status, node, namespace and voter methods are here; the other groups are in the adjacent files.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { Command } from "../../../core/control/commands/command.js";
import type { ControlState } from "../../../core/control/state/control-state.js";
import type { RaftStatus } from "../../../core/raft/status.js";
import type { cache } from "../../../gen/messages.js";
import type { AllowedNamespaces } from "../../../model/access.js";
import { CacheError } from "../../../model/cache-error.js";
import { isNodeId, type NodeId } from "../../../model/ids.js";
import type { ReloadReport } from "../../../platform/reload.js";
import type { AdminService } from "../../../service/admin/admin-service.js";
import type { ChangePropagation } from "../../../service/admin/change-propagation.js";
import type { ClusterAdmin } from "../../../service/admin/cluster-admin.js";
import { flagIfUnconfirmed } from "../../../service/admin/control-reader.js";
import type { HotKeyReports } from "../../../service/admin/hot-key-reports.js";
import type { NamespaceStatistics } from "../../../service/admin/namespace-statistics.js";
import type { Policies } from "../../../service/admin/policies.js";
import type { RegionStatistics } from "../../../service/admin/region-statistics.js";
import { acceptedRemoval } from "../../../service/admin/removal-loss.js";
import type { Resharding } from "../../../service/admin/resharding.js";
import type { ShardExports } from "../../../service/admin/shard-exports.js";
import type { ShardVerifications } from "../../../service/admin/shard-verification.js";
import type { MemoryReports } from "../../../service/memory/memory-reports.js";
import type { TokenUses } from "../../admission/token-uses.js";
import type { ItemInspector } from "../../resp/item-inspector.js";
import { requestError, throwUnimplemented } from "../request-fields.js";
import { nodeStateOf } from "../topology-messages.js";
import { type CallContext, unary } from "../unary.js";
import { type ChangeFields, changeHandler, respondWith } from "./admin-change.js";
import {
  asOfMessage,
  historyMessage,
  lossMessages,
  namespaceMessage,
  nodeStatuses,
  raftStatusMessage,
  shardStatusMessage,
  statusMessage,
} from "./admin-messages.js";
import { clusterHandlers } from "./cluster-handlers.js";
import { hotKeysHandlers } from "./hot-keys-handlers.js";
import { itemHandlers } from "./item-handlers.js";
import { memoryHandlers } from "./memory-handlers.js";
import { namespaceStatsHandlers } from "./namespace-stats-handlers.js";
import { policyHandlers } from "./policy-handlers.js";
import { regionHandlers } from "./region-handlers.js";
import { reshardingHandlers } from "./resharding-handlers.js";
import { userHandlers } from "./user-handlers.js";
import { verificationHandlers } from "./verification-handlers.js";

export type AdminBackend = {
  readonly admin: Pick<
    AdminService,
    | "change"
    | "changeVoters"
    | "createNamespace"
    | "emptyNamespace"
    | "failoverShard"
    | "lostVotes"
    | "propose"
    | "read"
    | "setNamespace"
    | "status"
    | "waitEffective"
  >;
  readonly resharding: Resharding;
  readonly verifications: ShardVerifications;
  readonly statistics: NamespaceStatistics;
  readonly regions: RegionStatistics;
  readonly hotKeys: HotKeyReports;
  readonly memory: MemoryReports;
  readonly cluster: ClusterAdmin;
  readonly policies: Policies;
  readonly users: ChangePropagation;
  readonly self: string;
  readonly raftStatus: () => RaftStatus;
  readonly state: () => ControlState;
};

/** Adds node-local operations to the cluster-wide ones. */
export type NodeBackend = AdminBackend & {
  readonly reload: () => ReloadReport;
  readonly inspector: ItemInspector;
  readonly exports: ShardExports;
  readonly tokenUses: Pick<TokenUses, "list">;
  /** Empty without a listener for standalone Redis clients. */
  readonly redisUrl: string;
  readonly rejections: (
    visible: AllowedNamespaces | undefined,
  ) => Promise<Readonly<Record<string, number>>>;
};

export function adminHandlers(
  context: CallContext,
  backend: NodeBackend,
): UntypedServiceImplementation {
  return {
    ...readHandlers(context, backend),
    ...changeHandlers(context, backend),
    ...voterHandlers(context, backend),
    ...reshardingHandlers(context, backend),
    ...verificationHandlers(context, backend),
    ...namespaceStatsHandlers(context, backend),
    ...hotKeysHandlers(context, backend),
    ...itemHandlers(context, backend),
    ...memoryHandlers(context, backend),
    ...clusterHandlers(context, backend),
    ...regionHandlers(context, backend),
    ...policyHandlers(context, backend),
    ...userHandlers(context, backend),
    reloadNode: unary<unknown, cache.v1.ReloadNodeResponse.$Properties>(context, (_1, _2, reply) =>
      respondWith(reply, () => {
        const { inEffect, needRestart } = backend.reload();
        return { inEffect: [...inEffect], needRestart: [...needRestart] };
      }),
    ),
  };
}

function readHandlers(context: CallContext, backend: NodeBackend): UntypedServiceImplementation {
  const { admin, cluster, self } = backend;
  /** Reads the current control state; without a leader, the last one that this node knows. */
  function read<Request, Response>(
    respond: (state: ControlState, request: Request) => Response,
  ): UntypedServiceImplementation[string] {
    return unary<Request, Response>(context, (request, deadline, reply) => {
      admin.read(deadline, (state, asOf) => {
        respondWith(reply, () => {
          try {
            return { ...respond(state, request), asOf: asOfMessage(asOf, self) };
          } catch (error) {
            throw error instanceof CacheError ? flagIfUnconfirmed(error, asOf) : error;
          }
        });
      });
    });
  }
  return {
    getStatus: unary<unknown, cache.v1.GetStatusResponse.$Properties>(
      context,
      (_1, _2, reply, caller) => {
        const rejections = backend.rejections(context.guard.view(caller, "see"));
        admin.status((status) => {
          const message = statusMessage(status, self, cluster.versionStatus());
          void rejections.then((counts) => {
            const redisRejections = Object.entries(counts).map(([reason, count]) => ({
              reason,
              count,
            }));
            reply.ok({ ...message, redisRejections, redisUrl: backend.redisUrl });
          });
        });
      },
    ),
    listNodes: unary<unknown, cache.v1.ListNodesResponse.$Properties>(context, (_1, _2, reply) =>
      admin.status((status) => {
        reply.ok({ nodes: nodeStatuses(status), asOf: asOfMessage(status.asOf, self) });
      }),
    ),
    listShards: read((state, request: cache.v1.ListShardsRequest) => ({
      shards: selectShards(state, request.ids).map((shard) => shardStatusMessage(shard, state)),
    })),
    getNamespace: read((state, request: cache.v1.GetNamespaceRequest) => {
      const record = state.namespaces.get(request.name);
      if (record !== undefined) return namespaceMessage(record);
      throw new CacheError(
        "UNKNOWN_NAMESPACE",
        `namespace "${request.name}" does not exist; see cachectl namespace list`,
      );
    }),
    listNamespaces: read((state) => ({
      namespaces: [...state.namespaces.values()].sort(byName).map(namespaceMessage),
    })),
    listHistory: read((state, request: cache.v1.ListHistoryRequest) => {
      const rows = state.history.filter((row) => row.index > request.afterIndex);
      return { rows: rows.slice(request.limit === 0 ? 0 : -request.limit).map(historyMessage) };
    }),
    listLosses: read((state) => ({ losses: lossMessages(state) })),
    raftStatus: unary<unknown, cache.v1.RaftStatusResponse.$Properties>(context, (_1, _2, reply) =>
      reply.ok({
        ...raftStatusMessage(backend.raftStatus(), self, backend.state()),
        lostVotes: [...backend.admin.lostVotes],
      }),
    ),
  };
}

function changeHandlers(context: CallContext, backend: AdminBackend): UntypedServiceImplementation {
  const { admin } = backend;
  const change = <Request extends ChangeFields>(
    work: Parameters<typeof changeHandler<Request>>[1],
  ) => changeHandler<Request>(context, work);
  return {
    setNodeState: change<cache.v1.SetNodeStateRequest>((request, options, respond) => {
      if (nodeStateOf(request.state) === "DRAINING") {
        const reason = request.reason === "" ? "operator" : request.reason;
        backend.resharding.drainNode({ node: request.node, reason }, options, respond);
        return;
      }
      const isRemoval = nodeStateOf(request.state) === "GONE";
      const details = { warning: "" };
      admin.propose(
        options,
        (result) => respond(result, details),
        (state) => {
          const command = nodeStateCommand(request, state);
          if (isRemoval) details.warning = acceptedRemoval(state, nodeName(request.node), options);
          return command;
        },
      );
    }),
    failoverShard: change<cache.v1.FailoverShardRequest>((request, options, respond) => {
      if (request.force) throwUnimplemented("force");
      const reason = request.reason === "" ? "operator" : request.reason;
      admin.failoverShard({ shard: request.shard, to: request.to, reason }, options, respond);
    }),
    createNamespace: change<cache.v1.CreateNamespaceRequest>((request, options, respond) => {
      admin.createNamespace(request, { ...options, dryRun: request.dryRun }, respond);
    }),
    setNamespace: change<cache.v1.SetNamespaceRequest>((request, options, respond) => {
      admin.setNamespace(request, { ...options, dryRun: request.dryRun }, respond);
    }),
    flushNamespace: change<cache.v1.FlushNamespaceRequest>(({ name }, ...rest) => {
      admin.emptyNamespace({ kind: "flush-namespace", name }, ...rest);
    }),
    recoverNamespace: change<cache.v1.RecoverNamespaceRequest>(({ name, locks }, ...rest) => {
      admin.change({ kind: "recover-namespace", name, locks }, ...rest);
    }),
    deleteNamespace: change<cache.v1.DeleteNamespaceRequest>(({ name }, ...rest) => {
      admin.emptyNamespace({ kind: "delete-namespace", name }, ...rest);
    }),
    waitEffective: unary<cache.v1.WaitEffectiveRequest, cache.v1.WaitEffectiveResponse.$Properties>(
      context,
      (request, deadline, reply) => {
        admin.waitEffective(request, deadline, ({ effective, version }) => {
          const text =
            `timed out waiting for settings version ${request.version}; ` +
            `version ${version} is in effect`;
          if (effective) reply.ok({ effectiveVersion: version });
          else reply.fail(new CacheError("DEADLINE_EXCEEDED", text));
        });
      },
    ),
  };
}

/** Handlers for Raft membership changes, which do not modify the control state. */
function voterHandlers(
  context: CallContext,
  { admin }: AdminBackend,
): UntypedServiceImplementation {
  return {
    changeVoters: unary<cache.v1.ChangeVotersRequest, cache.v1.ChangeVotersResponse.$Properties>(
      context,
      ({ add, remove, force, lead }, deadline, reply, { name: by }) => {
        const request = { add: add.map(nodeName), remove: remove.map(nodeName), force };
        const leader = lead === "" ? undefined : nodeName(lead);
        const respond = (error: CacheError | undefined): void => {
          if (error === undefined) reply.ok({});
          else reply.fail(error);
        };
        // Even an empty change would turn auto_voters off.
        if (add.length + remove.length === 0 && leader === undefined) respond(undefined);
        else admin.changeVoters({ ...request, lead: leader }, deadline, respond, by);
      },
    ),
  };
}

function nodeName(text: string): NodeId {
  if (isNodeId(text)) return text;
  throw requestError(`invalid node name "${text}": use 1–64 characters of [a-z0-9-]`);
}

/** @throws {CacheError} when the node cannot enter that state */
export function nodeStateCommand(
  request: Pick<cache.v1.SetNodeStateRequest, "node" | "state" | "reason">,
  current: ControlState,
): Command {
  const state = nodeStateOf(request.state);
  if (state === undefined || state === "FENCED") {
    throw requestError(`node state ${request.state} cannot be set; use ACTIVE, DRAINING or GONE`);
  }
  const record = isNodeId(request.node) ? current.nodes.get(request.node) : undefined;
  if (record === undefined)
    throw requestError(`node "${request.node}" does not exist; see cachectl status`, "NOT_FOUND");
  if (record.state === "FENCED" && state !== "GONE") {
    const hint = "it rejoins automatically once it is reachable";
    throw requestError(
      `node ${record.id} is fenced because the leader cannot reach it; ${hint}`,
      "CONFLICT",
    );
  }
  const reason = request.reason === "" ? "operator" : request.reason;
  const node = { node: record.id, incarnation: record.incarnation };
  return { kind: "set-node-state", node, state, resting: false, reason };
}

function selectShards(state: ControlState, ids: readonly number[]): ControlState["shards"] {
  if (ids.length === 0) return state.shards;
  return ids.map((id) => {
    const shard = state.shards[id];
    if (shard !== undefined) return shard;
    const range = `the cluster has shards 0 to ${state.shards.length - 1}`;
    throw requestError(`shard ${id} does not exist; ${range}`, "NOT_FOUND");
  });
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
