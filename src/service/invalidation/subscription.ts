// One subscriber's position in each shard. Events are not queued, but read from the replication log
// when the stream is writable. Events that have left the log are reported as a gap.

import { after, distantFuture, distantPast, type Instant } from "../../base/time.js";
import { type Listable, WorkList } from "../../base/work-list.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { Epoch, Sequence, ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { isShardIdReused } from "../../model/shard-map.js";
import type { Job } from "../../model/worker-jobs.js";
import type { DataNode } from "../data-node.js";
import { type LinkReader, linkUpdate } from "../link/link-updates.js";
import type { InvalidationScope } from "./delivery-message.js";
import { DeniedNamespaces, type RestrictedUser } from "./denied-namespaces.js";
import type {
  AppendedRecords,
  NamespaceFilter,
  ShardReader,
  ShardUpdate,
} from "./shard-updates.js";

type SubscriptionNode = Pick<DataNode, "shard" | "clock" | "state" | "cdcTargets">;

/** A message to a subscriber. An empty one is a keepalive. */
export type Notification = {
  readonly shards: readonly ShardUpdate[];
  /** The last probe, if the subscriber is now up to date; otherwise 0. */
  readonly answers: number;
  /** The subscriber returns this once it has applied all earlier messages; otherwise 0. */
  readonly mark: number;
  /** The number of the last follow request, if not yet confirmed; otherwise 0. */
  readonly following: number;
};

/** The stream to the subscriber. */
export type Subscriber = {
  /** The name that operators see. */
  readonly name: string;
  readonly namespaces: NamespaceFilter;
  /** Whether it follows only those of them that it has added, and needs no keepalives. */
  readonly isOnDemand?: boolean;
  /** Set if `namespaces` may omit some that the subscriber wants, for lack of a role. */
  readonly user?: RestrictedUser | undefined;
  /** Namespaces whose receipts do not wait for this subscriber. */
  readonly unawaited?: ReadonlySet<string>;
  /** Whether its cached values stay in use no matter how long it is unresponsive. */
  readonly neverLapses?: boolean;
  /** Whether it acts only on tag and namespace events. */
  readonly ignoresKeys?: boolean;
  /** Set for a purge worker. No `names` means all jobs of its user, as for 1.0.0-rc.3. */
  readonly purges?:
    | { readonly user: string | undefined; readonly names: ReadonlySet<string> }
    | undefined;
  /** Set for a link worker, which reads the link log and confirms through its reports. */
  readonly link?: LinkReader | undefined;
  /** Sends updates. If it returns false, send no more until {@link Subscription.drained}. */
  send(notification: Notification): boolean;
};

/** A subscriber's position in one shard. Epoch 0 means the current end of the log. */
export type ReadPosition = {
  readonly shard: ShardId;
  readonly epoch: Epoch;
  readonly sequence: Sequence;
  /** With more records than this after the position, the subscriber prefers a gap. */
  readonly backlogMax?: number | undefined;
};

/** A change of a shard. Without `appended`, it may concern every subscriber. */
export type ShardChange = {
  readonly shard: ShardId;
  readonly appended: AppendedRecords | undefined;
};

/** Collects the confirmations of many subscribers, each under its index. */
type MarkWaiter = { confirm(index: number): void };

/** The subscriber's read cursor in one shard. */
type ShardCursor = Listable & {
  readonly shard: ShardId;
  readonly reader: ShardReader;
  /** The subscriber's position, and the last sequence sent to it. */
  epoch: Epoch;
  sequence: Sequence;
  sent: Sequence;
  /** The replica to read from; undefined while the shard is not served here. */
  driver: ShardDriver | undefined;
  /** The index of the next record in the replica's window. */
  next: number;
  /** Applies only until the cursor is first opened. */
  backlogMax: number | undefined;
  /** For a link, the end of the log when it was last sent events. */
  loggedAtEvents: Sequence;
  /** For a link, the newest entry of the link log when its probe arrived. */
  loggedAtProbe: number;
};

