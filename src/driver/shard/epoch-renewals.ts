// Gives a primary a new epoch before the current one runs out of sequences (PROTOCOL §1).
//
// A new epoch fails the replies that still wait for replicas. The primary therefore queues new
// requests, lets those replies finish, and then proposes a failover to itself. Safety does not
// depend on that pause, so it ends after a deadline, and a later attempt starts over.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import { hasEpochsLeft } from "../../core/control/commands/shard-change.js";
import { renewalReason } from "../../core/control/state/history.js";
import type { Epoch } from "../../model/ids.js";
import { counterOf, counterThresholds } from "../../model/sequence.js";
import { expectationOf } from "../../model/shard-map.js";
import type { ShardDriver } from "./shard-driver.js";
import type { ShardTable } from "./shard-table.js";

const checkIntervalMs = 250;
/** How long held replies may take, and the whole pause. Queued requests fail after a second. */
const drainMsMax = 300;
const pauseMsMax = 700;
/** The time between two attempts for one epoch. */
const retryMs = { usual: 10_000, urgent: 2000 };
/** No handover has this id, so the leader ignores a release that names it. */
const noOperation = Number.MAX_SAFE_INTEGER;

type Attempt = {
  readonly driver: ShardDriver;
  readonly epoch: Epoch;
  readonly startedAt: Instant;
  isProposed: boolean;
};

/** Renews the epochs of one process's primaries, one at a time. */
export class EpochRenewals {
  readonly #shards: ShardTable;
  readonly #submit: (command: Command) => void;
  readonly #lastAttempts = new WeakMap<ShardDriver, Attempt>();
  #attempt: Attempt | undefined;
  #checkAt: Instant = distantPast;

  constructor(shards: ShardTable, submit: (command: Command) => void) {
    this.#shards = shards;
    this.#submit = submit;
  }

  tick(now: Instant): void {
    if (this.#attempt !== undefined) this.#advance(this.#attempt, now);
    if (now < this.#checkAt) return;
    this.#checkAt = after(now, checkIntervalMs);
    for (const driver of this.#shards.all()) {
      const counter = counterOf(driver.replica.last());
      // ⚑ epoch-is-renewed
      if (counter < counterThresholds.renew || driver.replica.role() !== "primary") continue;
      if (counter >= counterThresholds.stop) driver.beginRelease(noOperation, now);
      if (this.#attempt === undefined && this.#mayBegin(driver, now)) this.#begin(driver, now);
    }
  }

  #mayBegin(driver: ShardDriver, now: Instant): boolean {
    const { record } = driver;
    // A handover ends with a new epoch anyway, even if it is aborted.
    if (record === undefined || record.pendingOp !== undefined) return false;
    // The lease includes the takeover wait, which a clean epoch declares to be over.
    if (!driver.hasLease() || !hasEpochsLeft(record)) return false;
    const last = this.#lastAttempts.get(driver);
    const waitedMs = last?.epoch === record.epoch ? now - last.startedAt : Number.POSITIVE_INFINITY;
    if (isUrgent(driver)) return waitedMs >= retryMs.urgent;
    const isBusy =
      record.joining.length > 0 ||
      driver.replica.isObserved ||
      this.#shards.longSteps.isRunningOn(driver.store);
    return !isBusy && waitedMs >= retryMs.usual;
  }

  #begin(driver: ShardDriver, now: Instant): void {
    const attempt = { driver, epoch: driver.replica.epoch(), startedAt: now, isProposed: false };
    this.#attempt = attempt;
    this.#lastAttempts.set(driver, attempt);
    driver.setPaused(true);
    this.#advance(attempt, now);
  }

  #advance(attempt: Attempt, now: Instant): void {
    const { driver, epoch, startedAt } = attempt;
    const { record } = driver;
    const isOutdated = record?.epoch !== epoch || record.pendingOp !== undefined;
    if (isOutdated || now - startedAt >= pauseMsMax) {
      this.#end(attempt);
      return;
    }
    if (attempt.isProposed) return;
    // ⚑ renewal-awaits-held-replies
    if (driver.hasHeldReplies) {
      if (now - startedAt < drainMsMax) return;
      if (!isUrgent(driver)) {
        this.#end(attempt);
        return;
      }
    }
    attempt.isProposed = true;
    const to = this.#shards.self;
    const item = { expect: expectationOf(record), to, cold: false, keptThrough: 0 };
    this.#submit({ kind: "failover", fence: undefined, items: [item], reason: renewalReason });
  }

  #end({ driver }: Attempt): void {
    this.#attempt = undefined;
    this.#checkAt = distantPast;
    if (this.#shards.get(driver.shard) === driver) driver.setPaused(false);
  }
}

function isUrgent({ replica }: ShardDriver): boolean {
  return counterOf(replica.last()) >= counterThresholds.renewNow;
}
