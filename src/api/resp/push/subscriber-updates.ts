// Sends this node's Pub/Sub subscriber counts to the other nodes, and grants them leases during
// which they may rely on those counts (PROTOCOL §16). Each peer has one update in flight. If that
// is lost, or either process restarts, the full state is resent.

import { appendTo } from "../../../base/maps.js";
import {
  bytes,
  counter,
  enumOf,
  flag,
  list,
  struct,
  text,
  type ValueOf,
} from "../../../base/schema.js";
import type { NodeId } from "../../../model/ids.js";
import type { ShardMap } from "../../../model/shard-map.js";
import type { Clock } from "../../../ports/clock.js";
import type { Timer, Timers } from "../../../ports/timers.js";
import { bytesOf } from "../../../redis/types/args.js";

export const channelKinds = ["channel", "pattern", "shard"] as const;
/** Channels, patterns and sharded channels have separate name spaces. */
export type ChannelKind = (typeof channelKinds)[number];

/** A name's subscriber counts by user. An empty user name has unrestricted access. */
const counts = list(struct({ user: text(), count: counter() }));
export type Counts = ValueOf<typeof counts>;

export const countsUpdate = struct({
  node: text<NodeId>(),
  incarnation: counter(),
  /** Whether this update replaces all earlier state. */
  isFirst: flag,
  rows: list(struct({ of: enumOf(channelKinds), name: bytes, counts })),
});
export type CountsUpdate = ValueOf<typeof countsUpdate>;

export const leaseRequest = struct({
  node: text<NodeId>(),
  /** Whether the sender lacks some names, and therefore asks for the full state instead. */
  isIncomplete: flag,
});
export type LeaseRequest = ValueOf<typeof leaseRequest>;

export type SubscriberUpdatesOptions = {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly map: () => ShardMap;
  /** The nodes that can be sent an update now. */
  readonly reachable: () => readonly NodeId[];
  readonly isConnected: (node: NodeId) => boolean;
  /** Resolves with whether the node has received it. */
  readonly send: (to: NodeId, update: CountsUpdate) => Promise<boolean>;
  readonly names: (kind: ChannelKind) => Iterable<string>;
  readonly counts: (kind: ChannelKind, name: string) => Counts;
};

/** The updates for one peer. */
type Outgoing = {
  /** The incarnations of both processes. */
  readonly pair: string;
  /** The version of each name's first unsent change, in ascending order. */
  readonly changed: Record<ChannelKind, Map<string, number>>;
  /** The peer has all changes up to this version; -1 until it has the initial state. */
  acked: number;
  isFirst: boolean;
  isInFlight: boolean;
};

type AckWait = {
  readonly version: number;
  readonly until: number;
  readonly done: (isAcked: boolean) => void;
};

/** The duration of a lease, from when it was requested. */
export const tableLeaseMs = 2500;
/** The grantor honors a lease for longer, in case the holder's clock is slow. */
const grantedMs = tableLeaseMs * 1.05;
/** A lease is refused after this long, so that the request does not time out. */
const grantWaitMs = 500;
/** The interval at which waits check their deadlines and connections. */
const waitCheckMs = 50;
/** The memory overhead per name. */
export const nameBytes = 200;
/** Longer names are not replicated. */
export const nameLengthMax = 64 * 1024;
const updateBytesMax = 256 * 1024;

export class SubscriberUpdates {
  readonly #options: SubscriberUpdatesOptions;
  readonly #outgoing = new Map<NodeId, Outgoing>();
  /** When each peer's lease ends. */
  readonly #leases = new Map<NodeId, number>();
  readonly #waits = new Map<NodeId, AckWait[]>();
  /** The number of changes so far. */
  #version = 0;
  #isScheduled = false;
  #timer: Timer | undefined;

  constructor(options: SubscriberUpdatesOptions) {
    this.#options = options;
  }

