// Forwards invalidations from one cluster to another (PROTOCOL §20): reads each source shard's
// invalidation log, delivers the entries, and tracks the positions that the target has confirmed.
// All I/O is injected, so the simulator runs it too.

import { byteText } from "../../base/bytes.js";
import { distantFuture, type Instant, instant } from "../../base/time.js";
import { Heartbeats } from "../../core/changes/link/heartbeats.js";
import { Lane, type LaneOptions, type LaneTask } from "../../core/changes/link/lane.js";
import type { Batch, Names } from "../../core/changes/link/name-set.js";
import type { LogPosition } from "../../core/changes/log-position.js";
import { CacheError, type ErrorCode } from "../../model/cache-error.js";
import type { ShardId } from "../../model/ids.js";
import { followedMessage, type Heartbeat, type HeartbeatReply } from "../../model/links.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { NearShard } from "../../protocol/near/near-shard.js";
import type { NearUpdate } from "../../protocol/near/near-table.js";
import { type SavedPositions, ShardPositions } from "../../protocol/near/shard-positions.js";
import { type FeedSource, InvalidationFeed } from "../../sdk/near/invalidation-feed.js";

/**
 * `sparing`: unknown items may have survived a gap. `skipped`: the target is importing the
 * namespace, and has not applied its flush. Neither is retried.
 */
export type Delivery = "complete" | "sparing" | "skipped";

/** Each operation calls `done` once, asynchronously, and has its own deadline. */
export type LinkPorts = {
  readonly source: FeedSource;
  /** Invalidates in the target with `local`, and waits at least for its in-sync replicas. */
  readonly invalidate: (names: Names, done: (result: Delivery | Error) => void) => void;
  readonly heartbeat: (beat: Heartbeat, done: (reply: HeartbeatReply | Error) => void) => void;
  /** Reads the primary database's position. */
  readonly position: (done: (position: LogPosition | Error) => void) => void;
  readonly replayed: (replica: number, done: (position: LogPosition | Error) => void) => void;
  /** Returns a function that cancels the timer. */
  readonly setTimer: (ms: number, work: () => void) => () => void;
  /** Reports that invalidations of these namespaces were missed. */
  readonly onGap: (namespaces: readonly string[]) => void;
};

/** The state needed to resume a link, even if its source cluster has trimmed its logs. */
export type SavedLink = {
  readonly read: SavedPositions;
  /** Invalidations that were read but not yet confirmed by the target. */
  readonly backlog: readonly Names[];
};

export type LinkOptions = LaneOptions & {
  readonly name: string;
  readonly saved: SavedLink | undefined;
  /** How the source appears in the target. */
  readonly source: Pick<Heartbeat, "name" | "address" | "replaces">;
};

export type LinkState = {
  readonly following: InvalidationFeed["following"];
  readonly lagMs: number;
  readonly pending: number;
  /** Why the latest request to the target or a database failed. */
  readonly error: string | undefined;
};

type Position = Pick<NearUpdate, "epoch" | "sequence"> & { readonly slots: SlotRange };

/** Positions that count as delivered once the lane has confirmed this many invalidations. */
type Checkpoint = {
  ticket: number;
  readonly positions: Map<ShardId, Position>;
  /** Those invalidations include all that the source had logged by this time. */
  completeAt?: number;
};

/** Beyond this many pending checkpoints, new ones are merged into the last. */
const checkpointsMax = 1024;
/** Every tick proves that a shard's log is read. After this long, it is behind the others. */
const sourceLateMs = 500;

/** Errors that last until an operator acts, and may concern only one namespace. */
const rejectionCodes: readonly ErrorCode[] = ["CONFLICT", "PERMISSION_DENIED", "INVALID_ARGUMENT"];

export class Link {
  readonly name: string;
  readonly #ports: LinkPorts;
  readonly #lane: Lane;
  /**
   * Retries the batches that the target has rejected, so that they do not block other namespaces.
   */
  readonly #rejected: Lane;
  readonly #feed: InvalidationFeed;
  readonly #delivered: ShardPositions;
  readonly #checkpoints: Checkpoint[] = [];
  /** Keyed by task kind or replica index. */
  readonly #errors = new Map<string, string>();
  #lastSaved: SavedLink;
  #source: LinkOptions["source"] & Pick<Heartbeat, "clusterId">;
  /** Undefined if the target is the source. */
  #heartbeats: Heartbeats | undefined;
  #timer: { readonly at: Instant; readonly cancel: () => void } | undefined;
  /** See {@link HeartbeatReply}; undefined until the target has responded. */
  #followed: HeartbeatReply["followed"];
  #sparingGaps = 0;
  readonly #skippedFlushes = new Map<string, number>();
  #isClosed = false;

