// Records which Pub/Sub channels have subscribers on the other nodes. These tables decide which
// nodes a message skips (PROTOCOL §16), and let PUBLISH count subscribers in a script, which
// cannot wait for the network.

import { distantPast, type Instant, isSameInterval } from "../../../base/time.js";
import { matchesGlob } from "../../../model/glob.js";
import type { NodeId } from "../../../model/ids.js";
import type { ShardMap } from "../../../model/shard-map.js";
import { textOf } from "../../../redis/types/args.js";
import { PatternIndex } from "./pattern-index.js";
import {
  type ChannelKind,
  type Counts,
  type CountsUpdate,
  type LeaseRequest,
  nameBytes,
  nameLengthMax,
  SubscriberUpdates,
  type SubscriberUpdatesOptions,
  tableLeaseMs,
} from "./subscriber-updates.js";

export type RemoteSubscribersOptions = SubscriberUpdatesOptions & {
  /** Resolves with whether the node has granted the lease. */
  readonly requestLease: (from: NodeId, request: LeaseRequest) => Promise<boolean>;
  /** Registers a listener for lost messages and connections. */
  readonly onLoss: (listener: (node: NodeId) => void) => void;
};

type Destination = { readonly channel: Uint8Array; readonly isSharded: boolean };

/** Until a lease ends, the table has every subscription that its node has confirmed. */
type Lease = { until: number; renewAt: number };

type Table = {
  readonly incarnation: number;
  readonly channel: Map<string, Counts>;
  readonly pattern: PatternIndex<Counts>;
  readonly shard: Map<string, Counts>;
  readonly eventNames: Set<string>;
  bytes: number;
  /** False if it has missed the first update, or dropped a name. */
  isComplete: boolean;
};

const checkMs = 500;
/** How long a subscription to keyspace notifications waits for an unresponsive node. */
const eventWaitMs = 1000;
/** The delay before a refused lease is requested again. */
const leaseRetryMs = 250;
/** After this many patterns in one batch, the receivers do the matching, since they can yield. */
const matchesMax = 4096;
/** The size limit of one node's name table. Further names are not counted. */
const tableBytesMax = 32 * 1024 * 1024;

