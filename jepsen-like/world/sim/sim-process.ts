// A simulated operating system process. It runs a node's tasks one at a time, and can be paused
// (even within a task) or killed.

import type { Random } from "../../../src/base/random.js";
import { RingBuffer } from "../../../src/base/ring-buffer.js";
import { Violation } from "../../../src/drill/checkers/violation.js";
import type { PeerMessageKind } from "../../../src/ports/peer-transport.js";
import type { Scheduler } from "./scheduler.js";

/** The cause of a task: a peer's message by its kind, or another event. */
export type WakeReason = PeerMessageKind | "timer" | "disk" | "client" | "signal";

/** The order in which a process handles what queued up while it paused. */
type BacklogOrder = "by-time" | "timers-first" | "messages-first";

/** How long a process takes, in virtual milliseconds, for each queued task. */
const backlogStepMs = 0.01;

/** The most turns that one event may cause while no time passes. */
const turnsMax = 20_000;

type Task = { readonly reason: WakeReason; readonly work: () => void };

/** A scheduled pause within a task. */
type Stall = {
  readonly milliseconds: number;
  /** Whether the clock reading returns the time from before the pause. */
  readonly timeIsOld: boolean;
  readonly onStall: () => void;
  left: number;
};

/** Unwinds the frames of a process that was killed while it paused in the middle of work. */
class ProcessDied extends Error {
  override readonly name = "ProcessDied";
}

/** Observes everything that a process does. */
export type ProcessObserver = {
  /** Before a task; for the trace. */
  began(reason: WakeReason): void;
  /** After a task and all of its immediate follow-up work. */
  ended(reason: WakeReason): void;
};

export class SimProcess {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #observer: ProcessObserver;
  readonly #microtasks = new RingBuffer<() => void>();
  #backlog: Task[] = [];
  #alive = true;
  #pauses = 0;
  #running = false;
  #draining = false;
  #observed = false;
  #stall: Stall | undefined;
  #stalled = false;
  #hasDiskFailed = false;
  /** When the process last started or resumed. */
  #awakeSince: number;
  /** Set by the network, which closes its connections. */
  onExit: (() => void) | undefined;
  /** Set if promises continue its work after a task has ended; see async-runtime.ts. */
  onEnter: (() => void) | undefined;

  constructor(options: {
    readonly scheduler: Scheduler;
    readonly random: Random;
    readonly observer: ProcessObserver;
  }) {
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#observer = options.observer;
    this.#awakeSince = this.#scheduler.now;
  }

  /** The time since which it has run without a pause; Infinity if it is not running. */
  get awakeSince(): number {
    return this.#alive && this.#pauses === 0 ? this.#awakeSince : Number.POSITIVE_INFINITY;
  }

  /** Whether it was neither killed nor ended. */
  get alive(): boolean {
    return this.#alive;
  }

  /** Whether a disk write failed, which makes the process discard its state and exit. */
  get hasDiskFailed(): boolean {
    return this.#hasDiskFailed;
  }

  markDiskFailed(): void {
    this.#hasDiskFailed = true;
  }

  /** Whether it is paused, by SIGSTOP or in the middle of work. */
  get paused(): boolean {
    return this.#pauses > 0;
  }

  /** Whether it paused in the middle of the current piece of work. */
  get stalled(): boolean {
    return this.#stalled;
  }

