// The importer for live migration from Redis: follows a source server until its import is finished.
// Several importers may run with the same options; one claims each database, and another takes over
// if it stops.

import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { cache } from "../../gen/messages.js";
import {
  type RelayResponse,
  relayRequest,
  relayResponse,
  reservationTerm,
} from "../../model/relay.js";
import type { Logger } from "../../ports/logger.js";
import { NodeLinks } from "../../sdk/node-links.js";
import { messageOf } from "./connection.js";
import { DatabaseImport, type Progress } from "./database-import.js";
import type { DatabaseChoice } from "./databases.js";
import {
  type EnrolledDatabase,
  Enrollment,
  type EnrollmentDeps,
  isInProgress,
  requireSource,
} from "./enrollment.js";
import { ImportStateStore, type ImportStatus, type PhaseRequest } from "./import-state-store.js";
import { Refusal } from "./pause.js";
import { slotWarning } from "./slot-warning.js";
import { type OldServerOptions, sourceAddressOf } from "./source-address.js";
import { SourceOnlyKeys } from "./source-only-keys.js";

/** Options of a live migration from Redis; see docs/guides/migrate-from-redis.md. */
export type ImportOptions = OldServerOptions & DatabaseChoice;

export type ImporterDeps = EnrollmentDeps & { readonly logger?: Logger | undefined };

/** A database to import, whether or not this importer currently holds its claim. */
type Assignment = EnrolledDatabase & {
  term: { readonly number: number; readonly migration: DatabaseImport } | undefined;
  answer: ImportStatus["answer"];
  trouble: string | undefined;
  isFinished: boolean;
  /** From this importer's last term, until another takes over. The cluster may lose its copy. */
  sourceOnly?: SourceOnlyKeys | undefined;
};

