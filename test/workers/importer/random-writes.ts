// Seeded write commands of all data types. Their effects depend on neither time nor chance, so
// every server that runs the same sequence must end with the same contents.
import type { Random } from "../../../src/base/random.js";

export type Write = readonly [name: string, ...args: (string | number)[]];

/** Each placeholder is drawn again: K = key of the type, M = member, N = number, I = stream ID. */
const templates: Readonly<Record<string, readonly string[]>> = {
  string: ["SET K M", "SET K N EX 7200", "APPEND K M", "SETBIT K N 1", "MSET K M K M", "GETDEL K"],
  counter: ["INCRBY K N", "DECR K"],
  hash: ["HSET K M N M N", "HDEL K M M", "HINCRBY K M N", "HSETNX K M N"],
  set: ["SADD K M M N", "SREM K M M", "SMOVE K K M"],
  zset: ["ZADD K N M N M", "ZADD K GT CH N M", "ZINCRBY K 0.5 M", "ZREM K M", "ZPOPMIN K"],
  list: [
    "RPUSH K M M M",
    "LPUSH K N M",
    "LPOP K",
    "RPOP K 2",
    "LREM K 1 M",
    "LMOVE K K LEFT RIGHT",
  ],
  stream: [
    ...[
      "XADD K NEXT M N",
      "XADD K NEXT M N M N",
      "XADD K MAXLEN 4 NEXT M N",
      "XDEL K I",
      "XACK K g I I I",
    ],
    ...["XGROUP CREATE K g 0 MKSTREAM", "XREADGROUP GROUP g c COUNT 3 STREAMS K >"],
  ],
};
const generic = ["DEL K", "EXPIRE K 36000", "PERSIST K", "RENAME K K", "COPY K K REPLACE"];
const undeclaredWrite = "return redis.call('HINCRBY', KEYS[1] .. ':0', ARGV[1], 1)";

export class RandomWrites {
  readonly #random: Random;
  #lastId = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Makes one key of each collection type large enough for incremental copies. */
  large(): Write[] {
    const members = Array.from({ length: 1100 }, (_, at) => `m${at}`);
    return [
      ["HSET", "{hash}:0", ...members.flatMap((member) => [member, 1])],
      ["SADD", "{set}:0", ...members],
      ["ZADD", "{zset}:0", ...members.flatMap((member, at) => [at, member])],
      ["RPUSH", "{list}:0", ...members],
    ];
  }

  /** One command, or a few that belong together. */
  next(): Write[] {
    const random = this.#random;
    const pick = (options: readonly string[]): string =>
      options[random.between(0, options.length - 1)] ?? "";
    const type = pick([...Object.keys(templates), "stream", "stream"]);
    const draws: Record<string, () => string | number> = {
      K: () => `{${type}}:${random.between(0, 2)}`,
      M: () => `m${random.between(0, 20)}`,
      N: () => random.between(0, 99),
      I: () => `${Math.max(1, this.#lastId - random.between(0, 12))}-1`,
      NEXT: () => `${++this.#lastId}-1`,
    };
    if (random.chance(0.02)) return [["EVAL", undeclaredWrite, 1, "{hash}", "scripted"]];
    const [name = "", ...args] = pick(
      random.chance(0.05) ? generic : (templates[type] ?? []),
    ).split(" ");
    const write: Write = [name, ...args.map((arg) => draws[arg]?.() ?? arg)];
    // Holdfast and Redis differ in whether an empty read creates the consumer.
    return name === "XREADGROUP"
      ? [["XGROUP", "CREATECONSUMER", write.at(-2) ?? "", "g", "c"], write]
      : [write];
  }
}
