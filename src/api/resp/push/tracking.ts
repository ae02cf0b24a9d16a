// Server-assisted client-side caching (CLIENT TRACKING): records which keys clients have read and
// sends them invalidations. An invalidation is ordered after the reply that it concerns, so that a
// client cannot cache a stale value that was still in flight.

import { appendTo } from "../../../base/maps.js";
import type { Sequence, Slot } from "../../../model/ids.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { bytesOf, textOf } from "../../../redis/types/args.js";
import type { TrackedKey } from "../../../redis/types/items.js";
import type { SingleSlotNamespaces } from "../../../service/single-slot-namespaces.js";
import type { ExpiredKey } from "./expiry-reports.js";
import type { OwnChanges, ShardRecord } from "./own-changes.js";
import type { RemoteSubscribers } from "./remote-subscribers.js";
import { TrackedSlots } from "./tracked-slots.js";
import type { ShardChanges, TrackingConsumer, TrackingFeed } from "./tracking-feed.js";

export type TrackingMode = "default" | "optin" | "optout" | "bcast";

/** A client that uses client-side caching. */
export type Tracker = {
  mode: TrackingMode;
  /** Only with `bcast`: sorted key prefixes; empty means all. Names as in {@link textOf}. */
  prefixes: readonly string[];
  /** Whether the client is notified of changes in a namespace. */
  tracksNamespace(namespace: string): boolean;
  /** The ID of the client that is notified instead; 0 means this one. */
  redirect: number;
  /** Whether notifications of its own changes are suppressed. */
  isNoLoop: boolean;
  readonly ownWrites: OwnChanges;
  /** Keys changed by the client's last command, pending {@link Tracking.notifyOwnChanges}. */
  changed: { readonly namespace: string; readonly keys: readonly Uint8Array[] }[];
  /** The CLIENT CACHING setting for the next command. */
  caching: boolean | undefined;
  /** Whether the client caches what its current command reads. */
  cachesReads: boolean;
  /** Sends the client an invalidation; null means all keys. */
  invalidate(keys: readonly Uint8Array[] | null): void;
};

/** The state of a key that a client has read. */
type TrackedRead = {
  /** The item's version; undefined means that the response is in flight. */
  version: Sequence | undefined;
  /** The last change received meanwhile. */
  changedAt: number;
  /** The time bucket in which the item expires; undefined if it has no TTL. */
  expiryBucket: number | undefined;
};

/** The response to a tracking client's atomic operation. */
export type StepUpdate = {
  /** The operation's log record, or the last one that it observed. */
  readonly record: ShardRecord;
  readonly isChanged: boolean;
  readonly seen: readonly TrackedKey[];
};

type ItemName = { readonly namespace: string; readonly key: string };

const keysMax = 1_000_000;
/** The width of an expiry bucket. */
const bucketMs = 100;

export class Tracking {
  /** The size limit of the tracking table. Beyond that, the oldest are dropped and invalidated. */
  #keysMax = keysMax;
  readonly #slots: SingleSlotNamespaces;
  readonly #feed: TrackingFeed;
  readonly #trackers = new Set<Tracker>();
  /** The clients that track prefixes, including those that are starting. */
  readonly #broadcast = new Set<Tracker>();
  readonly #remote: RemoteSubscribers;
  readonly #starting = new Set<Tracker>();
  /** The readers of each key, by namespace and key. */
  readonly #readers = new Map<string, Map<Tracker, TrackedRead>>();
  readonly #trackedSlots: TrackedSlots;
  /** Keys by expiry bucket. */
  readonly #expiring = new Map<number, Set<string>>();
  /** The number of change reports from the feed. */
  #changes = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Clients that get one full invalidation at the end of this turn. */
  readonly #pendingFlushes = new Set<Tracker>();

