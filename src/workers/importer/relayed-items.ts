// Translates SDK requests to Redis commands for the source server of an import. The importer acts
// in place of the shards: it grants load leases, rejects loaded values that a write has superseded,
// and deduplicates retries.

import { createHash, randomInt } from "node:crypto";
import { LRUCache } from "lru-cache";
import { emptyBytes } from "../../base/bytes.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type * as data from "../../model/data-request.js";
import type { Epoch, MapVersion, NodeId, Sequence, ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { RelayRequest, RelayResponse } from "../../model/relay.js";
import { crc16 } from "../../model/slot.js";
import { keptTtl, touchWithoutTtlText } from "../../model/ttl-protection.js";
import { fingerprintOf, reusedIdentityText } from "../../model/write-fingerprint.js";
import { type ParsedReply, ServerError } from "../../protocol/resp/reply-parser.js";
import { bytesOf, type Command, isOutOfMemory, textOf, unwrapReply } from "./connection.js";
import type { RedisServer } from "./redis-server.js";

export type RelayedItemsDeps = {
  readonly sourceServer: RedisServer;
  readonly onWritten: (key: Uint8Array) => void;
  readonly catchUp: () => Promise<void>;
  readonly ttls: () => { readonly ttlDefaultMs: number; readonly ttlNegativeMs: number };
  /** Runs commands unless a watched key's mark differs from its earlier {@link digestOf} result. */
  readonly runIfUnchanged: (
    request: Extract<RelayRequest, { kind: "commands" }>,
  ) => Promise<Extract<RelayResponse, { kind: "replies" }>>;
  readonly digestOf: (dump: Uint8Array | undefined) => string;
};

/** A running load, or a completed load that found nothing. */
type Load = { readonly stamp: number; readonly isAbsent: boolean };

type Attempt = { readonly fingerprint: number; readonly outcome: Promise<data.DataReply> };

/** A placeholder that the node fills in. */
const fence = { shard: 0 as ShardId, epoch: 0 as Epoch, mapVersion: 0 as MapVersion, sequence: 0 };
const writeAck = { fence, achieved: 1 };
const missReply: data.GetReply = {
  kind: "get",
  fence,
  status: "MISS",
  value: emptyBytes,
  version: 0,
  ttlMs: undefined,
  ageMs: 0,
  loadStamp: 0,
  servedBy: { node: "import" as NodeId, role: "primary", lagMs: 0 },
};
/** Versions and stamps stay below all shard sequences, so that they cannot be confused. */
const stampsMax = 2 ** 31;

export class RelayedItems {
  readonly #deps: RelayedItemsDeps;
  /** The last change by key hash. Collisions only cause spurious rejections of loads. */
  readonly #changedAt = new Uint32Array(2 ** 16);
  readonly #loads = new LRUCache<string, Load>({ max: limits.loadWaitersPerNodeMax });
  readonly #outcomes = new LRUCache<string, Attempt>({ max: 100_000 });
  /** Random, so that another importer's stamps are most likely out of range. */
  #firstStamp = randomInt(1, stampsMax / 2);
  #stamp = this.#firstStamp;

  constructor(deps: RelayedItemsDeps) {
    this.#deps = deps;
  }

  /** Cancels the loads of a key, or of all keys if undefined. */
  onKeyChanged(key: Uint8Array | undefined): void {
    if (key === undefined) {
      this.#loads.clear();
      this.#firstStamp = this.#nextStamp();
      return;
    }
    this.#changedAt[crc16(key)] = this.#nextStamp();
    if (this.#loads.size > 0) this.#loads.delete(textOf(key));
  }

  /** @throws {CacheError} @throws {ServerError} @throws {Unreachable} */
  execute(request: data.DataRequest): Promise<data.DataReply> {
    const identity = "identity" in request ? request.identity : undefined;
    if (identity === undefined) return this.#perform(request);
    const name = `${identity.clientId} ${identity.requestSeq}`;
    const earlier = this.#outcomes.get(name);
    const fingerprint = fingerprintOf(request);
    if (earlier?.fingerprint === fingerprint) return earlier.outcome;
    if (earlier !== undefined) {
      return Promise.reject(new CacheError("INVALID_ARGUMENT", reusedIdentityText(identity)));
    }
    const outcome = this.#perform(request);
    this.#outcomes.set(name, { fingerprint, outcome });
    outcome.catch((error: { readonly wasSent?: boolean }) => {
      // An increment that may have been applied must not be applied again.
      if (error.wasSent !== true || request.kind !== "increment") this.#outcomes.delete(name);
    });
    return outcome;
  }

  async #perform(request: data.DataRequest): Promise<data.DataReply> {
    if ("tags" in request && request.tags.length > 0) {
      throw invalid(
        "tags are not available during a live migration until the cutover (cachectl import switch)",
      );
    }
    switch (request.kind) {
      case "get":
      case "load":
        return this.#read(request);
      case "fill":
        return this.#fill(request);
      case "set":
        return this.#set(request);
      case "increment":
        return this.#increment(request);
      case "delete": {
        const [count] = await this.#write(request.key, [["UNLINK", request.key]]);
        return { kind: "delete", existed: count === 1, ...writeAck };
      }
      case "touch": {
        const { key } = request;
        const ttlMs = this.#ttlOf(request.ttl);
        if (request.ttl === "default" && ttlMs === undefined) return this.#touchWithoutTtl(key);
        const change = ttlMs === undefined ? ["PERSIST", key] : ["PEXPIRE", key, ttlMs];
        const [count] = await this.#write(key, [["EXISTS", key], change]);
        return { kind: "touch", status: count === 1 ? "TOUCHED" : "MISS", ttlMs, ...writeAck };
      }
      default:
        throw new CacheError(
          "UNIMPLEMENTED",
          `${request.kind} requests cannot be relayed to the source server of an import`,
        );
    }
  }

  async #touchWithoutTtl(key: Uint8Array): Promise<data.TouchReply> {
    const [pttl] = await this.#run(key, [["PTTL", key]]);
    if (parsePttl(pttl) !== undefined) throw invalid(touchWithoutTtlText);
    return {
      kind: "touch",
      status: pttl === -2 ? "MISS" : "TOUCHED",
      ttlMs: undefined,
      ...writeAck,
    };
  }

  async #read(request: data.GetRequest | data.LoadRequest): Promise<data.GetReply> {
    const { key } = request;
    const name = textOf(key);
    const before = this.#stamp;
    const [value, pttl] = await this.#run(key, [
      ["GET", key],
      ["PTTL", key],
    ]);
    if (value instanceof Uint8Array && pttl !== -2) {
      return {
        ...missReply,
        status: "HIT",
        value,
        version: versionOf(value),
        ttlMs: parsePttl(pttl),
      };
    }
    // The cause of the miss, such as an expiry, must not count as a change during the load.
    await this.#deps.catchUp().catch(() => undefined);
    const loadStamp = this.#nextStamp();
    if (request.kind === "get") return { ...missReply, loadStamp };
    const load = this.#loads.get(name);
    if (load !== undefined) return { ...missReply, status: load.isAbsent ? "NEGATIVE" : "LOADING" };
    if (request.lease === "none") return { ...missReply, loadStamp };
    // Another caller's load may have ended since the request.
    const hasChanged = (this.#changedAt[crc16(key)] ?? 0) > before;
    if (hasChanged && (await this.#deps.sourceServer.call(key, "EXISTS", key)) === 1) {
      return this.#read(request);
    }
    if (this.#loads.has(name)) return { ...missReply, status: "LOADING" };
    const leaseMs = request.leaseMs || limits.loadLeaseMs;
    this.#loads.set(name, { stamp: loadStamp, isAbsent: false }, { ttl: leaseMs });
    return { ...missReply, loadStamp, lease: { stamp: loadStamp as Sequence, leaseMs } };
  }

  async #fill({ key, lease, loaded, ttl }: data.FillRequest): Promise<data.DataReply> {
    const name = textOf(key);
    const reply = { kind: "fill", version: 0, ...writeAck } as const;
    const isCaughtUp = await this.#isCaughtUp();
    if (this.#loads.get(name)?.stamp !== lease) return { ...reply, status: "SUPERSEDED" };
    if (loaded.kind === "value" && isCaughtUp) {
      const { value } = loaded;
      const storing = this.#write(key, [["SET", key, value, ...this.#ttlArgs(ttl), "NX"]]);
      const [stored] = await storing;
      if (stored === null) return { ...reply, status: "SUPERSEDED" };
      return { ...reply, status: "STORED", version: versionOf(value) };
    }
    this.#loads.delete(name);
    if (loaded.kind !== "not-found") return { ...reply, status: "ENDED" };
    const ms = typeof ttl === "number" ? ttl : this.#deps.ttls().ttlNegativeMs;
    if (ms > 0) this.#loads.set(name, { stamp: 0, isAbsent: true }, { ttl: ms });
    return { ...reply, status: "STORED" };
  }

  async #set(request: data.SetRequest): Promise<data.DataReply> {
    const { key, value, condition, loadStamp } = request;
    if (condition.kind === "source-version") {
      const text =
        "sourceVersion is not available until the migration's cutover (cachectl import switch)";
      throw invalid(text);
    }
    const refused = { kind: "set", status: "CONDITION_NOT_MET", version: 0, ...writeAck } as const;
    const stored = { ...refused, status: "STORED", version: versionOf(value) } as const;
    const isOutdated = (stamp: number): boolean =>
      stamp < this.#firstStamp || stamp > this.#stamp || (this.#changedAt[crc16(key)] ?? 0) > stamp;
    if (loadStamp !== undefined && (!(await this.#isCaughtUp()) || isOutdated(loadStamp)))
      return refused;
    const set = ["SET", key, value, ...this.#ttlArgs(request.ttl)];
    if (condition.kind === "none") {
      await this.#write(key, [set]);
      return stored;
    }
    if (condition.kind !== "if-version") {
      const conditional = [...set, condition.kind === "if-absent" ? "NX" : "XX"];
      const [current, reply] = await this.#write(key, [["GET", key], conditional]);
      return reply === null ? { ...refused, version: versionOf(current) } : stored;
    }
    const reads = [["GET", key] as const, ["DUMP", key] as const];
    const [current = emptyBytes, dump] = await this.#deps.sourceServer.run(key, reads, {
      isAtomic: true,
    });
    const version = versionOf(unwrapReply(current));
    if (version !== condition.version) return { ...refused, version };
    const { isAborted, replies } = await this.#deps.runIfUnchanged({
      kind: "commands",
      version: 2,
      key,
      commands: [set.map((arg) => (arg instanceof Uint8Array ? arg : Buffer.from(`${arg}`)))],
      isRead: false,
      watched: [{ key, mark: this.#deps.digestOf(dump) }],
      written: [key],
    });
    for (const reply of replies) unwrapReply(reply);
    if (!isAborted) return stored;
    return { ...refused, version: versionOf(await this.#deps.sourceServer.call(key, "GET", key)) };
  }

  async #increment({ key, delta, initial, ttl }: data.IncrementRequest): Promise<data.DataReply> {
    const [, value, pttl] = await this.#write(key, [
      ["SET", key, initial, ...this.#ttlArgs(ttl), "NX"],
      ["INCRBY", key, delta],
      ["PTTL", key],
    ]);
    const version = versionOf(bytesOf(value));
    return {
      kind: "increment",
      value: Number(value),
      version,
      ttlMs: parsePttl(pttl),
      ...writeAck,
    };
  }

  /** The commands are sent in this turn, so no delete overtakes a load that was just allowed. */
  async #write(key: Uint8Array, commands: readonly Command[]): Promise<readonly ParsedReply[]> {
    this.onKeyChanged(key);
    try {
      return await this.#run(key, commands);
    } finally {
      this.#deps.onWritten(key);
    }
  }

  async #run(key: Uint8Array, commands: readonly Command[]): Promise<readonly ParsedReply[]> {
    const { sourceServer } = this.#deps;
    let replies = await sourceServer.run(key, commands, { isAtomic: commands.length > 1 });
    // A full server may reject even a transaction that only reads.
    const isRead = commands.every(([name]) => name === "GET" || name === "PTTL");
    if (isRead && replies.some(isOutOfMemory)) replies = await sourceServer.run(key, commands);
    try {
      return replies.map(unwrapReply);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      const { message } = error;
      if (/not an integer|overflow/.test(message)) throw new CacheError("NOT_AN_INTEGER", message);
      if (message.startsWith("OOM")) throw new CacheError("OUT_OF_MEMORY", message);
      throw message.startsWith("WRONGTYPE") ? invalid(message) : error;
    }
  }

  #isCaughtUp(): Promise<boolean> {
    return this.#deps.catchUp().then(
      () => true,
      () => false,
    );
  }

  #ttlOf(ttl: data.TtlChoice): number | undefined {
    if (ttl === "none") return undefined;
    return ttl === "default" ? this.#deps.ttls().ttlDefaultMs || undefined : ttl;
  }

  #ttlArgs(ttl: data.TtlChoice): Command {
    if (ttl === keptTtl) return ["KEEPTTL"];
    const ms = this.#ttlOf(ttl);
    return ms === undefined ? [] : ["PX", ms];
  }

  #nextStamp(): number {
    if (this.#stamp === stampsMax) {
      this.#changedAt.fill(0);
      this.#firstStamp = 1;
      this.#stamp = 0;
    }
    return ++this.#stamp;
  }
}

/** Redis has no versions, so derive one from the value; 0 if the key is absent. */
function versionOf(value: ParsedReply | undefined): number {
  if (!(value instanceof Uint8Array)) return 0;
  return 1 + (createHash("sha1").update(value).digest().readUInt32LE() % stampsMax);
}

function parsePttl(pttl: ParsedReply | undefined): number | undefined {
  return typeof pttl === "number" && pttl >= 0 ? pttl : undefined;
}
