// Clients that run Redis transactions, scripts, blocking pops and stream groups through the real
// engine. Their collections grow into pages and shrink to nothing again.

import { createHash } from "node:crypto";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { Random } from "../../src/base/random.js";
import type { Timed } from "../../src/drill/checkers/linearizability.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { StepRequest } from "../../src/model/data-request.js";
import { clientId } from "../../src/model/ids.js";
import { slotOf } from "../../src/model/slot.js";
import { decodeResult } from "../../src/redis/steps.js";
import {
  checkRedisHistory,
  groupReadCount,
  type RedisAction,
  type RedisOperation,
} from "../invariants/redis-model.js";
import { redisRequest } from "../world/sim/redis-requests.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import type { Attempt } from "../world/sim/sim-listener.js";

export const redisNamespace = {
  name: "redis",
  config: { write_concern: "insync", eviction: "none", max_bytes: "16mb" },
} as const;

const tags = ["a", "b"];
/** A dozen such elements are kept in pages, and a page holds about thirty. */
const elementLength = 120;
/** Collections grow for this many true milliseconds, and then shrink for as long. */
const phaseMs = 4000;
const blockMs = 300;
const attemptMs = 1500;
/** How long a client retries a request. It is long enough that few outcomes stay unknown. */
const giveUpMs = 8000;

const scripts = {
  move: `local one = redis.call('LPOP', KEYS[1])
    if one then redis.call('ZADD', KEYS[2], string.match(one, '%d+'), one) end
    return one`,
  acknowledge: `local all = redis.call('XPENDING', KEYS[1], 'g', '-', '+', 1000)
    if all[1] then
      redis.call('XACK', KEYS[1], 'g', all[1][1])
      redis.call('XDEL', KEYS[1], all[1][1])
    end
    return #all`,
  failing: "redis.call('DEL', KEYS[1]) error('as intended')",
};
const hashOf = (source: string): string => createHash("sha1").update(source).digest("hex");
const sources = Object.values(scripts).map((source) => ({
  sha: hashOf(source),
  source: utf8(source),
}));

/** The commands of an action on the keys of a group. */
function commandsOf(action: RedisAction, group: string): string[] {
  const [list, sorted, stream] = [`${group}list`, `${group}sorted`, `${group}stream`];
  const text = (element: number): string => `${element}`.padStart(elementLength, ".");
  const create = `XGROUP CREATE ${stream} g 0 MKSTREAM`;
  switch (action.f) {
    case "push":
      return [`RPUSH ${list} ${action.elements.map(text).join(" ")}`];
    case "pop":
      return [`LPOP ${list} ${action.count}`];
    case "blocking-pop":
      return [`BLPOP ${list} 0`];
    case "move":
      return [`EVALSHA ${hashOf(scripts.move)} 2 ${list} ${sorted}`];
    case "pop-min":
      return [`ZPOPMIN ${sorted}`];
    case "append":
      return [`XADD ${stream} * element ${text(action.element)}`];
    case "read-group":
      return [create, `XREADGROUP GROUP g c COUNT ${groupReadCount} STREAMS ${stream} >`];
    case "acknowledge":
      return [create, `EVALSHA ${hashOf(scripts.acknowledge)} 1 ${stream}`];
    case "read-all":
      return [`LRANGE ${list} 0 -1`, `ZRANGE ${sorted} 0 -1`, `XLEN ${stream}`];
    case "failing-script":
      return [`EVALSHA ${hashOf(scripts.failing)} 1 ${list}`];
    case "rejected":
      return [`SETRANGE ${group}text 9000000 x`];
  }
}

/** The integers, elements and scores of an encoded reply; not its keys, stream ids and errors. */
function numbersIn(reply: Uint8Array): string[] {
  return Array.from(fromUtf8(reply).matchAll(/^(?::|\.*)(\d+)\r$/gm), ([, digits = ""]) => digits);
}

type Call = {
  readonly group: string;
  readonly slot: number;
  readonly generation: number;
  readonly actions: readonly RedisAction[];
  readonly request: StepRequest;
  readonly invokedAt: number;
  /** Whether an attempt may have had an effect, or may still have one. */
  isInDoubt: boolean;
};

export class RedisLoad {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  readonly #histories = new Map<string, Timed<RedisOperation>[]>();
  #elements = 0;
  #busy = 0;
  #isStopped = false;