  /** Runs work inside the process: at once, or behind its backlog. Dropped when it is dead. */
  run(reason: WakeReason, work: () => void): void {
    if (!this.#alive) return;
    if (this.#pauses > 0 || this.#running || this.#backlog.length > 0) {
      this.#backlog.push({ reason, work });
      if (this.#pauses === 0 && !this.#running) this.#drain();
      return;
    }
    this.#runTask(reason, work);
  }

  /** Runs work after the current task. */
  soon(work: () => void): void {
    if (!this.#alive) return;
    this.#microtasks.push(work);
    if (this.#running) return;
    const wake = (): void => this.run("signal", () => undefined);
    if (this.onEnter === undefined) wake();
    else this.#scheduler.after(0, wake);
  }

  /** Pauses the process between two tasks; pauses nest. */
  pause(): void {
    this.#pauses++;
  }

  /** Continues with the backlog. */
  resume(): void {
    if (this.#pauses === 0) return;
    this.#pauses--;
    this.#awakeSince = this.#scheduler.now;
    if (this.#pauses > 0 || !this.#alive) return;
    this.#shuffleBacklog();
    if (!this.#running) this.#drain();
  }

  /** Ends it permanently; its memory is gone. */
  kill(): void {
    if (this.#alive) this.onExit?.();
    this.#alive = false;
    this.#backlog = [];
    this.#microtasks.clear();
  }

  /**
   * Plans a stop in the middle of work: at the n-th reading of the clock from now, the process is
   * paused for a while, as after a SIGSTOP.
   */
  stallAtReading(stall: Omit<Stall, "left"> & { readonly nth: number }): void {
    this.#stall = { ...stall, left: stall.nth };
  }

  /** Whether a pause within a task is scheduled. */
  get isStallArmed(): boolean {
    return this.#stall !== undefined;
  }

  /** The process reads its clock: it may have to pause before or after it gets the time. */
  readClock<T>(read: () => T): T {
    const stall = this.#stall;
    if (stall === undefined || !this.#running || this.#observed || --stall.left > 0) return read();
    this.#stall = undefined;
    if (stall.timeIsOld) {
      const time = read();
      this.#stallNow(stall);
      return time;
    }
    this.#stallNow(stall);
    return read();
  }

  /** Lets a checker inspect the process without being part of its work. */
  observe<T>(inspect: () => T): T {
    const before = this.#observed;
    this.#observed = true;
    try {
      return inspect();
    } finally {
      this.#observed = before;
    }
  }

  #stallNow({ milliseconds, onStall }: Stall): void {
    this.#pauses++;
    this.#stalled = true;
    onStall();
    this.#scheduler.runUntil(this.#scheduler.now + milliseconds);
    this.#pauses--;
    this.#awakeSince = this.#scheduler.now;
    // It was stopped from outside meanwhile: pause until that ends too.
    while (this.#alive && this.#pauses > 0) this.#scheduler.runUntil(this.#scheduler.now + 10);
    if (!this.#alive) throw new ProcessDied();
  }

  #runTask(reason: WakeReason, work: () => void): void {
    this.#running = true;
    this.#stalled = false;
    try {
      this.onEnter?.();
      this.#observer.began(reason);
      work();
      for (let turns = 0; this.#microtasks.length > 0; turns++) {
        if (turns === turnsMax) throw new Violation("livelock", `${turns} turns after one event`);
        this.#microtasks.shift()?.();
      }
    } catch (error) {
      if (!(error instanceof ProcessDied)) throw error;
    } finally {
      this.#running = false;
    }
    this.#observer.ended(reason);
    if (this.#alive && this.#pauses === 0) this.#drain();
  }

  /** Handles the backlog, one task per event, so that checkers see every step. */
  #drain(): void {
    if (this.#draining || this.#backlog.length === 0) return;
    this.#draining = true;
    this.#scheduler.after(backlogStepMs, () => {
      this.#draining = false;
      if (!this.#alive || this.#pauses > 0 || this.#running) return;
      const next = this.#backlog.shift();
      if (next !== undefined) this.#runTask(next.reason, next.work);
    });
  }

  #shuffleBacklog(): void {
    const order = this.#random.pick<BacklogOrder>(["by-time", "timers-first", "messages-first"]);
    if (order === "by-time") return;
    const timersFirst = order === "timers-first";
    const isFirst = ({ reason }: Task): boolean => (reason === "timer") === timersFirst;
    this.#backlog = [
      ...this.#backlog.filter(isFirst),
      ...this.#backlog.filter((wake) => !isFirst(wake)),
    ];
  }
}
