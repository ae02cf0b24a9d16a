// Tracks what an application reads through its client-side (near) cache. That decides which
// namespaces the cache subscribes to, how often it probes each primary, and which streams it closes
// (ADR 14).

import type { NearNamespace } from "./near-namespace.js";

/** How long a read keeps its primary's stream probed, and its staleness bound in use. */
const activeMs = 10_000;
/**
 * A stream is closed only after its last proof has expired on the node too. Otherwise invalidations
 * would wait for that expiry, since a closed stream cannot confirm them.
 */
const openMs = activeMs + 1500;

type NodeReads = {
  readAt: number;
  /** The strictest staleness bound in use, and when it was last requested. */
  boundMs: number;
  boundAt: number;
  /** Whether its stream was closed for lack of reads, and has not been reopened yet. */
  isResuming: boolean;
};

export class ReadDemand {
  /** The namespaces that were read, in the order of their first use. */
  readonly namespaces: string[] = [];
  readonly #defaultBoundMs: number;
  readonly #byAddress = new Map<string, NodeReads>();
  /** The start counts as a read at every node, so that streams are ready for the first reads. */
  #startedAt: number | undefined;

  constructor(defaultBoundMs: number) {
    this.#defaultBoundMs = defaultBoundMs;
  }

  /** Records the use of a namespace. Returns whether it is the first. */
  use(namespace: NearNamespace): boolean {
    if (namespace.ordinal <= this.namespaces.length) return false;
    namespace.ordinal = this.namespaces.push(namespace.name);
    return true;
  }

  /** Records a read of a primary's key. Returns whether its probes had stopped. */
  recordRead(address: string, boundMs: number, now: number): boolean {
    const idleMs = this.#idleMs(address, now);
    let reads = this.#byAddress.get(address);
    if (reads === undefined) {
      reads = { readAt: now, boundMs, boundAt: now, isResuming: false };
      this.#byAddress.set(address, reads);
    }
    reads.readAt = now;
    reads.isResuming ||= idleMs >= openMs;
    if (boundMs <= reads.boundMs || now - reads.boundAt >= activeMs) {
      reads.boundMs = boundMs;
      reads.boundAt = now;
    }
    return idleMs >= activeMs;
  }

  /** The staleness bound that a node's probes must maintain; undefined if it needs none. */
  boundAt(address: string, now: number): number | undefined {
    if (this.#idleMs(address, now) >= activeMs) return undefined;
    // ⚑ probes-follow-bounds
    return this.#byAddress.get(address)?.boundMs ?? this.#defaultBoundMs;
  }

  needsStream(address: string, now: number): boolean {
    // ⚑ idle-stream-closes
    return this.#idleMs(address, now) < openMs;
  }

  /** Call it when a stream opens. Returns whether that ends an idle period. */
  takeResumption(address: string): boolean {
    const reads = this.#byAddress.get(address);
    if (reads?.isResuming !== true) return false;
    reads.isResuming = false;
    return true;
  }

  /** Forgets idle nodes, which may have left the cluster. */
  prune(now: number): void {
    for (const address of this.#byAddress.keys()) {
      if (!this.needsStream(address, now)) this.#byAddress.delete(address);
    }
  }

  #idleMs(address: string, now: number): number {
    this.#startedAt ??= now;
    return now - (this.#byAddress.get(address)?.readAt ?? this.#startedAt);
  }
}