  constructor(cluster: SimCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  start(clients: number, thinkMsMax: number): void {
    for (let id = 1; id <= clients; id++) {
      let requestSeq = 0;
      const next = (): void => {
        this.#cluster.scheduler.after(this.#random.float() * thinkMsMax, () => {
          if (this.#isStopped) return;
          const identity = {
            clientId: clientId(`redis-${id}`),
            requestSeq: ++requestSeq,
            ackedUpTo: requestSeq - 1,
          };
          this.#begin(this.#random.pick(tags), this.#draw(), identity, next);
        });
      };
      next();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Describes the clients that still wait for a reply; undefined if there are none. */
  busy(): string | undefined {
    return this.#busy === 0 ? undefined : `${this.#busy} Redis clients wait`;
  }

  /** Reads what is left at the end. */
  readAll(): void {
    for (const tag of tags) this.#begin(tag, [{ f: "read-all" }], undefined, () => undefined);
  }

  check(): void {
    for (const [group, history] of this.#histories) checkRedisHistory(group, history);
  }

  #draw(): RedisAction[] {
    const random = this.#random;
    const draw = random.float();
    if (draw < 0.15) return [{ f: "read-all" }];
    if (draw < 0.25) return [{ f: "blocking-pop" }];
    const isGrowing = Math.floor(this.#cluster.now / phaseMs) % 2 === 0;
    const one = (): RedisAction => {
      if (random.chance(0.08)) return { f: random.chance(0.3) ? "rejected" : "failing-script" };
      if (random.chance(isGrowing ? 0.6 : 0.1)) {
        if (random.chance(0.3)) return { f: "append", element: ++this.#elements };
        const length = random.between(1, 12);
        return { f: "push", elements: Array.from({ length }, () => ++this.#elements) };
      }
      // All replies together stay short enough to be stored for replay on retry.
      if (random.chance(0.4)) return { f: "pop", count: random.between(1, 7) };
      return { f: random.pick(["move", "move", "pop-min", "read-group", "acknowledge"] as const) };
    };
    return Array.from({ length: random.between(1, 4) }, one);
  }

  #begin(
    tag: string,
    actions: readonly RedisAction[],
    identity: StepRequest["identity"],
    done: () => void,
  ): void {
    const slot = slotOf(utf8(tag));
    // A shard that starts empty may forget anything, so its clients continue with new keys.
    const generation = this.#cluster.coldStartsOf(slot, redisNamespace.name).length;
    const group = `{${tag}}${generation}:`;
    const f = actions[0]?.f;
    const more = {
      key: utf8(group),
      identity: f === "read-all" ? undefined : identity,
      waitMs: f === "blocking-pop" ? blockMs : 0,
    };
    const lines = actions.flatMap((action) => commandsOf(action, group));
    const request = redisRequest(redisNamespace.name, lines, more, sources);
    const invokedAt = this.#cluster.now;
    this.#busy++;
    this.#attempt(
      { group, slot, generation, actions, request, invokedAt, isInDoubt: false },
      () => {
        this.#busy--;
        done();
      },
    );
  }

  #attempt(call: Call, done: () => void): void {
    const { listener, nodes, scheduler } = this.#cluster;
    const request = { kind: "data", request: call.request, epoch: 0 } as const;
    listener.ask(this.#random.pick([...nodes.keys()]), request, attemptMs, (attempt) => {
      const error = attempt.kind === "error" ? attempt.error : undefined;
      call.isInDoubt ||= attempt.kind === "lost" || error?.outcome === "indeterminate";
      const isFinal = attempt.kind === "reply" || error?.code === "INVALID_ARGUMENT";
      if (isFinal || this.#cluster.now > call.invokedAt + giveUpMs) {
        this.#record(call, attempt);
        done();
      } else scheduler.after(10 + this.#random.float() * 200, () => this.#attempt(call, done));
    });
  }

  #record(
    { group, slot, generation, actions, request, invokedAt, isInDoubt }: Call,
    attempt: Attempt,
  ): void {
    const history = this.#histories.get(group) ?? [];
    this.#histories.set(group, history);
    const addUnknown = (): void => {
      const operation = { actions, replies: undefined };
      if (!request.isRead)
        history.push({ operation, invokedAt, endedAt: Number.POSITIVE_INFINITY });
    };
    const reply = attempt.kind === "reply" ? attempt.reply : undefined;
    if (
      reply?.kind !== "step" ||
      this.#cluster.coldStartsOf(slot, redisNamespace.name).length > generation
    ) {
      const isRejected = attempt.kind === "error" && attempt.error.code === "INVALID_ARGUMENT";
      demand(
        !isRejected || actions.some(({ f }) => f === "rejected"),
        "I22",
        () => `${JSON.stringify(actions)} was rejected`,
      );
      if (isInDoubt || reply !== undefined) addUnknown();
      return;
    }
    const encoded = [...decodeResult(reply.result).replies];
    const replies = actions.map((action) =>
      encoded.splice(0, commandsOf(action, group).length).flatMap(numbersIn).join(" "),
    );
    history.push({ operation: { actions, replies }, invokedAt, endedAt: this.#cluster.now });
    this.#cluster.facts.redisTransactions++;
    // An empty blocking pop is not deduplicated, so a lost attempt may still consume an element.
    if (isInDoubt && actions[0]?.f === "blocking-pop" && replies[0] === "") addUnknown();
  }
}
