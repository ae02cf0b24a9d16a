// Forwards requests from the cluster's clients to the source server during an import, and holds
// them during cutover and rollback.

import { createHash, randomInt } from "node:crypto";
import { LRUCache } from "lru-cache";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { RelayRequest, RelayResponse } from "../../model/relay.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import {
  type Command,
  type Connection,
  isNull,
  messageOf,
  textOf,
  Unreachable,
} from "./connection.js";
import { type ProtocolVersion, type RedisServer, sendAll } from "./redis-server.js";
import { RelayedItems } from "./relayed-items.js";
import { mayBlock, pollSource } from "./source-poll.js";
import { StallWatch } from "./stall-watch.js";

export type RelayDeps = {
  readonly sourceServer: RedisServer;
  /** Called with keys that may have been changed; undefined means all. */
  readonly onWritten: (key: Uint8Array | undefined) => void;
  /**
   * Replaces `onWritten` for Redis commands. Called before they run; returns a completion callback.
   */
  readonly beginWrite: (write: Commands) => (mayHaveChanged: boolean) => void;
  /** Resolves once all earlier changes of the source server were received. */
  readonly catchUp: () => Promise<void>;
  /** The namespace's TTL settings in milliseconds; 0 means none. */
  readonly ttls: () => { readonly ttlDefaultMs: number; readonly ttlNegativeMs: number };
};

/**
 * The authoritative side: the source server, or the cluster with that version of the namespace's
 * settings.
 */
export type Route = "old" | Extract<RelayResponse, { kind: "switched" | "again" }>;

type Commands = Extract<RelayRequest, { kind: "commands" }>;

/** A request is not started within this time of its deadline. */
const deadlineMarginMs = 200;
/** The maximum number of pooled connections for transactions that watch keys. */
const idleConnectionsMax = 16;
/** Nodes accept SCAN cursors below 2^52. Values from this one up are aliases for larger cursors. */
const firstAlias = 2 ** 51;

export class Relay {
  /** The number of requests served by the source. */
  relayed = 0;
  readonly items: RelayedItems;
  readonly #deps: RelayDeps;
  readonly #running = new Set<Promise<unknown>>();
  readonly #idleConnections: { readonly name: string; readonly connection: Connection }[] = [];
  readonly #cursors = new LRUCache<number, bigint>({ max: 10_000 });
  readonly #stalls = new StallWatch();
  /** Undefined means requests are held. */
  #route: Route | undefined;
  readonly #held = new Set<() => void>();
  /** The source's count of lost connections when the idle ones were last discarded. */
  #disconnects = 0;

  constructor(deps: RelayDeps) {
    this.#deps = deps;
    const runIfUnchanged = (request: Commands) => this.#run(request);
    this.items = new RelayedItems({ ...deps, runIfUnchanged, digestOf });
  }

