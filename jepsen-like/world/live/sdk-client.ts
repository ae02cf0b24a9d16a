// A test client that uses the real SDK, with its routing, retries and concurrent operations. Its
// history is checked with all others: no operation may take effect twice, take effect although
// reported as rejected, or outlive its deadline.

import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "../../../src/base/random.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import type { Action, Operation, Result } from "../../../src/drill/history/history.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import type { Intent, Workload } from "../sim/sim-client.js";
import type { ClientWorld } from "./live-client.js";

export type SdkClientOptions = {
  readonly world: ClientWorld;
  /** The id of its first worker in the history; the others follow. */
  readonly id: number;
  readonly random: Random;
  readonly workload: Workload;
};

/** Operations in progress at once. */
const workers = 4;
const thinkMsMax = 60;
const deadlineMs = 3000;
/** Deadlines that are too short for some operations. */
const shortDeadlinesMs = [1, 40] as const;
/** How late a timer may fire in this process, which watches a whole cluster on a busy machine. */
const lateMs = 2000;

/** Workers that share one SDK client. */
export class SdkClient implements AsyncDisposable {
  readonly #options: SdkClientOptions;
  readonly #stopped = new AbortController();
  #running: Promise<unknown> = Promise.resolve();
  #client: CacheClient | undefined;

  constructor(options: SdkClientOptions) {
    this.#options = options;
  }

  /** Connects, and begins with the first operations. */
  async start(): Promise<void> {
    const endpoints = [...this.#options.world.addresses.values()];
    // A replay acts like an eviction, which the checked namespaces must not have.
    const client = await connect({ endpoints, timeoutMs: deadlineMs, replayInvalidations: false });
    this.#client = client;
    const ids = Array.from({ length: workers }, (_, worker) => this.#options.id + worker);
    this.#running = Promise.all(ids.map((id) => this.#work(client, id)));
    // `stop` reports errors; until then they must not count as unhandled.
    this.#running.catch(() => undefined);
  }

  /** Starts no more operations; resolves when all operations have ended. @throws their error */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    await this.#client?.close();
  }

  async #work(client: CacheClient, id: number): Promise<void> {
    const { workload } = this.#options;
    const random = this.#options.random.fork();
    while (!this.#stopped.signal.aborted) {
      await delay(random.float() * thinkMsMax);
      const intent = workload.next(random);
      workload.ended(await this.#perform(client, { id, intent, random }), intent);
    }
  }

  async #perform(
    client: CacheClient,
    task: { readonly id: number; readonly intent: Intent; readonly random: Random },
  ): Promise<Operation> {
    const { world } = this.#options;
    const { namespace, key, action, insync, linearizable, hasty } = task.intent;
    const [least, most] = shortDeadlinesMs;
    const timeoutMs = hasty === true ? task.random.between(least, most) : deadlineMs;
    const invokedAt = world.now();
    const started = { client: task.id, namespace, key, action, insync, linearizable, invokedAt };
    const operation = world.history.begin(started);
    operation.attempts = 1;
    try {
      operation.answer = await responseOf(client, task.intent, timeoutMs);
      operation.ending = "ok";
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
      operation.error = error.code;
      world.counts[error.code] = (world.counts[error.code] ?? 0) + 1;
      operation.ending = error.outcome === "refused" ? "fail" : "info";
    }
    const now = world.now();
    if (operation.ending !== "info") operation.endedAt = now;
    const took = Math.round(now - invokedAt);
    demand(took <= timeoutMs + lateMs, "deadline", () => {
      return `${action.f} ${namespace}/${key} took ${took} ms of ${timeoutMs}`;
    });
    return operation;
  }
}

/** Runs an intent through the SDK, and returns its response in the terms of a history. */
async function responseOf(
  client: CacheClient,
  { namespace, key, action, linearizable, tags, fromVersion, concern }: Intent,
  timeoutMs: number,
): Promise<Result | undefined> {
  const items = client.namespace(namespace, { codec: text });
  const written = { timeoutMs, writeConcern: concern };
  switch (action.f) {
    case "get": {
      const lookup = await items.lookup(key, {
        timeoutMs,
        readMode: linearizable ? "linearizable" : "any",
      });
      if (lookup.status === "MISS") return { ...unfenced, version: 0 };
      return { ...unfenced, value: lookup.value, version: lookup.version };
    }
    case "set":
    case "add":
    case "cas": {
      const condition = conditionOf(action, fromVersion);
      const { stored, version } = await items.set(key, action.value, {
        ...written,
        ...condition,
        tags,
      });
      return { ...unfenced, stored, version };
    }
    case "increment": {
      const { value, version } = await items.increment(key, action.delta, written);
      return { ...unfenced, value: String(value), version };
    }
    case "delete":
      // The SDK does not return a delete's version.
      await items.delete(key, { timeoutMs });
      return undefined;
    default:
      throw new Error(`session clients do not ${action.f}`);
  }
}

/** The SDK does not return which node responded in which epoch. */
const unfenced = { shard: -1, epoch: 0, sequence: 0 } as const;

function conditionOf({ f }: Action, ifVersion: number) {
  if (f === "add") return { ifAbsent: true };
  return f === "cas" ? { ifVersion } : {};
}
