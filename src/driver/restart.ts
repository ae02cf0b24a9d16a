// Warm restarts (PROTOCOL §12). A process registers with the summary of its predecessor's
// checkpoint, loads the replicas, and has Raft record their activation. Until then it serves and
// acknowledges nothing, so the checkpoint stays usable for another start.

import { after, type Duration, distantPast, type Instant } from "../base/time.js";
import type { Command, SealedReplica, SealedReplicas } from "../core/control/commands/command.js";
import type { ControlState, NodeRecord } from "../core/control/state/control-state.js";
import { currentRecord, isEligible } from "../core/control/state/registry.js";
import { rangesText } from "../model/id-ranges.js";
import type { ClusterId, Sequence, ShardId, ShardTime } from "../model/ids.js";
import { maxLeaseDuration } from "../model/settings.js";
import { hasMember, type Member, type Shard } from "../model/shard-map.js";
import type { Background } from "./background.js";
import { CheckpointLoad } from "./checkpoint-load.js";
import { checkpointFormats, checkpointSummary, type Summary } from "./checkpoint-summary.js";
import { type Downtime, measureDowntime } from "./downtime.js";
import type { NodeOptions } from "./node-options.js";
import { assignedReplicas, assignReplicas, type LoadedReplica } from "./shard/loaded-replicas.js";
import type { ShardTable } from "./shard/shard-table.js";
import type { VoterClocks } from "./voter-clocks.js";

/** The timeout for reading the next part, unless the checkpoint has a shard's last replica. */
const readTimeoutMs: Duration = 30_000;
const resubmitMs: Duration = 500;
const rereadMs: Duration = 1000;
/** After this many leases, a peer that had crashed is fenced. */
export const fenceLeases = 3;
const unreadableMessage = "cannot read the shutdown checkpoint; starting empty";

type WarmRestartOptions = Pick<NodeOptions, "ports" | "engine"> & {
  readonly background: Background;
  readonly clocks: VoterClocks;
  readonly state: () => ControlState;
  readonly submit: (command: Command) => void;
};

/** The restore of one registration. */
type Restore = {
  readonly shards: ShardTable;
  /** The replicas that the registration took over. */
  readonly registered: readonly SealedReplica[];
  readonly checkpoint: NonNullable<NodeRecord["checkpoint"]>;
  readonly startedAt: Instant;
  readonly downtime: Downtime;
  load: CheckpointLoad;
  /** `blocked` means that a shard's last replica cannot be loaded. */
  phase: "loading" | "blocked" | "activating";
  submittedAt: Instant;
  /** Set once a read has failed and was repeated. `at` is when the first one did. */
  failedRead?: { readonly at: Instant; readonly reason: string };
};

export class WarmRestart {
  /** The replicas of a used-up checkpoint whose load a stop has cut off. */
  unloaded: readonly SealedReplica[] = [];
  readonly #options: WarmRestartOptions;
  #summary: Summary | undefined;
  #restore: Restore | undefined;
  #isSummaryRead = false;
  #isStopping = false;

  constructor(options: WarmRestartOptions) {
    this.#options = options;
    this.readSummary();
  }

