// Replicates each node's subscriber counts to the other nodes (cluster version 4). A script runs on
// the primary of its keys and cannot wait for the network, yet its PUBLISH must count the
// subscribers. Each peer has one update in flight. If that is lost, or either process restarts, the
// full state is resent.

import {
  bytes,
  counter,
  enumOf,
  flag,
  list,
  struct,
  text,
  type ValueOf,
} from "../../../base/shape.js";
import { distantPast, type Instant, isSameInterval } from "../../../base/time.js";
import { matchesGlob } from "../../../model/glob.js";
import type { NodeId } from "../../../model/ids.js";
import type { ShardMap } from "../../../model/shard-map.js";
import { bytesOf, textOf } from "../../../redis/types/args.js";
import { PatternIndex } from "./pattern-index.js";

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

export type RemoteSubscribersOptions = {
  readonly self: NodeId;
  readonly map: () => ShardMap;
  /** The nodes that can be sent an update now. */
  readonly reachable: () => readonly NodeId[];
  /** Whether all nodes propagate a subscription to keyspace notifications before confirming it. */
  readonly confirmsSubscriptions: () => boolean;
  /** Resolves with whether the node has received it. */
  readonly send: (to: NodeId, update: CountsUpdate) => Promise<boolean>;
  readonly names: (kind: ChannelKind) => Iterable<string>;
  readonly counts: (kind: ChannelKind, name: string) => Counts;
};

/** The updates not yet sent to one peer. */
type Outgoing = {
  /** The incarnations of both processes. */
  readonly pair: string;
  readonly changed: Record<ChannelKind, Set<string>>;
  isFirst: boolean;
  inFlight: Promise<void> | undefined;
};

type Table = {
  readonly incarnation: number;
  readonly channel: Map<string, Counts>;
  readonly pattern: PatternIndex<Counts>;
  readonly shard: Map<string, Counts>;
  readonly eventNames: Set<string>;
  bytes: number;
};

/** The memory overhead per name. */
const nameBytes = 200;
const checkMs = 500;
const updateBytesMax = 256 * 1024;
/** The size limit of one node's name table. Further names are not counted. */
const tableBytesMax = 32 * 1024 * 1024;
/** Longer names are not replicated. */
const nameLengthMax = 64 * 1024;

/** A node asks for expiry reports by announcing this sharded channel, which no pattern matches. */
const expiryChannel = "\0holdfast:expired";