  changed(kind: ChannelKind, name: string): void {
    this.#version++;
    for (const { changed } of this.#outgoing.values()) {
      if (!changed[kind].has(name)) changed[kind].set(name, this.#version);
    }
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    process.nextTick(() => {
      this.#isScheduled = false;
      this.send();
    });
  }

  /** Resolves with whether the peer may rely on its table for {@link tableLeaseMs}. */
  async grantLease({ node, isIncomplete }: LeaseRequest): Promise<boolean> {
    if (isIncomplete) this.#outgoing.delete(node);
    if (!this.#outgoing.has(node)) return false;
    const now = this.#options.clock.now();
    // Later subscriptions wait for the peer, and the grant waits for the earlier ones.
    // ⚑ subscription-awaits-holders
    this.#leases.set(node, now + grantedMs);
    // ⚑ grant-awaits-updates
    const isCurrent = this.#isCurrent(node);
    return isCurrent || (await this.#awaitAck(node, now + grantWaitMs));
  }

  /**
   * Resolves when no peer relies on a table without the changes so far. Undefined if none does.
   * @param othersMs how long to wait for the peers that have no lease
   */
  awaitPropagation(othersMs: number): Promise<unknown> | undefined {
    const { clock, reachable, isConnected } = this.#options;
    const now = clock.now();
    const acks: Promise<boolean>[] = [];
    for (const node of othersMs > 0 ? reachable() : this.#leases.keys()) {
      const until = Math.max(this.#leases.get(node) ?? now, now + othersMs);
      if (until <= now) this.#leases.delete(node);
      else if (isConnected(node) && !this.#isCurrent(node)) acks.push(this.#awaitAck(node, until));
    }
    return acks.length > 0 ? Promise.all(acks) : undefined;
  }

  #isCurrent(node: NodeId): boolean {
    return this.#outgoing.get(node)?.acked === this.#version;
  }

  #awaitAck(node: NodeId, until: number): Promise<boolean> {
    return new Promise((done) => {
      appendTo(this.#waits, node, { version: this.#version, until, done });
      this.#scheduleCheck();
    });
  }

  #scheduleCheck(): void {
    this.#timer ??= this.#options.timers.after(waitCheckMs, () => {
      this.#timer = undefined;
      for (const node of this.#waits.keys()) this.#endWaits(node);
      if (this.#waits.size > 0) this.#scheduleCheck();
    });
  }

  #endWaits(node: NodeId): void {
    const { clock, isConnected } = this.#options;
    const acked = this.#outgoing.get(node)?.acked ?? -1;
    // A peer gives up its lease when it loses the connection, and cannot deliver until then.
    const now = isConnected(node) ? clock.now() : Number.POSITIVE_INFINITY;
    const remaining: AckWait[] = [];
    for (const wait of this.#waits.get(node) ?? []) {
      if (wait.version <= acked || wait.until <= now) wait.done(wait.version <= acked);
      else remaining.push(wait);
    }
    if (remaining.length > 0) this.#waits.set(node, remaining);
    else this.#waits.delete(node);
  }

  /** Sends the changes, and the full state to peers that have restarted or lost an update. */
  send(): void {
    const { self, map, reachable, names } = this.#options;
    const { nodes } = map();
    const incarnation = nodes.get(self)?.incarnation ?? 0;
    const peers = new Set(reachable());
    for (const node of this.#outgoing.keys()) if (!peers.has(node)) this.#outgoing.delete(node);
    for (const node of peers) {
      const pair = `${incarnation} ${nodes.get(node)?.incarnation}`;
      let outgoing = this.#outgoing.get(node);
      if (outgoing?.pair !== pair) {
        const all = (kind: ChannelKind): Map<string, number> =>
          new Map(Array.from(names(kind), (name) => [name, 0]));
        const changed = { channel: all("channel"), pattern: all("pattern"), shard: all("shard") };
        outgoing = { pair, changed, acked: -1, isFirst: true, isInFlight: false };
        this.#outgoing.set(node, outgoing);
      }
      this.#sendTo(node, outgoing, incarnation);
    }
  }

  #sendTo(node: NodeId, outgoing: Outgoing, incarnation: number): void {
    if (outgoing.isInFlight || outgoing.acked === this.#version) return;
    const { isFirst, changed } = outgoing;
    const update = {
      node: this.#options.self,
      incarnation,
      isFirst,
      rows: this.#takeRows(outgoing),
    };
    const unsent = channelKinds.flatMap((kind) => changed[kind].values().next().value ?? []);
    const version = Math.min(this.#version + 1, ...unsent) - 1;
    outgoing.isFirst = false;
    outgoing.isInFlight = true;
    void this.#options.send(node, update).then((hasArrived) => {
      if (this.#outgoing.get(node) !== outgoing) return;
      if (!hasArrived) {
        this.#outgoing.delete(node);
        return;
      }
      outgoing.isInFlight = false;
      outgoing.acked = version;
      this.#endWaits(node);
      this.#sendTo(node, outgoing, incarnation);
    });
  }

  #takeRows({ changed }: Outgoing): CountsUpdate["rows"] {
    const rows: CountsUpdate["rows"][number][] = [];
    let size = 0;
    for (const of of channelKinds) {
      for (const name of changed[of].keys()) {
        if (size > updateBytesMax) return rows;
        changed[of].delete(name);
        if (name.length > nameLengthMax) continue;
        size += nameBytes + name.length;
        rows.push({ of, name: bytesOf(name), counts: this.#options.counts(of, name) });
      }
    }
    return rows;
  }
}