  /** Returns false while the summary is pending, when registering would use up the checkpoint. */
  readSummary(): boolean {
    if (this.#isSummaryRead) return true;
    if (this.#options.ports.checkpoints?.pending !== undefined) return false;
    this.#summary = this.#decodeSummary();
    this.#isSummaryRead = true;
    return true;
  }

  /** The checkpointed replicas, if they belong to this cluster, for the registration. */
  replicasOf(cluster: ClusterId | undefined): SealedReplicas | undefined {
    const summary = this.#summary;
    // A node without a Raft log may not know its cluster yet; the store ID also identifies it.
    return cluster === undefined || summary?.clusterId === cluster ? summary?.copies : undefined;
  }

  /** The last record of a checkpointed replica that is not activated yet. For checkers. */
  lastSequenceOf(id: ShardId): Sequence | undefined {
    const [restore, shard] = [this.#restore, this.#options.state().shards[id]];
    if (restore === undefined || shard === undefined) return undefined;
    return assignReplicas(restore.registered, [shard], restore.shards.self)[0]?.last;
  }

  /** Why the node waits for an operator instead of activating its replicas. */
  get problem(): string | undefined {
    const restore = this.#restore;
    const obstacle =
      restore?.phase === "blocked"
        ? (restore.failedRead?.reason ?? obstacleOf(restore.load))
        : this.#options.ports.checkpoints?.pending;
    return obstacle && `cannot load the shutdown checkpoint: ${obstacle}`;
  }

  /** Starts to load the replicas that a newly registered process has taken over. */
  begin(shards: ShardTable, state: ControlState, before: ControlState): void {
    const { clock, logger } = this.#options.ports;
    const summary = this.#summary;
    if (summary === undefined) return;
    const { self } = shards;
    const checkpoint = currentRecord(state.nodes, self)?.checkpoint;
    if (checkpoint === undefined) {
      this.#logIgnored(summary, self, state, before);
      this.#summary = undefined;
      return;
    }
    const saved = this.replicasOf(state.clusterId)?.copies ?? [];
    const held = state.shards.filter(({ joining }) => !hasMember(joining, self));
    const registered = assignedReplicas(assignReplicas(saved, held, self));
    if (registered.length === 0) this.#logIgnored(summary, self, state, before);
    const downtime = measureDowntime(summary.wall, this.#options.clocks.startTime(), logger);
    shards.isLoading = true;
    const times = { startedAt: clock.now(), downtime, submittedAt: distantPast };
    const load = this.#startLoad(registered);
    this.#restore = { shards, registered, checkpoint, load, phase: "loading", ...times };
  }

  /** Takes the next step that is due. Call this regularly, and after the control state changed. */
  advance(now: Instant): void {
    const restore = this.#restore;
    if (restore === undefined) return;
    if (restore.phase !== "activating" && !this.#isLoaded(restore, now)) return;
    const { load, shards } = restore;
    const record = currentRecord(this.#options.state().nodes, shards.self);
    // ⚑ activation-is-recorded-first
    const isRecorded = record !== undefined && record.checkpoint === undefined;
    if (isRecorded) this.#activate(restore, now);
    else if (!this.#isStopping && now >= after(restore.submittedAt, resubmitMs)) {
      restore.phase = "activating";
      restore.submittedAt = now;
      const replicas = load.loaded.map(({ store, replica, ...summary }) => summary);
      this.#options.submit({ kind: "activate", node: shards.self, copies: replicas });
    }
  }

  /** Ends the restore, because the process has stopped or its registration was superseded. */
  interrupt(): void {
    // ⚑ replaced-reads-no-more
    this.#restore?.load.discard();
    this.#restore = undefined;
  }

  /** From now on, the checkpoint is left to the next process if that is still possible. */
  beginStop(): void {
    this.#isStopping = true;
  }

  /**
   * Call this immediately before the seal. If the old checkpoint may be used up, the shard table
   * receives the loaded replicas, so that they are saved again.
   */
  endLoad(): "still-usable" | "used-up" {
    const restore = this.#restore;
    if (restore === undefined) return "used-up";
    // ⚑ submitted-activation-may-commit
    const mayBeUsedUp = restore.phase === "activating";
    restore.load.end();
    if (!mayBeUsedUp) return "still-usable";
    const loaded = new Set(restore.load.loaded.map(({ shard }) => shard));
    this.unloaded = restore.registered.filter(({ shard }) => !loaded.has(shard));
    this.#activate(restore, this.#options.ports.clock.now());
    return "used-up";
  }

  #startLoad(wanted: readonly SealedReplica[]): CheckpointLoad {
    const { engine, ports, background } = this.#options;
    const { checkpoints, clock } = ports;
    const load = new CheckpointLoad({ engine, clock, wanted });
    if (checkpoints === undefined || wanted.length === 0) load.end();
    else load.read(checkpoints, background, () => this.advance(clock.now()));
    return load;
  }

  /** Whether the load has ended, and nothing that it lacks is worth waiting for. */
  #isLoaded(restore: Restore, now: Instant): boolean {
    const { load, checkpoint, failedRead } = restore;
    if (load.isOver && !load.lacksMemory && !load.isUnreadable) return true;
    if (!load.isOver && now < after(load.progressAt, readTimeoutMs)) {
      if (failedRead === undefined) restore.phase = "loading";
      return false;
    }
    const waitMs = this.#options.state().settings.returnWaitMs - checkpoint.blockedMs;
    const leftMs = after(waitingSince(restore), waitMs) - now;
    // ⚑ last-replica-awaits-memory
    const waits = leftMs > 0 && this.#awaitLastReplicas(restore, now, leftMs);
    if (!waits) load.end(obstacleOf(load));
    // ⚑ failed-read-is-repeated
    if (waits && restore.load.isUnreadable) this.#reread(restore, now);
    return !waits;
  }

  #reread(restore: Restore, now: Instant): void {
    const { load } = restore;
    if (now < after(load.progressAt, rereadMs)) return;
    restore.failedRead = { at: waitingSince(restore), reason: load.shortage };
    load.discard();
    restore.load = this.#startLoad(load.wanted);
  }

  /** Returns false if every shard can do without the replicas that were not loaded. */
  #awaitLastReplicas(restore: Restore, now: Instant, leftMs: Duration): boolean {
    const { load, registered } = restore;
    const { self } = restore.shards;
    const { shards, nodes, settings } = this.#options.state();
    const restored = new Set(assignReplicas(load.loaded, shards, self).map(({ shard }) => shard));
    const inSync = shards.filter((shard) => hasMember(shard.inSync, self));
    if (inSync.every((shard) => restored.has(shard))) return false;
    if (now < after(restore.startedAt, fenceLeases * maxLeaseDuration(settings))) return true;
    const last = inSync.filter((shard) => !hasActivatedReplica(shard, nodes));
    const missing = last.filter((shard) => !restored.has(shard));
    if (missing.length === 0) return false;
    const needed = assignedReplicas(assignReplicas(registered, last, self));
    const isNeeded = (one: SealedReplica) => needed.some(({ shard }) => shard === one.shard);
    if (load.isOver && load.lacksMemory && !load.loaded.every(isNeeded)) {
      // The last replicas may fit without those that other nodes have too.
      load.discard();
      restore.load = this.#startLoad(needed);
    } else if (restore.phase !== "blocked") {
      restore.phase = "blocked";
      this.#options.ports.logger.error("cannot load replicas that no other node serves; waiting", {
        shards: rangesText(missing.map(({ id }) => id)),
        reason: obstacleOf(load),
        remedy: "fix the cause and restart the node, or it starts without these replicas",
        waitMs: Math.round(leftMs),
      });
    }
    return true;
  }

