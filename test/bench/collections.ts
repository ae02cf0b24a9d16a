// `npm run bench:collections`: what one change, or one read, of a collection costs a node at
// different sizes, in processor time, beside Redis. And how many bytes its copy gets for a change.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { table } from "../../cli/output/table.js";
import { BenchCluster } from "../support/cluster.js";
import {
  type BenchResult,
  type BenchWish,
  runBench,
  say,
  type TimeBudget,
} from "../support/command-line.js";
import { holdfastVersion, processorUsOfThreads } from "../support/machine.js";
import { RedisProcess, redisVersion } from "../support/redis-server.js";
import { median, rounded } from "../support/samples.js";

type Args = readonly (string | number)[];
/** One request of a kind, on a collection with so many elements. `at` = a number from 0 on. */
type Request = (size: number, at: number) => Args;

const member = (at: number): string => `player:${at}`;
/** Elements far from each other, one after the other. */
const spread = (size: number, at: number): number => (at * 7919) % size;

const writes: Readonly<Record<string, Request>> = {
  zincrby: (size, at) => ["ZINCRBY", `z${size}`, 1 + (at % 50), member(spread(size, at))],
  hset: (size, at) => ["HSET", `h${size}`, member(spread(size, at)), `value:${at}`],
  lpush: (size, at) => ["LPUSH", `l${size}`, member(at)],
  // Others than those that are there.
  sadd: (size, at) => ["SADD", `s${size}`, `${member(spread(size, at))}:${at}`],
};

const reads: Readonly<Record<string, Request>> = {
  zrange: (size, at) => ["ZRANGE", `z${size}`, spread(size, at), spread(size, at) + 9],
  hget: (size, at) => ["HGET", `h${size}`, member(spread(size, at))],
  zrank: (size, at) => ["ZRANK", `z${size}`, member(spread(size, at))],
  lindex: (size, at) => ["LINDEX", `l${size}`, spread(size, at)],
};

const fills: readonly ((size: number, members: readonly number[]) => Args)[] = [
  (size, members) => ["ZADD", `z${size}`, ...members.flatMap((at) => [at % 1000, member(at)])],
  (size, members) => ["HSET", `h${size}`, ...members.flatMap((at) => [member(at), `value:${at}`])],
  (size, members) => ["RPUSH", `l${size}`, ...members.map(member)],
  (size, members) => ["SADD", `s${size}`, ...members.map(member)],
];

/** Long steps: reads of a whole collection, which go in slices, and commands on many elements. */
const stepElements = 20_000;
const [slicedSize, sliceElements] = [100_000, 2000];
const longSteps: Readonly<Record<string, readonly [words: Args, steps: number]>> = {
  "smembers, a slice": [["SMEMBERS", `s${slicedSize}`], slicedSize / sliceElements],
  "hgetall, a slice": [["HGETALL", `h${slicedSize}`], slicedSize / sliceElements],
  "zrange, a slice": [
    ["ZRANGE", `z${slicedSize}`, 0, -1, "WITHSCORES"],
    slicedSize / sliceElements,
  ],
  "lpos, at the limit": [["LPOS", `l${slicedSize}`, "absent", "MAXLEN", stepElements], 1],
  "srandmember, at the limit": [["SRANDMEMBER", `s${slicedSize}`, stepElements], 1],
  "zrangestore, at the limit": [
    ["ZRANGESTORE", `{z${slicedSize}}to`, `z${slicedSize}`, 1, stepElements],
    1,
  ],
};

const full = { sizes: [10, 100, 1000, 100_000, 1_000_000], requests: 2000, rounds: 3 };
const quick = { sizes: [10, 100, 1000, 100_000], requests: 1500, rounds: 1 };
/** Elements that one request adds while a collection is filled. */
const filledAtOnce = 500;
/** Clients that each wait for their last answer, so that the node meets several at once. */
const clients = 8;
const [proxyOffset, redisOffset] = [50, 190];
/** So long that a node that shares its cores with this load does not lose its lease. */
const leaseMs = 10_000;
const targets = { writes: 2, reads: 3, bytes: 8192 };

