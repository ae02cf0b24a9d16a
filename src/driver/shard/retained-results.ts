// Keeps the results that are too large for their log records, so that a retry gets them from the
// node that ran the write (PROTOCOL §16).
//
// Invariant: a result is replayed only for the record that produced it. It is kept until its client
// acknowledges it or its deadline passes, unless newer ones need its memory.

import type { Instant } from "../../base/time.js";
import type { RequestIdentity } from "../../model/data-request.js";
import type { ClientId, Sequence, ShardId } from "../../model/ids.js";

type Result = {
  readonly shard: ShardId;
  readonly record: Sequence;
  readonly result: Uint8Array;
  readonly deadline: Instant;
};
type RetainedEntry = Result & { readonly clientId: ClientId; readonly requestSeq: number };

const bytesMax = 32 * 1024 * 1024;

/** Shared by all shards of a node. */
export class RetainedResults {
  /** Results by client, oldest first. */
  readonly #results = new Map<string, RetainedEntry[]>();
  #bytes = 0;
  #expiredAt: Instant | undefined;

  add(identity: RequestIdentity, { shard, record, result, deadline }: Result): void {
    const { clientId, requestSeq, ackedUpTo } = identity;
    this.#drop(clientId, (one) => one.requestSeq <= ackedUpTo);
    const isFull = (): boolean => this.#bytes + result.length > bytesMax;
    for (const client of this.#results.keys()) {
      if (!isFull()) break;
      this.#drop(client, isFull);
    }
    const results = this.#results.get(clientId) ?? [];
    results.push({ clientId, shard, requestSeq, record, result, deadline });
    this.#results.set(clientId, results);
    this.#bytes += result.length;
  }

  find({ clientId, requestSeq }: RequestIdentity, record: Sequence): Uint8Array | undefined {
    const results = this.#results.get(clientId);
    return results?.find((one) => one.requestSeq === requestSeq && one.record === record)?.result;
  }

  /** Newest first, since older ones have probably been delivered. */
  listForShard(shard: ShardId): RetainedEntry[] {
    const all = [...this.#results.values()].flat();
    return all.filter((one) => one.shard === shard).sort((a, b) => b.record - a.record);
  }

  expire(now: Instant): void {
    // Every shard calls this on each tick, so run only once.
    if (now === this.#expiredAt) return;
    this.#expiredAt = now;
    for (const client of this.#results.keys()) this.#drop(client, (one) => one.deadline <= now);
  }

  /** Drops a client's oldest results while the condition holds. */
  #drop(client: string, isObsolete: (one: RetainedEntry) => boolean): void {
    const results = this.#results.get(client) ?? [];
    while (results[0] !== undefined && isObsolete(results[0])) {
      this.#bytes -= results[0].result.length;
      results.shift();
    }
    if (results.length === 0) this.#results.delete(client);
  }
}