  constructor(options: LinkOptions, ports: LinkPorts) {
    const { name, saved = { read: {}, backlog: [] } } = options;
    const { source } = ports;
    this.name = name;
    this.#ports = ports;
    this.#lane = new Lane(options);
    this.#rejected = new Lane({ replicas: 0, isSelf: false, bytesMax: options.bytesMax });
    this.#lastSaved = saved;
    this.#delivered = new ShardPositions(source.map, {});
    this.#source = { clusterId: source.map().clusterId, ...options.source };
    this.#heartbeats = options.isSelf ? undefined : new Heartbeats(this.#now());
    const initialRequest = {
      clientId: `link ${name}`,
      link: name,
      linkClusterId: this.#source.clusterId,
      linkFromStart: this.#source.replaces === "",
    };
    this.#feed = new InvalidationFeed({
      source,
      initialRequest,
      positions: saved.read,
      apply: (shard, update) => this.#apply(shard, update),
      replaced: () => {
        this.#checkpoints.length = 0;
        this.#delivered.clear();
        const { clusterId } = source.map();
        this.#source = { ...this.#source, clusterId, replaces: this.#source.clusterId };
        this.#heartbeats &&= new Heartbeats(this.#now());
        initialRequest.linkClusterId = clusterId;
        initialRequest.linkFromStart = false;
      },
    });
    this.#checkSource();
    // ⚑ link-resumes-backlog
    for (const names of saved.backlog) this.#lane.add(names, this.#now());
    this.#scheduleWake(this.#lane.wakeAt);
  }

  get state(): LinkState {
    const [error] = this.#errors.values();
    return { following: this.#feed.following, error, ...this.#backlog() };
  }

  /** Call it at the start and after every change of the source's map. */
  reconcile(): void {
    this.#delivered.dropMerged();
    this.#feed.reconcile();
    this.#sendHeartbeat();
  }

  /** Call it every `nearTickMs`. */
  tick(): void {
    this.#feed.tick();
    this.#checkSource();
    this.#checkpoint().completeAt = this.#feed.completeAt;
    this.#runReadyTasks();
    this.#report(this.#delivered.all());
    this.#sendHeartbeat();
  }

  saved(): SavedLink {
    const read = this.#feed.positions;
    if (read.isAheadOfMap) return this.#lastSaved;
    // ⚑ link-saves-backlog
    const backlog = [...this.#lane.unconfirmed(), ...this.#rejected.unconfirmed()];
    this.#lastSaved = { read: read.snapshot(), backlog };
    return this.#lastSaved;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#feed.close();
  }

  #backlog(): Pick<LinkState, "lagMs" | "pending"> {
    const now = this.#now();
    const silenceMs = this.#heartbeats?.silenceMs(now) ?? 0;
    const lagMs = Math.ceil(Math.max(silenceMs, this.#lane.lagMs(now), this.#rejected.lagMs(now)));
    return { lagMs, pending: this.#lane.size + this.#rejected.size };
  }

  /** Logs that are read late, as after a worker's start, are read in no particular order. */
  #checkSource(): void {
    const [now, completeAt] = [this.#now(), this.#feed.completeAt as Instant];
    // ⚑ link-notices-late-source
    const since = now - completeAt > sourceLateMs ? completeAt : undefined;
    this.#lane.onSourceLate(since, now);
  }

  #now(): Instant {
    return instant(this.#ports.source.now());
  }

  #apply(shard: NearShard, update: NearUpdate): void {
    const now = this.#now();
    const missed: string[] = [];
    for (const event of update.events) {
      const names = invalidationOf(event);
      if (names === undefined) continue;
      this.#lane.add(names, now);
      if (names.kind === "gap") missed.push(names.namespace);
    }
    if (update.gap) this.#ports.onGap(missed);
    const slots = update.slots ?? shard.slots;
    if (slots === undefined) return;
    this.#checkpoint().positions.set(shard.id, {
      epoch: update.epoch,
      sequence: update.sequence,
      slots,
    });
    // Every shard reports a tag separately. Those that arrive together share a request.
    this.#scheduleWake(now);
  }

  /** The checkpoint for everything that was read so far. */
  #checkpoint(): Checkpoint {
    const ticket = this.#lane.received;
    let last = this.#checkpoints.at(-1);
    if (
      last === undefined ||
      (last.ticket !== ticket && this.#checkpoints.length < checkpointsMax)
    ) {
      last = { ticket, positions: new Map() };
      this.#checkpoints.push(last);
    }
    last.ticket = ticket;
    return last;
  }

  #sendHeartbeat(): void {
    const heartbeats = this.#heartbeats;
    const claims = heartbeats?.take(this.#now(), this.#lane.confirmed);
    if (heartbeats === undefined || claims === undefined) return;
    const { rules } = this.#ports.source.map();
    const forwarded = [...rules].flatMap(([name, { link }]) => (link === undefined ? [] : name));
    const beat = { forwarded, rejected: this.#rejected.namespaces, ...this.#source, ...claims };
    this.#ports.heartbeat(beat, (reply) => {
      if (reply instanceof Error) {
        this.#errors.set("heartbeat", reply.message);
        heartbeats.onFailure();
        return;
      }
      const now = this.#now();
      this.#errors.delete("heartbeat");
      this.#followed = reply.followed;
      for (const namespace of reply.missed) {
        this.#lane.add({ namespace, kind: "gap", soft: false, names: [] }, now);
      }
      if (reply.missed.length > 0) this.#ports.onGap(reply.missed);
      heartbeats.onReply(reply, this.#lane.received, now);
      this.#runReadyTasks();
    });
  }

  #scheduleWake(at: Instant): void {
    if (this.#isClosed || at >= (this.#timer?.at ?? distantFuture)) return;
    this.#timer?.cancel();
    const cancel = this.#ports.setTimer(Math.max(0, at - this.#now()), () => {
      this.#timer = undefined;
      this.#runReadyTasks();
    });
    this.#timer = { at, cancel };
  }

  #runReadyTasks(): void {
    if (this.#isClosed) return;
    for (const task of this.#lane.ready(this.#now())) this.#start(task);
    for (const task of this.#rejected.ready(this.#now())) {
      if (task.kind === "send") this.#retry(task.batch);
    }
    if (this.#rejected.size === 0) this.#errors.delete("rejected");
    this.#confirm();
    for (const { wakeAt } of [this.#lane, this.#rejected]) this.#scheduleWake(wakeAt);
  }

  #send(batch: Batch, done: (error: Error | undefined) => void): void {
    this.#ports.invalidate(batch, (result) => {
      if (result === "sparing") this.#sparingGaps++;
      else if (result === "skipped") {
        const count = this.#skippedFlushes.get(batch.namespace) ?? 0;
        this.#skippedFlushes.set(batch.namespace, count + 1);
      }
      done(result instanceof Error ? result : undefined);
    });
  }

  #deliver(batch: Batch, done: (result: true | Error) => void): void {
    this.#send(batch, (error) => {
      if (!isRejection(error)) return done(error ?? true);
      // ⚑ link-keeps-rejected
      this.#rejected.add(batch, batch.oldest.at);
      this.#errors.set("rejected", error.message);
      done(true);
    });
  }

  #retry(batch: Batch): void {
    this.#send(batch, (error) => {
      this.#rejected.onSent(batch, error === undefined, this.#now());
      if (error !== undefined) this.#errors.set("rejected", error.message);
      this.#runReadyTasks();
    });
  }

  #start(task: LaneTask): void {
    const lane = this.#lane;
    /** Records whether the task failed, gives its result to the lane, and continues. */
    const finish = <Result>(onResult: (result: Result | undefined, now: Instant) => void) => {
      const subject = task.kind === "replayed" ? String(task.replica) : task.kind;
      return (result: Result | Error): void => {
        if (result instanceof Error) this.#errors.set(subject, result.message);
        else this.#errors.delete(subject);
        onResult(result instanceof Error ? undefined : result, this.#now());
        this.#runReadyTasks();
      };
    };
    if (task.kind === "send") {
      const done = finish<true>((isConfirmed, now) => lane.onSent(task.batch, !!isConfirmed, now));
      this.#deliver(task.batch, done);
    } else if (task.kind === "position") {
      this.#ports.position(finish<LogPosition>((at, now) => lane.onPosition(at, now)));
    } else {
      const { replica } = task;
      const done = finish<LogPosition>((at, now) => lane.onReplayed(replica, at, now));
      this.#ports.replayed(replica, done);
    }
  }

  #confirm(): void {
    const { confirmed } = this.#lane;
    const advanced = new Set<NearShard>();
    while ((this.#checkpoints[0]?.ticket ?? Number.POSITIVE_INFINITY) <= confirmed) {
      const { positions = [], completeAt } = this.#checkpoints.shift() ?? {};
      if (this.#heartbeats && completeAt !== undefined) this.#heartbeats.caughtUpAt = completeAt;
      for (const [id, position] of positions) {
        const shard = this.#delivered.shard(id, position.slots);
        this.#delivered.advance(shard, position);
        advanced.add(shard);
      }
    }
    if (advanced.size > 0) this.#report([...advanced]);
  }

  /** Reports to each primary on the given shards that it serves. */
  #report(shards: readonly NearShard[]): void {
    const [error = ""] = this.#errors.values();
    const rejected = this.#rejected.namespaces;
    const state = { error, rejected, sparingGaps: this.#sparingGaps, ...this.#backlog() };
    const followed = followedMessage(this.#followed);
    const skippedFlushes = Object.fromEntries(this.#skippedFlushes);
    this.#feed.send((isSubscribed) => {
      const delivered = shards
        .filter(({ id }) => isSubscribed(id))
        .map(({ id, epoch, sequence }) => ({ shard: id, epoch, sequence }));
      return delivered.length === 0
        ? undefined
        : { report: { delivered, skippedFlushes, followed, ...state } };
    });
  }
}

function isRejection(error: Error | undefined): error is CacheError {
  return error instanceof CacheError && rejectionCodes.includes(error.code);
}

function invalidationOf(event: NearUpdate["events"][number]): Names | undefined {
  if (event.kind === "lost") return undefined;
  const { namespace, soft = false } = event;
  if (event.kind === "key") {
    const write = event.cause === "write" ? "first" : undefined;
    return { namespace, soft, kind: "keys", write, names: [byteText(event.key)] };
  }
  if (event.kind === "tag") return { namespace, soft, kind: "tags", names: [event.tag] };
  return { namespace, soft, kind: event.gap ? "gap" : "whole", names: [] };
}
