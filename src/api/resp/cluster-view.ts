// Presents the shard map as a Redis Cluster topology, for CLUSTER SLOTS, SHARDS, NODES and INFO.

import { createHash } from "node:crypto";
import { memberCount } from "../../core/control/state/registry.js";
import type { NodeId, ShardId, Slot } from "../../model/ids.js";
import type { Member, Shard, ShardMap } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import { errorReply, type Reply } from "../../protocol/resp/reply.js";
import type { Peers } from "./peers.js";

export type ClusterViewOptions = {
  readonly self: NodeId;
  readonly map: () => ShardMap;
  readonly peers: Pick<
    Peers,
    "addressOf" | "awaitAddresses" | "isIsolatedFrom" | "isReachable" | "suspectedNodes"
  >;
  /** Whether a primary serves the shard, as far as this node knows. */
  readonly isServed: (shard: ShardId) => boolean;
};

type NodeEndpoint = {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  readonly isFailed: boolean;
};
type Range = { readonly lo: Slot; readonly hi: Slot };

const cursorsMax = 16_384;
const everySlot = { lo: 0 as Slot, hi: (slotCount - 1) as Slot };
const notReady = errorReply("CLUSTERDOWN This node does not know the cluster yet");

/** A primary's slots. `nodes` lists the primary first, then nodes that replicate some of them. */
type NodeGroup = { readonly slots: Range[]; readonly nodes: readonly NodeEndpoint[] };

export class ClusterView {
  readonly #options: ClusterViewOptions;
  /** The slots of the current generation, and what they were computed from. */
  #snapshot:
    | { readonly map: ShardMap; readonly missed: string; readonly slots: string }
    | undefined;
  #generation = 0;
  /** The generation in which each recent cursor was returned. */
  readonly #cursors = new Map<number, number>();

  constructor(options: ClusterViewOptions) {
    this.#options = options;
  }

