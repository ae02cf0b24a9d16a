// The importer for live migration from Redis: follows a source server until its import is finished.
// Several importers may run with the same options; one claims each database, and another takes over
// if it stops.

import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { cache } from "../gen/messages.js";
import { CacheError } from "../model/cache-error.js";
import { type RelayAnswer, relayAnswer, relayQuestion } from "../model/relay.js";
import type { Logger } from "../ports/logger.js";
import type { NamespaceView } from "../sdk/admin/admin-view.js";
import { NodeLinks } from "../sdk/node-links.js";
import { Board, type ImportStatus, type Wish } from "./board.js";
import type { Cluster } from "./cluster-side.js";
import { listOf, messageOf, textOf } from "./connection.js";
import { DatabaseImport, type Progress, Refusal } from "./database-import.js";
import { type DatabaseChoice, namespacesOf, openOld, usedDatabases } from "./databases.js";
import { type OldAddress, type OldServerOptions, oldAddressOf } from "./old-address.js";
import type { RedisServer } from "./redis-server.js";

export type ImportOptions = OldServerOptions & DatabaseChoice;

export type ImporterParts = Cluster & {
  readonly logger?: Logger | undefined;
  /** Whether an import that was finished begins again. A program that restarts must not do so. */
  readonly isAsked?: boolean;
};

/** One database, whether or not this importer has it now. */
type Seat = {
  readonly namespace: string;
  readonly source: string;
  readonly old: RedisServer;
  term: { readonly number: number; readonly work: DatabaseImport } | undefined;
  answer: ImportStatus["answer"];
  trouble: string | undefined;
  isFinished: boolean;
};

/** Milliseconds between two claims, and between two inspections. */
const claimMs = 250;
const inspectionMs = 1000;

const noProgress: Progress = {
  ...{ phase: "none", isComplete: false, scanned: 0, keys: 0, pending: 0, relayed: 0 },
  ...{ skipped: 0, skippedKeys: [], compared: 0, different: 0, differentKeys: [] },
  ...{ oldClients: null, switchedAt: null, deafness: null, trouble: null },
};

export class Importer implements AsyncDisposable {
  /** Resolves once all its imports are finished, or it is closed. */
  readonly ended: Promise<unknown>;
  readonly #name = `${hostname()}.${process.pid}.${randomBytes(2).toString("hex")}`;
  readonly #parts: ImporterParts;
  readonly #board: Board;
  readonly #seats: readonly Seat[];
  readonly #links: NodeLinks;
  readonly #end = new AbortController();

