// Random requests for one shard. Keys and values are in buffers that the next request overwrites,
// so that a store which keeps a reference instead of a copy is detected.

import type { Random } from "../../../src/base/random.js";
import type { RequestIdentity, SetCondition } from "../../../src/model/data-request.js";
import type { MutationRequest } from "../../../src/model/shard-store.js";
import {
  deleteRequest,
  identityOf,
  incrementRequest,
  invalidateRequest,
  setRequest,
  touchRequest,
} from "../../core/cache/requests.js";
import type { FuzzModel } from "./fuzz-model.js";
import type { Swarm } from "./swarm.js";

const noiseLength = 2 ** 20;
const noise = Buffer.alloc(noiseLength);
let state = 1;
for (let at = 0; at < noiseLength; at++) {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  noise[at] = 0x40 + (state >>> 27);
}
const clients = ["c1", "c2", "c3", "c4", "c5"] as const;
const ttlMsMax = 100_000;

export class RequestMaker {
  readonly #random: Random;
  readonly #swarm: Swarm;
  readonly #key = Buffer.alloc(2048);
  readonly #value = Buffer.alloc(noiseLength);
  readonly #sent = new Map<string, number>();

  constructor(random: Random, swarm: Swarm) {
    this.#random = random;
    this.#swarm = swarm;
  }

  /** Encodes a key. The result is valid until the next call. */
  keyBytes(key: string): Buffer {
    return this.#key.subarray(0, this.#key.write(key, "latin1"));
  }

  set(namespace: string, model: FuzzModel, last: number): MutationRequest {
    const random = this.#random;
    const key = random.pick(this.#swarm.keys);
    return {
      ...setRequest("", this.#valueBytes()),
      key: this.keyBytes(key),
      namespace,
      ttl: random.pick(["none", "default", this.#ttl()] as const),
      tags: this.tags(random.chance(0.3) ? 3 : 0),
      graceMs: random.chance(0.1) ? random.between(1, 5000) : undefined,
      condition: this.#condition(model, namespace, key),
      writeConcern: random.chance(0.4)
        ? undefined
        : random.pick(["async", "coherent", "insync"] as const),
      loadStamp: random.chance(0.2) ? Math.max(0, last - random.between(0, 300)) : undefined,
      identity: this.#identity(),
    };
  }

  delete(namespace: string): MutationRequest {
    return { ...deleteRequest("", namespace), key: this.#anyKey() };
  }

  touch(namespace: string): MutationRequest {
    const identity = this.#identity();
    return { ...touchRequest("", { namespace, ttl: this.#ttl(), identity }), key: this.#anyKey() };
  }

  increment(namespace: string): MutationRequest {
    const delta = this.#random.between(-5, 5);
    const rest = { namespace, delta, initial: 10, identity: this.#identity() };
    return { ...incrementRequest("", rest), key: this.#anyKey() };
  }

  /** Without tags, invalidates the whole namespace. */
  invalidate(namespace: string, tagsMax: number): MutationRequest {
    return invalidateRequest(this.tags(tagsMax), namespace);
  }

  /** Up to `max` distinct tags. */
  tags(max: number): string[] {
    const { tags } = this.#swarm;
    if (tags.length === 0 || max === 0) return [];
    const count = this.#random.between(1, max);
    return [...new Set(Array.from({ length: count }, () => this.#random.pick(tags)))];
  }

  #anyKey(): Buffer {
    return this.keyBytes(this.#random.pick(this.#swarm.keys));
  }

  /** Every tenth is a number, for increments. */
  #valueBytes(): Uint8Array {
    const random = this.#random;
    if (random.chance(0.1)) {
      const length = this.#value.write(String(random.between(-1000, 1000)), "latin1");
      return this.#value.subarray(0, length);
    }
    // The exponent skews the distribution toward small values.
    const length = Math.floor(this.#swarm.valueBytesMax * random.float() ** 4);
    const from = random.between(0, noiseLength - length - 1);
    noise.copy(this.#value, 0, from, from + length);
    return this.#value.subarray(0, length);
  }

  #ttl(): number {
    return Math.ceil(ttlMsMax ** this.#random.float());
  }

  #condition(model: FuzzModel, namespace: string, key: string): SetCondition {
    const random = this.#random;
    if (random.chance(0.7)) return { kind: "none" };
    const kind = random.pick(["if-absent", "if-present", "if-version", "source-version"] as const);
    if (kind === "source-version") return { kind, version: random.between(0, 3) };
    if (kind !== "if-version") return { kind };
    const version = model.find(model.named(namespace)?.id ?? 0, key)?.version ?? 0;
    return { kind, version: Math.max(0, version - random.between(0, 1)) };
  }

  #identity(): RequestIdentity | undefined {
    const random = this.#random;
    if (random.chance(0.85)) return undefined;
    const client = random.pick(clients);
    const sent = this.#sent.get(client) ?? 0;
    const seq = random.chance(0.3) ? Math.max(1, sent - random.between(0, 4)) : sent + 1;
    this.#sent.set(client, Math.max(sent, seq));
    return identityOf(client, seq, Math.max(0, seq - random.between(1, 6)));
  }
}