  #activate(restore: Restore, now: Instant): void {
    const { checkpoints, logger } = this.#options.ports;
    const { load, shards, registered, downtime } = restore;
    this.#restore = undefined;
    this.#summary = undefined;
    shards.activate(
      load.loaded.map((one) => withDowntime(one, restore, now)),
      now,
    );
    if (registered.length === 0) return;
    const tookMs = Math.round(now - restore.startedAt);
    const fields = { shards: load.loaded.length, awayMs: downtime.ageMs, tookMs };
    if (fields.shards > 0) logger.info("shutdown checkpoint restored", fields);
    const reason = load.shortage;
    const missing = registered.length - load.loaded.length;
    const partial = load.loaded.filter(({ replica }) => replica.isPartial).length;
    if (fields.shards === 0) logger.warn(unreadableMessage, { reason });
    else if (missing > 0)
      logger.warn("some replicas were not restored", { shards: missing, reason });
    if (partial > 0)
      logger.warn("some evictable items were not restored", { shards: partial, reason });
    if (missing === 0 && load.error === undefined) checkpoints?.discard?.();
  }

  #logIgnored(summary: Summary, self: Member, state: ControlState, before: ControlState): void {
    const { logger } = this.#options.ports;
    const { copies, incarnation } = summary.copies;
    const isUsableIn = ({ nodes }: ControlState) =>
      nodes.get(self.node)?.checkpoint?.writer === incarnation;
    if (copies.length === 0) return;
    if (isUsableIn(before) && !isUsableIn(state)) {
      logger.error(unreadableMessage, { reason: "failed starts have used up return_wait" });
      return;
    }
    const isForeign = summary.clusterId !== state.clusterId;
    const reason = isForeign ? "it belongs to another cluster" : "it is outdated";
    logger.info("shutdown checkpoint ignored", { reason });
  }

  #decodeSummary(): Summary | undefined {
    const { checkpoints, logger } = this.#options.ports;
    let reason = checkpoints?.damage;
    try {
      const summary = checkpoints?.summary && checkpointSummary.decode(checkpoints.summary);
      if (summary !== undefined && Object.values(checkpointFormats).includes(summary.format))
        return summary;
      if (summary !== undefined) reason = "it was written by an incompatible release";
    } catch (error) {
      reason = String(error);
    }
    if (reason !== undefined) logger.warn(unreadableMessage, { reason });
    return undefined;
  }
}

/** When the load stopped making progress. Reading the same parts again is none. */
function waitingSince({ failedRead, load }: Restore): Instant {
  // ⚑ rereads-have-one-deadline
  return failedRead?.at ?? load.progressAt;
}

function obstacleOf(load: CheckpointLoad): string {
  return load.isOver ? load.shortage : `the disk has not responded for ${readTimeoutMs / 1000} s`;
}

function hasActivatedReplica({ inSync }: Shard, nodes: ControlState["nodes"]): boolean {
  return inSync.some((one) => isEligible(nodes, one) && !nodes.get(one.node)?.checkpoint);
}

/** Advances a replica's clock. Its outage includes any wait after the load. */
function withDowntime(loaded: LoadedReplica, restore: Restore, now: Instant): LoadedReplica {
  const { replica } = loaded;
  const { downtime, startedAt } = restore;
  const elapsedMs = downtime.ageMs + Math.floor(now - startedAt);
  const time = (replica.time + elapsedMs) as ShardTime;
  const awayMs = downtime.outageMs + Math.floor(now - waitingSince(restore));
  return { ...loaded, replica: { ...replica, time, outageMs: (replica.outageMs ?? 0) + awayMs } };
}
