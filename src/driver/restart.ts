// Warm restarts (PROTOCOL §12). At shutdown a node freezes its replicas and writes them to a
// checkpoint file; the next process registers with the checkpoint's summary and then loads it.

import { counter, double, message, struct, text } from "../base/shape.js";
import { after, type Duration, type Instant } from "../base/time.js";
import { type SealedReplicas, sealedReplicas } from "../core/control/commands/command.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { CheckpointReader } from "../core/replication/checkpoint-reader.js";
import type { RestoredReplica } from "../core/replication/sealed-replica.js";
import { introducedIn } from "../model/feature-versions.js";
import type { ClusterId, Sequence, ShardId, ShardTime } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { followersOf, hasMember, type Member, type Shard } from "../model/shard-map.js";
import type { StoreError } from "../ports/log-store.js";
import type { Background } from "./background.js";
import { elapsedShardTime, isPlausibleDowntime } from "./downtime.js";
import type { NodePorts } from "./node-options.js";
import type { ShardTable } from "./shard/shard-table.js";

/** From cluster version 4, the unevictable items of all replicas precede the evictable ones. */
const formats = { byShard: 1, unevictableFirst: 2 };
export const checkpointSummary = message(
  struct({
    format: counter(),
    clusterId: text<ClusterId>(),
    /** The wall clock at the time of the checkpoint; no other clock runs across a restart. */
    wall: double(),
    copies: sealedReplicas,
  }),
);

/** The timeout for reading the next part of the checkpoint. */
const readTimeoutMs: Duration = 30_000;
const unreadableMessage = "cannot read the shutdown checkpoint; starting empty";

type RestartPorts = Pick<NodePorts, "checkpoints" | "clock" | "logger">;

/** Writes this process's shutdown checkpoint, and restores the previous process's. */
export class WarmRestart {
  readonly #ports: RestartPorts;
  readonly #onDamage: () => void;
  #previous: ReturnType<typeof checkpointSummary.decode> | undefined;
  /** The shards being restored, and when the last part arrived. */
  #reading: { readonly shards: ShardTable; lastContactAt: Instant } | undefined;

  /**
   * @param onDamage called if the checkpoint is unreadable, so that the process registers without
   * it
   */
  constructor(ports: RestartPorts, onDamage: () => void) {
    this.#ports = ports;
    this.#onDamage = onDamage;
    this.#previous = this.#readSummary();
  }

  /** The checkpointed replicas, if they belong to this cluster, for the registration. */
  replicasOf(cluster: ClusterId | undefined): SealedReplicas | undefined {
    const previous = this.#previous;
    // A node without a Raft log may not know its cluster yet; the store ID also identifies it.
    return cluster === undefined || previous?.clusterId === cluster ? previous?.copies : undefined;
  }