  constructor(
    slots: SingleSlotNamespaces,
    feed: (consumer: TrackingConsumer) => TrackingFeed,
    remote: RemoteSubscribers,
  ) {
    this.#remote = remote;
    this.#slots = slots;
    this.#trackedSlots = new TrackedSlots(slots);
    this.#feed = feed({
      tracksAny: (range) => this.#broadcast.size > 0 || this.#trackedSlots.hasAny(range),
      onChanges: (changes) => {
        this.#changes++;
        this.#apply(changes);
      },
      onGap: (hasSlot) => {
        this.#changes++;
        this.#invalidateSlots(hasSlot);
      },
    });
  }

  /** The counts that INFO reports. */
  counts(): { clients: number; keys: number; items: number; prefixes: number } {
    let items = 0;
    for (const readers of this.#readers.values()) items += readers.size;
    const bcast = [...this.#trackers].filter(({ mode }) => mode === "bcast");
    const prefixes = new Set(bcast.flatMap((one) => (one.prefixes[0] ? one.prefixes : [""])));
    const { size: keys } = this.#readers;
    return { clients: this.#trackers.size, keys, items, prefixes: prefixes.size };
  }

  /** 0 selects the highest limit. */
  set keysMax(max: number) {
    this.#keysMax = max > 0 ? Math.min(max, keysMax) : keysMax;
    this.#enforceLimit();
  }

  /** Resolves when all clients have been notified of the changes until now. */
  async catchUp(): Promise<void> {
    if (this.#trackers.size > 0) await this.#feed.catchUp();
  }

  /** Call before a read that a client will cache, and delay the read until the result resolves. */
  prepareRead(slot: Slot): Promise<void> | undefined {
    return this.#feed.follow(slot);
  }

  /** Enables tracking. Once it resolves, the client is notified of all later changes only. */
  async begin(tracker: Tracker): Promise<void> {
    this.#feed.start();
    this.#starting.add(tracker);
    if (tracker.mode === "bcast") this.#broadcast.add(tracker);
    this.#remote.requestExpiries(this.#broadcast.size > 0);
    await this.#feed.catchUp();
    if (!this.#starting.delete(tracker)) return;
    this.#trackers.add(tracker);
    this.#timer ??= setInterval(() => this.#expire(), bucketMs).unref();
  }

  end(tracker: Tracker): void {
    if (!this.#starting.delete(tracker) && !this.#trackers.delete(tracker)) return;
    this.#broadcast.delete(tracker);
    this.#remote.requestExpiries(this.#broadcast.size > 0);
    for (const [name, readers] of this.#readers) {
      readers.delete(tracker);
      if (readers.size === 0) this.#dropKey(name);
    }
    if (this.#trackers.size + this.#starting.size > 0) return;
    this.#feed.stop();
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#expiring.clear();
  }

  /**
   * Call before sending a client's operation. Call the returned function once the reply is queued
   * for the client, without a response if the operation failed.
   * @param read the operation's declared keys; undefined if the client does not cache the result
   */
  beginRequest(
    tracker: Tracker,
    namespace: string,
    read: readonly Uint8Array[] | undefined,
  ): (response?: StepUpdate) => void {
    const changesBefore = this.#changes;
    const names = (read ?? []).map((key) => trackedName(namespace, textOf(key)));
    if (tracker.mode !== "bcast") for (const name of names) this.#record(tracker, name);
    const onWriteDone = filtersOwnWrites(tracker) ? tracker.ownWrites.begin() : undefined;
    return (response) => {
      const unread = new Set(names);
      for (const one of response?.seen ?? []) {
        const name = trackedName(namespace, textOf(one.key));
        // ⚑ tracking-follows-execution
        const isRead = one.isRead && read !== undefined;
        if (isRead) {
          // Keys whose names a script computed were not tracked in advance.
          const mayBeMissed = !unread.delete(name) && tracker.mode !== "bcast";
          if (mayBeMissed) this.#record(tracker, name);
          // `notifyOwnChanges` would notify the client before it has cached the reply.
          const isOverwritten = response?.isChanged && one.version === 0 && !tracker.isNoLoop;
          const isStale = isOverwritten || (mayBeMissed && this.#changes !== changesBefore);
          this.#recordRead(tracker, name, one, isStale ? undefined : response?.record);
        }
        // A report of the key's expiry may be late or lost, so a timer covers it too. A client that
        // is not notified of its own writes may cache the values that it has written.
        const isCached = tracker.mode === "bcast" && (isRead || tracker.isNoLoop);
        if (isCached && one.ttlMs >= 0) this.#record(tracker, name, 0 as Sequence);
        this.#scheduleExpiry(tracker, name, one.ttlMs);
      }
      // Keys that were not actually read need no invalidation, unless the client cached them
      // earlier.
      for (const name of unread) {
        const entry = this.#readers.get(name)?.get(tracker);
        if (entry?.version === undefined) this.#removeReader(tracker, name);
      }
      onWriteDone?.(response?.isChanged === true ? response.record : undefined);
    };
  }

  /**
   * Invalidates a client's own changes before it gets the reply. The regular invalidation would
   * arrive later, and it would read the old value meanwhile.
   */
  notifyOwnChanges(tracker: Tracker): void {
    for (const { namespace, keys } of tracker.changed.splice(0)) {
      if (tracker.mode === "bcast") {
        notifyPrefixes(
          tracker,
          keys.map((key) => ({ name: textOf(key), key })),
        );
      }
      for (const key of keys) {
        const name = trackedName(namespace, textOf(key));
        if (this.#readers.get(name)?.get(tracker)?.version === undefined) continue;
        this.#removeReader(tracker, name);
        if (tracker.mode !== "bcast") tracker.invalidate([key]);
      }
    }
  }

  /** Notifies the clients that track prefixes, whichever connection has read the keys. */
  onExpired(keys: readonly ExpiredKey[]): void {
    // The bytes may be borrowed.
    const expired = keys.map(({ namespace, key }) => ({
      namespace,
      name: textOf(key),
      key: new Uint8Array(key),
    }));
    for (const tracker of this.#broadcast) {
      if (!this.#trackers.has(tracker)) continue;
      notifyPrefixes(
        tracker,
        expired.filter(({ namespace }) => tracker.tracksNamespace(namespace)),
      );
    }
  }

  /** Records a client's read. @param record undefined means that it must not cache the value */
  #recordRead(
    tracker: Tracker,
    name: string,
    seen: TrackedKey,
    record: ShardRecord | undefined,
  ): void {
    const entry = this.#readers.get(name)?.get(tracker);
    const version = (seen.isNew ? (record?.sequence ?? 0) : seen.version) as Sequence;
    const isCurrent =
      tracker.mode === "bcast" || (entry?.changedAt ?? Number.POSITIVE_INFINITY) <= version;
    // Later changes of this key would be missed, or one has already arrived.
    const slot = this.#slots.slotsOf(itemNameOf(name).namespace)(seen.key);
    if (record === undefined || !isCurrent || !this.#feed.covers(slot)) {
      this.#removeReader(tracker, name);
      tracker.invalidate([seen.key]);
    } else if (entry !== undefined && tracker.mode === "bcast") entry.version = version;
    // The client may still cache another field from an earlier read.
    else if (entry !== undefined) entry.version ??= version;
  }

  /** A client that caches the key is notified when it expires. */
  #scheduleExpiry(tracker: Tracker, name: string, ttlMs: number): void {
    const entry = this.#readers.get(name)?.get(tracker);
    if (entry === undefined) return;
    entry.expiryBucket = ttlMs < 0 ? undefined : Math.ceil((performance.now() + ttlMs) / bucketMs);
    if (entry.expiryBucket === undefined) return;
    const due = this.#expiring.get(entry.expiryBucket) ?? new Set();
    this.#expiring.set(entry.expiryBucket, due.add(name));
  }

  #removeReader(tracker: Tracker, name: string): void {
    const readers = this.#readers.get(name);
    readers?.delete(tracker);
    if (readers?.size === 0) this.#dropKey(name);
  }

  #dropKey(name: string): void {
    this.#readers.delete(name);
    this.#trackedSlots.delete(name);
  }

  #record(tracker: Tracker, name: string, version?: Sequence): void {
    // Commands still run after their client has disconnected.
    if (!this.#trackers.has(tracker)) return;
    const readers = this.#readers.get(name) ?? new Map<Tracker, TrackedRead>();
    this.#readers.set(name, readers);
    this.#trackedSlots.add(name, itemNameOf(name));
    if (!readers.has(tracker))
      readers.set(tracker, { version, changedAt: 0, expiryBucket: undefined });
    this.#enforceLimit();
  }

  #enforceLimit(): void {
    for (const oldest of this.#readers.keys()) {
      if (this.#readers.size <= this.#keysMax) return;
      this.#invalidateKey(oldest);
      this.#dropKey(oldest);
    }
  }

  #apply({ shard, hasSlot, events }: ShardChanges): void {
    const changed: ChangedKey[] = [];
    for (const event of events) {
      if (event.kind === "key") {
        const sequence = event.sequence as Sequence;
        const key = this.#slots.clientKey(event.namespace, event.key);
        const name = textOf(key);
        changed.push({ name, key, namespace: event.namespace, record: { shard, sequence } });
        this.#invalidateKey(trackedName(event.namespace, name), changed.at(-1)?.record);
      } else if (event.kind === "namespace") this.#invalidateAll(event.namespace);
      else if (event.kind === "lost") this.#invalidateSlots(hasSlot);
      // This node does not know which keys have the tag.
      else this.#invalidateSlots(hasSlot, event.namespace);
    }
    if (changed.length === 0) return;
    for (const tracker of this.#trackers)
      if (tracker.mode === "bcast") notifyTracker(tracker, changed);
  }

  /**
   * Invalidates a key for the readers that cached it before a change.
   * @param change the record of the change; absent means the key is invalidated unconditionally
   */
  #invalidateKey(name: string, change?: ShardRecord): void {
    for (const tracker of [...(this.#readers.get(name)?.keys() ?? [])]) {
      const notify = (): void => this.#notifyReader(tracker, name, change?.sequence);
      if (change !== undefined && tracker.isNoLoop) tracker.ownWrites.onRecord(change, notify);
      else notify();
    }
  }

  #notifyReader(
    tracker: Tracker,
    name: string,
    changedAt: number = Number.POSITIVE_INFINITY,
  ): void {
    const entry = this.#readers.get(name)?.get(tracker);
    if (entry === undefined) return;
    if (entry.version === undefined) {
      entry.changedAt = Math.max(entry.changedAt, changedAt);
      return;
    }
    if (entry.version >= changedAt) return;
    this.#removeReader(tracker, name);
    // Clients that track prefixes are notified separately.
    if (tracker.mode === "bcast" && changedAt !== Number.POSITIVE_INFINITY) return;
    const { namespace, key } = itemNameOf(name);
    if (tracker.tracksNamespace(namespace)) tracker.invalidate([bytesOf(key)]);
  }

  /** Invalidates all keys for all clients, as Redis does after FLUSHDB. */
  #invalidateAll(namespace: string): void {
    const notified = new Set(
      [...this.#trackers].filter((tracker) => tracker.tracksNamespace(namespace)),
    );
    for (const [name, readers] of this.#readers) {
      for (const [tracker, entry] of readers) {
        if (!notified.has(tracker)) continue;
        if (entry.version === undefined) entry.changedAt = Number.POSITIVE_INFINITY;
        else readers.delete(tracker);
      }
      if (readers.size === 0) this.#dropKey(name);
    }
    for (const tracker of notified) this.#scheduleFlush(tracker);
  }

  /** Invalidates all keys in these slots, or only those of one namespace. */
  #invalidateSlots(hasSlot: (slot: Slot) => boolean, only?: string): void {
    for (const name of this.#trackedSlots.namesIn(hasSlot)) {
      if (only === undefined || itemNameOf(name).namespace === only) this.#invalidateKey(name);
    }
    for (const tracker of this.#trackers) {
      if (tracker.mode !== "bcast") continue;
      if (only === undefined || tracker.tracksNamespace(only)) this.#scheduleFlush(tracker);
    }
  }

  /** One message covers all shards reported in this turn. */
  #scheduleFlush(tracker: Tracker): void {
    if (this.#pendingFlushes.size === 0) {
      queueMicrotask(() => {
        const recipients = [...this.#pendingFlushes];
        this.#pendingFlushes.clear();
        for (const one of recipients) one.invalidate(null);
      });
    }
    this.#pendingFlushes.add(tracker);
  }

  #expire(): void {
    for (const namespace of this.#trackedSlots.takeRemapped()) {
      this.#invalidateSlots(() => true, namespace);
    }
    const now = Math.floor(performance.now() / bucketMs);
    for (const [bucket, due] of this.#expiring) {
      if (bucket > now) continue;
      this.#expiring.delete(bucket);
      for (const name of due) {
        for (const [tracker, entry] of [...(this.#readers.get(name) ?? [])]) {
          if (entry.expiryBucket === bucket) this.#notifyReader(tracker, name);
        }
      }
    }
  }
}

/** Applies CLIENT CACHING to the command that is about to start. */
export function applyCaching(tracker: Tracker): void {
  const { mode, caching } = tracker;
  tracker.cachesReads =
    mode === "optin" ? caching === true : mode !== "optout" || caching !== false;
}

/** The invalidation message for a client. */
export function invalidation(keys: readonly Uint8Array[] | null): Reply {
  return { kind: "push", items: ["invalidate", keys] };
}

/** A changed key, with its name encoded by {@link textOf}. */
type ChangedKey = {
  readonly name: string;
  readonly key: Uint8Array;
  readonly namespace: string;
  readonly record: ShardRecord;
};

/** Notifies a client of changed keys: one message for each prefix that it tracks. */
function notifyPrefixes(
  { prefixes, invalidate }: Tracker,
  keys: readonly Pick<ChangedKey, "name" | "key">[],
): void {
  const byPrefix = new Map<number, Uint8Array[]>();
  for (const [name, key] of new Map(keys.map(({ name, key }) => [name, key]))) {
    const at = prefixes.length === 0 ? 0 : indexOfPrefix(prefixes, name);
    if (at >= 0) appendTo(byPrefix, at, key);
  }
  for (const [, matches] of [...byPrefix].sort(([a], [b]) => a - b)) invalidate(matches);
}

/** Since prefixes never overlap, only the last one that sorts before a name can match. Or -1. */
function indexOfPrefix(prefixes: readonly string[], name: string): number {
  let [low, high] = [0, prefixes.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((prefixes[middle] ?? "") <= name) low = middle + 1;
    else high = middle;
  }
  return name.startsWith(prefixes[low - 1] ?? "") ? low - 1 : -1;
}

function notifyTracker(tracker: Tracker, all: readonly ChangedKey[]): void {
  const changed = all.filter(({ namespace }) => tracker.tracksNamespace(namespace));
  // Without writes of its own, one message for each prefix is enough.
  if (tracker.ownWrites.isEmpty) {
    notifyPrefixes(tracker, changed);
    return;
  }
  const byRecord = new Map<number, ChangedKey[]>();
  for (const one of changed) {
    appendTo(byRecord, one.record.sequence, one);
  }
  for (const group of byRecord.values()) {
    const record = group[0]?.record;
    if (record !== undefined)
      tracker.ownWrites.onRecord(record, () => notifyPrefixes(tracker, group));
  }
}

/**
 * Whether to suppress invalidations for a client's own writes: it opted out, or it tracks prefixes
 * and already receives them with the reply.
 */
export function filtersOwnWrites({ isNoLoop, mode }: Tracker): boolean {
  return isNoLoop || mode === "bcast";
}

function trackedName(namespace: string, key: string): string {
  return `${namespace}\0${key}`;
}

function itemNameOf(name: string): ItemName {
  const end = name.indexOf("\0");
  return { namespace: name.slice(0, end), key: name.slice(end + 1) };
}
