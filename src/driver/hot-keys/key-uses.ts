// Counts the reads and writes of keys in one shard replica.

import { type HotHint, valueBytesOf } from "../../model/data-request.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type {
  Evaluation,
  MutationRequest,
  ResolvedNamespace,
  ShardStore,
} from "../../model/shard-store.js";
import type { HotKeys } from "./hot-keys.js";

/** A smaller reply costs less than its request, and is not worth the time to count it. */
const pagedReplyBytesMin = 4096;
const noKeys: readonly Uint8Array[] = [];

export class KeyUses {
  readonly #hotKeys: HotKeys;
  readonly #store: Pick<ShardStore, "resolve" | "configOf">;

  constructor(hotKeys: HotKeys, store: Pick<ShardStore, "resolve" | "configOf">) {
    this.#hotKeys = hotKeys;
    this.#store = store;
  }

  /** Counts a read of this many bytes. Returns the key's hot key hint, if any. */
  read(namespace: ResolvedNamespace, key: Uint8Array, bytes: number): HotHint | undefined {
    const { sampler } = this.#hotKeys;
    if (sampler.shouldSample()) sampler.read(namespace, key, bytes);
    return this.#hotKeys.hint(namespace, key);
  }

  /** Counts a sampled fast path request with a value of this many bytes. */
  recordFastPath(item: FastPathItem, use: "read" | "write", bytes: number): void {
    const namespace = this.#store.configOf(item.namespace);
    if (namespace !== undefined) this.#hotKeys.sampler[use](namespace, item.key, bytes);
  }

  /** The hot key hint for a fast path read. */
  hint(item: FastPathItem): HotHint | undefined {
    if (this.#hotKeys.list.length === 0) return undefined;
    const namespace = this.#store.configOf(item.namespace);
    return namespace && this.#hotKeys.hint(namespace, item.key);
  }

  /** Counts a write or an atomic operation. The keys that it read share its bytes equally. */
  recordEvaluated(request: MutationRequest, evaluation: Evaluation): void {
    const { sampler } = this.#hotKeys;
    const keys = (evaluation.kind === "answer" && evaluation.keysRead) || noKeys;
    const count = Math.max(1, keys.length);
    // Measured once, since that visits every argument.
    let bytes: number | undefined;
    for (let at = 0; at < count; at++) {
      if (!sampler.shouldSample() || request.kind === "invalidate") continue;
      const namespace = this.#store.resolve(request.namespace);
      if (namespace === undefined) return;
      bytes ??= (valueBytesOf(request) + resultBytesOf(request, evaluation)) / count;
      const isRead = at > 0 || (request.kind === "step" && request.isRead);
      const key = at === 0 ? request.key : (keys[at] as Uint8Array);
      sampler[isRead ? "read" : "write"](namespace, key, bytes);
    }
  }

  /** Counts the reply to a fast path read of a large collection, whose item has no elements. */
  recordPagedReply(item: FastPathItem, bytes: number): void {
    if (bytes < pagedReplyBytesMin) return;
    const namespace = this.#store.configOf(item.namespace);
    if (namespace !== undefined) this.#hotKeys.sampler.addBytes(namespace, item.key, bytes);
  }

  /** Counts hits in clients' near caches. */
  recordNearHits(name: string, key: Uint8Array, reads: number): void {
    const namespace = this.#store.resolve(name);
    if (namespace !== undefined) this.#hotKeys.sampler.recordNearHits(namespace, key, reads);
  }
}

function resultBytesOf(request: MutationRequest, evaluation: Evaluation): number {
  if (request.kind !== "step" || evaluation.kind === "refuse") return 0;
  const encoded = evaluation.kind === "answer" ? evaluation.result : evaluation.step?.result;
  const kept = request.call instanceof Uint8Array ? 0 : request.call.resultBytes;
  return encoded?.length || kept || 0;
}
