// Tag invalidation for `holdfast/fetch`, in one namespace or in all that the user may write.

import * as pb from "../../gen/fields.js";
import { withCoverage } from "../coverage.js";
import type { InvalidateOptions } from "../invalidator.js";
import { invalidateOptionNames } from "../option-names.js";
import type { Receipt, ShardReceipt } from "../receipt.js";
import type { FetchCalls } from "./fetch-calls.js";
import { type CacheError, invalid } from "./fetch-error.js";
import { checkOptions, checkTags } from "./fetch-fields.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";

const waitLevels: readonly unknown[] = [undefined, "primary", "in-sync", "region", "all"];
const outcomes = ["REFUSED", "DONE", "REFUSED", "INDETERMINATE"] as const;
/** The fields of an entry in any protobuf map. */
const [mapKey, mapValue] = [1, 2];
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
    checkOptions("invalidateTags", options, invalidateOptionNames);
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
    if (this.#tags.length === 0) return withCoverage(this.#receipt, []);
    const listed = await this.#calls.call("AdminService/ListNamespaces", [], this.#options);
    const names = listed
      .messages(pb.ListNamespacesResponse_namespaces)
      .map((one) => one.text(pb.Namespace_name));
    const unwritable = listed.texts(pb.ListNamespacesResponse_unwritable);
    // If none is writable, the node's denial says which role is missing.
    const skipped = unwritable.length < names.length ? unwritable : [];
    const targets = names.filter((name) => !skipped.includes(name));
    const done = targets.length > 1 ? await this.#send(targets).catch(ignoreSingleFailure) : [];
    const covered = [...done];
    let denial: CacheError | undefined;
    // One denied or deleted namespace fails the round, so the rest are invalidated one by one.
    for (const name of targets.filter((one) => !done.includes(one))) {
      await this.#send([name]).then(
        () => covered.push(name),
        (error: CacheError) => {
          ignoreSingleFailure(error);
          if (error.code === "PERMISSION_DENIED") denial ??= error;
        },
      );
    }
    if (denial) throw denial;
    const hasHidden = listed.number(pb.ListNamespacesResponse_hasHidden) === 1;
    return withCoverage(this.#receipt, covered, skipped, hasHidden);
  }

  /** Returns the namespaces that every response has confirmed. */
  async #send(names: readonly string[]): Promise<readonly string[]> {
    const { soft, wait, local } = this.#options;
    let confirmed = names;
    for (let from = 0; from < this.#tags.length; from += targetsMax) {
      const fields: ProtoField[] = [
        [pb.InvalidateRequest_namespace, names[0]],
        [pb.InvalidateRequest_tags, this.#tags.slice(from, from + targetsMax)],
        [pb.InvalidateRequest_mode, soft || undefined],
        [pb.InvalidateRequest_wait, waitLevels.indexOf(wait) || undefined],
        [pb.InvalidateRequest_local, local || undefined],
        [pb.InvalidateRequest_namespaces, names.slice(1)],
      ];
      const reply = await this.#calls.call("CacheService/Invalidate", fields, this.#options);
      this.#record(reply);
      const invalidated = [names[0], ...reply.texts(pb.InvalidateResponse_namespaces)];
      confirmed = confirmed.filter((name) => invalidated.includes(name));
    }
    return confirmed;
  }

  #record(reply: ProtoMessage): void {
    const shards = reply.messages(pb.InvalidateResponse_shards).map(shardReceiptOf);
    this.#calls.writes.recordAll(shards);
    const times = reply
      .messages(pb.InvalidateResponse_appliedMs)
      .map((entry) => [entry.text(mapKey), entry.number(mapValue)] as const);
    this.#receipt = {
      id: reply.text(pb.InvalidateResponse_id),
      shards: [...this.#receipt.shards, ...shards],
      appliedMs: { ...this.#receipt.appliedMs, ...Object.fromEntries(times) },
      mapVersion: reply.number(pb.InvalidateResponse_mapVersion),
    };
  }
}

/** These errors concern single namespaces. The others must still be invalidated. */
function ignoreSingleFailure(error: CacheError): readonly string[] {
  if (error.code === "PERMISSION_DENIED" || error.code === "UNKNOWN_NAMESPACE") return [];
  throw error;
}

function shardReceiptOf(part: ProtoMessage): ShardReceipt {
  const [slots] = part.messages(pb.InvalidatedShard_slots);
  return {
    shard: part.number(pb.InvalidatedShard_shard),
    slots: { lo: slots?.number(pb.SlotRange_lo) ?? 0, hi: slots?.number(pb.SlotRange_hi) ?? 0 },
    epoch: part.number(pb.InvalidatedShard_epoch),
    sequence: part.number(pb.InvalidatedShard_sequence),
    achieved: part.number(pb.InvalidatedShard_achieved),
    outcome: outcomes[part.number(pb.InvalidatedShard_outcome)] ?? "REFUSED",
    missing: part.texts(pb.InvalidatedShard_missing),
  } as unknown as ShardReceipt;
}