/** The maximum parts in one message. */
const partsPerNotificationMax = 48;
/** The maximum unconfirmed marks of one subscriber. */
const awaitedMax = 1024;
/** A subscriber that adds more namespaces than this follows all that it may read. */
const addedMax = 1024;
/**
 * The minimum interval between marks that no caller waits for: each takes a message to the
 * subscriber and one back.
 */
const markIntervalMs = 200;
/**
 * How long after an answered probe the subscriber may still use its values. It allows for a slow
 * clock and a long event-loop turn.
 */
export const nearExpiryMs = limits.nearStalenessMs * 1.05 + 100;

export function isNearCache(subscriber: Partial<Subscriber>): boolean {
  const { link, neverLapses, ignoresKeys, unawaited } = subscriber;
  return link === undefined && !neverLapses && !ignoresKeys && !unawaited?.size;
}

export class Subscription {
  /** Whether its events may be coalesced. Callers wait for links, purge workers and key watches. */
  readonly isNearCache: boolean;
  /** Whether a delayed flush is scheduled. */
  isDelayed = false;
  /** The namespaces that an on-demand subscriber has added. */
  #added: Set<string> | undefined;
  readonly #denied: DeniedNamespaces | undefined;
  readonly #node: SubscriptionNode;
  readonly #subscriber: Subscriber;
  readonly #cursors = new Map<ShardId, ShardCursor>();
  /** Shards that may have updates. */
  readonly #due = new WorkList<ShardCursor>();
  #isFull = false;
  #probe = 0;
  #mark = 0;
  #markSent = 0;
  #markDueAt: Instant = distantPast;
  #isClosed = false;
  /** The waiters of the latest consecutive marks, and this subscriber's index in each. */
  readonly #waiters: MarkWaiter[] = [];
  readonly #waiterIndexes: number[] = [];
  #following = 0;
  #sentAt: Instant = distantPast;
  #confirmedAt: Instant = distantPast;

  constructor(node: SubscriptionNode, subscriber: Subscriber) {
    const { isOnDemand = false, user } = subscriber;
    this.isNearCache = isNearCache(subscriber);
    this.#added = isOnDemand ? new Set() : undefined;
    if (user !== undefined && this.isNearCache)
      this.#denied = new DeniedNamespaces(user, node.state.history, isOnDemand);
    this.#node = node;
    this.#subscriber = subscriber;
  }

  get name(): string {
    return this.#subscriber.name;
  }

  readonly #follows = (namespace: string): boolean =>
    this.#added?.has(namespace) !== false && this.#subscriber.namespaces?.has(namespace) !== false;

