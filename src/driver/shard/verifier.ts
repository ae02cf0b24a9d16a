// Schedules the verification of the shards whose primary is this process, and reports what it finds
// (PROTOCOL §6.9). Between passes it has no timer, and relies on the node's ticks.

import type { Random } from "../../base/random.js";
import { after, type Duration, distantPast, earlier, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { Pass } from "../../core/replication/verify/pass.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type { Timer, Timers } from "../../ports/timers.js";
import type { Background, Job } from "../background.js";
import type { NodeWarnings } from "../node-warnings.js";
import type { ShardDriver } from "./shard-driver.js";
import type { ShardTable } from "./shard-table.js";

export type VerificationPace = {
  /** The time from a catch-up, a new epoch or an incomplete pass to the next pass. */
  readonly delayMs: Duration;
  readonly intervalMs: Duration;
  /** The time between two bursts of an automatic pass. */
  readonly rangeMs: Duration;
  /** Default: 1. Each burst wakes the replicas' nodes, which costs more than a range does. */
  readonly rangesPerBurst?: number;
  readonly itemsPerRange: number;
};

export const defaultPace: VerificationPace = {
  delayMs: 60_000,
  intervalMs: 24 * 3_600_000,
  rangeMs: 500,
  rangesPerBurst: 5,
  itemsPerRange: 256,
};

/** A requested pass ends if nobody has asked for its result for this long. */
const abandonedMs: Duration = 10_000;
/** How often the shards are checked for changes, per `delayMs`. */
const surveysPerDelay = 12;

type VerifierDeps = {
  readonly shards: ShardTable;
  readonly state: () => ControlState;
  readonly pace: VerificationPace;
  readonly random: Random;
  readonly background: Background;
  readonly warnings: Pick<NodeWarnings, "raise">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: Metrics;
};

type Schedule = {
  /** Changes with the epoch, and whenever a replica is added, removed or rebuilt. */
  generation: string;
  dueAt: Instant;
  /** The end of the last complete pass, or when this process became the primary. */
  verifiedAt: Instant;
  isDiverged: boolean;
  /** The last pass that an operator requested in this generation. */
  requested?: Pass | undefined;
};

type RunningPass = {
  readonly pass: Pass;
  /** When an operator last asked for it; undefined for an automatic pass. */
  requestedAt: Instant | undefined;
  readonly onEnd: Set<() => void>;
};

export class Verifier implements Job {
  readonly priority = "low";
  readonly #deps: VerifierDeps;
  readonly #schedules = new Map<ShardDriver, Schedule>();
  /** In the order of their turns. */
  readonly #running = new Map<ShardDriver, RunningPass>();
  #timer: Timer | undefined;
  #surveyedAt: Instant = distantPast;
  #automaticRangesDue = 0;
  #passes = 0;

  constructor(deps: VerifierDeps) {
    this.#deps = deps;
  }

  /** Whether a shard has failed its verification, and has not passed one since. */
  get hasFindings(): boolean {
    for (const [driver, { isDiverged }] of this.#schedules) {
      if (isDiverged && this.#isPrimary(driver)) return true;
    }
    return false;
  }

  /** Starts a pass at full speed, or joins one. The replica must be the primary. */
  request(driver: ShardDriver): Pass {
    const now = this.#deps.clock.now();
    const current = this.#running.get(driver);
    if (current !== undefined) {
      if (current.requestedAt === undefined) current.pass.abort("changed");
      if (this.#review(driver, current, now)) return current.pass;
    }
    const pass = this.#begin(driver, now, now);
    this.#scheduleOf(driver, now).requested = pass;
    this.#deps.background.add(this);
    return pass;
  }

  /** The pass that was last requested, if it has this id and still describes the replicas. */
  requested(driver: ShardDriver, id: string): Pass | undefined {
    const { requested } = this.#scheduleOf(driver, this.#deps.clock.now());
    return requested?.id === id ? requested : undefined;
  }

  /** Keeps a requested pass going. Calls back when it has ended, or after `waitMs`. */
  awaitEnd(driver: ShardDriver, waitMs: Duration, done: () => void): void {
    const current = this.#running.get(driver);
    if (current?.requestedAt === undefined) {
      done();
      return;
    }
    current.requestedAt = this.#deps.clock.now();
    const finish = (): void => {
      timer.cancel();
      current.onEnd.delete(finish);
      done();
    };
    const timer = this.#deps.timers.after(waitMs, finish);
    current.onEnd.add(finish);
  }

  tick(now: Instant): void {
    const { shards, pace, metrics } = this.#deps;
    if (now - this.#surveyedAt < pace.delayMs / surveysPerDelay) return;
    this.#surveyedAt = now;
    for (const driver of this.#schedules.keys()) {
      if (!this.#isPrimary(driver)) this.#schedules.delete(driver);
    }
    let oldest = now;
    for (const driver of shards.all()) {
      if (this.#isPrimary(driver))
        oldest = earlier(oldest, this.#scheduleOf(driver, now).verifiedAt);
    }
    metrics.gauge("holdfast_verification_age_seconds", Math.floor((now - oldest) / 1000));
    this.#beginDue(now);
  }

  step(): boolean {
    const { clock, shards } = this.#deps;
    const now = clock.now();
    for (const [driver, current] of this.#running) {
      if (!this.#review(driver, current, now)) continue;
      if (current.requestedAt === undefined) {
        if (this.#automaticRangesDue === 0) continue;
        this.#automaticRangesDue--;
      }
      if (!shards.sendAfterRecords(driver, () => current.pass.step(now))) continue;
      this.#running.delete(driver);
      this.#running.set(driver, current);
      return true;
    }
    return false;
  }

  #isPrimary(driver: ShardDriver): boolean {
    return this.#deps.shards.get(driver.shard) === driver && driver.replica.role() === "primary";
  }

  #scheduleOf(driver: ShardDriver, now: Instant): Schedule {
    const { replica } = driver;
    const generation = `${replica.epoch()}.${replica.backups?.replicaChanges}`;
    const dueAt = after(now, this.#deps.pace.delayMs);
    const schedule: Schedule = this.#schedules.get(driver) ?? {
      generation,
      dueAt,
      verifiedAt: now,
      isDiverged: false,
    };
    if (schedule.generation !== generation) {
      schedule.generation = generation;
      schedule.dueAt = earlier(schedule.dueAt, dueAt);
      // ⚑ change-outdates-pass
      schedule.requested = undefined;
    }
    this.#schedules.set(driver, schedule);
    return schedule;
  }

  /** Starts the automatic pass that has waited longest, unless another pass is running. */
  #beginDue(now: Instant): void {
    if (this.#running.size > 0 || !this.#deps.state().settings.autoVerify) return;
    let next: { readonly driver: ShardDriver; readonly dueAt: Instant } | undefined;
    for (const [driver, { dueAt }] of this.#schedules) {
      if (dueAt < (next?.dueAt ?? now) && this.#isPrimary(driver)) next = { driver, dueAt };
    }
    if (next !== undefined) this.#begin(next.driver, undefined, now);
  }

  #begin(driver: ShardDriver, requestedAt: Instant | undefined, now: Instant): Pass {
    const { pace, random, metrics, background } = this.#deps;
    this.#scheduleOf(driver, now);
    const pass = driver.replica.beginPass({
      id: `${driver.replica.epoch()}.${++this.#passes}`,
      seed: random.u32(),
      itemsPerRange: pace.itemsPerRange,
      onCompared: () => {
        metrics.count("holdfast_verified_ranges_total", 1);
        if (requestedAt !== undefined || pass.hasFindings) background.add(this);
      },
    });
    this.#running.set(driver, { pass, requestedAt, onEnd: new Set() });
    this.#armTimer();
    return pass;
  }

  /** The timer paces automatic passes, and retries those that had to wait. */
  #armTimer(): void {
    if (this.#running.size === 0) return;
    this.#timer ??= this.#deps.timers.after(this.#deps.pace.rangeMs, () => {
      this.#timer = undefined;
      this.#automaticRangesDue = this.#deps.pace.rangesPerBurst ?? 1;
      this.#deps.background.run(this);
      this.#beginDue(this.#deps.clock.now());
      this.#armTimer();
    });
  }

  /** Reports a pass's findings, and ends it if it cannot continue. Returns whether it runs. */
  #review(driver: ShardDriver, { pass, requestedAt, onEnd }: RunningPass, now: Instant): boolean {
    const isWanted =
      requestedAt === undefined
        ? this.#deps.state().settings.autoVerify
        : now - requestedAt < abandonedMs;
    const isCurrent =
      this.#isPrimary(driver) && driver.replica.backups?.pass === pass && !pass.isOutdated;
    if (!isWanted || !isCurrent) pass.abort("changed");
    const schedule = this.#schedules.get(driver);
    // An automatic pass can take hours, and may never end.
    if (schedule?.isDiverged === false && pass.hasFindings) this.#warn(driver, schedule, now);
    if (pass.isRunning) return true;
    this.#running.delete(driver);
    this.#recordResult(pass, schedule, isCurrent, now);
    for (const listener of onEnd) listener();
    return false;
  }

  #warn(driver: ShardDriver, schedule: Schedule, now: Instant): void {
    const { shard } = driver;
    schedule.isDiverged = true;
    this.#deps.metrics.count("holdfast_verification_failures_total");
    const text =
      `shard ${shard} failed its verification, and a failover or rebuild may discard its ` +
      `correct items: see \`cachectl shard verify ${shard}\``;
    const isResolved = (): boolean =>
      !this.#isPrimary(driver) || this.#schedules.get(driver)?.isDiverged !== true;
    this.#deps.warnings.raise({ kind: "replica_diverged", text, isResolved }, now);
  }

  #recordResult(
    pass: Pass,
    schedule: Schedule | undefined,
    isCurrent: boolean,
    now: Instant,
  ): void {
    const { pace, logger } = this.#deps;
    const { shard, progress, differences } = pass.report();
    for (const one of differences) {
      const { node: replica, ...counts } = one;
      logger.warn("a replica failed its verification", { shard, replica, ...counts });
    }
    if (schedule === undefined) return;
    const isComplete = progress === 1 && isCurrent;
    schedule.dueAt = after(now, isComplete ? pace.intervalMs : pace.delayMs);
    if (!isComplete) return;
    schedule.verifiedAt = now;
    schedule.isDiverged = pass.hasFindings;
  }
}