  private constructor(parts: ImporterParts, seats: readonly Seat[]) {
    this.#parts = parts;
    this.#board = new Board(parts.cache);
    this.#seats = seats;
    setMaxListeners(0, this.#end.signal);
    const describe = () => this.#described();
    this.#links = new NodeLinks({ ...parts, describe, perform: (task) => this.#perform(task) });
    this.ended = Promise.all(seats.map((seat) => this.#campaign(seat)));
  }

  /**
   * Checks both sides and begins. From then on it outlasts failures of either.
   * @throws {CacheError} ORIGIN_FAILED when the old server cannot be used
   * @throws {CacheError} INVALID_ARGUMENT when a namespace cannot take the import
   */
  static async start(options: ImportOptions, parts: ImporterParts): Promise<Importer> {
    const old = oldAddressOf(options);
    const board = new Board(parts.cache);
    const databases = await databasesOf(old, options, parts);
    const seats: Seat[] = [];
    try {
      const namespaces = await namespacesOf(parts.cache, databases, options.namespace);
      for (const [database, namespace] of namespaces) {
        const fresh = { term: undefined, answer: null, trouble: undefined, isFinished: false };
        const source = `${old.address}/${database}`;
        seats.push({ namespace, source, old: await openOld(old, database), ...fresh });
      }
      await board.create();
      const views = await Promise.all(seats.map((seat) => checked(seat, parts)));
      for (const [at, { namespace, source }] of seats.entries()) {
        const expectVersion = views[at]?.configVersion;
        if (expectVersion === undefined) continue;
        await board.setRecord(namespace, { source, switchedAt: null });
        await parts.cache.admin
          .setNamespace(namespace, { import: "following" }, { expectVersion })
          .catch((error: unknown) => {
            // Another importer has begun at the same time.
            if (!(error instanceof CacheError) || error.code !== "CONFLICT") throw error;
          });
      }
      return new Importer(parts, seats);
    } catch (error) {
      for (const seat of seats) seat.old.close();
      throw error;
    }
  }

  get namespaces(): readonly string[] {
    return this.#seats.map(({ namespace }) => namespace);
  }

  /** Of the databases that it has now. */
  statuses(): readonly ImportStatus[] {
    return this.#seats.filter(({ term }) => term !== undefined).map((one) => this.#statusOf(one));
  }

  /** Stops, and lets another importer take over at once. */
  async close(): Promise<void> {
    this.#end.abort();
    await this.ended;
    this.#links.close();
    for (const { old } of this.#seats) old.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #statusOf({ namespace, source, term, answer, trouble }: Seat): ImportStatus {
    const progress = term?.work.progress() ?? noProgress;
    const whose = { namespace, source, importer: this.#name };
    return { ...whose, ...progress, answer, trouble: trouble ?? progress.trouble };
  }

  #described(): cache.v1.OriginWorker.$Properties {
    const statuses = this.statuses();
    const sum = (of: "relayed" | "compared" | "different") =>
      statuses.reduce((total, status) => total + status[of], 0);
    const terms = this.#seats.flatMap(({ namespace, term }) =>
      term === undefined ? [] : [[namespace, term.number] as const],
    );
    return {
      name: this.#name,
      state: statuses.length > 0 ? "importing" : "waiting",
      trouble: statuses.find(({ trouble }) => trouble !== null)?.trouble ?? "",
      ...{ loads: sum("relayed"), inspected: sum("compared"), wrong: sum("different") },
      relaysFor: Object.fromEntries(terms),
    };
  }

  async #perform(task: cache.v1.OriginTask): Promise<cache.v1.TaskResult.$Properties> {
    const relay = this.#seats.find(({ namespace }) => namespace === task.namespace)?.term?.work
      .relay;
    try {
      const question = relayQuestion.decode(task.relay ?? new Uint8Array());
      const stopped: RelayAnswer = { kind: "again", reason: "the importer has stopped" };
      const answer = (await relay?.answer(question, task.deadlineMs)) ?? stopped;
      const value = relayAnswer.encode(answer);
      if (value.length <= answerBytesMax) return { item: { value } };
      const message =
        "the source server's reply exceeds 32 MiB; read the collection in smaller ranges";
      return { failure: { message } };
    } catch (error) {
      return { failure: { message: messageOf(error), isUnknown: true } };
    }
  }

  /** Serves one term after the other, and waits while another importer has one. */
  async #campaign(seat: Seat): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted && !seat.isFinished) {
      try {
        const term = await this.#board.claim(this.#statusOf(seat));
        if (term !== undefined) await this.#serve(seat, term);
      } catch (error) {
        this.#note(seat, error);
      }
      await delay(claimMs, undefined, { signal }).catch(() => undefined);
    }
    await this.#board.release(seat.namespace, this.#name).catch(() => undefined);
  }

  async #serve(seat: Seat, number: number): Promise<void> {
    const { cache, logger } = this.#parts;
    const namespace = await cache.admin.namespace(seat.namespace);
    seat.isFinished = !isUnderWay(namespace);
    if (seat.isFinished) return;
    await demandSource(seat, this.#board);
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, this.#end.signal]);
    const parts = { ...seat, cluster: this.#parts, board: this.#board, term: number, signal };
    const work = new DatabaseImport(parts, namespace);
    let wish: Wish | undefined;
    seat.term = { number, work };
    seat.trouble = undefined;
    this.#links.tell();
    logger?.info("importing", { namespace: seat.namespace, source: seat.source });
    // Requests go on while the board cannot be reached: nodes prefer the highest term anyway.
    const claiming = this.#every(claimMs, signal, seat, async () => {
      if ((await this.#board.claim(this.#statusOf(seat))) === undefined) over.abort();
      wish = await this.#board.wish(seat.namespace);
    });
    let inspecting: Promise<void> | undefined;
    try {
      await work.begin();
      inspecting = this.#every(inspectionMs, signal, seat, () => work.inspect());
      while (!signal.aborted && (await work.isCurrent().catch(() => true))) {
        if (wish !== undefined && wish.id !== seat.answer?.id) {
          const { id } = wish;
          seat.answer = await this.#grant(work, wish, () => wish?.id === id);
        }
        await delay(claimMs, undefined, { signal }).catch(() => undefined);
      }
    } finally {
      over.abort();
      seat.term = undefined;
      this.#links.tell();
      // What has begun is answered, so that a planned end costs no client an error.
      await work.relay.hold();
      await Promise.all([work.close(), claiming, inspecting]);
    }
  }

  async #grant(work: DatabaseImport, wish: Wish, isWanted: () => boolean) {
    try {
      await work.turn(wish, isWanted);
      this.#parts.logger?.info("import phase changed", { phase: work.progress().phase });
      return { id: wish.id, refusal: null };
    } catch (error) {
      if (error instanceof Refusal) return { id: wish.id, refusal: error.message };
      throw error;
    }
  }