  /** Extends an on-demand subscription. The response to the next probe confirms that. */
  addNamespaces(names: readonly string[]): void {
    for (const name of names) {
      this.#denied?.addIfDenied(name);
      if (this.#added !== undefined && this.#added.add(name).size > addedMax)
        this.#added = undefined;
    }
  }

  /** Whether it does a purge job, and follows these shards for it. */
  purges({ name, user }: Job, shards: readonly ShardId[]): boolean {
    const { purges } = this.#subscriber;
    if (purges === undefined || purges.user !== user) return false;
    const hasJob = purges.names.size === 0 || purges.names.has(name);
    return hasJob && shards.every((shard) => this.#cursors.has(shard));
  }

  /** Cancels a delayed flush. */
  close(): void {
    this.#isClosed = true;
  }

  /** The time until which a receipt waits for this subscriber's confirmation. */
  awaitedUntil({ namespace = "", isKeysOnly }: InvalidationScope): Instant {
    const { unawaited, neverLapses, ignoresKeys, link } = this.#subscriber;
    if (link !== undefined) return distantPast;
    if (unawaited?.has(namespace) || (ignoresKeys && isKeysOnly)) return distantPast;
    // It confirms in order, so a stalled CDN would block namespaces that it does not even follow.
    if (neverLapses && namespace !== "" && !this.#follows(namespace)) return distantPast;
    // It caches no value of a namespace before it has added it here.
    // ⚑ added-namespace-awaited
    if (namespace !== "" && this.#added?.has(namespace) === false) return distantPast;
    // ⚑ pages-never-expire
    return neverLapses ? distantFuture : this.lapsesAt;
  }

  /** When the subscriber's cached values expire, unless another probe is answered. */
  get lapsesAt(): Instant {
    return this.#subscriber.link === undefined
      ? after(this.#confirmedAt, nearExpiryMs)
      : distantPast;
  }

  /** Subscribes to a shard from a position, replacing any earlier position. */
  follow(reader: ShardReader, { shard, epoch, sequence, backlogMax }: ReadPosition): void {
    const before = this.#cursors.get(shard);
    if (before !== undefined) this.#due.delete(before);
    const cursor = { epoch, sequence, sent: sequence, driver: undefined, next: 0 };
    const follower: ShardCursor = {
      isListed: false,
      shard,
      reader,
      backlogMax,
      loggedAtEvents: sequence,
      loggedAtProbe: Number.POSITIVE_INFINITY,
      ...cursor,
    };
    this.#cursors.set(shard, follower);
    this.#due.add(follower);
  }

  /**
   * Confirms a follow request. Later updates refer to the new positions and earlier ones do not, so
   * the subscriber must be able to tell them apart ⚑.
   */
  confirmFollow(request: number): void {
    this.#following = request;
    this.flush();
  }

  /** Marks the shards that have updates for this subscriber. Returns whether there are any. */
  markDirty(changes: readonly ShardChange[]): boolean {
    let hasUpdates = false;
    for (const { shard, appended } of changes) {
      const cursor = this.#cursors.get(shard);
      if (cursor === undefined || (appended && this.#skip(cursor, appended))) continue;
      this.#due.add(cursor);
      hasUpdates = true;
    }
    return hasUpdates;
  }

  /** Passes over records without events for this subscriber. Returns false if it must read them. */
  #skip(cursor: ShardCursor, appended: AppendedRecords): boolean {
    if (cursor.driver !== appended.driver || cursor.epoch !== appended.epoch) return false;
    if (this.#subscriber.link !== undefined || appended.namespaces.some(this.#follows))
      return false;
    // ⚑ skip-keeps-delayed-events
    if (cursor.next < appended.from) return cursor.isListed;
    cursor.next = appended.next;
    cursor.sequence = appended.sequence;
    return true;
  }

  /** Handles the subscriber's request to confirm that it is up to date. */
  probe(number: number): void {
    if (this.#subscriber.link === undefined) this.#probe = number;
    // Under steady writes, a link's probe would never be answered if the next one replaced it.
    else if (this.#probe === 0) {
      this.#probe = number;
      for (const one of this.#cursors.values()) {
        one.loggedAtProbe = this.#node.shard(one.shard)?.store.links.newest ?? 0;
      }
    }
    this.flush();
  }

  /** A link reads only replicated entries, but an `async` write is acknowledged before that. */
  #awaitsReplication(): boolean {
    // ⚑ link-proof-awaits-replication
    if (this.#probe === 0 || this.#subscriber.link === undefined) return false;
    return [...this.#cursors.values()].some(({ driver, sequence, loggedAtProbe }) => {
      return driver !== undefined && sequence < Math.min(loggedAtProbe, driver.store.links.newest);
    });
  }

  /**
   * Confirms when the subscriber has applied everything logged so far. If it is unresponsive,
   * that never happens, and {@link lapsesAt} applies. Without a waiting caller, the request is sent
   * with the next updates, or at a tick.
   */
  whenApplied(waiter: MarkWaiter, index: number, isAwaited: boolean): void {
    if (this.#waiters.length >= awaitedMax) {
      this.#waiters.shift();
      this.#waiterIndexes.shift();
    }
    this.#mark++;
    this.#waiters.push(waiter);
    this.#waiterIndexes.push(index);
    // ⚑ awaited-mark-not-delayed
    if (!isAwaited) return;
    this.#markDueAt = distantPast;
    this.flush();
  }

  /** Records that the subscriber has applied everything before a mark. */
  reached(mark: number): void {
    const count = this.#waiters.length - (this.#mark - mark);
    const indexes = this.#waiterIndexes.splice(0, count);
    this.#waiters.splice(0, count).forEach((waiter, at) => {
      waiter.confirm(indexes[at] ?? 0);
    });
  }

  /** Called when the subscriber's stream is writable again. */
  drained(): void {
    this.#isFull = false;
    this.flush();
  }

  /** Call it every tick. Sends due marks, and a keepalive when the stream has been idle. */
  tick(now: Instant, keepaliveMs: number): void {
    if (this.isDelayed) return;
    if (this.#isMarkDue(now)) this.flush();
    if (this.#isFull || this.#subscriber.isOnDemand || now - this.#sentAt < keepaliveMs) return;
    this.#checkAll();
    this.#send({
      shards: [...this.#collectUpdates(), ...this.#cursorUpdate()],
      answers: 0,
      mark: 0,
    });
  }

  /** Sends pending updates while the stream is writable. */
  flush(): void {
    while (!this.#isFull && !this.#isClosed) {
      const now = this.#node.clock.now();
      const isMarkDue = this.#isMarkDue(now);
      // Include records logged in this very turn, which have not been reported yet ⚑.
      // ⚑ response-after-events
      if (this.#probe !== 0 || isMarkDue) this.#checkAll();
      // ⚑ response-carries-delayed-events
      const shards = this.#collectUpdates();
      // A response must not be sent before the last of the updates that it covers ⚑.
      const isDrained = this.#due.length === 0;
      const answers = isDrained && !this.#awaitsReplication() ? this.#probe : 0;
      const mark = isDrained && isMarkDue ? this.#mark : 0;
      if (shards.length === 0 && answers === 0 && mark === 0) return;
      if (answers !== 0) {
        shards.push(...this.#cursorUpdate());
        this.#probe = 0;
        this.#confirmedAt = now;
      }
      if (mark !== 0) {
        this.#markSent = mark;
        this.#markDueAt = after(now, markIntervalMs);
      }
      this.#send({ shards, answers, mark });
    }
  }

  #send(notification: Omit<Notification, "following">): void {
    const following = this.#following;
    this.#following = 0;
    this.#sentAt = this.#node.clock.now();
    const shards = this.#withDenied(notification);
    this.#isFull = !this.#subscriber.send({ ...notification, shards, following });
  }

  /** Whatever advances a position or confirms freshness also invalidates the denied namespaces. */
  #withDenied({ shards, answers, mark }: Omit<Notification, "following">): readonly ShardUpdate[] {
    if (!this.#denied?.names.size) return shards;
    const confirmed = answers === 0 && mark === 0 ? [] : [...this.#cursors.values()];
    const empty = confirmed.flatMap((cursor) => (cursor.driver ? updateOf(cursor, {}) : []));
    return [...shards, ...empty].map(this.#denied.invalidateIn);
  }

  #isMarkDue(now: Instant): boolean {
    return this.#mark > this.#markSent && now >= this.#markDueAt;
  }

  #checkAll(): void {
    for (const cursor of this.#cursors.values()) this.#due.add(cursor);
  }

  #collectUpdates(): ShardUpdate[] {
    const updates: ShardUpdate[] = [];
    this.#due.run((cursor) => {
      for (let part = this.#next(cursor); part !== undefined; part = this.#next(cursor)) {
        updates.push(part);
        if (updates.length >= partsPerNotificationMax) return false;
      }
      return true;
    });
    return updates;
  }

  /** The next update for a shard's cursor; undefined if there is none. */
  #next(cursor: ShardCursor): ShardUpdate | undefined {
    const driver = this.#node.shard(cursor.shard);
    // Without a lease, this node proves nothing ⚑: a successor may have logged newer records.
    // ⚑ proof-needs-lease
    if (driver === undefined || !driver.mayServe()) {
      return cursor.driver === undefined ? undefined : this.#closeCursor(cursor);
    }
    const { link } = this.#subscriber;
    if (link !== undefined) return this.#nextLinked(link, cursor, driver);
    const { replica } = driver;
    if (cursor.driver !== driver || cursor.epoch !== replica.epoch()) {
      return this.#openCursor(cursor, driver);
    }
    while (cursor.next < replica.records.end) {
      const part = cursor.reader.read(driver, cursor.next, this.#follows);
      if (part === undefined) return this.#openCursor(cursor, driver);
      cursor.next = part.next;
      cursor.sequence = part.sequence;
      if (part.update === undefined) continue;
      cursor.sent = part.sequence;
      return part.update;
    }
    return undefined;
  }

  #nextLinked(link: LinkReader, cursor: ShardCursor, driver: ShardDriver): ShardUpdate | undefined {
    const epoch = driver.replica.epoch();
    const isFirst = cursor.driver !== driver || cursor.epoch !== epoch;
    const update = linkUpdate(driver, link, cursor, this.#node);
    if (update === undefined) return cursor.driver && this.#closeCursor(cursor);
    const { sequence, events, gap } = update;
    cursor.driver = driver;
    cursor.epoch = epoch;
    cursor.sequence = sequence;
    // A receipt awaits the sequence of the change, which follows its link record.
    // ⚑ link-position-covers-change
    const isPending = cursor.sent < Math.min(sequence, cursor.loggedAtEvents);
    if (isFirst || gap || events.length > 0) cursor.loggedAtEvents = driver.replica.last();
    else if (!isPending) return undefined;
    cursor.sent = sequence;
    return updateOf(cursor, { events, gap, slots: isFirst ? driver.record?.slots : undefined });
  }

  /** Starts to read a shard that is served here, after the subscriber's position if possible. */
  #openCursor(cursor: ShardCursor, driver: ShardDriver): ShardUpdate {
    const { replica } = driver;
    const isNew = cursor.epoch === 0;
    // After a merge, the subscriber may associate this shard ID with other slots, and vice versa.
    // ⚑ merge-is-a-gap
    const isRenumbered = isShardIdReused(cursor.epoch, driver.record);
    const isRevoked = cursor.driver === undefined && this.#denied?.needsGapAfter(cursor.epoch);
    const mayResume = !isNew && !isRenumbered && !isRevoked;
    const shared = mayResume ? replica.lastCommonWith(cursor.epoch, cursor.sequence) : undefined;
    const index = shared === undefined ? undefined : replica.records.indexAfter(shared);
    const oldest = replica.records.end - (cursor.backlogMax ?? Number.POSITIVE_INFINITY);
    // ⚑ long-backlog-is-a-gap
    const next = index !== undefined && index < oldest ? undefined : index;
    cursor.backlogMax = undefined;
    cursor.reader.begin(driver);
    cursor.driver = driver;
    cursor.epoch = replica.epoch();
    cursor.next = next ?? replica.records.end;
    cursor.sequence = next === undefined || shared === undefined ? replica.last() : shared;
    cursor.sent = cursor.sequence;
    const gap = isRenumbered || (next === undefined && !isNew);
    return updateOf(cursor, { gap, slots: driver.record?.slots });
  }

  #closeCursor(cursor: ShardCursor): ShardUpdate {
    this.#cursors.delete(cursor.shard);
    this.#due.delete(cursor);
    cursor.driver = undefined;
    return updateOf(cursor, { ended: true });
  }

  /** Positions that advanced without an invalidation. */
  #cursorUpdate(): ShardUpdate[] {
    const updates: ShardUpdate[] = [];
    for (const cursor of this.#cursors.values()) {
      if (cursor.driver === undefined || cursor.sent === cursor.sequence) continue;
      cursor.sent = cursor.sequence;
      updates.push(updateOf(cursor, {}));
    }
    return updates;
  }
}

function updateOf(cursor: ShardCursor, overrides: Partial<ShardUpdate>): ShardUpdate {
  const { shard, epoch, sequence } = cursor;
  const defaults = { events: [], gap: false, slots: undefined, ended: false };
  return { shard, epoch, sequence, ...defaults, ...overrides };
}
