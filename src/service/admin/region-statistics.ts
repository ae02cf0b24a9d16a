// Aggregates per-region statistics: replica reads, replica staleness and cross-region traffic.

import { counter, message, optional, struct, type ValueOf } from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { NodeId } from "../../model/ids.js";
import { queryNodes } from "./query-nodes.js";

const nodeCounts = struct({
  copyReads: counter(),
  /** Undefined if there is no replica, or the staleness of one is unknown. */
  stalenessMs: optional(counter()),
  /** Replicas here whose primary is elsewhere. */
  copies: counter(),
  sentBytes: counter(),
});
export type RegionCounts = ValueOf<typeof nodeCounts>;
const regionRequest = message(struct({}));
const regionResponse = message(nodeCounts);

export type RegionRow = RegionCounts & { readonly region: string; readonly nodes: number };

/** The response timeout for other nodes. */
const responseTimeoutMs = 1000;

/** The counters of this node. */
export function regionCountsOf(node: NodeDriver): RegionCounts {
  const { nodes } = node.state;
  const localRegion = nodes.get(node.self)?.region;
  const { transport } = node.options.ports;
  let sentBytes = 0;
  for (const { id, region } of nodes.values()) {
    if (region !== localRegion) sentBytes += transport.sentBytesTo?.(id) ?? 0;
  }
  let [copies, oldest, unproven] = [0, 0, 0];
  for (const { shard, replica } of node.shardDrivers()) {
    if (replica.role() === "primary" || node.ages === undefined) continue;
    copies++;
    const proof = node.ages.proofOf(shard);
    if (proof === undefined) unproven++;
    else oldest = Math.max(oldest, Math.ceil(node.ages.ageOf(proof)));
  }
  const stalenessMs = copies === 0 || unproven > 0 ? undefined : oldest;
  return { copyReads: node.replicaReads, stalenessMs, copies, sentBytes };
}

export class RegionStatistics {
  readonly #node: NodeDriver;

  constructor(node: NodeDriver) {
    this.#node = node;
    node.calls.serve("regions", ({ reply }) => reply(regionResponse.encode(regionCountsOf(node))));
  }

  /** Queries all nodes. The result is empty in a single-region cluster. */
  query(deadline: Instant, respond: (rows: readonly RegionRow[]) => void): void {
    const { self, calls, options, state } = this.#node;
    const members = [...state.nodes.values()].filter((node) => node.state !== "GONE");
    const regions = new Map<NodeId, string>(members.map(({ id, region }) => [id, region]));
    if (new Set(regions.values()).size < 2) {
      respond([]);
      return;
    }
    const rows = new Map<string, RegionRow>();
    const onResponse = (id: NodeId, counts: RegionCounts): void => {
      const region = regions.get(id) ?? "";
      rows.set(region, sumOf(rows.get(region), { ...counts, region, nodes: 1 }));
    };
    onResponse(self, regionCountsOf(this.#node));
    const others = [...regions.keys()].filter((id) => id !== self);
    const call = {
      method: "regions",
      payload: regionRequest.encode({}),
      deadline: earlier(deadline, after(options.ports.clock.now(), responseTimeoutMs)),
      decode: regionResponse.decode,
    } as const;
    const sorted = (): RegionRow[] =>
      [...rows.values()].sort((a, b) => (a.region < b.region ? -1 : 1));
    queryNodes(calls, others, call, { onResponse, done: () => respond(sorted()) });
  }
}

function sumOf(a: RegionRow | undefined, b: RegionRow): RegionRow {
  if (a === undefined) return b;
  const measured = [a, b].filter(({ copies }) => copies > 0).map(({ stalenessMs }) => stalenessMs);
  const ages = measured.filter((ms) => ms !== undefined);
  return {
    region: a.region,
    nodes: a.nodes + b.nodes,
    copyReads: a.copyReads + b.copyReads,
    copies: a.copies + b.copies,
    sentBytes: a.sentBytes + b.sentBytes,
    stalenessMs: ages.length === 0 || ages.length < measured.length ? undefined : Math.max(...ages),
  };
}
