// A cache-aside application at a fixed rate. An update of a row repeats its DEL until that is
// acknowledged. No row is updated while its fill is unconfirmed, so only the server can cause a
// stale read.

import { setTimeout as delay } from "node:timers/promises";
import type { Cluster } from "ioredis";
import { itemValue, keyCount, keyOf, rowCount, versionOf } from "./items.js";

export type WorkloadResult = {
  /** Reads that returned a value whose DEL had been acknowledged before they began. */
  readonly staleReads: number;
  /** The total length of the time slices in which a request began that failed or was slow. */
  readonly errorSeconds: number;
  readonly failedRequests: number;
  /** False if requests were still failing at the end. */
  readonly hasRecovered: boolean;
};

type Row = {
  version: number;
  /** The newest version whose DEL was acknowledged. */
  invalidated: number;
  unconfirmedFills: number;
};

const operationIntervalMs = 2;
const operationsPerUpdate = 20;
/** After a stall of the client itself, it makes up for at most this many operations. */
const backlogMax = 100;
const requestTimeoutMs = 1000;
const slowMs = 250;
const sliceMs = 250;
/** The workload ends after this long without a failed request, or else after `recoveryMsMax`. */
const quietMs = 4000;
const recoveryMsMax = 20_000;

export class Workload {
  readonly #client: Cluster;
  readonly #startedAt = performance.now();
  readonly #timer = setInterval(() => this.#issueDue(), 10);
  readonly #rows = Array.from({ length: rowCount }, newRow);
  readonly #failedSlices = new Set<number>();
  #issued = 0;
  #staleReads = 0;
  #failedRequests = 0;
  #lastFailureMs = 0;
  #isRunning = true;

  /** Starts the workload. */
  constructor(client: Cluster) {
    this.#client = client;
  }

  /** Waits for the cluster to recover, and stops. */
  async finish(): Promise<WorkloadResult> {
    const fromMs = this.#elapsedMs();
    const endMs = (): number =>
      Math.min(Math.max(fromMs, this.#lastFailureMs) + quietMs, fromMs + recoveryMsMax);
    while (this.#elapsedMs() < endMs()) await delay(100);
    clearInterval(this.#timer);
    this.#isRunning = false;
    return {
      staleReads: this.#staleReads,
      errorSeconds: (this.#failedSlices.size * sliceMs) / 1000,
      failedRequests: this.#failedRequests,
      hasRecovered: this.#elapsedMs() - this.#lastFailureMs >= quietMs,
    };
  }

  #issueDue(): void {
    const due = this.#elapsedMs() / operationIntervalMs;
    this.#issued = Math.max(this.#issued, Math.floor(due) - backlogMax);
    for (; this.#issued < due; this.#issued++) {
      if (this.#issued % operationsPerUpdate === 0) void this.#update(randomIndex(0, rowCount));
      else if (this.#issued % 2 === 1) void this.#read(randomIndex(0, rowCount));
      else void this.#read(randomIndex(rowCount, keyCount));
    }
  }

  async #read(index: number): Promise<void> {
    const row = this.#rows[index] ?? newRow();
    const { invalidated } = row;
    const value = await this.#request(this.#client.get(keyOf(index)));
    if (typeof value === "string" && versionOf(value) < invalidated) this.#staleReads++;
    if (value !== null) return;
    row.unconfirmedFills++;
    const fill = this.#client.set(keyOf(index), itemValue(row.version, "filled"));
    if ((await this.#request(fill)) !== undefined) row.unconfirmedFills--;
  }

  async #update(index: number): Promise<void> {
    const row = this.#rows[index];
    if (row === undefined || row.unconfirmedFills > 0 || row.invalidated < row.version) return;
    row.version++;
    while ((await this.#request(this.#client.del(keyOf(index)))) === undefined) {
      if (!this.#isRunning) return;
      await delay(100);
    }
    row.invalidated = row.version;
  }

  /** Returns the reply; undefined after an error or the timeout. */
  async #request<T>(pending: Promise<T>): Promise<T | undefined> {
    const beganMs = this.#elapsedMs();
    const reply = await new Promise<T | undefined>((resolve) => {
      const timer = setTimeout(resolve, requestTimeoutMs, undefined);
      void pending.then(resolve, () => resolve(undefined)).then(() => clearTimeout(timer));
    });
    if (reply === undefined || this.#elapsedMs() - beganMs > slowMs) {
      this.#failedRequests++;
      this.#failedSlices.add(Math.floor(beganMs / sliceMs));
      this.#lastFailureMs = this.#elapsedMs();
    }
    return reply;
  }

  #elapsedMs(): number {
    return performance.now() - this.#startedAt;
  }
}

function newRow(): Row {
  return { version: 0, invalidated: 0, unconfirmedFills: 0 };
}

function randomIndex(from: number, to: number): number {
  return from + Math.floor(Math.random() * (to - from));
}
