// Executes the tasks that nodes send to an origin worker: read-through loads, write-through writes,
// write-behind flushes and inspections.

import { isUtf8 } from "node:buffer";
import { emptyBytes, fromUtf8 } from "../../base/bytes.js";
import type { cache } from "../../gen/messages.js";
import type { Flushed, FlushPart } from "../../model/flush.js";
import { slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { reloadableClient } from "../../sdk/reloadable-client.js";
import { deadlineSignal } from "../postgres/pooled-cancel.js";
import { inspect, type OriginInspection } from "./inspector.js";
import { accessesOf, isRequestError, SourceHealth } from "./source-health.js";
import {
  type Access,
  ConditionNotMet,
  type Source,
  type SourceItem,
  UnknownOutcome,
} from "./sources/source.js";
import { decodeText } from "./sources/table-rows.js";

export type TaskCounts = {
  loads: number;
  writes: number;
  failures: number;
  inspected: number;
  wrong: number;
};

export type TaskOwner = {
  /** Aborted when the worker closes. */
  readonly signal: AbortSignal;
  readonly invalidateCopies: (namespace: string) => Promise<void>;
  /** Why no item may be loaded into a namespace, if that is so. */
  readonly loadRefusalOf?: (namespace: string) => string | undefined;
  /** Receives the failures that are not the fault of a request. */
  readonly onError: (error: unknown) => void;
};

export class OriginTasks {
  readonly counts: TaskCounts = { loads: 0, writes: 0, failures: 0, inspected: 0, wrong: 0 };
  readonly #cache: CacheClient;
  readonly #sources: ReadonlyMap<string, Source>;
  readonly #health = new Map<string, SourceHealth>();
  readonly #owner: TaskOwner;

  /** @param sources by namespace */
  constructor(cache: CacheClient, sources: ReadonlyMap<string, Source>, owner: TaskOwner) {
    this.#owner = owner;
    for (const [name, one] of sources) this.#health.set(name, new SourceHealth(one, owner.signal));
    this.#cache = cache;
    this.#sources = sources;
  }

  /** Reads the tables' columns, by which nodes recognize a whole row. Never rejects. */
  async prepare(signal: AbortSignal): Promise<void> {
    for (const [namespace, source] of this.#sources) {
      if (signal.aborted) return;
      // After a failure, the first write reads them.
      await source.prepare?.().catch((error) => this.#recordFailure(namespace, "read", error));
    }
  }

  /** Why the origin of a namespace cannot be used; undefined if it can. */
  problemOf(namespace: string): string | undefined {
    const source = this.#sources.get(namespace);
    const accesses = accessesOf(this.#cache.map.rules.get(namespace));
    const [refusal] = accesses.flatMap((access) => source?.refusal?.(access) ?? []);
    return refusal ?? this.#health.get(namespace)?.problem(performance.now());
  }

  get loadsFor(): readonly string[] {
    return [...this.#sources.keys()];
  }

  get writesFor(): readonly string[] {
    return this.loadsFor.filter((name) => this.#sources.get(name)?.write !== undefined);
  }

  /** Compares items with the origin. @throws when either side cannot be read */
  async inspect(namespace: string, sample: number, signal: AbortSignal): Promise<OriginInspection> {
    const source = this.#sources.get(namespace);
    if (source === undefined)
      throw new RangeError(
        `namespace ${namespace} has no key template in the worker's configuration`,
      );
    const result = await inspect({ cache: this.#cache, source, signal }, namespace, sample);
    this.counts.inspected += result.compared;
    this.counts.wrong += result.wrong;
    return result;
  }

  get flushesFor(): readonly string[] {
    return this.loadsFor.filter((name) => this.#sources.get(name)?.flush !== undefined);
  }

  get mappings(): Record<string, cache.v1.TableMapping.$Properties> {
    const entries = [...this.#sources].flatMap(([name, { mapping }]) =>
      mapping === undefined ? [] : [[name, mapping]],
    );
    return Object.fromEntries(entries);
  }

  async perform(task: cache.v1.OriginTask): Promise<cache.v1.TaskResult.$Properties> {
    const { namespace, load, write, flush } = task;
    const access = load ? "read" : write || flush ? "write" : undefined;
    const refusal = load ? this.#owner.loadRefusalOf?.(namespace) : undefined;
    if (refusal !== undefined) return { failure: { message: refusal } };
    try {
      const result = await this.#execute(task, deadlineSignal(task.deadlineMs));
      if (access) this.#health.get(namespace)?.recordSuccess(access);
      return result;
    } catch (error) {
      if (error instanceof ConditionNotMet) return { conditionNotMet: true };
      this.counts.failures++;
      if (access) this.#recordFailure(namespace, access, error);
      const message = error instanceof Error ? error.message : String(error);
      return { failure: { message, isUnknown: error instanceof UnknownOutcome } };
    }
  }

  #recordFailure(namespace: string, access: Access, error: unknown): void {
    if (isRequestError(error)) return;
    this.#health.get(namespace)?.recordFailure(access, error, performance.now());
    this.#owner.onError(error);
  }

  /** Invalidates the key of a write in place of its node, since not every table has CDC. */
  async invalidateWritten({ namespace, write }: cache.v1.OriginTask): Promise<void> {
    if (!write) return;
    try {
      await reloadableClient(this.#cache.namespace(namespace)).invalidateKeys([write.key]);
    } catch {
      this.counts.failures++;
    }
  }

  async #execute(
    { namespace, load, write, inspect: sample, flush, reclaim }: cache.v1.OriginTask,
    signal: AbortSignal,
  ): Promise<cache.v1.TaskResult.$Properties> {
    if (sample) {
      const inspection = await this.inspect(namespace, sample, signal);
      return { inspection: { ...inspection, wrongKeys: [...inspection.wrongKeys] } };
    }
    const source = this.#sources.get(namespace);
    if (load && source !== undefined) {
      this.counts.loads++;
      // Invalid UTF-8 could map several keys to one string, and load the same item for all.
      if (!isUtf8(load)) return { notFound: true };
      const item = await source.load(fromUtf8(load), signal);
      if (item === undefined || item.value.length <= limits.valueBytesMax) return resultOf(item);
      throw new RangeError(
        `the loaded value has ${item.value.length} bytes; the limit is ${limits.valueBytesMax}`,
      );
    }
    if (write && source?.write !== undefined) {
      this.counts.writes++;
      const key = decodeText(write.key);
      const condition = write.ifPresent ? { value: write.ifValue ?? undefined } : undefined;
      const value = write.value ?? undefined;
      const { item, existed = false } = await source.write(key, value, signal, condition);
      if (item === undefined) return { notFound: true, existed };
      const isCacheable = item.value.length <= limits.valueBytesMax;
      return resultOf(isCacheable ? item : { value: emptyBytes, tags: [], ttlMs: 0 });
    }
    if (flush && source?.flush !== undefined) {
      const parts = flush.parts.map(flushPartOf);
      for (const { rows } of parts) this.counts.writes += rows.length;
      return { flushed: flushResultOf(await source.flush(namespace, parts, signal)) };
    }
    if (reclaim && source?.reclaim !== undefined) {
      const reclaimed = await source.reclaim(namespace, signal);
      // Even without slots: an earlier attempt may have ended before this step.
      await this.#owner.invalidateCopies(namespace);
      return { reclaimed };
    }
    throw new RangeError(`this worker is not configured for namespace ${namespace}`);
  }
}

function flushPartOf({ batch, rows, fence, registration }: cache.v1.FlushPart): FlushPart {
  return {
    batch,
    rows: rows.map(({ key, value, carried, stage }) => {
      return { key, value: value ?? undefined, carried, stage };
    }),
    fence: fence ? { lo: slot(fence.lo), hi: slot(fence.hi) } : undefined,
    registration: registration ?? undefined,
  };
}

function flushResultOf(flushed: Omit<Flushed, "yielded">): cache.v1.FlushResult.$Properties {
  const { outdated, refused, delayed, altered = [], ...rest } = flushed;
  return {
    outdated: [...outdated],
    refused: [...refused],
    delayed: [...delayed],
    altered: [...altered],
    ...rest,
  };
}

function resultOf(item: SourceItem | undefined): cache.v1.TaskResult.$Properties {
  if (item === undefined) return { notFound: true };
  const { value, tags, ttlMs } = item;
  return { item: { value, tags: [...tags], ...(ttlMs === undefined ? {} : { ttlMs }) } };
}