/** A node asks for expiry reports by announcing this sharded channel, which no pattern matches. */
const expiryChannel = "\0holdfast:expired";
/** A node announces this pattern in place of channels and patterns that are too long. */
const anyChannel = "*";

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
  readonly #updates: SubscriberUpdates;
  readonly #leases = new Map<NodeId, Lease>();
  readonly #tables = new Map<NodeId, Table>();
  #checkedAt: Instant = distantPast;
  /** The local names that {@link anyChannel} stands for. */
  readonly #longNames = { channel: new Set<string>(), pattern: new Set<string>() };
  /** The local names that may match keyspace notifications. */
  readonly #eventNames = new Set<string>();
  /** The result of {@link hasEventSubscribers}, for one shard map. */
  #events: { readonly map: ShardMap; readonly hasSubscribers: boolean } | undefined;

  constructor(options: RemoteSubscribersOptions) {
    this.#options = options;
    this.#updates = new SubscriberUpdates({
      ...options,
      names: (kind) => [...this.#markers(kind), ...options.names(kind)],
      counts: (kind, name) => {
        const counts = options.counts(kind, name);
        const isMarker = counts.length === 0 && this.#markers(kind).includes(name);
        return isMarker ? [{ user: "", count: 0 }] : counts;
      },
    });
    // ⚑ loss-ends-table-lease
    options.onLoss((node) => this.#leases.delete(node));
  }

  /** Records a change in a name's local subscribers. */
  changed(kind: ChannelKind, name: string): void {
    this.#recordEventName(this.#eventNames, kind, name, () => this.#options.counts(kind, name));
    if (name.length <= nameLengthMax) this.#updates.changed(kind, name);
    else if (kind !== "shard") {
      if (this.#options.counts(kind, name).length > 0) this.#longNames[kind].add(name);
      else this.#longNames[kind].delete(name);
      this.#updates.changed("pattern", anyChannel);
    }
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

  /** The names that are announced even without a subscriber. */
  #markers(kind: ChannelKind): string[] {
    if (kind === "shard" && this.expiryRecipients.has(this.#options.self)) return [expiryChannel];
    const { channel, pattern } = this.#longNames;
    return kind === "pattern" && channel.size + pattern.size > 0 ? [anyChannel] : [];
  }

  /** Whether any client in the cluster may be subscribed to keyspace notifications. */
  hasEventSubscribers(): boolean {
    const { self } = this.#options;
    if (this.#eventNames.size > 0) return true;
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

  /**
   * Resolves when the subscriptions so far may be confirmed; undefined means now.
   * @param isForEvents wait for all nodes, which generate events only for known subscribers
   */
  awaitPropagation(isForEvents: boolean): Promise<unknown> | undefined {
    return this.#updates.awaitPropagation(isForEvents ? eventWaitMs : 0);
  }

  grantLease(request: LeaseRequest): Promise<boolean> {
    return this.#updates.grantLease(request);
  }

  /**
   * Returns a test for whether a node may have a subscriber for any of these messages. Only the
   * test renews leases, so a node that does not publish sends nothing.
   */
  recipientFilter(messages: readonly Destination[]): (node: NodeId) => boolean {
    if (messages.some(({ channel }) => channel.length > nameLengthMax)) return () => true;
    const now = this.#options.clock.now();
    const named = messages.map((one) => ({ name: textOf(one.channel), ...one }));
    let matches = 0;
    const hasSubscriber = (table: Table): boolean =>
      named.some(({ name, channel, isSharded }) => {
        if (isSharded) return table.shard.has(name);
        if (table.channel.has(name)) return true;
        for (const { glob } of table.pattern.candidates(name)) {
          if (++matches > matchesMax || matchesGlob(glob, channel)) return true;
        }
        return false;
      });
    return (node) => {
      const table = this.#tables.get(node);
      if (table === undefined || (table.bytes > 0 && hasSubscriber(table))) return true;
      return this.#leaseOn(node, table, now).until <= now || !table.isComplete;
    };
  }

  /** Returns the lease on a table, and renews it in the background if that is due. */
  #leaseOn(node: NodeId, { isComplete, bytes }: Table, now: Instant): Lease {
    const lease = this.#leases.get(node) ?? { until: now, renewAt: now };
    const mayOverflowAgain = !isComplete && bytes > tableBytesMax / 2;
    if (now < lease.renewAt || mayOverflowAgain) return lease;
    this.#leases.set(node, lease);
    lease.renewAt = Number.POSITIVE_INFINITY;
    const { self, requestLease } = this.#options;
    // If the lease is given up meanwhile, the response changes an object that is no longer used.
    void requestLease(node, { node: self, isIncomplete: !isComplete }).then((isGranted) => {
      if (isGranted) lease.until = now + tableLeaseMs;
      lease.renewAt = now + (isGranted ? tableLeaseMs / 2 : leaseRetryMs);
    });
    return lease;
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

  /** Detects removed and restarted peers, and lost updates. */
  tick(now: Instant): void {
    if (isSameInterval(this.#checkedAt, now, checkMs)) return;
    this.#checkedAt = now;
    this.#updates.send();
    const { nodes } = this.#options.map();
    for (const [known, { incarnation }] of this.#tables) {
      const record = nodes.get(known);
      // A removed node may have returned, and its table may arrive before the map does.
      if (record?.state !== "GONE" || incarnation > record.incarnation) continue;
      this.#tables.delete(known);
      this.#leases.delete(known);
      this.expiryRecipients.delete(known);
    }
  }

  receive({ node, incarnation, isFirst, rows }: CountsUpdate): void {
    let table = this.#tables.get(node);
    if (table === undefined || isFirst) {
      const names = { channel: new Map(), pattern: new PatternIndex<Counts>(), shard: new Map() };
      table = { incarnation, bytes: 0, isComplete: isFirst, eventNames: new Set(), ...names };
      // ⚑ new-table-has-no-lease
      this.#leases.delete(node);
      this.#events = undefined;
      this.#tables.set(node, table);
    }
    for (const row of rows) {
      const name = textOf(row.name);
      this.#recordEventName(table.eventNames, row.of, name, () => row.counts);
      if (table[row.of].delete(name)) table.bytes -= nameBytes + name.length;
      if (row.counts.length === 0) continue;
      if (table.bytes > tableBytesMax && name !== expiryChannel) {
        table.isComplete = false;
        continue;
      }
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