  get myId(): string {
    return idOf(this.#options.self);
  }

  /** Whether this node advertises itself as the shard's owner. */
  advertises(shard: ShardId): boolean {
    return this.#ownerOf(this.#options.map().shards[shard]?.primary) === this.#options.self;
  }

  /**
   * Increases when this node's slots change. Call this every tick, so that no change goes
   * unnoticed.
   */
  generation(): number {
    const { self, peers } = this.#options;
    const [map, missed] = [this.#options.map(), peers.suspectedNodes()];
    if (this.#snapshot?.map === map && this.#snapshot.missed === missed.join())
      return this.#generation;
    const owners = [undefined, self, ...missed];
    const slots = JSON.stringify(
      slotRanges(map.shards.filter(({ primary }) => owners.includes(primary?.node))),
    );
    if (slots !== this.#snapshot?.slots) this.#generation++;
    this.#snapshot = { map, missed: missed.join(), slots };
    return this.#generation;
  }

  /**
   * Records a page of a scan. Returns false if the node's slots have changed, so it may miss keys.
   */
  continuesScan(
    client: { readonly slotsGeneration: number },
    cursor: number,
    next: number,
  ): boolean {
    const generation = this.generation();
    const cursors = this.#cursors;
    if (client.slotsGeneration !== generation) return false;
    if ((cursors.get(cursor) ?? generation) !== generation) return false;
    cursors.delete(next);
    if (next !== 0) cursors.set(next, generation);
    for (const oldest of cursors.keys()) {
      if (cursors.size <= cursorsMax) break;
      cursors.delete(oldest);
    }
    return true;
  }

  /** The fewest in-sync backups among this node's primaries, which WAIT can count on. */
  minInSyncBackups(): number {
    const own = this.#options
      .map()
      .shards.filter(({ primary }) => primary?.node === this.#options.self);
    return own.length === 0
      ? 0
      : Math.max(0, Math.min(...own.map(({ inSync }) => inSync.length - 1)));
  }

  /** @param pinnedSlot the slot of a single-slot database */
  async slots(pinnedSlot?: Slot): Promise<Reply> {
    const groups = await this.#groups(pinnedSlot);
    // Clients would accept an empty list and not try another node.
    if (groups.length === 0) return notReady;
    return groups.flatMap(({ slots, nodes }) =>
      slots.map(
        ({ lo, hi }): Reply => [lo, hi, ...nodes.map(({ id, host, port }) => [host, port, id])],
      ),
    );
  }

  /** @param pinnedSlot as in {@link slots} */
  async shards(pinnedSlot?: Slot): Promise<Reply> {
    const groups = await this.#groups(pinnedSlot);
    if (groups.length === 0) return notReady;
    return groups.map(({ slots, nodes }): Reply => {
      const members = nodes.map(({ id, host, port, isFailed }, at): Reply => {
        const entries: [Reply, Reply][] = [
          ["id", id],
          ["port", port],
          ["ip", host],
          ["endpoint", host],
          ["role", at === 0 ? "master" : "replica"],
          ["replication-offset", 0],
          ["health", isFailed ? "fail" : "online"],
        ];
        return { kind: "map", entries };
      });
      const entries: [Reply, Reply][] = [
        ["slots", slots.flatMap(({ lo, hi }) => [lo, hi])],
        ["nodes", members],
      ];
      return { kind: "map", entries };
    });
  }

  /** The lines of CLUSTER NODES. @param pinnedSlot as in {@link slots} */
  async nodes(pinnedSlot?: Slot): Promise<Reply> {
    const groups = await this.#groups(pinnedSlot);
    const map = this.#options.map();
    const lines: string[] = [];
    for (const { id, state } of map.nodes.values()) {
      const endpoint = this.#endpointOf(id);
      if (endpoint === undefined || state === "GONE") continue;
      const group = groups.find(({ nodes }) => nodes.some((one) => one.id === endpoint.id));
      const primary = group?.nodes[0]?.id ?? endpoint.id;
      const isPrimary = primary === endpoint.id;
      const role = `${isPrimary ? "master" : "slave"}${endpoint.isFailed ? ",fail" : ""}`;
      const flags = id === this.#options.self ? `myself,${role}` : role;
      const link = endpoint.isFailed ? "disconnected" : "connected";
      const own = isPrimary ? (group?.slots ?? []) : [];
      const bus = `${endpoint.host}:${endpoint.port}@${endpoint.port}`;
      const ranges = own.map(({ lo, hi }) => (lo === hi ? `${lo}` : `${lo}-${hi}`));
      const args = [
        endpoint.id,
        bus,
        flags,
        isPrimary ? "-" : primary,
        0,
        0,
        map.mapVersion,
        link,
        ...ranges,
      ];
      lines.push(args.join(" "));
    }
    return { kind: "text", text: `${lines.join("\n")}\n` };
  }

  info(): Reply {
    const { shards, mapVersion } = this.#options.map();
    const served = shards.filter(({ id }) => this.#options.isServed(id));
    const slots = served.reduce((sum, { slots: { lo, hi } }) => sum + hi - lo + 1, 0);
    const owners = new Set(shards.map(({ primary }) => primary?.node));
    const fields = {
      cluster_enabled: 1,
      cluster_state: slots === slotCount ? "ok" : "fail",
      cluster_slots_assigned: shards.length === 0 ? 0 : slotCount,
      cluster_slots_ok: slots,
      cluster_slots_pfail: 0,
      cluster_slots_fail: slotCount - slots,
      cluster_known_nodes: memberCount(this.#options.map().nodes),
      cluster_size: owners.size,
      cluster_current_epoch: mapVersion,
      cluster_my_epoch: mapVersion,
    };
    const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
    return { kind: "text", text: lines.join("") };
  }

  /** All slots, grouped by owning node. */
  async #groups(pinnedSlot: Slot | undefined): Promise<NodeGroup[]> {
    const addresses = this.#options.peers.awaitAddresses();
    const [isIsolated] = await Promise.all([this.#isIsolated(), addresses]);
    const byOwner = new Map<NodeId, Shard[]>();
    for (const shard of this.#shards(pinnedSlot)) {
      const owner = this.#ownerOf(isIsolated ? this.#likelyPrimary(shard) : shard.primary);
      if (byOwner.get(owner)?.push(shard) === undefined) byOwner.set(owner, [shard]);
    }
    return [...byOwner].map(([owner, shards]) => {
      const holders = new Set(shards.flatMap(({ inSync }) => inSync.map(({ node }) => node)));
      // Clients expect one role per node, and some fail if a node has two.
      const replicas = [...holders].filter((node) => !byOwner.has(node));
      const nodes = [owner, ...replicas].flatMap((node) => this.#endpointOf(node) ?? []);
      return {
        slots: slotRanges(shards),
        nodes: nodes.filter((one, at) => at === 0 || !one.isFailed),
      };
    });
  }

  /** Whether this node has lost its lease and all its backups, which are probably taking over. */
  #isIsolated(): Promise<boolean> {
    const { self, peers, map } = this.#options;
    const own = map().shards.filter(({ primary }) => primary?.node === self);
    const holders = new Set(own.flatMap(({ inSync }) => inSync.map(({ node }) => node)));
    holders.delete(self);
    return peers.isIsolatedFrom([...holders]);
  }

  /**
   * An isolated node cannot learn of the failover, and would attract clients for as long as it is
   * isolated. If the backup has not taken over, it redirects them.
   */
  #likelyPrimary({ primary, inSync }: Shard): Member | undefined {
    const { self } = this.#options;
    if (primary?.node !== self) return primary;
    return inSync.find(({ node }) => node !== self) ?? primary;
  }

  /** For a single-slot database, that slot's shard is reported as serving every slot. */
  #shards(pinnedSlot: Slot | undefined): readonly Shard[] {
    const { shards, slotTable } = this.#options.map();
    if (pinnedSlot === undefined) return shards;
    const own = shards[slotTable[pinnedSlot] ?? -1];
    return own === undefined ? [] : [{ ...own, slots: everySlot }];
  }

  /** A node without a cluster port is reached through this node. */
  #ownerOf(primary: Member | undefined): NodeId {
    const { self, peers } = this.#options;
    return primary !== undefined && peers.addressOf(primary.node) !== undefined
      ? primary.node
      : self;
  }

  #endpointOf(node: NodeId): NodeEndpoint | undefined {
    const address = this.#options.peers.addressOf(node);
    if (address === undefined) return undefined;
    const colon = address.lastIndexOf(":");
    const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
    const { self, peers, map } = this.#options;
    const isFailed =
      node !== self && (!peers.isReachable(node) || map().nodes.get(node)?.state === "FENCED");
    return { id: idOf(node), isFailed, host, port: Number(address.slice(colon + 1)) };
  }
}

/** A stable Redis Cluster node id: 40 hexadecimal digits derived from the node's name. */
function idOf(node: NodeId): string {
  return createHash("sha1").update(node).digest("hex");
}

function slotRanges(shards: readonly Shard[]): Range[] {
  return mergeRanges(shards.map(({ slots }) => slots));
}

/** Sorts the ranges and merges adjacent ones. */
function mergeRanges(ranges: readonly Range[]): Range[] {
  const result: Range[] = [];
  for (const range of [...ranges].sort((a, b) => a.lo - b.lo)) {
    const last = result.at(-1);
    if (last !== undefined && last.hi + 1 === range.lo) {
      result[result.length - 1] = { lo: last.lo, hi: range.hi };
    } else result.push(range);
  }
  return result;
}
