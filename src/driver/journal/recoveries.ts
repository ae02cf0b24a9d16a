// A node's part in recovering a shard that lost all in-sync replicas (PROTOCOL §21). It reports to
// the control plane what its write-ahead log contains. If it is chosen as the source, it replays
// the log and asks to become primary. Every node derives that choice from the control state.

import { pauseAfter } from "../../base/backoff.js";
import { after, distantPast, type Instant } from "../../base/time.js";
import type { Command, OfferItem } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { durableNamespaces } from "../../core/control/state/durable-namespaces.js";
import {
  offersOf,
  recoveryNotesOf,
  recoverySourceOf,
  recoveryTimeoutOf,
} from "../../core/control/state/recovery-source.js";
import { isEligible } from "../../core/control/state/registry.js";
import { unevictableWaitMs } from "../../core/control/state/unevictable-wait.js";
import type { Epoch, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import { type Member, type Shard, sameMember } from "../../model/shard-map.js";
import type { ShardStore } from "../../model/shard-store.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import { measureDowntime } from "../downtime.js";
import type { VoterClocks } from "../voter-clocks.js";
import type { Catalog } from "./catalog.js";
import { Replay, type ReplayDeps } from "./replay.js";
import type { SegmentAncestry } from "./shard-journal.js";
import { type JournalSurvey, type RecoverableRange, survey } from "./survey.js";
import { runTask, type Task } from "./task.js";

export type RecoveriesDeps = Omit<ReplayDeps, "files" | "scratch"> & {
  readonly self: Member;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly clocks: Pick<VoterClocks, "startTime" | "stopTime">;
  readonly logger: Logger;
  readonly state: () => ControlState;
  readonly submit: (command: Command, retry: boolean) => void;
  /** Whether a checkpoint is loading. Until its activation, the process can open no replica. */
  readonly isLoading: () => boolean;
  /** Requests a call to {@link Recoveries.maintain}. */
  readonly onProgress: () => void;
};

/** The recovered data with which a shard reopens. */
export type RecoveredData = {
  readonly store: ShardStore;
  readonly time: ShardTime;
  readonly inheritance: SegmentAncestry;
};

type ReplayedRange = RecoverableRange & { readonly store: ShardStore };

/** This node's state for one recovery of a shard. */
type Attempt = {
  readonly since: Epoch;
  readonly seenAt: Instant;
  /** The time already spent waiting for the same nodes, because of unevictable items. */
  readonly waitedMs: number;
  /** `failed` means the journal cannot be read, or does not fit into memory. */
  phase: "new" | "surveying" | "surveyed" | "replaying" | "replayed" | "failed";
  failure?: string;
  survey?: JournalSurvey | undefined;
  replay?: Replay | undefined;
  replayed?: readonly ReplayedRange[];
  cancel?: () => void;
  /** When a failed attempt is retried, and the current backoff. */
  retry?: { readonly at: Instant; readonly failures: number };
  submittedAt: Instant;
};

/** The resubmission interval for a command that has not taken effect. */
const repeatMs = 500;
/** The initial and maximum backoff after a failed attempt. */
const retryMs = { first: 5000, max: 300_000 };
/** How long an exact offer waits for the other members' offers. */
const comparisonMs = 30_000;
/** The maximum number of shards whose files are read concurrently. */
const tasksMax = 4;

export class Recoveries {
  readonly #deps: RecoveriesDeps;
  readonly #attempts = new Map<ShardId, Attempt>();
  /** When each shard lost its last live in-sync replica. */
  #lostShards = new Map<ShardId, { readonly ordinal: number; readonly at: Instant }>();
  readonly #scratch = { opened: 0 };
  #tasks = 0;

  constructor(deps: RecoveriesDeps) {
    this.#deps = deps;
  }

  get isBusy(): boolean {
    return this.#attempts.size > 0;
  }

  /**
   * The size of the replayed items that belong to no shard yet; undefined if there is no replay.
   */
  replayedBytes(): number | undefined {
    let bytes: number | undefined;
    for (const { replay } of this.#attempts.values()) {
      if (replay !== undefined) bytes = (bytes ?? 0) + replay.bytes();
    }
    return bytes;
  }

  /**
   * Call this once the replicas have applied a new shard map, so that closed shards write nothing.
   */
  reconfigure(state: ControlState, now: Instant): void {
    const { shards, nodes } = state;
    for (const [id, attempt] of this.#attempts) {
      if (shards[id]?.recovery?.since === attempt.since) continue;
      this.#attempts.delete(id);
      discard(attempt);
    }
    const before = this.#lostShards;
    this.#lostShards = new Map();
    for (const shard of shards) {
      const { id, recovery, ordinal, inSync } = shard;
      const lost = before.get(id);
      if (!inSync.some((member) => isEligible(nodes, member))) {
        this.#lostShards.set(id, lost?.ordinal === ordinal ? lost : { ordinal, at: now });
      }
      if (recovery === undefined || this.#attempts.has(id)) continue;
      const lostMs = lost?.ordinal === ordinal - 1 ? now - lost.at : 0;
      const waitedMs = Math.min(lostMs, unevictableWaitMs(state, shard));
      const times = { seenAt: now, waitedMs, submittedAt: distantPast };
      this.#attempts.set(id, { since: recovery.since, phase: "new", ...times });
    }
  }

  /** Starts due work, and submits the commands that the control state does not reflect yet. */
  maintain(now: Instant): void {
    const { catalog, self, submit } = this.#deps;
    const state = this.#deps.state();
    const items: OfferItem[] = [];
    for (const [id, attempt] of catalog.isLoaded ? this.#attempts : []) {
      const shard = state.shards[id];
      if (shard === undefined) continue;
      const source = recoverySourceOf(state, shard);
      const isSource =
        source.kind === "restore" && sameMember(source.offer.by, self) && !this.#deps.isLoading();
      if (attempt.phase === "failed" && now >= (attempt.retry?.at ?? now)) attempt.phase = "new";
      if (attempt.phase === "new") this.#start(attempt, "surveying", this.#survey(shard, attempt));
      if (attempt.phase === "surveyed" && isSource) {
        this.#start(attempt, "replaying", this.#replay(shard, attempt));
      }
      if (now < after(attempt.submittedAt, repeatMs)) continue;
      const offer = this.#missingOffer(shard, attempt, now);
      const restores = isSource && attempt.phase === "replayed";
      if (offer !== undefined) items.push(offer);
      if (restores) submit({ kind: "restore", shard: id, since: attempt.since, by: self }, false);
      if (offer !== undefined || restores) attempt.submittedAt = now;
    }
    if (items.length > 0) submit({ kind: "offer", by: self, items }, false);
  }

  /** Whether the shard has just been restored from this node's offer. */
  isSourceOf({ id, restored, coldEpoch }: Shard): boolean {
    if (restored?.epoch !== coldEpoch || !sameMember(restored.by, this.#deps.self)) return false;
    return this.#attempts.get(id)?.since === restored.since;
  }

  /**
   * Installs the replayed data as a shard's store. Requires {@link isSourceOf} and no existing
   * store.
   */
  adopt({ id, restored }: Shard): RecoveredData {
    const { engine, clocks, logger } = this.#deps;
    const replayed = this.#attempts.get(id)?.replayed ?? [];
    const timeOf = ({ time, wall }: RecoverableRange) =>
      time + measureDowntime(wall, clocks.startTime(), logger).ageMs;
    const times = replayed.map(timeOf);
    const time = Math.max(1, ...times) as ShardTime;
    const merge = { last: ((restored?.start ?? 1) - 1) as Sequence, time };
    const parts = replayed.map(({ file, bytes, slots, store, last }, at) => {
      for (const { id: namespace } of store.namespaces()) {
        // ⚑ restores-named-namespaces
        if (restored?.namespaces.includes(namespace)) continue;
        store.apply(last, { kind: "drop", namespace, version: 0 }, time);
      }
      const behindMs = time - (times[at] ?? time);
      return { file, bytes, slots, behindMs, shard: store.shard, lost: [] };
    });
    const inheritance = { parents: parts, merge, mode: undefined, lacking: new Set<never>() };
    return { store: engine.merge(id, parts, merge), time, inheritance };
  }

  stop(): void {
    for (const attempt of this.#attempts.values()) discard(attempt);
    this.#attempts.clear();
  }

  #missingOffer(shard: Shard, attempt: Attempt, now: Instant): OfferItem | undefined {
    const { id, recovery } = shard;
    const { since, phase, survey, seenAt, waitedMs } = attempt;
    const isFailed = phase === "failed";
    if (recovery === undefined || (survey === undefined && !isFailed)) return undefined;
    const recoveryTimeoutMs = recoveryTimeoutOf(this.#deps.state(), shard);
    // Live nodes still need time to read their journals.
    const remainingMs = Math.max(
      recoveryTimeoutMs - waitedMs,
      Math.min(recoveryTimeoutMs, comparisonMs),
    );
    // ⚑ recovery-waits-for-timeout
    const isOverdue = recoveryTimeoutMs > 0 && now >= after(seenAt, remainingMs);
    const known = offersOf(shard).find(({ by }) => sameMember(by, this.#deps.self));
    const isComparisonOver = now >= after(seenAt, comparisonMs) || undefined;
    const problem = problemOf(attempt);
    const hasNewTimeout =
      (isOverdue && !recovery.isOverdue) ||
      (isComparisonOver && !recoveryNotesOf(shard)?.isComparisonOver);
    if (known?.isFailed === isFailed && known.problem === problem && !hasNewTimeout)
      return undefined;
    const { pieces = [], isWhole = false, lacking = [], isIntact = false } = survey ?? {};
    const lasts = pieces.map(({ last }) => last);
    const last = lasts.length === 0 ? noSequence : (Math.min(...lasts) as Sequence);
    const contents = { last, isWhole, lacking, isIntact, isFailed, problem };
    return { shard: id, since, isOverdue, isComparisonOver, ...contents };
  }

  #start(attempt: Attempt, phase: Attempt["phase"], work: Task<void>): void {
    if (this.#tasks >= tasksMax) return;
    attempt.phase = phase;
    attempt.cancel = runTask(this.#runGuarded(attempt, work));
  }

  *#runGuarded(attempt: Attempt, work: Task<void>): Task<void> {
    this.#tasks++;
    try {
      yield* work;
    } catch (error) {
      attempt.phase = "failed";
      attempt.replay?.discard();
      attempt.replay = undefined;
      attempt.survey = undefined;
      const failures = (attempt.retry?.failures ?? 0) + 1;
      const pauseMs = pauseAfter(failures, retryMs);
      attempt.retry = { at: after(this.#deps.clock.now(), pauseMs), failures };
      const reason = error instanceof Error ? error.message : String(error);
      attempt.failure = reason;
      this.#deps.logger.error("cannot recover durable data from the journal", {
        reason,
        retryInMs: pauseMs,
      });
    } finally {
      this.#tasks--;
      attempt.submittedAt = distantPast;
      this.#deps.onProgress();
    }
  }

  *#survey({ slots, recovery }: Shard, attempt: Attempt): Task<void> {
    const { catalog, self, state, logger } = this.#deps;
    const namespaces = durableNamespaces(state()).filter(({ id }) => {
      return recovery?.namespaces.includes(id);
    });
    attempt.survey = yield* survey(catalog, { slots, namespaces, incarnation: self.incarnation });
    const { damage } = attempt.survey;
    if (damage !== undefined) logger.error("journal segment is damaged", { reason: damage });
    attempt.phase = "surveyed";
  }

  *#replay({ id }: Shard, attempt: Attempt): Task<void> {
    const { engine, timers, background, isFull, catalog, clock, logger } = this.#deps;
    const { pieces = [], scans = new Map() } = attempt.survey ?? {};
    const startedAt = clock.now();
    const parts = {
      engine,
      timers,
      background,
      isFull,
      files: catalog.files,
      scratch: this.#scratch,
    };
    const replay = new Replay(parts, scans);
    attempt.replay = replay;
    const replayed: ReplayedRange[] = [];
    for (const piece of pieces) replayed.push({ ...piece, store: yield* replay.buildStore(piece) });
    attempt.replayed = replayed;
    attempt.phase = "replayed";
    logger.info("journal replayed", { shard: id, tookMs: Math.round(clock.now() - startedAt) });
  }
}

function problemOf({ phase, failure, survey }: Attempt): string | undefined {
  if (phase === "failed") return failure;
  if (survey?.damage === undefined || survey.pieces.length > 0) return survey?.damage;
  return `${survey.damage}, inside its snapshot, so no part of it can be restored in place`;
}

function discard({ cancel, replay }: Attempt): void {
  cancel?.();
  replay?.discard();
}
