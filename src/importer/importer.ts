// The importer for live migration from Redis: follows a source server until its import is finished.
// Several importers may run with the same options; one claims each database, and another takes over
// if it stops.

import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { cache } from "../gen/messages.js";
import { type RelayAnswer, relayAnswer, relayQuestion } from "../model/relay.js";
import type { Logger } from "../ports/logger.js";
import { NodeLinks } from "../sdk/node-links.js";
import { Board, type ImportStatus, type Wish } from "./board.js";
import { messageOf } from "./connection.js";
import { DatabaseImport, type Progress, Refusal } from "./database-import.js";
import type { DatabaseChoice } from "./databases.js";
import {
  demandSource,
  type EnrolledDatabase,
  Enrollment,
  type EnrollmentParts,
  isUnderWay,
} from "./enrollment.js";
import { type OldServerOptions, oldAddressOf } from "./old-address.js";

export type ImportOptions = OldServerOptions & DatabaseChoice;

export type ImporterParts = EnrollmentParts & { readonly logger?: Logger | undefined };

/** One database, whether or not this importer has it now. */
type Seat = EnrolledDatabase & {
  term: { readonly number: number; readonly work: DatabaseImport } | undefined;
  answer: ImportStatus["answer"];
  trouble: string | undefined;
  isFinished: boolean;
};

/** Milliseconds between two claims, and between two inspections. */
const claimMs = 250;
const inspectionMs = 1000;
/** The term for a reserved namespace, which any claim exceeds. */
const reservationTerm = 1;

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
  readonly #enrollment: Enrollment;
  readonly #seats: Seat[] = [];
  readonly #campaigns: Promise<void>[] = [];
  readonly #links: NodeLinks;
  readonly #end = new AbortController();

  private constructor(parts: ImporterParts, enrollment: Enrollment) {
    this.#parts = parts;
    this.#board = new Board(parts.cache);
    this.#enrollment = enrollment;
    setMaxListeners(0, this.#end.signal);
    const describe = () => this.#described();
    this.#links = new NodeLinks({ ...parts, describe, perform: (task) => this.#perform(task) });
    this.ended = this.#run();
  }

  /**
   * Checks both sides and begins. From then on it outlasts failures of either.
   * @throws {CacheError} ORIGIN_FAILED when the old server cannot be used
   * @throws {CacheError} INVALID_ARGUMENT when a namespace cannot take the import
   */
  static async start(options: ImportOptions, parts: ImporterParts): Promise<Importer> {
    const enrollment = new Enrollment(oldAddressOf(options), options, parts);
    try {
      await enrollment.start();
      return new Importer(parts, enrollment);
    } catch (error) {
      await enrollment.close();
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
    await this.#enrollment.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    this.#seatNewDatabases();
    for (;;) {
      await delay(inspectionMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted || this.#seats.every(({ isFinished }) => isFinished)) break;
      await this.#checkDatabases();
    }
    await Promise.all(this.#campaigns);
  }

  /** Enrolls new databases. Returns why one of them cannot be migrated. */
  async #checkDatabases(): Promise<string | undefined> {
    if (this.#end.signal.aborted) return undefined;
    const before = this.#enrollment.reserved.join();
    await this.#enrollment.refresh();
    this.#seatNewDatabases();
    if (before !== this.#enrollment.reserved.join()) this.#links.tell();
    return this.#enrollment.problem;
  }

  #seatNewDatabases(): void {
    for (const database of this.#enrollment.databases.slice(this.#seats.length)) {
      const seat = {
        term: undefined,
        answer: null,
        trouble: undefined,
        isFinished: false,
        ...database,
      };
      this.#seats.push(seat);
      this.#campaigns.push(this.#campaign(seat));
    }
  }

  #statusOf({ namespace, source, term, answer, trouble }: Seat): ImportStatus {
    const progress = term?.work.progress() ?? noProgress;
    const whose = { namespace, source, importer: this.#name };
    return {
      ...whose,
      ...progress,
      answer,
      trouble: trouble ?? this.#enrollment.problem ?? progress.trouble,
    };
  }

  #described(): cache.v1.OriginWorker.$Properties {
    const statuses = this.statuses();
    const sum = (of: "relayed" | "compared" | "different") =>
      statuses.reduce((total, status) => total + status[of], 0);
    const terms = this.#seats.flatMap(({ namespace, term }) =>
      term === undefined ? [] : [[namespace, term.number] as const],
    );
    const reserved = this.#enrollment.reserved.map((name) => [name, reservationTerm] as const);
    return {
      name: this.#name,
      state: statuses.length > 0 ? "importing" : "waiting",
      trouble: statuses.find(({ trouble }) => trouble !== null)?.trouble ?? "",
      ...{ loads: sum("relayed"), inspected: sum("compared"), wrong: sum("different") },
      relaysFor: Object.fromEntries([...reserved, ...terms]),
    };
  }

  async #perform(task: cache.v1.OriginTask): Promise<cache.v1.TaskResult.$Properties> {
    const seat = this.#seats.find(({ namespace }) => namespace === task.namespace);
    const relay = seat?.term?.work.relay;
    let reason = "the importer has stopped";
    if (seat === undefined && this.#enrollment.reserved.includes(task.namespace)) {
      this.#enrollment.request(task.namespace);
      reason = (await this.#checkDatabases()) ?? "the importer is not ready";
    }
    try {
      const question = relayQuestion.decode(task.relay ?? new Uint8Array());
      const stopped: RelayAnswer = { kind: "again", reason };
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
    const work = new DatabaseImport(
      { checkDatabases: () => this.#checkDatabases(), chosen: this.#enrollment.chosen, ...parts },
      namespace,
    );
    let wish: Wish | undefined;
    seat.term = { number, work };
    seat.trouble = undefined;
    this.#links.tell();
    logger?.info("import started", { namespace: seat.namespace, source: seat.source });
    // Requests go on while the board cannot be reached: nodes prefer the highest term anyway.
    const claiming = this.#every(claimMs, signal, seat, async () => {
      if ((await this.#board.claim(this.#statusOf(seat))) === undefined) over.abort();
      wish = await this.#board.wish(seat.namespace);
    });
    let inspecting: Promise<void>[] = [];
    try {
      await work.begin();
      const duties = [() => work.inspect(), () => work.applyFlushes(), () => work.forwardEvents()];
      inspecting = duties.map((duty) => this.#every(inspectionMs, signal, seat, duty));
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
      await Promise.all([work.close(), claiming, ...inspecting]);
    }
  }

  async #grant(work: DatabaseImport, wish: Wish, isWanted: () => boolean) {
    try {
      await work.turn(wish, isWanted);
      // Reservations depend on the phase.
      await this.#checkDatabases();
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
