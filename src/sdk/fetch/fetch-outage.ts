// What `holdfast/fetch` remembers about the outage of a cluster. Edge functions often create a
// client for each request and drop its timers afterwards, so the state is shared, calls start the
// probes, and what no probe has confirmed expires.

import { FetchPermits } from "./fetch-permits.js";

/** Milliseconds without any response that count as an outage. A restart is shorter. */
const silenceMs = 1000;
const rememberMs = 5000;
/** Milliseconds after an outage in which nodes may still lose the responses that carry leases. */
const settlingMs = 10_000;
const probePauseMs = 250;
export const probeTimeoutMs = 3000;
/** The attempts that confirm an outage. One URL may lead to several nodes. */
const attemptsMin = 3;
const valuesMax = 1000;
const clustersMax = 100;

type LoadedValue = {
  readonly bytes: Uint8Array | undefined;
  readonly startedAt: number;
  readonly ttlMs: number;
};

/** By `fetch` implementation and endpoints. */
const outages = new WeakMap<object, Map<string, FetchOutage>>();

export function outageOf(send: object, endpoints: readonly string[]): FetchOutage {
  const byCluster = outages.get(send) ?? new Map<string, FetchOutage>();
  const outage = byCluster.get(`${endpoints}`) ?? new FetchOutage();
  if (byCluster.size >= clustersMax) byCluster.clear();
  outages.set(send, byCluster.set(`${endpoints}`, outage));
  return outage;
}

export class FetchOutage {
  readonly permits = new FetchPermits();
  /** Values for `outageTtl`. Removing an entry also detaches the running loads of its key. */
  readonly #values = new Map<string, { readonly key: unknown; loaded?: LoadedValue }>();
  #respondedAt = 0;
  #silentSince: number | undefined;
  #silentUntil = 0;
  #hasProbeFailed = false;
  #report: { readonly from: number; readonly until: number } | undefined;
  #probeAt = 0;

  /** Whether no node responds. */
  get isSilent(): boolean {
    return Date.now() < this.#silentUntil;
  }

  /** Whether a probe has confirmed the silence. A call may have timed out in a brief stall. */
  get isDown(): boolean {
    return this.isSilent && this.#hasProbeFailed;
  }

  /**
   * The index of an endpoint that has reported an unavailable shard, which no other could serve.
   * Requests still go there: it rejects them at once, and serves other shards and stale reads.
   */
  get reporter(): number | undefined {
    return Date.now() < (this.#report?.until ?? 0) ? this.#report?.from : undefined;
  }

  /** Whether a call that began then overlaps the end of an outage, when the last probe ran. */
  wasRecovering(startedAt: number): boolean {
    return this.#probeAt > 0 && startedAt < this.#probeAt + settlingMs;
  }

  /** Records any response from a node, including an error. */
  recordResponse(): void {
    if (this.#silentSince !== undefined) this.clearValues();
    this.#respondedAt = Date.now();
    this.#silentSince = undefined;
    this.#silentUntil = 0;
    this.#hasProbeFailed = false;
  }

  /** Records that a call has failed after all its attempts. */
  recordFailure(startedAt: number): void {
    if (this.#respondedAt >= startedAt) return;
    this.#report = undefined;
    this.#silentSince = Math.min(this.#silentSince ?? startedAt, startedAt);
    if (Date.now() - this.#silentSince >= silenceMs) this.#silentUntil = Date.now() + rememberMs;
  }

  recordReport(from: number | undefined): void {
    if (from !== undefined) this.#report = { from, until: Date.now() + rememberMs };
  }

  /** Starts a probe unless one is running. The result never rejects. */
  probe(readPrimary: () => Promise<unknown>): Promise<void> | undefined {
    if (Date.now() < this.#probeAt) return undefined;
    this.#probeAt = Date.now() + probeTimeoutMs;
    const onRecovery = (): void => {
      this.#report = undefined;
      this.clearValues();
    };
    return readPrimary()
      .then(onRecovery, () => undefined)
      .then(() => {
        this.#hasProbeFailed = this.isSilent;
        this.#probeAt = Date.now() + probePauseMs;
      });
  }

  findValue(name: string, ageMsMax: number): LoadedValue | undefined {
    const value = this.#values.get(name)?.loaded;
    return value && Date.now() - value.startedAt < Math.min(ageMsMax, value.ttlMs)
      ? value
      : undefined;
  }

  /** Returns the function that keeps the result of a load which begins now. */
  beginLoad(name: string, key: unknown): (bytes: Uint8Array | undefined, ttlMs: number) => void {
    const values = this.#values;
    const startedAt = Date.now();
    const entry = values.get(name) ?? { key };
    if (values.size >= valuesMax) values.clear();
    values.set(name, entry);
    return (bytes, ttlMs) => {
      entry.loaded = { bytes, startedAt, ttlMs };
    };
  }

  removeValue(name: string): void {
    this.#values.delete(name);
  }

  /** Removes the values that may belong to the key, or all. Only text keys are compared. */
  clearValues(changed?: unknown): void {
    for (const [name, { key }] of this.#values) {
      if (key === changed || typeof key !== "string" || typeof changed !== "string")
        this.#values.delete(name);
    }
  }
}

/** The endpoints that one call asks about an outage. The first to report it may be isolated. */
export class Witnesses {
  readonly #untried: Set<number>;
  readonly #trusted: number | undefined;
  #attempts = 0;
  #reportedBy: number | undefined;

  /** @param trusted the endpoint to try first, whose report an earlier call has confirmed */
  constructor(endpoints: number, trusted: number | undefined) {
    this.#untried = new Set(Array(endpoints).keys());
    this.#trusted = trusted;
  }

  /** The endpoint for the next attempt. Concurrent calls move `preferred`, possibly past one. */
  next(preferred: number): number {
    if (this.#attempts === 0) return this.#trusted ?? preferred;
    if (this.#untried.has(preferred)) return preferred;
    return [...this.#untried][0] ?? this.#reportedBy ?? preferred;
  }

  /** The reporting endpoint, once all others have been asked. */
  get undisputed(): number | undefined {
    return this.#untried.size === 0 && this.#attempts >= attemptsMin ? this.#reportedBy : undefined;
  }

  recordAttempt(endpoint: number): void {
    this.#attempts++;
    this.#untried.delete(endpoint);
  }

  /** Records a report, and returns whether the call should fail now. */
  confirm(from: number): boolean {
    this.#reportedBy = from;
    return from === this.#trusted || from === this.undisputed;
  }
}
