// Chooses the node's tick rate from its pending work, and derives Raft's timing from the lease
// duration (ADR 39). ticker.ts schedules the ticks.

import { after, type Duration, distantPast, earlier, type Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { idleTimingFor } from "../core/raft/config.js";
import type { Raft } from "../core/raft/raft.js";
import type { NodeId } from "../model/ids.js";
import type { Settings } from "../model/settings.js";
import type { HotKeys } from "./hot-keys/hot-keys.js";
import type { PeerCalls } from "./peer-calls.js";
import type { RegisteredProcess } from "./registered-process.js";
import type { TickRate } from "./ticker.js";

/** How long an idle node's heartbeat waits to be piggybacked on a response to the leader. */
const piggybackMs = 50;
/** A process at this utilization does not count as idle, even if nothing changes. */
const idleUtilizationMax = 0.05;

/** Returns "again" if it has pending work, so that the node must not become quiet. */
export type TickListener = (now: Instant, lateMs: Duration) => unknown;

type PacedNode = {
  readonly self: NodeId;
  readonly leader: NodeId | undefined;
  readonly leaving: boolean;
  readonly state: ControlState;
  readonly calls: Pick<PeerCalls, "hasPendingCalls">;
  readonly hotKeys: Pick<HotKeys, "busy">;
};

export class Pacing {
  readonly #node: PacedNode;
  readonly #raft: Pick<Raft, "dueAt" | "setTiming">;
  readonly #listeners: TickListener[] = [];
  readonly #waiters: (() => boolean)[] = [];
  /** Whether any listener returned "again", and the longest tick delay since then. */
  #hasPendingWork = false;
  #lateMs: Duration = 0;
  /** The settings from which Raft's current timing was derived. */
  #timingInputs: Pick<Settings, "leaseMs" | "home">;
  /** Raft starts without an idle timing, and gets one once the cluster's settings are known. */
  #hasInitialTiming = true;
  /** Whether that timing allows Raft heartbeats to slow to the lease heartbeat interval. */
  #mayBeQuiet = false;

  /** @param settings the settings from which Raft's initial timing was derived */
  constructor(node: PacedNode, raft: Pick<Raft, "dueAt" | "setTiming">, settings: Settings) {
    this.#node = node;
    this.#raft = raft;
    this.#timingInputs = settings;
  }

  listen(listener: TickListener, isWaiting: (() => boolean) | undefined): void {
    this.#listeners.push(listener);
    if (isWaiting !== undefined) this.#waiters.push(isWaiting);
  }

  /** Records a tick's delay. Call this for every tick. */
  recordTick(lateMs: Duration): void {
    this.#lateMs = Math.max(this.#lateMs, lateMs);
  }

  callListeners(now: Instant): void {
    this.#hasPendingWork = false;
    for (const listener of this.#listeners) {
      if (listener(now, this.#lateMs) === "again") this.#hasPendingWork = true;
    }
    this.#lateMs = 0;
  }

  /** Adjusts Raft's timing, since an election must be shorter than a lease. */
  retime({ clusterId, settings }: ControlState): void {
    const { leaseMs, home } = settings;
    const isSame = leaseMs === this.#timingInputs.leaseMs && home === this.#timingInputs.home;
    if (clusterId === undefined || (isSame && !this.#hasInitialTiming)) return;
    this.#hasInitialTiming = false;
    this.#timingInputs = settings;
    const timing = idleTimingFor(leaseMs, home !== "");
    this.#mayBeQuiet = timing.idleHeartbeatMs !== undefined;
    this.#raft.setTiming(timing);
  }

  pace(process: RegisteredProcess | undefined, now: Instant): TickRate {
    const { leaving, leader, state, calls, hotKeys } = this.#node;
    if (process === undefined || leaving || leader === undefined) return "busy";
    const { activity } = process.shards;
    if (activity === "busy" || state.inProgress.size > 0 || calls.hasPendingCalls) return "busy";
    for (const isWaiting of this.#waiters) if (isWaiting()) return "busy";
    if (activity === "steady") return "watchful";
    const isUsed =
      this.#hasPendingWork || hotKeys.busy > idleUtilizationMax || process.ages.isUsed(now);
    // Origin permits are piggybacked on heartbeats and confirmations, which then must not be
    // delayed.
    const mayWait = this.#mayBeQuiet && process.leases.wasHeld && !process.origins.hasLimits;
    return mayWait && !isUsed ? "quiet" : "watchful";
  }

  /** When Raft or the lease needs the next tick of an idle node. */
  dueAt(process: RegisteredProcess | undefined, pace: TickRate): Instant {
    const leaseAt = process?.leases.dueAt ?? distantPast;
    const canPiggyback = pace === "quiet" && this.#node.leader !== this.#node.self;
    return earlier(canPiggyback ? after(leaseAt, piggybackMs) : leaseAt, this.#raft.dueAt);
  }
}