  /** The last record of a checkpointed replica that is still being read. For checkers. */
  lastSequenceOf(shard: ShardId): Sequence | undefined {
    if (this.#reading === undefined) return undefined;
    return this.#previous?.copies.copies.find((replica) => replica.shard === shard)?.last;
  }

  /** Loads the checkpointed replicas that this process registered into the shard table. */
  read(shards: ShardTable, state: ControlState, background: Background): void {
    const { checkpoints, clock, logger } = this.#ports;
    const previous = this.#previous;
    if (previous === undefined || checkpoints === undefined) return;
    const toRestore = this.#shardsToRestore(shards.self, state);
    if (toRestore.length === 0) {
      this.#previous = undefined;
      const isForeign = previous.clusterId !== state.clusterId;
      const reason = isForeign ? "it belongs to another cluster" : "it is outdated";
      logger.info("shutdown checkpoint ignored", { reason });
      return;
    }
    const downtimeMs = Math.floor(clock.wall() - previous.wall);
    if (!isPlausibleDowntime(downtimeMs)) {
      logger.warn("the clock jumped during the downtime; items age by 30 days", { downtimeMs });
    }
    shards.expectRestore(toRestore);
    const startedAt = clock.now();
    let partial = 0;
    const reader = new CheckpointReader(
      (shard) => shards.openForRestore(shard),
      (store, replica) => {
        if (replica.isPartial) partial++;
        shards.restore(store, withDowntime(replica, downtimeMs), clock.now());
      },
      (shard) => shards.isReading(shard),
    );
    const reading = { shards, lastContactAt: startedAt };
    this.#reading = reading;
    const onPart = (part: Uint8Array): boolean => {
      if (this.#reading !== reading) return false;
      reading.lastContactAt = clock.now();
      try {
        reader.addPart(part);
        return true;
      } catch (error) {
        this.#abandon(error instanceof Error ? error.message : String(error));
        return false;
      }
    };
    const onEnd = (error: StoreError | undefined): void => {
      if (this.#reading !== reading) return;
      // Damage in the evictable section loses only evictable items.
      reader.finish();
      const reason = shards.restoreProblem() && (error?.message ?? shards.restoreProblem());
      if (reason !== undefined) {
        this.#abandon(reason);
        return;
      }
      this.#reading = undefined;
      const tookMs = Math.round(clock.now() - startedAt);
      logger.info("shutdown checkpoint restored", {
        shards: toRestore.length,
        awayMs: downtimeMs,
        tookMs,
      });
      if (error === undefined) checkpoints.discard?.();
      if (partial === 0) return;
      const cause = error?.message ?? reader.memoryError ?? "the checkpoint was cut short";
      logger.warn("some evictable items were not restored", { shards: partial, reason: cause });
    };
    checkpoints.read(onPart, onEnd, (step) => background.add({ priority: "urgent", step }));
  }

  /** Times out an unresponsive disk, since other nodes are waiting for these replicas. */
  tick(now: Instant): void {
    const lastContactAt = this.#reading?.lastContactAt;
    if (lastContactAt === undefined || now < after(lastContactAt, readTimeoutMs)) return;
    this.#abandon(`the disk has not responded for ${readTimeoutMs / 1000} s`);
  }

  /** Abandons the restore, because this process's registration was superseded. */
  interrupt(): void {
    // ⚑ replaced-reads-no-more
    this.#reading = undefined;
  }

  #abandon(reason: string): void {
    this.#reading = undefined;
    this.#previous = undefined;
    this.#ports.logger.warn(unreadableMessage, { reason });
    this.#onDamage();
  }

  /**
   * Freezes the replicas and writes as many as possible to the checkpoint before the deadline.
   * `onComplete` receives the number that were saved, once the journal is synced as well.
   */
  write(
    shards: ShardTable,
    { state, deadline }: { readonly state: ControlState; readonly deadline: Instant },
    onComplete: (retained: number) => void,
  ): void {
    const { checkpoints, clock, logger } = this.#ports;
    const { clusterId } = state;
    this.#reading = undefined;
    // Before this cluster version, peers cannot decode a registration that lists replicas.
    const isRetained =
      checkpoints !== undefined && clusterId !== undefined && state.clusterVersion > 1;
    const sealed = shards.seal(clock.now());
    let pending = 2;
    let retained = 0;
    const done = (count = retained): void => {
      retained = count;
      if (--pending === 0) onComplete(retained);
    };
    shards.journals.syncClosed(() => done());
    if (!isRetained || sealed.length === 0) {
      done(0);
      return;
    }
    const copies: SealedReplicas["copies"][number][] = [];
    const wall = clock.wall();
    // Stopping empties the stores. A replica written after that must not be recorded as complete ⚑.
    // ⚑ emptied-replica-is-not-kept
    const isAborted = (): boolean => clock.now() >= deadline || shards.isStopped;
    const isOrdered = state.clusterVersion >= introducedIn.unevictableFirst;
    const format = isOrdered ? formats.unevictableFirst : formats.byShard;
    let complete = 0;
    /** Returns whether all parts were written. */
    function* untilDeadline(source: Generator<Uint8Array>): Generator<Uint8Array, boolean> {
      while (!isAborted()) {
        const next = source.next();
        if (next.done === true) return true;
        yield next.value;
      }
      return false;
    }
    function* parts(): Generator<Uint8Array> {
      for (const { copy, parts: own } of sealed) {
        if (yield* untilDeadline(isOrdered ? own.essential : own.whole)) copies.push(copy);
      }
      for (const { parts: own } of sealed) {
        if (!isOrdered || (yield* untilDeadline(own.evictable))) complete++;
      }
      const { incarnation } = shards.self;
      const all = { incarnation, copies };
      yield checkpointSummary.encode({
        format,
        clusterId: clusterId as ClusterId,
        wall,
        copies: all,
      });
    }
    checkpoints.write(parts(), (error) => {
      const lost = error === undefined ? sealed.length - copies.length : sealed.length;
      if (lost > 0) {
        const reason = error?.message ?? "the shutdown deadline passed";
        logger.warn("shutdown checkpoint failed", { shards: lost, reason });
      } else if (complete < sealed.length) {
        const fields = { shards: sealed.length - complete, reason: "the shutdown deadline passed" };
        logger.warn("shutdown checkpoint lacks some evictable items", fields);
      }
      done(error === undefined ? copies.length : 0);
    });
  }

  #readSummary(): ReturnType<typeof checkpointSummary.decode> | undefined {
    const { checkpoints, logger } = this.#ports;
    let reason = checkpoints?.damage;
    try {
      const previous = checkpoints?.summary && checkpointSummary.decode(checkpoints.summary);
      if (previous !== undefined && Object.values(formats).includes(previous.format))
        return previous;
      if (previous !== undefined) reason = "it was written by an incompatible release";
    } catch (error) {
      reason = String(error);
    }
    if (reason !== undefined) logger.warn(unreadableMessage, { reason });
    return undefined;
  }

  /** The shards in which this process has replaced the one that wrote the checkpoint. */
  #shardsToRestore(self: Member, state: ControlState): readonly Shard[] {
    const toRestore: Shard[] = [];
    for (const { shard: id, lo, hi } of this.replicasOf(state.clusterId)?.copies ?? []) {
      const shard = state.shards[id];
      const isSame = shard?.slots.lo === lo && shard.slots.hi === hi;
      if (isSame && hasMember([...shard.backups, ...followersOf(shard)], self))
        toRestore.push(shard);
    }
    return toRestore;
  }
}

/** Advances a restored replica's clock. An unknown downtime exceeds every `trusted_outage`. */
function withDowntime(replica: RestoredReplica, downtimeMs: number): RestoredReplica {
  const time = (replica.time + elapsedShardTime(downtimeMs)) as ShardTime;
  const outageMs = downtimeMs < 0 ? limits.ttlMsMax : downtimeMs;
  return { ...replica, time, outageMs: (replica.outageMs ?? 0) + outageMs };
}
