// All request streams of a client: one per node, others for large values and invalidations, and the
// timer that detects overdue attempts.

import { cache } from "../../gen/messages.js";
import type { Attempt } from "./attempt.js";
import { NodeStream, type NodeStreamDeps, sweepMs } from "./node-stream.js";

export class NodeStreams {
  readonly #deps: NodeStreamDeps;
  readonly #streams = new Map<string, NodeStream>();
  #sweeping = false;
  #closed = false;

  constructor(deps: NodeStreamDeps) {
    this.#deps = deps;
  }

  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  submit(attempt: Attempt): void {
    this.#streamOf(streamName(attempt), attempt.address).submit(attempt);
    if (!this.#sweeping) this.#sweepSoon();
  }

  /** Opens the stream to a node that may be needed soon. */
  prepare(address: string): void {
    if (!this.#closed) this.#streamOf(address, address).prepare();
  }

  /** The number of in-flight operations at a node. */
  openAt(address: string): number {
    return this.#streams.get(address)?.pendingCount ?? 0;
  }

  /** Reports near cache hits to a node, if a stream to it is open. */
  report(address: string, reads: cache.v1.NearReads.$Properties): void {
    this.#streams.get(address)?.report(cache.v1.NearReads.encode(reads).finish());
  }

  /** See {@link NodeStream.isInTransit}. */
  isInTransit(attempt: Attempt, now: number): boolean {
    return this.#streams.get(streamName(attempt))?.isInTransit(attempt, now) ?? false;
  }

  /** Cancels an abandoned attempt. */
  cancel(attempt: Attempt): void {
    this.#streams.get(streamName(attempt))?.cancel(attempt);
  }

  /** Drops the idle streams and the breakers of addresses that are no longer needed. */
  prune(isNeeded: (address: string) => boolean): void {
    for (const [name, stream] of this.#streams) {
      const [address = name] = name.split(" ");
      if (isNeeded(address) || !stream.isIdle) continue;
      this.#streams.delete(name);
      stream.close();
    }
    this.#deps.health.prune(isNeeded, this.#deps.turn.now());
  }

  /** Ends all streams. Open attempts fail. */
  close(): void {
    this.#closed = true;
    for (const stream of this.#streams.values()) stream.close();
  }

  #streamOf(name: string, address: string): NodeStream {
    let stream = this.#streams.get(name);
    if (stream === undefined) {
      stream = new NodeStream(address, this.#deps);
      this.#streams.set(name, stream);
    }
    return stream;
  }

  #sweepSoon(): void {
    if (this.#closed) return;
    this.#sweeping = true;
    // After an event loop stall, read the pending responses first.
    setTimeout(() => setImmediate(this.#sweep), sweepMs);
  }

  readonly #sweep = (): void => {
    this.#sweeping = false;
    const now = this.#deps.turn.now();
    let idle = true;
    for (const stream of this.#streams.values()) {
      if (stream.isIdle) continue;
      idle = false;
      stream.sweep(now);
    }
    // A repeated attempt may have scheduled the next sweep already.
    if (!idle && !this.#sweeping) this.#sweepSoon();
  };
}

/** The stream for an attempt. Small operations would wait behind a large one. */
function streamName({ address, operation }: Attempt): string {
  if (operation.hasOwnStream) return `${address} apart`;
  return operation.isLarge ? `${address} large` : address;
}