  /** Holds new requests. Resolves once the running ones have completed. */
  async hold(): Promise<void> {
    this.#route = undefined;
    await Promise.all(this.#running);
  }

  /** Resumes processing, starting with the held requests. */
  open(route: Route): void {
    this.#route = route;
    for (const release of this.#held) release();
  }

  close(reason: string): void {
    this.open({ kind: "again", reason });
    this.#stalls.close();
    this.#closeIdleConnections();
  }

  #closeIdleConnections(): void {
    this.#disconnects = this.#deps.sourceServer.disconnects;
    for (const { connection } of this.#idleConnections.splice(0)) connection.close();
  }

  /** Never rejects. @param waitMs the node's timeout */
  async execute(request: RelayRequest, waitMs: number): Promise<RelayResponse> {
    // A request that has timed out would overwrite a newer value, or pop a job for nobody. The node
    // resends those that it still waits for.
    if (this.#stalls.hasBacklog()) return { kind: "again", reason: "the importer has stalled" };
    const deadline = performance.now() + waitMs - deadlineMarginMs;
    while (this.#route === undefined && performance.now() < deadline) {
      await new Promise<void>((resolve) => {
        const release = (): void => {
          clearTimeout(timeout);
          this.#held.delete(release);
          resolve();
        };
        const timeout = setTimeout(release, deadline - performance.now());
        this.#held.add(release);
      });
    }
    if (this.#route === undefined) return { kind: "again", reason: "the importer is not ready" };
    if (this.#route !== "old") return this.#route;
    if (performance.now() >= deadline + deadlineMarginMs)
      return { kind: "again", reason: "the importer held the request for too long" };
    const running = this.#perform(request).catch((error: unknown) => errorResponse(error, request));
    this.#running.add(running);
    this.relayed++;
    const response = await running;
    this.#running.delete(running);
    return response;
  }

  async #perform(request: RelayRequest): Promise<RelayResponse> {
    const { sourceServer } = this.#deps;
    switch (request.kind) {
      case "commands":
        return this.#run(request);
      case "item":
        return { kind: "item", reply: await this.items.execute(request.request) };
      case "marks": {
        const dumps = request.keys.map((key) => sourceServer.run(key, [["DUMP", key]]));
        const marks = (await Promise.all(dumps)).map(([dump]) => digestOf(dump));
        const replies = marks.map((mark) => Buffer.from(`$${mark.length}\r\n${mark}\r\n`));
        return { kind: "replies", isAborted: false, replies };
      }
      case "scan": {
        const { cursor, count, pattern, type } = request;
        const options = ["MATCH", pattern, "COUNT", count, ...(type === "" ? [] : ["TYPE", type])];
        // An unknown alias, as from another importer, restarts the scan so that no key is missed.
        const from = cursor < firstAlias ? BigInt(cursor) : (this.#cursors.get(cursor) ?? 0n);
        const page = await sourceServer.scan(from, ...options);
        const keys = page.keys.filter((key) => !isUnfinishedCopy(key));
        return { kind: "keys", keys, cursor: this.#shortCursor(page.cursor) };
      }
      case "delete": {
        const { keys } = request;
        const unlink = (key: Uint8Array) => sourceServer.call(key, "UNLINK", key);
        const work = () =>
          keys.length > 0
            ? Promise.all(keys.map(unlink))
            : sourceServer.callAll("FLUSHDB", "ASYNC");
        await this.#trackWrite(keys.length > 0 ? keys : [undefined], work);
        return { kind: "replies", isAborted: false, replies: [] };
      }
    }
  }

  #shortCursor(cursor: bigint): number {
    if (cursor >= 0 && cursor < firstAlias) return Number(cursor);
    const alias = firstAlias + randomInt(2 ** 47);
    this.#cursors.set(alias, cursor);
    return alias;
  }

  /** Marks the keys before the write, to cancel loads, and after it, to copy the result. */
  async #trackWrite<T>(
    keys: readonly (Uint8Array | undefined)[],
    work: () => Promise<T>,
  ): Promise<T> {
    for (const key of keys) this.items.onKeyChanged(key);
    try {
      return await work();
    } finally {
      for (const key of keys) this.#deps.onWritten(key);
    }
  }

  async #run(request: Commands): Promise<Extract<RelayResponse, { kind: "replies" }>> {
    const { commands, written } = request;
    const names = commands.map(([name]) => textOf(name));
    if (names.some((name) => /^holdfast\./i.test(name))) {
      throw invalid(
        "tags are not available during a live migration until the cutover (cachectl import switch)",
      );
    }
    const isPoll = commands.length === 1 && commands.every(mayBlock);
    for (const one of written) this.items.onKeyChanged(one);
    const endWrite = this.#deps.beginWrite(request);
    const replies = await this.#send(request, isPoll).catch((error: unknown) => {
      endWrite(true);
      throw error;
    });
    // An idle worker polls its queue, which must not be copied each time.
    endWrite(!(isPoll && isNull(replies?.[0])));
    return { kind: "replies", isAborted: replies === undefined, replies: replies ?? [] };
  }

  async #send(request: Commands, isPoll: boolean): Promise<readonly Uint8Array[] | undefined> {
    const { key, commands, version, watched } = request;
    const { sourceServer } = this.#deps;
    if (watched.length > 0) return this.#runWatched(request);
    if (isPoll) return [await pollSource(sourceServer, key, commands[0] ?? [], version)];
    return sourceServer.run(key, commands, { isAtomic: commands.length > 1, version });
  }

  /**
   * A client's WATCH is emulated with key digests. A real WATCH covers the gap from check to EXEC.
   */
  async #runWatched({ key, commands, version, watched }: Commands) {
    const { name, connection } = await this.#borrow(this.#deps.sourceServer.ownerOf(key), version);
    try {
      const keys = watched.map((one) => one.key);
      const reads: Command[] = [["WATCH", ...keys], ...keys.map((one) => ["DUMP", one])];
      const [, ...dumps] = await Promise.all(reads.map((one) => connection.send(one)));
      if (watched.every(({ mark }, at) => mark === digestOf(dumps[at]))) {
        return await sendAll(connection, commands, { isAtomic: true });
      }
      await connection.call("UNWATCH");
      return undefined;
    } finally {
      // After a failover, the other pooled connections also lead to the former primary.
      if (connection.isClosed) this.#closeIdleConnections();
      const isRetained = this.#idleConnections.length < idleConnectionsMax && this.#route === "old";
      if (isRetained) this.#idleConnections.push({ name, connection });
      else connection.close();
    }
  }

  async #borrow(address: string, version: ProtocolVersion) {
    const name = `${version} ${address}`;
    if (this.#disconnects !== this.#deps.sourceServer.disconnects) this.#closeIdleConnections();
    for (;;) {
      const at = this.#idleConnections.findIndex((spare) => spare.name === name);
      const [spare] = at < 0 ? [] : this.#idleConnections.splice(at, 1);
      if (spare === undefined) break;
      if (!spare.connection.isClosed) return spare;
    }
    return { name, connection: await this.#deps.sourceServer.dial(address, version) };
  }
}

/** A digest of a DUMP reply. @throws {ServerError} when the reply is an error */
function digestOf(dump: Uint8Array = new Uint8Array()): string {
  if (dump[0] === 0x2d) throw new ServerError(textOf(dump.subarray(1, -2)));
  return isNull(dump) ? "" : createHash("sha1").update(dump).digest("hex");
}

function errorResponse(error: unknown, request: RelayRequest): RelayResponse {
  if (error instanceof CacheError)
    return { kind: "failed", code: error.code, message: error.message };
  const message = `request to the source server failed: ${messageOf(error)}`;
  if (!(error instanceof Unreachable)) return { kind: "failed", code: "ORIGIN_FAILED", message };
  const isRead =
    request.kind === "scan" ||
    request.kind === "marks" ||
    (request.kind === "commands" && request.isRead) ||
    (request.kind === "item" && /^(?:get|load)$/.test(request.request.kind));
  if (isRead || !error.wasSent) return { kind: "again", reason: message };
  return { kind: "failed", code: "INDETERMINATE", message };
}
