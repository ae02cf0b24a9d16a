// Completes the rows that write-behind has only in part (PROTOCOL §14). A set does not wait for the
// origin, so after a partial set of an uncached row, the reader has to load the other columns.
// If it cannot, the read fails: neither the changed columns alone nor a miss would be true.

import { byteText } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import type { Respond, ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError } from "../../model/cache-error.js";
import type { GetReply, GetRequest, LoadRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import { mergeRows, parseRow } from "../../model/row-value.js";
import type { ExecuteOptions } from "../request-context.js";
import type { OriginDeps, ReadThrough } from "./read-through.js";

/** The origin's row for one partial id. It has no value if it is absent. */
type Base = {
  readonly partialId: string;
  readonly value: Uint8Array | undefined;
  /** Why the load failed. Failures are reused too, so that retries spare the origin. */
  readonly problem: string | undefined;
};

type Read = {
  readonly request: GetRequest | LoadRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
  /** When to stop waiting for the row, so that the caller gets a reason instead of a timeout. */
  readonly until: Instant;
};

/** Loaded rows are reused for one flush interval, up to a total size. */
const reuse = { ms: 1000, bytes: 16 * 2 ** 20 };

export class PartialRows {
  readonly #deps: OriginDeps;
  readonly #reads: Pick<ReadThrough, "read">;
  readonly #bases = new Map<string, Base>();
  #baseBytes = 0;
  #clearAt: Instant;
  /** The readers that wait for each load. */
  readonly #loads = new Map<string, Set<Read>>();

  constructor(deps: OriginDeps, reads: Pick<ReadThrough, "read">) {
    this.#deps = deps;
    this.#reads = reads;
    this.#clearAt = deps.clock.now();
  }

  /** A `get` reads through. The sender of a `load` handles a miss itself. */
  read(request: Read["request"], options: ExecuteOptions, respond: Respond): void {
    const now = this.#deps.clock.now();
    const until = after(now, (options.deadline - now) / 2);
    const base = this.#bases.size === 0 ? undefined : this.#bases.get(nameOf(request));
    this.#read({ request, options, respond, until }, base);
  }

  /** A read in a weaker mode loads no miss. It becomes linearizable if it finds a partial row. */
  peek(request: GetRequest, options: ExecuteOptions, respond: Respond): void {
    this.#deps.cache.execute(request, options, (result) => {
      if (result.ok && result.reply.kind === "get" && result.reply.partialId !== undefined)
        this.read(request, { ...options, epoch: 0 }, respond);
      else respond(result);
    });
  }

  tick(): void {
    if (this.#bases.size + this.#loads.size === 0) return;
    const now = this.#deps.clock.now();
    if (now >= this.#clearAt) {
      this.#bases.clear();
      this.#baseBytes = 0;
      this.#clearAt = after(now, reuse.ms);
    }
    for (const readers of this.#loads.values()) {
      for (const read of readers) {
        if (read.until <= now && readers.delete(read)) this.#read(read, undefined);
      }
    }
  }

  /** The item is read after the base, which therefore has no change that the item lacks. */
  #read(read: Read, base: Base | undefined): void {
    const { request, options, respond } = read;
    const onRead: Respond = (result) => {
      const reply = result.ok && result.reply.kind === "get" ? result.reply : undefined;
      if (reply?.columnState === "set-aside") {
        respond(this.#withoutBase(read, reply, "it was set before a worker had connected"));
      } else if (reply?.partialId === undefined) respond(result);
      else if (reply.partialId !== base?.partialId) {
        const problem = this.#load({ ...read, options: { ...options, epoch: 0 } }, reply.partialId);
        if (problem !== undefined) respond(this.#withoutBase(read, reply, problem));
      } else if (base.problem === undefined) respond(completed(reply, base.value));
      else respond(this.#withoutBase(read, reply, base.problem));
    };
    if (request.kind === "get") this.#reads.read(request, options, onRead);
    else this.#deps.cache.execute(request, options, onRead);
  }

  /** The result if the origin's row is unavailable: an error, unless the value needs none. */
  #withoutBase({ request }: Read, reply: GetReply, problem: string): ShardResult {
    const mapping = this.#deps.workers.mappingOf(request.namespace, request.key);
    // Without a mapping of its own, this node relies on that of the node that accepted the set.
    const { isRow = reply.columnState === "merged", columns = [] } = mapping ?? {};
    const row = isRow ? parseRow(reply.value) : undefined;
    const isWhole = columns.length > 0 && columns.every((name) => row?.has(name));
    // ⚑ partial-row-is-no-hit
    if (row === undefined || isWhole) return { ok: true, reply };
    const text = `the row has unflushed changes, and its other columns are unavailable: ${problem}`;
    return { ok: false, error: new CacheError("ORIGIN_BUSY", text) };
  }

  /** Loads the row, and then reads again. Returns the reason if the reader cannot wait for that. */
  #load(read: Read, partialId: string): string | undefined {
    const { workers, clock } = this.#deps;
    const { namespace, key } = read.request;
    if (clock.now() >= read.until) return "timed out waiting for the origin";
    if (!workers.canLoadRow(namespace, key)) return "no origin worker is connected to this node";
    const name = nameOf(read.request);
    const id = `${partialId} ${name}`;
    const running = this.#loads.get(id);
    const readers = running ?? new Set<Read>();
    if (readers.size >= limits.loadWaitersPerKeyMax) return "too many readers are waiting";
    this.#loads.set(id, readers.add(read));
    if (running !== undefined) return undefined;
    const scope = { namespace, deadline: read.options.deadline };
    workers.submit({ kind: "load", key }, scope, (outcome) => {
      this.#loads.delete(id);
      const value = outcome.kind === "item" ? outcome.value : undefined;
      const problem = outcome.kind === "failed" ? outcome.error.message : undefined;
      const base = { partialId, value, problem };
      const bytes = this.#baseBytes + name.length + (base.value?.length ?? 0);
      if (bytes <= reuse.bytes) {
        this.#baseBytes = bytes;
        this.#bases.set(name, base);
      }
      for (const one of readers) this.#read(one, base);
    });
    return undefined;
  }
}

function nameOf({ namespace, key }: Read["request"]): string {
  return `${namespace} ${byteText(key)}`;
}

function completed(reply: GetReply, base: Uint8Array | undefined): ShardResult {
  const [loaded, changed] = [base && parseRow(base), parseRow(reply.value)];
  if (loaded === undefined || changed === undefined) return { ok: true, reply };
  const value = mergeRows(loaded, changed);
  if (value.length <= limits.valueBytesMax) return { ok: true, reply: { ...reply, value } };
  const text = `the row with its unflushed changes exceeds ${limits.valueBytesMax} bytes`;
  return { ok: false, error: new CacheError("ITEM_TOO_LARGE", text) };
}