/** One connection. Its answers are short, or end with their request. */
class Client {
  readonly #socket: Socket;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  static async open(port: number): Promise<Client> {
    const socket = connect(port, "127.0.0.1").setNoDelay(true);
    await once(socket, "connect");
    return new Client(socket);
  }

  /** @throws {Error} with the server's words when it refuses */
  async ask(words: Args): Promise<void> {
    const parts = words.map((word) => `$${Buffer.byteLength(`${word}`)}\r\n${word}\r\n`);
    this.#socket.write(`*${words.length}\r\n${parts.join("")}`);
    const [answer] = (await once(this.#socket, "data")) as [Buffer];
    if (answer[0] === "-".charCodeAt(0)) throw new Error(`${words[0]}: ${answer.toString()}`);
  }

  /** The same for an answer of any length. */
  async askLong(words: Args): Promise<void> {
    const end = "+PONG\r\n";
    let tail = "";
    const ended = new Promise<void>((resolve) => {
      const hear = (data: Buffer): void => {
        tail = (tail + data.subarray(-end.length).toString()).slice(-end.length);
        if (tail !== end) return;
        this.#socket.off("data", hear);
        resolve();
      };
      this.#socket.on("data", hear);
    });
    const begun = this.ask(words);
    this.#socket.write("PING\r\n");
    await Promise.all([begun, ended]);
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** A server and the process whose time counts. */
type Subject = { readonly port: number; readonly pid: number };

async function fill({ port }: Subject, sizes: readonly number[]): Promise<void> {
  const client = await Client.open(port);
  for (const size of sizes) {
    say(`filling four collections of ${size}`);
    for (const words of fills) {
      for (let from = 0; from < size; from += filledAtOnce) {
        const count = Math.min(filledAtOnce, size - from);
        await client.ask(
          words(
            size,
            Array.from({ length: count }, (_, at) => from + at),
          ),
        );
      }
    }
  }
  client.close();
}

/** Microseconds of the server's processor for one request. */
async function costOf(
  { port, pid }: Subject,
  request: (at: number) => Args,
  requests: number,
): Promise<number> {
  const all = await Promise.all(Array.from({ length: clients }, () => Client.open(port)));
  let next = 0;
  const run = async (until: number): Promise<void> => {
    const ask = async (client: Client) => {
      while (next < until) await client.ask(request(next++));
    };
    await Promise.all(all.map(ask));
  };
  // The first ones compile the code.
  await run(Math.ceil(requests / 10));
  const before = processorUsOfThreads(pid);
  const from = next;
  await run(from + requests);
  const spent = processorUsOfThreads(pid) - before;
  for (const client of all) client.close();
  return spent / (next - from);
}

type Costs = Record<string, Record<string, number>>;

/** The costs of all requests by size, of several rounds the middle. */
async function measure(
  subject: Subject,
  kinds: Readonly<Record<string, Request>>,
  { sizes, requests, rounds }: typeof full,
): Promise<Costs> {
  const costs: Costs = {};
  for (const [name, request] of Object.entries(kinds)) {
    const seen = new Map(sizes.map((size) => [size, [] as number[]]));
    for (let round = 0; round < rounds; round++) {
      for (const [size, costs] of seen) {
        // Every round goes on where the last one was.
        const first = round * requests * 2;
        costs.push(await costOf(subject, (at) => request(size, first + at), requests));
      }
    }
    costs[name] = Object.fromEntries(
      Array.from(seen, ([size, costs]) => [`${size}`, rounded(median(costs))]),
    );
    say(`${name}: ${JSON.stringify(costs[name])}`);
  }
  return costs;
}

/** Milliseconds of the node's processor for each of the longest steps, of three runs the middle. */
async function stepCosts({ port, pid }: Subject): Promise<Record<string, number>> {
  const client = await Client.open(port);
  const costs: Record<string, number> = {};
  for (const [name, [words, steps]] of Object.entries(longSteps)) {
    const runs: number[] = [];
    while (runs.length < 3) {
      const before = processorUsOfThreads(pid);
      await client.askLong(words);
      runs.push((processorUsOfThreads(pid) - before) / 1000 / steps);
    }
    costs[name] = rounded(median(runs));
  }
  client.close();
  return costs;
}

/** Bytes that the first node has sent to the other one. */
async function sentBytes(basePort: number): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:${basePort + httpOffset}/metrics`);
  const lines = (await answer.text()).matchAll(/^holdfast_peer_sent_bytes_total\S* (\S+)$/gm);
  return Array.from(lines, ([, value]) => Number(value)).reduce((sum, one) => sum + one, 0);
}
const httpOffset = 100;

/** What the copy gets for a change of the largest sorted set, beside what nodes say anyway. */
async function bytesOf(subject: Subject, basePort: number, size: number): Promise<number> {
  const requests = 2000;
  const client = await Client.open(subject.port);
  const from = performance.now();
  const before = await sentBytes(basePort);
  for (let at = 0; at < requests; at++) {
    await client.ask(["ZINCRBY", `z${size}`, 1, member(spread(size, at * 13))]);
  }
  const sent = (await sentBytes(basePort)) - before;
  const ms = performance.now() - from;
  client.close();
  const restFrom = await sentBytes(basePort);
  await new Promise((resolve) => setTimeout(resolve, ms));
  return Math.round((sent - ((await sentBytes(basePort)) - restFrom)) / requests);
}

/** The largest cost to the smallest, or to that of small collections. */
function growth(costs: Readonly<Record<string, number>>, first?: string): number {
  const all = Object.values(costs);
  const least = first === undefined ? Math.min(...all) : (costs[first] ?? Number.NaN);
  return rounded((first === undefined ? Math.max(...all) : (all.at(-1) ?? 0)) / least);
}

async function bench(wish: BenchWish, _budget: TimeBudget): Promise<BenchResult> {
  const redis = redisVersion();
  if (redis === undefined) throw new Error("Redis is not installed: apt-get install redis-server");
  const plan = wish.quick ? quick : full;
  const { basePort } = wish;
  say("starting two nodes, and Redis");
  const options = { nodes: 2, basePort, leaseMs, memory: "1gb", shards: 4 };
  await using cluster = await BenchCluster.start(options);
  await cluster.letLead("n1", options.shards);
  await using peer = await RedisProcess.start({ port: basePort + redisOffset });
  const ours = { port: basePort + proxyOffset, pid: cluster.program("n1").pid ?? 0 };
  const theirs = { port: peer.port, pid: peer.pid };
  const costs: Record<string, { writes: Costs; reads: Costs }> = {};
  for (const [name, subject] of Object.entries({ holdfast: ours, redis: theirs })) {
    say(name);
    await fill(subject, plan.sizes);
    costs[name] = {
      reads: await measure(subject, reads, plan),
      writes: await measure(subject, writes, plan),
    };
  }
  const bytesPerChange = await bytesOf(ours, basePort, plan.sizes.at(-1) ?? 0);
  const stepMs = await stepCosts(ours);
  const steps = Object.entries(stepMs).map(([name, ms]) => `${name}: ${ms} ms\n`);
  const { holdfast, redis: other } = costs;
  const lines = Object.entries({ ...holdfast?.writes, ...holdfast?.reads }).map(([name, costs]) => {
    const isWrite = name in writes;
    const ratio = isWrite ? growth(costs) : growth(costs, "100");
    const most = isWrite ? targets.writes : targets.reads;
    const beside = (isWrite ? other?.writes : other?.reads)?.[name] ?? {};
    const each = plan.sizes.map((size) => `${costs[size]} / ${beside[size]}`);
    return [name, ...each, `${ratio}`, `≤ ${most}`, ratio <= most ? "yes" : "no"];
  });
  const heads = ["µs HERE / REDIS", ...plan.sizes.map(String), "GROWTH", "TARGET", "MET"];
  const isShort = bytesPerChange <= targets.bytes ? "met" : "not met";
  const sent = `${bytesPerChange} bytes to the copy for a change; ≤ ${targets.bytes}: ${isShort}`;
  const text = table(
    heads.map((head, at) => ({ head, align: at === 0 ? "left" : "right" })),
    lines,
  );
  return {
    versions: { holdfast: holdfastVersion(), redis },
    text: `${text}\n\n${steps.join("")}${sent}`,
    record: { redis: other, stepMs, ...holdfast, bytesPerChange },
  };
}

runBench("bench:collections", bench);