/** The intervals of claim attempts and of inspections. */
const claimIntervalMs = 250;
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
  readonly #deps: ImporterDeps;
  readonly #stateStore: ImportStateStore;
  readonly #enrollment: Enrollment;
  readonly #assignments: Assignment[] = [];
  readonly #campaigns: Promise<void>[] = [];
  readonly #links: NodeLinks;
  readonly #shutdown = new AbortController();

  private constructor(deps: ImporterDeps, enrollment: Enrollment) {
    this.#deps = deps;
    this.#stateStore = new ImportStateStore(deps.cache);
    this.#enrollment = enrollment;
    setMaxListeners(0, this.#shutdown.signal);
    const describe = () => this.#describe();
    this.#links = new NodeLinks({ ...deps, describe, perform: (task) => this.#perform(task) });
    this.ended = this.#run();
  }

  /**
   * Checks both sides and starts the import, which then survives failures of either side.
   * @throws {CacheError} ORIGIN_FAILED when the source server cannot be used
   * @throws {CacheError} INVALID_ARGUMENT when a namespace is unsuitable for the import
   */
  static async start(options: ImportOptions, deps: ImporterDeps): Promise<Importer> {
    const enrollment = new Enrollment(sourceAddressOf(options), options, deps);
    try {
      const warning = deps.logger && (await slotWarning(deps.cache, options));
      await enrollment.start();
      if (warning)
        deps.logger?.warn("the import may need single-slot databases", { reason: warning });
      return new Importer(deps, enrollment);
    } catch (error) {
      await enrollment.close();
      throw error;
    }
  }

  get namespaces(): readonly string[] {
    return this.#assignments.map(({ namespace }) => namespace);
  }

  /** Returns the status of each database currently being imported. */
  statuses(): readonly ImportStatus[] {
    return this.#assignments
      .filter(({ term }) => term !== undefined)
      .map((one) => this.#statusOf(one));
  }

  /** Stops, and lets another importer take over at once. */
  async close(): Promise<void> {
    this.#shutdown.abort();
    await this.ended;
    this.#links.close();
    await this.#enrollment.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#shutdown;
    this.#assignNewDatabases();
    for (;;) {
      await delay(inspectionMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted || this.#assignments.every(({ isFinished }) => isFinished)) break;
      await this.#checkDatabases();
    }
    await Promise.all(this.#campaigns);
  }

  /** Enrolls new databases. Returns why one of them cannot be migrated. */
  async #checkDatabases(): Promise<string | undefined> {
    if (this.#shutdown.signal.aborted) return undefined;
    const before = this.#enrollment.reserved.join();
    await this.#enrollment.refresh();
    this.#assignNewDatabases();
    if (before !== this.#enrollment.reserved.join()) this.#links.report();
    return this.#enrollment.lastError;
  }

  #assignNewDatabases(): void {
    for (const database of this.#enrollment.databases.slice(this.#assignments.length)) {
      const assignment = {
        term: undefined,
        answer: null,
        trouble: undefined,
        isFinished: false,
        ...database,
      };
      this.#assignments.push(assignment);
      this.#campaigns.push(this.#campaign(assignment));
    }
  }

  #statusOf({ namespace, source, term, answer, trouble }: Assignment): ImportStatus {
    const progress = term?.migration.progress() ?? noProgress;
    const identity = { namespace, source, importer: this.#name };
    return {
      ...identity,
      ...progress,
      answer,
      trouble: trouble ?? this.#enrollment.lastError ?? progress.trouble,
    };
  }

  #describe(): cache.v1.OriginWorker.$Properties {
    const statuses = this.statuses();
    const sum = (of: "relayed" | "compared" | "different") =>
      statuses.reduce((total, status) => total + status[of], 0);
    const terms = this.#assignments.flatMap(({ namespace, term }) =>
      term === undefined ? [] : [[namespace, term.number] as const],
    );
    const reserved = this.#enrollment.reserved.map((name) => [name, reservationTerm] as const);
    return {
      name: this.#name,
      state: statuses.length > 0 ? "importing" : "waiting",
      trouble: statuses.find(({ trouble }) => trouble !== null)?.trouble ?? "",
      ...{ loads: sum("relayed"), inspected: sum("compared"), wrong: sum("different") },
      relaysFor: Object.fromEntries([...reserved, ...terms]),
      jobs: this.#assignments
        .filter(({ isFinished }) => !isFinished)
        .map((one) => {
          const problem = this.#statusOf(one).trouble ?? "";
          return { kind: "import", name: one.namespace, active: one.term !== undefined, problem };
        }),
    };
  }

  async #perform(task: cache.v1.OriginTask): Promise<cache.v1.TaskResult.$Properties> {
    const assignment = this.#assignments.find(({ namespace }) => namespace === task.namespace);
    const relay = assignment?.term?.migration.relay;
    let reason = "the importer has stopped";
    if (assignment === undefined && this.#enrollment.reserved.includes(task.namespace)) {
      this.#enrollment.request(task.namespace);
      reason = (await this.#checkDatabases()) ?? "the importer is not ready";
    }
    try {
      const request = relayRequest.decode(task.relay ?? new Uint8Array());
      const stopped: RelayResponse = { kind: "again", reason };
      const response = (await relay?.execute(request, task.deadlineMs)) ?? stopped;
      const value = relayResponse.encode(response);
      if (value.length <= responseBytesMax) return { item: { value } };
      const message =
        "the source server's reply exceeds 32 MiB; read the collection in smaller ranges";
      return { failure: { message } };
    } catch (error) {
      return { failure: { message: messageOf(error), isUnknown: true } };
    }
  }

  /** Runs successive terms, waiting while another importer holds the claim. */
  async #campaign(assignment: Assignment): Promise<void> {
    const { signal } = this.#shutdown;
    while (!signal.aborted && !assignment.isFinished) {
      try {
        const term = await this.#stateStore.claim(this.#statusOf(assignment));
        if (term === undefined) {
          assignment.sourceOnly = undefined;
          assignment.trouble = undefined;
        } else await this.#serve(assignment, term);
      } catch (error) {
        this.#recordError(assignment, error);
      }
      await delay(claimIntervalMs, undefined, { signal }).catch(() => undefined);
    }
    await this.#stateStore.release(assignment.namespace, this.#name).catch(() => undefined);
  }

  async #serve(assignment: Assignment, number: number): Promise<void> {
    const { cache, logger } = this.#deps;
    const namespace = await cache.admin.namespace(assignment.namespace);
    assignment.isFinished = !isInProgress(namespace);
    if (assignment.isFinished) return;
    await requireSource(assignment, this.#stateStore);
    const termEnd = new AbortController();
    const signal = AbortSignal.any([termEnd.signal, this.#shutdown.signal]);
    const stored = await this.#stateStore.sourceOnlyKeys(namespace.name);
    const deps = {
      ...assignment,
      sourceOnly: SourceOnlyKeys.resume(stored, assignment.sourceOnly),
      cluster: this.#deps,
      stateStore: this.#stateStore,
      selected: this.#enrollment.selected,
      checkDatabases: () => this.#checkDatabases(),
      term: number,
      confirmClaim: () => this.#confirmClaim(assignment, termEnd),
      signal,
    };
    const migration = new DatabaseImport(deps, namespace);
    let request: PhaseRequest | undefined;
    assignment.term = { number, migration };
    assignment.trouble = undefined;
    this.#links.report();
    logger?.info("import started", { namespace: assignment.namespace, source: assignment.source });
    // Requests continue while the state store cannot be reached: nodes prefer the highest term
    // anyway.
    const claiming = this.#repeat(claimIntervalMs, signal, assignment, async () => {
      const renewed = await this.#stateStore.claim(this.#statusOf(assignment), true);
      if (renewed === undefined) termEnd.abort();
      request = await this.#stateStore.phaseRequest(assignment.namespace);
    });
    let inspecting: Promise<void>[] = [];
    try {
      await migration.begin();
      const tasks = [
        () => migration.inspect(),
        () => migration.applyFlushes(),
        () => migration.guardSource(),
        () => migration.maintainGate(),
        () => migration.forwardEvents(),
      ];
      inspecting = tasks.map((task) => this.#repeat(inspectionMs, signal, assignment, task));
      while (!signal.aborted && (await migration.reloadSettings().catch(() => true))) {
        if (request !== undefined && request.id !== assignment.answer?.id) {
          const { id } = request;
          assignment.answer = await this.#handlePhaseRequest(
            migration,
            request,
            () => request?.id === id,
          );
        }
        await delay(claimIntervalMs, undefined, { signal }).catch(() => undefined);
      }
    } finally {
      termEnd.abort();
      assignment.term = undefined;
      assignment.sourceOnly = migration.sourceOnly;
      this.#links.report();
      // Finish running requests, so that a graceful shutdown causes no client errors.
      await migration.relay.hold();
      await Promise.all([migration.close(), claiming, ...inspecting]);
    }
  }

  /** @throws {Error} unless the term's claim is still held */
  async #confirmClaim({ namespace }: Assignment, termEnd: AbortController): Promise<void> {
    if ((await this.#stateStore.status(namespace))?.importer !== this.#name) termEnd.abort();
    if (termEnd.signal.aborted) throw new Error("this importer's claim has ended");
  }

  async #handlePhaseRequest(work: DatabaseImport, request: PhaseRequest, isWanted: () => boolean) {
    try {
      await work.changePhase(request, isWanted);
      // Reservations depend on the phase.
      await this.#checkDatabases();
      this.#deps.logger?.info("import phase changed", { phase: work.progress().phase });
      return { id: request.id, refusal: null };
    } catch (error) {
      if (error instanceof Refusal) return { id: request.id, refusal: error.message };
      throw error;
    }
  }

  async #repeat(
    ms: number,
    signal: AbortSignal,
    assignment: Assignment,
    work: () => Promise<void>,
  ) {
    let reason: string | undefined;
    while (!signal.aborted) {
      try {
        await work();
        if (assignment.trouble === reason) assignment.trouble = undefined;
      } catch (error) {
        if (!signal.aborted) reason = this.#recordError(assignment, error);
      }
      await delay(ms, undefined, { signal }).catch(() => undefined);
    }
  }

  #recordError(assignment: Assignment, error: unknown): string {
    const reason = messageOf(error);
    if (reason !== assignment.trouble)
      this.#deps.logger?.warn("import failed; retrying", { reason });
    assignment.trouble = reason;
    return reason;
  }
}

/** Matches the Redis listener's own reply size limit. */
const responseBytesMax = 32 * 1024 * 1024;
