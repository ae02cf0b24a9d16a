// Keeps distributed locks exclusive when a shard loses its data (PROTOCOL §17). It records a lock's
// TTL in the control plane before granting it, and grants no lock in such a shard while a lost one
// may still be held.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { lockHeldProgram, lockToGrant } from "../../model/coordination/coordinate.js";
import type { StepRequest } from "../../model/data-request.js";
import type { Epoch } from "../../model/ids.js";
import { maxLeaseDuration, withClockDrift } from "../../model/settings.js";
import type { Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { Timer, Timers } from "../../ports/timers.js";

export type LockGuardOptions = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly state: () => ControlState;
  readonly submit: (command: Command, retry: boolean) => void;
};

/** The resubmission interval for a command that has not taken effect. */
const resubmitMs = 250;

export class LockGuard {
  readonly #options: LockGuardOptions;
  /**
   * When this process learned of each wait. Any node may end one, since none learns of it before it
   * starts.
   */
  #seenAt = new Map<Epoch, Instant>();
  #raisedAt: Instant = distantPast;
  #timer: Timer | undefined;

  constructor(options: LockGuardOptions) {
    this.#options = options;
  }

  /** The request to run in place of this one; undefined if it must wait for the control state. */
  admit(request: StepRequest, shard: Shard, now: Instant): StepRequest | undefined {
    const namespace = this.#options.state().namespaces.get(request.namespace);
    if (namespace === undefined) return request;
    const lock = lockToGrant(request.call, namespace);
    if (lock === undefined) return request;
    const { lockWait } = shard;
    const lost = lockWait?.namespaces.find(({ id }) => id === namespace.id);
    // ⚑ lost-locks-are-awaited
    if (lockWait !== undefined && lost !== undefined) {
      const remainingMs = Math.ceil(this.#waitDeadline(lockWait.since, lost.ttlMs, now) - now);
      return { ...request, program: lockHeldProgram(lock, Math.max(resubmitMs, remainingMs)) };
    }
    // ⚑ lock-ttl-is-recorded
    if (lock.ttlMs <= (namespace.lockTtlMs ?? 0)) return request;
    if (now >= after(this.#raisedAt, resubmitMs)) {
      this.#raisedAt = now;
      const ttlMs = Math.ceil(lock.ttlMs / 1000) * 1000;
      this.#options.submit({ kind: "raise-lock-ttl", name: namespace.name, ttlMs }, false);
    }
    return undefined;
  }

  /** Call this after every change of the control state. */
  reconfigure(state: ControlState, before: ControlState, now: Instant): void {
    if (state.namespaces !== before.namespaces) this.#raisedAt = distantPast;
    if (state.shards === before.shards) return;
    const seenAt = new Map<Epoch, Instant>();
    for (const { lockWait } of state.shards) {
      if (lockWait === undefined || seenAt.has(lockWait.since)) continue;
      const { since, namespaces } = lockWait;
      seenAt.set(since, this.#seenAt.get(since) ?? now);
      if (this.#seenAt.has(since)) continue;
      const waitMs = Math.max(...namespaces.map(({ ttlMs }) => ttlMs));
      const message =
        "shards lost their lock data; granting no locks until the longest lock TTL has passed";
      this.#options.logger.warn(message, { waitMs });
    }
    this.#seenAt = seenAt;
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#seenAt.size === 0) return;
    this.#timer = this.#options.timers.after(resubmitMs, () => {
      this.#timer = undefined;
      this.#endDueWaits(this.#options.clock.now());
      this.#schedule();
    });
  }

  #endDueWaits(now: Instant): void {
    const due = new Map<Epoch, number>();
    for (const { lockWait } of this.#options.state().shards) {
      if (lockWait === undefined) continue;
      const { since, namespaces } = lockWait;
      for (const { ttlMs } of namespaces) {
        if (now < this.#waitDeadline(since, ttlMs, now)) continue;
        due.set(since, Math.max(ttlMs, due.get(since) ?? 0));
      }
    }
    for (const [since, ttlMs] of due) {
      this.#options.submit({ kind: "end-lock-wait", since, ttlMs }, false);
    }
  }

  /** The former primary may grant locks until its lease expires. */
  #waitDeadline(since: Epoch, ttlMs: number, now: Instant): Instant {
    const { settings } = this.#options.state();
    // ⚑ lock-wait-outlasts-ttl
    const waitMs = maxLeaseDuration(settings) + withClockDrift(ttlMs, settings);
    return after(this.#seenAt.get(since) ?? now, waitMs);
  }
}
