// Completes the rows that write-behind has only in part (PROTOCOL §14). A set does not wait for the
// origin, so after a partial set of an uncached row, the reader has to load the other columns.

import { byteText } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import type { Respond } from "../../driver/shard/shard-call.js";
import type { GetReply, GetRequest, LoadRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import { mergeRows, parseRow } from "../../model/row-value.js";
import type { ExecuteOptions } from "../request-context.js";
import type { OriginDeps, ReadThrough } from "./read-through.js";

/** The origin's row for one partial id. It has no value if it is absent or could not be loaded. */
type Base = { readonly partialId: string; readonly value: Uint8Array | undefined };

type Read = {
  readonly request: GetRequest | LoadRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
  /** When to return the unflushed columns alone, so that they stay readable in an outage. */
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
      if (reply?.partialId === undefined) respond(result);
      else if (reply.partialId === base?.partialId) {
        respond({ ok: true, reply: completed(reply, base.value) });
      } else if (!this.#load({ ...read, options: { ...options, epoch: 0 } }, reply.partialId)) {
        respond(result);
      }
    };
    if (request.kind === "get") this.#reads.read(request, options, onRead);
    else this.#deps.cache.execute(request, options, onRead);
  }

  /** Loads the row, and then reads again. Returns false if the reader cannot wait for that. */
  #load(read: Read, partialId: string): boolean {
    const { workers, clock } = this.#deps;
    const { namespace, key } = read.request;
    if (clock.now() >= read.until || !workers.canLoadRows(namespace)) return false;
    const name = nameOf(read.request);
    const id = `${partialId} ${name}`;
    const running = this.#loads.get(id);
    const readers = running ?? new Set<Read>();
    if (readers.size >= limits.loadWaitersPerKeyMax) return false;
    this.#loads.set(id, readers.add(read));
    if (running !== undefined) return true;
    const scope = { namespace, deadline: read.options.deadline };
    workers.submit({ kind: "load", key }, scope, (outcome) => {
      this.#loads.delete(id);
      const base = { partialId, value: outcome.kind === "item" ? outcome.value : undefined };
      const bytes = this.#baseBytes + name.length + (base.value?.length ?? 0);
      if (bytes <= reuse.bytes) {
        this.#baseBytes = bytes;
        this.#bases.set(name, base);
      }
      for (const one of readers) this.#read(one, base);
    });
    return true;
  }
}

function nameOf({ namespace, key }: Read["request"]): string {
  return `${namespace} ${byteText(key)}`;
}

function completed(reply: GetReply, base: Uint8Array | undefined): GetReply {
  const [loaded, changed] = [base && parseRow(base), parseRow(reply.value)];
  if (loaded === undefined || changed === undefined) return reply;
  const value = mergeRows(loaded, changed);
  return value.length > limits.valueBytesMax ? reply : { ...reply, value };
}
