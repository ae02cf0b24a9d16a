// Write-behind (PROTOCOL §14): the primary marks the item dirty and responds before the origin is
// updated. A write that depends on the current value may have to load it first.

import type { Respond } from "../../driver/shard/shard-call.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type {
  DeleteRequest,
  GetRequest,
  IncrementRequest,
  SetRequest,
  WriteBehindRequest,
} from "../../model/data-request.js";
import type { TableMapping } from "../../model/flush.js";
import { limits } from "../../model/limits.js";
import { parseRow } from "../../model/row-value.js";
import type { ExecuteOptions } from "../request-context.js";
import type { OriginDeps, ReadThrough } from "./read-through.js";

type WriteRequest = SetRequest | DeleteRequest | IncrementRequest;

type Write = {
  readonly request: WriteBehindRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
};

/** Time reserved for the response, so that the caller gets a reason instead of a timeout. */
const responseReserveMs = 100;

export class WriteBehind {
  readonly #deps: OriginDeps;
  readonly #reads: Pick<ReadThrough, "read">;
  /** Writes to retry on the next tick. */
  #waiting: Write[] = [];

  constructor(deps: OriginDeps, reads: Pick<ReadThrough, "read">) {
    this.#deps = deps;
    this.#reads = reads;
  }

  /** Responds once two in-sync replicas have the change. */
  write(request: WriteRequest, options: ExecuteOptions, respond: Respond): void {
    const mapping = this.#deps.workers.mappingOf(request.namespace, request.key);
    const behind = writeBehindRequest(request, mapping);
    if (behind instanceof CacheError) respond({ ok: false, error: behind });
    else this.#attempt({ request: behind, options, respond }, true);
  }

  /** Retries waiting writes. */
  tick(): void {
    for (const write of this.#waiting.splice(0)) this.#attempt(write, false);
  }

  #attempt(write: Write, isFirst: boolean): void {
    const { cache, clock } = this.#deps;
    const { request, options, respond } = write;
    cache.execute(request, options, (executed) => {
      if (!executed.ok || executed.reply.kind !== "behind") {
        respond(executed);
        return;
      }
      if (clock.now() >= options.deadline - responseReserveMs) {
        respond({ ok: false, error: noLoaderError(request.namespace) });
        return;
      }
      const retry = { request, options: { ...options, epoch: 0 }, respond };
      this.#reads.read({ needsBase: true, ...readRequestFor(request) }, retry.options, (read) => {
        if (!read.ok) respond(read);
        else if (isFirst) this.#attempt(retry, false);
        else if (this.#waiting.length < limits.originTasksMax) this.#waiting.push(retry);
        else respond({ ok: false, error: noLoaderError(request.namespace) });
      });
    });
  }
}

function readRequestFor({ namespace, key }: WriteBehindRequest): GetRequest {
  return {
    ...{ kind: "get", namespace, key, readMode: undefined, maxStalenessMs: undefined },
    ...{ seen: [], atLeast: undefined, near: false },
  };
}

/** Builds the request for the key's primary, or an error if the namespace rejects the write. */
function writeBehindRequest(
  request: WriteRequest,
  table: TableMapping | undefined,
): WriteBehindRequest | CacheError {
  const { namespace, key, identity } = request;
  if (request.kind === "delete") {
    const defaults = { ttl: "default", writeConcern: undefined, identity } as const;
    return { kind: "behind", namespace, key, change: { kind: "delete" }, ...defaults };
  }
  const { ttl, writeConcern } = request;
  const mapping = table && mappingOf(request, table);
  const common = { kind: "behind", mapping, namespace, key, ttl, writeConcern, identity } as const;
  if (request.kind === "increment") {
    const { delta, initial } = request;
    return { ...common, change: { kind: "increment", delta, initial } };
  }
  const { value, condition, tags } = request;
  if (tags.length > 0) return unsupportedError("tags are not supported");
  if (condition.kind === "source-version") {
    return unsupportedError(
      "source versions are not supported, because the cache is ahead of the origin",
    );
  }
  return { ...common, change: { kind: "set", value, condition } };
}

function mappingOf(
  request: WriteRequest,
  { isRow, columns }: TableMapping,
): WriteBehindRequest["mapping"] {
  if (!isRow) return "value";
  const row = request.kind === "set" && columns.length > 0 ? parseRow(request.value) : undefined;
  return row !== undefined && columns.every((name) => row.has(name)) ? "whole-row" : "row";
}

function unsupportedError(reason: string): CacheError {
  return invalid(`write_policy is write_behind: ${reason}`);
}

function noLoaderError(namespace: string): CacheError {
  const text = "the write needs the current value, and no worker has loaded it from the origin";
  return new CacheError("ORIGIN_BUSY", `${text} yet (namespace ${namespace})`);
}
