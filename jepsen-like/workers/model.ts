// What a kind of worker must provide to run under the worker faults. See README.md.

import type { Random } from "../../src/base/random.js";
import type { SlotRange } from "../../src/model/shard-map.js";
import type { LiveCluster } from "../world/live/live-cluster.js";
import type { LiveWorker, WorkerFile } from "../world/live/live-worker.js";

export type WorkerScenario = {
  readonly name: string;
  readonly summary: string;
  /** The names of the model's own faults. */
  readonly ownFaults?: readonly string[];
  /** Starts the server and prepares the healthy cluster. No worker runs yet. */
  readonly start: (context: ModelContext) => Promise<WorkerModel>;
};

export type ModelContext = {
  readonly cluster: LiveCluster;
  readonly random: Random;
  readonly log: (line: string) => void;
};

/** How one worker reaches both sides. */
export type WorkerAddresses = {
  readonly name: string;
  readonly endpoints: readonly string[];
  readonly serverPort: number;
};

/** Disposing of it stops its server and its clients. */
export type WorkerModel = AsyncDisposable & {
  /** The port of the real server, on loopback. */
  readonly serverPort: number;
  /** Whether workers identify the server by its address, and must therefore share one proxy. */
  readonly needsOneAddress?: boolean;
  /** Crashes the server, and resolves once it runs again. */
  restartServer(): Promise<void>;
  workerFile(addresses: WorkerAddresses): WorkerFile;
  /** Whether the first worker has finished starting. */
  isReady(): Promise<boolean>;
  /** Whether a worker is at a point where an interruption hurts, such as in a transaction. */
  isMidway(): Promise<boolean>;

  /** One request of a client, with its outcome recorded. Each client sends one at a time. */
  request(client: number): Promise<void>;
  /** Gives the worker more to do than it can finish within any of its timeouts. */
  addBacklog(): Promise<void>;
  /** The replicas of these slots were killed. Requests that began before this call may be lost. */
  noteLoss(slots: readonly SlotRange[]): void;
  /** Runs before each fault, beside the clients: the place for an operator's commands. */
  beforeFault?(round: number): Promise<void>;
  /** Runs after the last fault, without clients. Both checks follow once more. */
  finish?(): Promise<void>;
  /** Faults that only this kind of worker has. */
  readonly faults?: Readonly<Record<string, WorkerFault>>;

  /**
   * Safety. Runs repeatedly, also beside clients and during faults, but only while the server is
   * up.
   * @throws {Violation} worker-safety
   */
  checkSafety(): Promise<void>;
  /** Progress: describes each piece of work that is still to be done. No client is running. */
  backlog(): Promise<readonly string[]>;
  /** How long a backlog may take: a fixed time to detect the fault, and a time for each piece. */
  readonly progressMs: { readonly fixed: number; readonly each: number };
};

export type FaultContext = ModelContext & {
  readonly model: WorkerModel;
  /** The only worker that runs when a fault begins. */
  readonly worker: LiveWorker;
  /** Starts another worker. The runner keeps one of them for the next fault. */
  readonly startWorker: (name?: string) => Promise<LiveWorker>;
};

export type InjectedFault = {
  /** How long the clients continue under the fault. */
  readonly lastsMs: number;
  /** Whether the backlog must drain even before the fault is undone. */
  readonly isTolerated: boolean;
  readonly undo?: () => void | Promise<void>;
};

export type WorkerFault = (context: FaultContext) => Promise<InjectedFault>;
