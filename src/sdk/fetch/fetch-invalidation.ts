// Tag invalidation for `holdfast/fetch`, in one namespace or in all that the user may write.

import type { InvalidateOptions } from "../invalidator.js";
import type { Receipt, ShardReceipt } from "../receipt.js";
import type { FetchCalls } from "./fetch-calls.js";
import { type CacheError, invalid } from "./fetch-error.js";
import { checkTags } from "./fetch-fields.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";

const waitLevels: readonly unknown[] = [undefined, "primary", "in-sync", "region", "all"];
const outcomes = ["REFUSED", "DONE", "REFUSED", "INDETERMINATE"] as const;
/** Tags in one request. */
const targetsMax = 1024;

/** One call of `invalidateTags`. */
export class FetchInvalidation {
  readonly #calls: FetchCalls;
  readonly #tags: readonly string[];
  readonly #options: InvalidateOptions;
  #receipt: Receipt = { id: "", shards: [], appliedMs: {}, mapVersion: 0 };

  /** @throws {CacheError} INVALID_ARGUMENT */
  constructor(calls: FetchCalls, tags: readonly string[], options: InvalidateOptions) {
    if (!waitLevels.includes(options.wait))
      throw invalid(`wait must be primary, in-sync, region or all, not ${options.wait}`);
    this.#calls = calls;
    this.#tags = [...checkTags(tags, Number.POSITIVE_INFINITY)];
    this.#options = options;
  }

  async inNamespace(name: string): Promise<Receipt> {
    await this.#send([name]);
    return this.#receipt;
  }

  /** Uses one round, since values may be derived across namespaces. */
  async everywhere(): Promise<Receipt> {
    if (this.#tags.length === 0) return this.#receipt;
    const listed = await this.#calls.call("AdminService/ListNamespaces", [], this.#options);
    const names = listed.messages(1).map((one) => one.text(1));
    const unwritable = listed.texts(2);
    // If none is writable, the node's denial says which role is missing.
    const skipped = unwritable.length < names.length ? unwritable : [];
    const targets = names.filter((name) => !skipped.includes(name));
    const done = targets.length > 1 ? await this.#send(targets).catch(ignoreSingleFailure) : [];
    // Older nodes report no unwritable namespaces, or ignore the list.
    for (const name of targets.filter((one) => !done.includes(one))) {
      await this.#send([name]).catch((error: CacheError) => {
        ignoreSingleFailure(error);
        if (error.code === "PERMISSION_DENIED") skipped.push(name);
        if (skipped.length === names.length) throw error;
      });
    }
    return skipped.length > 0 ? { ...this.#receipt, skipped: skipped.sort() } : this.#receipt;
  }

  /** Returns the namespaces that every response has confirmed. */
  async #send(names: readonly string[]): Promise<readonly string[]> {
    const { soft, wait, local } = this.#options;
    let confirmed = names;
    for (let from = 0; from < this.#tags.length; from += targetsMax) {
      const fields: ProtoField[] = [
        [1, names[0]],
        [3, this.#tags.slice(from, from + targetsMax)],
        [4, soft || undefined],
        [5, waitLevels.indexOf(wait) || undefined],
        [8, local || undefined],
        [9, names.slice(1)],
      ];
      const reply = await this.#calls.call("CacheService/Invalidate", fields, this.#options);
      this.#record(reply);
      const invalidated = [names[0], ...reply.texts(5)];
      confirmed = confirmed.filter((name) => invalidated.includes(name));
    }
    return confirmed;
  }

  #record(reply: ProtoMessage): void {
    const shards = reply.messages(1).map(shardReceiptOf);
    this.#calls.writes.recordAll(shards);
    const times = reply.messages(2).map((entry) => [entry.text(1), entry.number(2)] as const);
    this.#receipt = {
      id: reply.text(4),
      shards: [...this.#receipt.shards, ...shards],
      appliedMs: { ...this.#receipt.appliedMs, ...Object.fromEntries(times) },
      mapVersion: reply.number(3),
    };
  }
}

/** These errors concern single namespaces. The others must still be invalidated. */
function ignoreSingleFailure(error: CacheError): readonly string[] {
  if (error.code === "PERMISSION_DENIED" || error.code === "UNKNOWN_NAMESPACE") return [];
  throw error;
}

function shardReceiptOf(part: ProtoMessage): ShardReceipt {
  const [slots] = part.messages(2);
  return {
    shard: part.number(1),
    slots: { lo: slots?.number(1) ?? 0, hi: slots?.number(2) ?? 0 },
    epoch: part.number(3),
    sequence: part.number(4),
    achieved: part.number(5),
    outcome: outcomes[part.number(6)] ?? "REFUSED",
    missing: part.texts(7),
  } as unknown as ShardReceipt;
}