  async #every(ms: number, signal: AbortSignal, seat: Seat, work: () => Promise<void>) {
    let reason: string | undefined;
    while (!signal.aborted) {
      try {
        await work();
        if (seat.trouble === reason) seat.trouble = undefined;
      } catch (error) {
        if (!signal.aborted) reason = this.#note(seat, error);
      }
      await delay(ms, undefined, { signal }).catch(() => undefined);
    }
  }

  #note(seat: Seat, error: unknown): string {
    const reason = messageOf(error);
    if (reason !== seat.trouble) this.#parts.logger?.warn("import failed; retrying", { reason });
    seat.trouble = reason;
    return reason;
  }
}

/** As much as the Redis door answers by itself. */
const answerBytesMax = 32 * 1024 * 1024;

export function isUnderWay({ config }: NamespaceView): boolean {
  return config.import !== "none" && config.import !== "finished";
}

/** Also those that an earlier importer has begun, and that are empty now. */
async function databasesOf(old: OldAddress, choice: DatabaseChoice, { cache }: Cluster) {
  if (choice.databases !== undefined) return choice.databases;
  if (old.database !== undefined) return [old.database];
  const board = new Board(cache);
  const running = (await cache.admin.namespaces()).filter(isUnderWay);
  const records = await Promise.all(running.map(({ name }) => board.record(name)));
  const prefix = `${old.address}/`;
  const begun = records.flatMap((record) =>
    record?.source.startsWith(prefix) ? Number(record.source.slice(prefix.length)) : [],
  );
  const databases = [...new Set([...begun, ...(await usedDatabases(old))])];
  return databases.length > 0 ? databases : [0];
}

/** The namespace, if its import has yet to begin. @throws {CacheError} when it cannot */
async function checked(seat: Seat, { cache, isAsked }: ImporterParts) {
  const { namespace: name, old } = seat;
  const roles = await old.everywhere("ROLE").catch(() => []);
  if (roles.some((role) => textOf(listOf(role)[0]) !== "master")) {
    throw invalid(
      `${seat.source} is a read-only replica; use the primary that applications write to`,
    );
  }
  const namespace = await cache.admin.namespace(name);
  const { config } = namespace;
  if (isUnderWay(namespace)) await demandSource(seat, new Board(cache));
  if (isUnderWay(namespace) || (config.import === "finished" && !isAsked)) return undefined;
  if (config.origin !== "none" || config.writePolicy !== "cache" || !config.nearAllowed) {
    const needed = "origin=none write_policy=cache near_allowed=true";
    throw invalid(`namespace ${name} needs ${needed} to follow a source server`);
  }
  for await (const _key of cache.namespace(name).keys({ pageSize: 1 })) {
    // They may be the first copies of an importer that has begun meanwhile.
    if (isUnderWay(await cache.admin.namespace(name))) return undefined;
    const cure = `run cachectl namespace flush ${name}, or choose another namespace`;
    throw invalid(
      `namespace ${name} is not empty, and the import would replace its contents; ${cure}`,
    );
  }
  return namespace;
}

/** Copies would overwrite the keys of a server that has nothing to do with the import. */
async function demandSource({ namespace, source }: Seat, board: Board): Promise<void> {
  const record = await board.record(namespace);
  if (record === undefined || record.source === source) return;
  throw invalid(`namespace ${namespace} is being imported from ${record.source}, not ${source}`);
}

function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
