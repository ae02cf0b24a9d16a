// The requests of a drill, sent through the SDK and recorded in a history. A key has one write at a
// time, and is read before each, so that no write hides the loss of the previous one.

import { setTimeout as delay } from "node:timers/promises";
import { utf8 } from "../base/bytes.js";
import type { Random } from "../base/random.js";
import type { NamespaceConfig } from "../model/namespace-config.js";
import { slotCount, slotOf } from "../model/slot.js";
import { type CacheClient, CacheError, type NamespaceClient, text } from "../sdk/index.js";
import { useOf } from "./history/drill-facts.js";
import { type Action, History, type Operation, type Result } from "./history/history.js";

export type WorkloadOptions = {
  readonly clients: readonly CacheClient[];
  readonly namespace: string;
  readonly config: Pick<NamespaceConfig, "writeConcern" | "readMode">;
  readonly keys: readonly string[];
  readonly random: Random;
  /** Milliseconds since the drill began. */
  readonly now: () => number;
};

type Response = Partial<Pick<Result, "value" | "version" | "parts">> | undefined;
type Send = (items: NamespaceClient<string>) => Promise<Response>;

const tagCount = 8;
/** An invalidation reaches every shard, so it costs far more than the other requests. */
const invalidationShare = 0.02;
const writeShare = 0.6;
/** Long enough for changes to overtake loads. */
const loadMs = 20;
/** Stands for a receipt, whose entries would make the history grow with the shard count. */
const allSlots = [{ shard: -1, sequence: 0, slots: { lo: 0, hi: slotCount - 1 } }];

export class Workload {
  readonly history = new History();
  /** The operations that have ended with an error. */
  errors = 0;
  readonly #options: WorkloadOptions;
  readonly #items: readonly NamespaceClient<string>[];
  readonly #changing: readonly string[];
  /** The keys and tags with a write in flight. */
  readonly #busy = new Set<string>();
  /** The origin of the loads: how often each key has changed, plus one. */
  readonly #rows = new Map<string, number>();
  #values = 0;

  constructor(options: WorkloadOptions) {
    const { clients, namespace, keys } = options;
    this.#options = options;
    this.#items = clients.map((client) => client.namespace(namespace, { codec: text }));
    this.#changing = keys.filter((key) => useOf(key) !== "unchanged");
  }

  /** Writes a key that stays unchanged. */
  async store(key: string): Promise<void> {
    await this.#set(key);
  }

  /** Reads a key from its primary, and returns whether that succeeded. */
  async verify(key: string): Promise<boolean> {
    return (await this.#get(key, true)).ending === "ok";
  }

  /** Performs a random step, of one or two operations. */
  async step(): Promise<void> {
    const { random, config } = this.#options;
    if (random.chance(invalidationShare)) {
      const tag = this.#tagName(random.between(0, tagCount - 1));
      if (!this.#busy.has(tag)) return this.#exclusively(tag, () => this.#invalidate(tag));
    }
    const key = random.pick(this.#changing);
    if (random.chance(writeShare) && !this.#busy.has(key)) {
      return this.#exclusively(key, () => this.#readAndWrite(key));
    }
    const linearizable = config.readMode === "linearizable";
    await (useOf(key) === "load" ? this.#load(key, linearizable) : this.#get(key, linearizable));
  }

  async #exclusively(name: string, work: () => Promise<unknown>): Promise<void> {
    this.#busy.add(name);
    await work();
    this.#busy.delete(name);
  }

  async #readAndWrite(key: string): Promise<unknown> {
    const { ending, answer } = await this.#get(key, true);
    if (ending !== "ok") return undefined;
    switch (useOf(key)) {
      case "counter":
        return this.#perform(key, { f: "increment", delta: 1 }, async (items) => {
          const { value, version } = await items.increment(key);
          return { value: String(value), version };
        });
      case "load": {
        const row = this.#rowOf(key) + 1;
        return this.#perform(key, { f: "set", value: String(row) }, (items) => {
          this.#rows.set(key, row);
          return items.delete(key).then(() => undefined);
        });
      }
      case "delete":
        if (answer?.value === undefined) return this.#set(key);
        return this.#perform(key, { f: "delete" }, (items) =>
          items.delete(key).then(() => undefined),
        );
      default:
        return this.#set(key);
    }
  }

  #set(key: string): Promise<Operation> {
    const use = useOf(key);
    const tags = use === "tag" ? [this.#tagName(slotOf(utf8(key)) % tagCount)] : [];
    const value = `${tags[0] ?? "value"}:${++this.#values}`;
    const writeConcern = use === "unchanged" ? "insync" : undefined;
    return this.#perform(key, { f: "set", value }, async (items) => {
      const { version } = await items.set(key, value, { tags, writeConcern });
      return { version };
    });
  }

  #get(key: string, linearizable: boolean): Promise<Operation> {
    const send: Send = async (items) => {
      const found = await items.lookup(key, linearizable ? { readMode: "linearizable" } : {});
      return found.status === "HIT" ? { value: found.value, version: found.version } : {};
    };
    return this.#perform(key, { f: "get" }, send, linearizable);
  }

  #load(key: string, linearizable: boolean): Promise<Operation> {
    const send: Send = async (items) => {
      let isStale = false;
      const value = await items.getOrLoad(key, () => delay(loadMs, String(this.#rowOf(key))), {
        strict: true,
        onStatus: (status) => {
          isStale = status === "STALE";
        },
      });
      // A value that is marked as stale promises nothing.
      return isStale ? {} : { value, version: Number.NaN };
    };
    return this.#perform(key, { f: "get" }, send, linearizable);
  }

  #invalidate(tag: string): Promise<Operation> {
    return this.#perform("", { f: "invalidate", tag }, async (items) => {
      await items.invalidateTags([tag]);
      return { parts: allSlots };
    });
  }

  /** Unique, since an application may invalidate a tag in all namespaces. */
  #tagName(number: number): string {
    return `${this.#options.namespace}-${number}`;
  }

  #rowOf(key: string): number {
    return this.#rows.get(key) ?? 1;
  }

  async #perform(key: string, action: Action, send: Send, linearizable = true): Promise<Operation> {
    const { clients, namespace, config, random, now } = this.#options;
    const client = random.between(0, clients.length - 1);
    const isRemoval = action.f === "delete" || action.f === "invalidate";
    const insync = config.writeConcern === "insync" || isRemoval || useOf(key) === "unchanged";
    const started = { client, namespace, key, action, insync, linearizable, invokedAt: now() };
    const operation = this.history.begin(started);
    operation.attempts = 1;
    try {
      const response = await send(this.#items[client] as NamespaceClient<string>);
      const { map } = clients[client] as CacheClient;
      // The SDK does not return who responded, so only the report uses the shard and epoch.
      const owner = map.shards[key === "" ? -1 : (map.slotTable[slotOf(utf8(key))] ?? -1)];
      const where = { shard: owner?.id ?? -1, epoch: owner?.epoch ?? 0 };
      operation.answer = response && { version: 0, sequence: 0, ...where, ...response };
      operation.ending = "ok";
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
      this.errors++;
      operation.error = error.code;
      operation.ending = error.outcome === "refused" ? "fail" : "info";
    }
    if (operation.ending !== "info") operation.endedAt = now();
    return operation;
  }
}
