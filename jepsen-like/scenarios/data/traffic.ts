// Writes of every kind, mostly to a few hot keys among many that never change. They go to each node
// that considers itself the primary, and do not wait for replies, so they continue through faults.

import { utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import { coordinationStep } from "../../../src/model/coordination/coordinate.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import type { SlotRange } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import { redisRequest } from "../../world/sim/redis-requests.js";
import type { Scheduler } from "../../world/sim/scheduler.js";
import { getRequest, identityOf, setRequest } from "../directed/fixture/parts.js";
import { behind, locks, someOf } from "./namespaces.js";

/** Relative frequencies. */
const weights = {
  set: 15,
  get: 3,
  delete: 10,
  touch: 5,
  load: 10,
  collection: 20,
  rename: 5,
  drop: 5,
  expire: 5,
  lock: 5,
  tag: 4,
  flush: 1,
};
type Kind = keyof typeof weights;

const types = ["list", "hash", "set", "zset", "stream"] as const;

/** Runs a request on every node that considers itself the key's primary. */
export type ToPrimaries = (
  key: Uint8Array,
  requestFor: (slots: SlotRange) => DataRequest,
  onLease?: (lease: number) => void,
) => void;

/** `scale` multiplies the number of keys, all of which have slots up to `lastSlot`. */
type Size = {
  readonly scale: number;
  readonly lastSlot: number;
  readonly namespaces: readonly string[];
  /** Whether a part of the requests edits the plain values, which makes them large. */
  readonly hasEdits?: boolean;
};

/** Half of the seeds of a catch-up fuzzer edit values. */
export function hasEditsAt(seed: number): boolean {
  return seed % 4 >= 2;
}

export class Traffic {
  readonly summary: string;
  readonly namespaces: readonly string[];
  isPaused = false;
  readonly #scheduler: Scheduler;
  readonly #toPrimaries: ToPrimaries;
  readonly #groups: number;
  readonly #random: Random;
  readonly #kinds: readonly Kind[];
  readonly #types: readonly (typeof types)[number][];
  readonly #names: string[] = [];
  readonly #keys: number;
  readonly #hotKeys: number;
  readonly #valueBytes: number;
  readonly #ttlChance: number;
  readonly #hasEdits: boolean;
  #sent = 0;

  constructor(scheduler: Scheduler, random: Random, size: Size, toPrimaries: ToPrimaries) {
    const { scale, lastSlot, namespaces } = size;
    this.#scheduler = scheduler;
    this.#toPrimaries = toPrimaries;
    this.#groups = 2 * scale;
    this.#hasEdits = size.hasEdits === true;
    this.#random = random;
    this.namespaces = namespaces;
    const kinds = new Set<Kind>(["set", ...someOf(random, Object.keys(weights) as Kind[], 0.55)]);
    this.#kinds = [...kinds].flatMap((kind) => {
      return Array<Kind>(weights[kind] * random.pick([1, 1, 6])).fill(kind);
    });
    this.#keys = Math.ceil((scale * random.pick([8, 25, 70])) / this.namespaces.length);
    for (let at = 0; this.#names.length < this.#keys + 8; at++) {
      if (slotOf(utf8(`k${at}`)) <= lastSlot) this.#names.push(`k${at}`);
    }
    this.#types = someOf(random, types, 0.3);
    this.#hotKeys = random.pick([1, 3, 8]);
    this.#valueBytes = random.pick([20, 200, 2000]);
    this.#ttlChance = random.pick([0, 0.1, 0.5, 0.9]);
    this.summary = `${this.#keys} keys in ${this.namespaces.join()}: ${[...kinds].join()}`;
  }

  /** Writes every key, and collections of several pages. */
  preload(): void {
    for (const namespace of this.namespaces) {
      for (let at = 0; at < this.#keys; at++) {
        this.#set(namespace, `${this.#names[at]}`);
        if (at >= 2 * this.#groups || namespace === behind) continue;
        if (namespace === locks) this.#coordinate(namespace, `${this.#names[at]}`);
        const type = this.#random.pick(this.#types);
        this.#redis(
          namespace,
          this.#growth(type, `{${this.#names[at % this.#groups]}}${type}0`, 16),
        );
      }
    }
  }

  send(count: number, kinds = this.#kinds): void {
    for (let left = count; left > 0 && !this.isPaused; left--) this.#sendOne(kinds);
  }

  /** Includes the kinds that this seed omits, so that a rewind must undo what never recurs. */
  sendAny(count: number): void {
    const kinds = someOf(this.#random, Object.keys(weights) as Kind[], 0.15);
    this.send(count, this.#random.chance(0.4) ? [...kinds, "collection"] : kinds);
  }

  #sendOne(kinds: readonly Kind[]): void {
    const random = this.#random;
    const namespace = random.pick(this.namespaces);
    const number = random.between(0, (random.chance(0.7) ? this.#hotKeys : this.#keys) - 1);
    const name = `${this.#names[number]}`;
    const item = { namespace, key: utf8(name), writeConcern: undefined, identity: undefined };
    const kind = random.pick(kinds);
    if (this.#hasEdits && random.chance(0.35)) this.#edit(namespace, name);
    else if (kind === "set") this.#set(namespace, name);
    else if (kind === "get") this.#send(getRequest(name, "linearizable", namespace));
    else if (kind === "delete") this.#delete(namespace, item.key);
    else if (kind === "touch") this.#send({ kind, ...item, ttl: this.#ttl(0.7) });
    else if (kind === "load") this.#load(namespace, item.key);
    else if (kind === "tag") this.#invalidate(namespace, item.key, [this.#tag()]);
    else if (kind === "flush") this.#invalidate(namespace, item.key, []);
    else if (namespace === behind) this.#load(namespace, item.key);
    else if (kind === "lock") this.#coordinate(namespace, name);
    else this.#redis(namespace, this.#commands(kind, `${this.#names[number % this.#groups]}`));
  }

  #set(namespace: string, key: string): void {
    const random = this.#random;
    const tags = namespace !== behind && random.chance(0.3) ? [this.#tag()] : [];
    const identity = identityOf("writer", ++this.#sent, Math.max(0, this.#sent - 20));
    const more = { namespace, tags, ttl: this.#ttl(), ...(random.chance(0.2) && { identity }) };
    this.#send(setRequest(key, this.#text(random.chance(0.003) ? 40_000 : this.#valueBytes), more));
  }

  #edit(namespace: string, key: string): void {
    const random = this.#random;
    const line = (): string =>
      random.pick([
        `APPEND ${key} ${this.#text(400)}`,
        `SETRANGE ${key} ${random.between(0, 3000)} ${this.#text(400)}`,
        `SETBIT ${key} ${random.between(0, 24_000)} 1`,
      ]);
    this.#redis(namespace, Array.from({ length: random.between(1, 2) }, line));
  }

  #delete(namespace: string, key: Uint8Array): void {
    this.#send({ kind: "delete", namespace, key, soft: this.#random.chance(0.3) });
  }

  #load(namespace: string, key: Uint8Array): void {
    const random = this.#random;
    const terms = { leaseMs: 1000, waitMs: 0, acceptStale: false, near: false };
    this.#send({ kind: "load", namespace, key, lease: "if-miss-or-stale", ...terms }, (lease) => {
      const set = setRequest("", this.#text(20), { ttl: this.#ttl(), tags: [this.#tag()] });
      const { value } = set;
      const loaded = random.pick([{ kind: "value", value }, { kind: "not-found" }] as const);
      this.#scheduler.after(random.pick([1, 1, 30, 300]), () => {
        if (!this.isPaused) this.#send({ ...set, kind: "fill", namespace, key, lease, loaded });
      });
    });
  }

  #invalidate(namespace: string, key: Uint8Array, tags: readonly string[]): void {
    const soft = this.#random.chance(0.25);
    const isGap = tags.length === 0 && this.#random.chance(0.3);
    // A write-behind namespace cannot be linked.
    const local = isGap && namespace !== behind ? "gap" : undefined;
    this.#toPrimaries(key, (slots) => {
      return { kind: "invalidate", namespace, slots, tags, wait: "IN_SYNC", soft, local };
    });
  }

  #coordinate(namespace: string, name: string): void {
    const random = this.#random;
    const want = random.pick(["take", "take", "renew", "leave"] as const);
    const owner = random.pick(["a", "b"]);
    const lock = { kind: "lock", owner, want, ttlMs: 5000, placeMs: 0 } as const;
    const limit = { kind: "limit", max: 5, periodMs: 3000, cost: 1 } as const;
    const request = namespace === locks && random.chance(0.8) ? lock : limit;
    this.#send(coordinationStep({ namespace, key: utf8(`{${name}}${request.kind}`) }, request));
  }

  #commands(kind: Kind, group: string): readonly string[] {
    const random = this.#random;
    const type = random.pick(this.#types);
    const side = random.pick([0, 0, 1]);
    const [key, other] = [`{${group}}${type}${side}`, `{${group}}${type}${1 - side}`];
    if (kind === "drop") return [`DEL ${key}`];
    if (kind === "rename") return [`${random.pick(["RENAME", "RENAME", "COPY"])} ${key} ${other}`];
    if (kind === "expire") {
      return [random.chance(0.4) ? `PERSIST ${key}` : `PEXPIRE ${key} ${this.#ttl(1)}`];
    }
    const count = random.pick([1, 1, 3, 10]);
    if (random.chance(0.55)) return this.#growth(type, key, count);
    const removals = {
      list: `${random.pick(["LPOP", "RPOP"])} ${key} ${count}`,
      hash: `HDEL ${key} f${random.between(0, 40)}`,
      set: `SPOP ${key} ${count}`,
      zset: `ZPOPMIN ${key} ${count}`,
      stream: random.pick([
        `XTRIM ${key} MAXLEN ${3 * count}`,
        `XREADGROUP GROUP workers a COUNT ${count} STREAMS ${key} >`,
        `XAUTOCLAIM ${key} workers b 0 0 COUNT ${count}`,
        `XGROUP DELCONSUMER ${key} workers b`,
      ]),
    };
    // The first argument of the first command selects the slot.
    return [`EXISTS ${key}`, removals[type]];
  }

  #growth(type: (typeof types)[number], key: string, count: number): readonly string[] {
    const list = (prefix: (number: number) => string): string[] =>
      Array.from({ length: count }, () => prefix(this.#random.between(0, 40)) + this.#text(600));
    if (type === "stream") {
      const delivery = `XREADGROUP GROUP workers a COUNT 2 STREAMS ${key} >`;
      return [...list(() => `XADD ${key} * f `), `XGROUP CREATE ${key} workers 0`, delivery];
    }
    if (type === "hash") return [`HSET ${key} ${list((number) => `f${number} `).join(" ")}`];
    if (type === "zset") return [`ZADD ${key} ${list((number) => `${number} `).join(" ")}`];
    return [`${type === "set" ? "SADD" : "RPUSH"} ${key} ${list(() => "").join(" ")}`];
  }

  #redis(namespace: string, lines: readonly string[]): void {
    this.#send(redisRequest(namespace, lines));
  }

  #text(lengthMax: number): string {
    return `${++this.#sent}`.padEnd(this.#random.between(1, lengthMax), ".");
  }

  #tag(): string {
    return `t${this.#random.between(0, 5)}`;
  }

  #ttl(chance = this.#ttlChance): number | "none" {
    return this.#random.chance(chance) ? this.#random.pick([20, 50, 400, 2000, 60_000]) : "none";
  }

  #send(request: DataRequest, onLease?: (lease: number) => void): void {
    if ("key" in request && request.key) this.#toPrimaries(request.key, () => request, onLease);
  }
}
