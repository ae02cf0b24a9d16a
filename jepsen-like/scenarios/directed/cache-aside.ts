// Bulk cache-aside traffic for scenarios that count misses. It bypasses the history, whose checkers
// accept any miss, and would be slow with this many operations.

import { utf8 } from "../../../src/base/bytes.js";
import { after } from "../../../src/base/time.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import { slotOf } from "../../../src/model/slot.js";
import { setRequest } from "./parts.js";
import type { Stage } from "./stage.js";

export type Item = { readonly namespace: string; readonly key: Uint8Array };

const batchSize = 50;
const batchPauseMs = 5;
const timeoutMs = 15_000;

export class CacheAside {
  readonly #stage: Stage;
  readonly #value: Uint8Array;
  #keys = 0;

  constructor(stage: Stage, valueBytes: number) {
    this.#stage = stage;
    this.#value = new Uint8Array(valueBytes);
  }

  /** Creates namespaces, by default in the pool. */
  create(names: readonly string[], settings: Readonly<Record<string, string>> = {}): void {
    const stage = this.#stage;
    const config = { max_bytes: "auto", write_concern: "async", ...settings };
    for (const name of names) {
      const isDone = stage.admin(stage.leader(), `namespace ${name}`, (admin, options, done) => {
        admin.createNamespace({ name, config }, options, done);
      });
      stage.assume(isDone, `namespace ${name} can be created`);
    }
    stage.runFor(stage.settings.leaseMs);
  }

  /** Returns items with unused keys, alternating between the namespaces. */
  newItems(namespaces: readonly string[], count: number): Item[] {
    return Array.from({ length: count }, (_, at) => ({
      namespace: namespaces[at % namespaces.length] ?? "",
      key: utf8(`${this.#keys++}`.padStart(8, "0")),
    }));
  }

  write(items: readonly Item[], ttl: number | "default" = "default"): void {
    const request = { ...setRequest("", "", { ttl }), value: this.#value };
    this.#send(items, (item) => ({ ...request, ...item }));
  }

  /** Reads items, and returns those that are absent. */
  missing(items: readonly Item[]): Item[] {
    return this.#send(items, (item) => ({ kind: "get", readMode: "linearizable", ...item }));
  }

  /** Reads items, writes those that are absent, and returns their number. */
  load(items: readonly Item[], ttl?: number): number {
    const missed = this.missing(items);
    this.write(missed, ttl);
    return missed.length;
  }

  /** Returns the items that missed. */
  #send(items: readonly Item[], requestOf: (item: Item) => DataRequest): Item[] {
    const stage = this.#stage;
    const missed: Item[] = [];
    for (let from = 0; from < items.length; from += batchSize) {
      const batch = items.slice(from, from + batchSize);
      const results = new Map<Item, ShardResult>();
      for (const item of batch) {
        const slot = slotOf(item.key);
        const { id } = stage.shardWhere(({ slots }) => slots.lo <= slot && slot <= slots.hi);
        const { process, cache, clock } = stage.running(stage.primary(id));
        process.run("client", () => {
          const options = { deadline: after(clock.now(), timeoutMs), mayForward: true, epoch: 0 };
          cache.execute(requestOf(item), options, (result) => results.set(item, result));
        });
      }
      stage.eventually("the end of a batch", () => results.size === batch.length);
      for (const [item, result] of results) {
        if (!result.ok) stage.demand(false, "I22", `a request failed: ${result.error.message}`);
        else if (result.reply.kind === "get" && result.reply.status !== "HIT") missed.push(item);
      }
      stage.runFor(batchPauseMs);
    }
    return missed;
  }
}
