// State shared by the workloads of one round: clients, keys, values and pacing. A round has its own
// keys and exactly one fault, so that each finding has one cause.

import type { Random } from "../../src/base/random.js";
import { type Call, callText, succeeded } from "./call.js";
import type { Finding, RoundFacts } from "./checkers/finding.js";
import { Client, type ClientOptions } from "./client.js";
import {
  type Clock,
  type Command,
  type Namespace,
  type Network,
  type Protocol,
  sleep,
  type Target,
} from "./ports.js";
import { sized } from "./values.js";

export type RoundOptions = {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  /** Unique within a run. */
  readonly name: string;
  /** A hash tag for each shard. The first is that of the shard with the namespace `jobs`. */
  readonly tags: readonly string[];
  readonly valueBytesMax: number;
  /** Observes every completed call of the round's clients. */
  readonly onCall?: ((call: Call) => void) | undefined;
};

/** Starts clients. Returns a function that runs the final reads and checks after the round. */
export type Workload = (round: Round) => Promise<(facts: RoundFacts) => Promise<Finding[]>>;

/** A command kept failing although no fault was active. */
export class Unavailable extends Error {
  override readonly name = "Unavailable";
}

/** Steps start together at these intervals: they race more often, and nodes wake up less often. */
export const tickMs = 250;
const retryMs = 200;
const retriesMsMax = 20_000;
/** Requests in flight from one call of `atRate`; further arrivals are dropped. */
const inFlightMax = 512;
/** Sizes on both sides of the limits for stored results, batches and frames. */
const usualSizes = [1, 1, 100, 1000, 5000, 5000, 9000, 20_000];
const rareSizes = [70_000, 300_000, 1024 * 1024];

export class Round implements Disposable {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  readonly tags: readonly string[];
  readonly valueBytesMax: number;
  readonly onCall: RoundOptions["onCall"];
  readonly #name: string;
  readonly #clients: Client[] = [];
  readonly #idle = new Map<string, Client[]>();
  readonly #loops: Promise<void>[] = [];
  #calls = 0;
  #labels = 0;
  #isStopped = false;

  constructor(options: RoundOptions) {
    this.#name = options.name;
    this.valueBytesMax = options.valueBytesMax;
    this.clock = options.clock;
    this.network = options.network;
    this.random = options.random;
    this.tags = options.tags;
    this.onCall = options.onCall;
  }

  get calls(): number {
    return this.#calls;
  }

  nextId(): number {
    return ++this.#calls;
  }

  /** A new key. */
  key(name: string, tag = this.tags[0]): string {
    return `{${tag}}${this.#name}:${name}:${this.#label()}`;
  }

  /** A unique value of random size. */
  value(random: Random): string {
    const bytes = random.pick(random.chance(0.01) ? rareSizes : usualSizes);
    return sized(this.#label(), Math.min(bytes, this.valueBytesMax));
  }

  /** The subset of `wanted` that can reach the namespace in this world. */
  protocols(namespace: Namespace, wanted = this.network.protocols): Protocol[] {
    const available = wanted.filter((protocol) => this.network.protocols.includes(protocol));
    return available.filter((protocol) => protocol !== "cluster" || namespace === "default");
  }

  client(options: ClientOptions): Client {
    const client = new Client(this.#clients.length + 1, this, options);
    this.#clients.push(client);
    return client;
  }

  /** Provides an idle client, as an application's connection pool does. */
  async pooled<T>(target: Target, use: (client: Client) => Promise<T>): Promise<T> {
    const name = `${target.protocol} ${target.node} ${target.namespace}`;
    const idle = this.#idle.get(name) ?? [];
    this.#idle.set(name, idle);
    const client = idle.pop() ?? this.client(target);
    return use(client).finally(() => idle.push(client));
  }

  /** Repeats an idempotent command until it succeeds. @throws {Unavailable} */
  async reliably(namespace: Namespace, ...command: Command): Promise<Call> {
    const deadline = this.clock.now() + retriesMsMax;
    for (let attempt = 0; ; attempt++) {
      const target: Target = {
        protocol: "proxy",
        node: nth(this.network.nodes, attempt),
        namespace,
      };
      const call = await this.pooled(target, (client) => client.call(...command));
      if (succeeded(call)) return call;
      if (this.clock.now() > deadline) throw new Unavailable(callText(call));
      await sleep(this.clock, retryMs);
    }
  }

  /** Closed loop: runs one step after another until the round stops, pausing up to `pauseMs`. */
  repeat(pauseMs: number, step: (random: Random, turn: number) => Promise<void>): void {
    const random = this.random.fork();
    this.#track(async () => {
      for (let turn = 0; ; turn++) {
        await this.#untilTick(pauseMs * random.float());
        if (this.#isStopped) return;
        await step(random, turn);
      }
    });
  }

  /** Open loop: starts steps at a fixed rate however long they take, as independent users do. */
  atRate(
    perSecond: number,
    step: (random: Random, turn: number) => Promise<void>,
    count = Number.POSITIVE_INFINITY,
  ): void {
    const random = this.random.fork();
    const start = this.clock.now();
    let inFlight = 0;
    this.#track(async () => {
      for (let turn = 0; turn < count && !this.#isStopped; turn++) {
        if (inFlight < inFlightMax) {
          inFlight++;
          this.#track(() => step(random.fork(), turn).finally(() => inFlight--));
        }
        const waitMs = start + ((turn + 1) * 1000) / perSecond - this.clock.now();
        if (waitMs > 0) await this.#untilTick(waitMs);
      }
    });
  }

  /** Starts no more steps, and waits for those in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    for (const client of this.#clients) client.close();
  }

  #untilTick(msMin: number): Promise<void> {
    return sleep(this.clock, msMin + tickMs - ((this.clock.now() + msMin) % tickMs));
  }

  #label(): string {
    return (++this.#labels).toString(36);
  }

  #track(work: () => Promise<void>): void {
    const running = work();
    // `stop` reports the error.
    running.catch(() => undefined);
    this.#loops.push(running);
  }
}

/** Cycles through a list. */
export function nth<T>(values: readonly T[], index: number): T {
  const value = values[index % values.length];
  if (value === undefined) throw new Error("cannot choose from an empty list");
  return value;
}

export function transaction(...commands: readonly Command[]): Command[] {
  return [["MULTI"], ...commands, ["EXEC"]];
}

/** A script that runs a command whose first argument is its key. */
export function scripted([name = "", key = "", ...args]: Command): Command {
  return ["EVAL", `return redis.call('${name}',KEYS[1],unpack(ARGV))`, 1, key, ...args];
}