/** Whether a subscription may receive keyspace notifications. */
export function mayMatchEvents(kind: ChannelKind, name: string): boolean {
  const prefix = "__key";
  if (kind !== "pattern") return kind === "channel" && name.startsWith(prefix);
  const [literal = ""] = name.slice(0, prefix.length).split(/[*?[\\]/);
  return prefix.startsWith(literal);
}

export class RemoteSubscribers {
  /** The nodes that want reports of expired keys; see expiry-reports.ts. */
  readonly expiryRecipients = new Set<NodeId>();
  readonly #options: RemoteSubscribersOptions;
  readonly #outgoing = new Map<NodeId, Outgoing>();
  readonly #tables = new Map<NodeId, Table>();
  #checkedAt: Instant = distantPast;
  #isScheduled = false;
  /** The local names that may match keyspace notifications. */
  readonly #eventNames = new Set<string>();
  /** The result of {@link hasEventSubscribers}, for one shard map. */
  #events: { readonly map: ShardMap; readonly hasSubscribers: boolean } | undefined;

  constructor(options: RemoteSubscribersOptions) {
    this.#options = options;
  }

  /** Records a change in a name's local subscribers. */
  changed(kind: ChannelKind, name: string): void {
    this.#recordEventName(this.#eventNames, kind, name, () => this.#options.counts(kind, name));
    for (const { changed } of this.#outgoing.values()) changed[kind].add(name);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    process.nextTick(() => {
      this.#isScheduled = false;
      this.#send();
    });
  }

  /** Starts or ends the reports of expired keys to this node. */
  requestExpiries(isWanted: boolean): void {
    const { self } = this.#options;
    if (isWanted === this.expiryRecipients.has(self)) return;
    this.#setExpiryRecipient(self, isWanted);
    this.changed("shard", expiryChannel);
  }

  #setExpiryRecipient(node: NodeId, isWanted: boolean): void {
    if (isWanted) this.expiryRecipients.add(node);
    else this.expiryRecipients.delete(node);
  }

  #countsOf(kind: ChannelKind, name: string): Counts {
    if (kind !== "shard" || name !== expiryChannel) return this.#options.counts(kind, name);
    return this.expiryRecipients.has(this.#options.self) ? [{ user: "", count: 0 }] : [];
  }

  /** Whether any client in the cluster may be subscribed to keyspace notifications. */
  hasEventSubscribers(): boolean {
    const { self, confirmsSubscriptions } = this.#options;
    if (this.#eventNames.size > 0 || !confirmsSubscriptions()) return true;
    const map = this.#options.map();
    if (this.#events?.map === map) return this.#events.hasSubscribers;
    const hasSubscribers = [...map.nodes.values()].some(({ id, state, incarnation }) => {
      if (id === self || state === "GONE") return false;
      const table = this.#tables.get(id);
      return table?.incarnation !== incarnation || table.eventNames.size > 0;
    });
    this.#events = { map, hasSubscribers };
    return hasSubscribers;
  }

  /** Resolves when the reachable nodes know of all changes so far, or have failed to respond. */
  async awaitPropagation(): Promise<void> {
    this.#send();
    // The update in flight may be an earlier one.
    for (let round = 0; round < 2; round++) {
      await Promise.all([...this.#outgoing.values()].map(({ inFlight }) => inFlight));
    }
  }

  #recordEventName(
    names: Set<string>,
    kind: ChannelKind,
    name: string,
    counts: () => Counts,
  ): void {
    if (!mayMatchEvents(kind, name)) return;
    this.#events = undefined;
    if (counts().length === 0) names.delete(`${kind} ${name}`);
    else names.add(`${kind} ${name}`);
  }

  /** Detects restarted peers and lost updates. */
  tick(now: Instant): void {
    if (isSameInterval(this.#checkedAt, now, checkMs)) return;
    this.#checkedAt = now;
    this.#send();
  }

  #send(): void {
    const { self, map, reachable, names } = this.#options;
    const { nodes } = map();
    const incarnation = nodes.get(self)?.incarnation ?? 0;
    const peers = new Set(reachable());
    for (const node of this.#outgoing.keys()) if (!peers.has(node)) this.#outgoing.delete(node);
    for (const node of peers) {
      const pair = `${incarnation} ${nodes.get(node)?.incarnation}`;
      let outgoing = this.#outgoing.get(node);
      if (outgoing?.pair !== pair) {
        const all = (kind: ChannelKind): Set<string> => new Set(names(kind));
        const changed = { channel: all("channel"), pattern: all("pattern"), shard: all("shard") };
        if (this.expiryRecipients.has(self)) changed.shard.add(expiryChannel);
        outgoing = { pair, changed, isFirst: true, inFlight: undefined };
        this.#outgoing.set(node, outgoing);
      }
      this.#sendTo(node, outgoing, incarnation);
    }
  }

  #sendTo(node: NodeId, outgoing: Outgoing, incarnation: number): void {
    if (outgoing.inFlight || this.#outgoing.get(node) !== outgoing) return;
    const { isFirst } = outgoing;
    const rows = this.#takeRows(outgoing);
    if (rows.length === 0 && !isFirst) return;
    outgoing.isFirst = false;
    const update = { node: this.#options.self, incarnation, isFirst, rows };
    outgoing.inFlight = this.#options.send(node, update).then((hasArrived) => {
      outgoing.inFlight = undefined;
      if (hasArrived) this.#sendTo(node, outgoing, incarnation);
      else this.#outgoing.delete(node);
    });
  }

  #takeRows({ changed }: Outgoing): CountsUpdate["rows"] {
    const rows: CountsUpdate["rows"][number][] = [];
    let size = 0;
    for (const of of channelKinds) {
      for (const name of changed[of]) {
        if (size > updateBytesMax) return rows;
        changed[of].delete(name);
        if (name.length > nameLengthMax) continue;
        size += nameBytes + name.length;
        rows.push({ of, name: bytesOf(name), counts: this.#countsOf(of, name) });
      }
    }
    return rows;
  }

  receive({ node, incarnation, isFirst, rows }: CountsUpdate): void {
    const { nodes } = this.#options.map();
    for (const known of this.#tables.keys()) {
      if (nodes.get(known)?.state !== "GONE") continue;
      this.#tables.delete(known);
      this.expiryRecipients.delete(known);
    }
    let table = this.#tables.get(node);
    if (table === undefined || isFirst) {
      const names = { channel: new Map(), pattern: new PatternIndex<Counts>(), shard: new Map() };
      table = { incarnation, bytes: 0, eventNames: new Set(), ...names };
      this.#events = undefined;
      this.#tables.set(node, table);
    }
    for (const row of rows) {
      const name = textOf(row.name);
      this.#recordEventName(table.eventNames, row.of, name, () => row.counts);
      if (table[row.of].delete(name)) table.bytes -= nameBytes + name.length;
      if (row.counts.length === 0 || table.bytes > tableBytesMax) continue;
      table[row.of].set(name, row.counts);
      table.bytes += nameBytes + name.length;
    }
    this.#setExpiryRecipient(node, table.shard.has(expiryChannel));
  }

  /** The subscribers of other nodes that a message would reach. */
  count(channel: Uint8Array, isSharded: boolean, mayRead: (user: string) => boolean): number {
    if (this.#tables.size === 0) return 0;
    const { nodes } = this.#options.map();
    const name = textOf(channel);
    let sum = 0;
    const add = (all: Counts = []): void => {
      for (const { user, count } of all) if (user === "" || mayRead(user)) sum += count;
    };
    for (const node of this.#options.reachable()) {
      const table = this.#tables.get(node);
      if (table === undefined || table.incarnation < (nodes.get(node)?.incarnation ?? 0)) continue;
      add(table[isSharded ? "shard" : "channel"].get(name));
      for (const { glob, value } of isSharded ? [] : table.pattern.candidates(name)) {
        if (matchesGlob(glob, channel)) add(value);
      }
    }
    return sum;
  }
}
