// The origin worker: follows PostgreSQL's WAL (change data capture) to invalidate changed items,
// and loads and writes items for the nodes. Several workers may run with the same options; one
// follows the WAL, and another takes over if it stops.

import { once, setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { Backoff } from "../../base/backoff.js";
import { redactSecrets } from "../../base/redaction.js";
import type { ChangeFeed } from "../../core/changes/change-feed.js";
import { Targets } from "../../core/changes/targets.js";
import type { JobReport } from "../../model/worker-jobs.js";
import type { Logger } from "../../ports/logger.js";
import { type CacheClient, connect } from "../../sdk/cache-client.js";
import { NodeLinks, type NodeLinksParts } from "../../sdk/node-links.js";
import { queriesNamespace } from "../../sdk/query-contract.js";
import { checkOptions } from "../../sdk/unknown-options.js";
import { requireSupportedCluster } from "../../sdk/worker-cluster.js";
import { clusterOf, Importer, type ImportStatus } from "../importer/index.js";
import { checkHint, Database, describeDbError } from "../postgres/database.js";
import { loadPg } from "../postgres/packages.js";
import { primaryFinder, probeWhileUsed } from "../postgres/primary-probe.js";
import { ServerRole } from "../postgres/server-role.js";
import { CredentialWatch } from "./cdc/credential-watch.js";
import { FlushGuard, FlushRefused, withoutNamespaces } from "./cdc/flush-guard.js";
import { Invalidations } from "./cdc/invalidations.js";
import { type Lag, LagMeter } from "./cdc/lag-meter.js";
import { followLog } from "./cdc/log-stream.js";
import { SlotInUse } from "./cdc/slot.js";
import type { Gap } from "./cdc/table-watcher.js";
import { readServerSettings, wildcardFinding } from "./check/server-findings.js";
import type { OriginInspection } from "./inspector.js";
import { cdcJobs, secretsOf } from "./origin-jobs.js";
import {
  followedNamespaces,
  followedTables,
  type OriginOptions,
  type OriginSettings,
  originSettings,
} from "./origin-options.js";
import { OriginTasks } from "./origin-tasks.js";
import { Fence } from "./sources/fence.js";
import type { Source } from "./sources/source.js";
import { sourcesOf } from "./sources/sources.js";

/** The state of a worker's change data capture (CDC). */
export type OriginState =
  /** Opening its replication slot. */
  | "starting"
  /** Following the WAL and invalidating changed items. */
  | "following"
  /** Passive: another worker holds the replication slot. */
  | "waiting"
  /** Retrying after an error, or the WAL omits some changes; see {@link OriginStatus.trouble}. */
  | "failing"
  /** Only serving loads and writes: it has no tables to follow. */
  | "serving"
  /** Stopped by {@link OriginWorker.close}. */
  | "closed";

/** A worker's state, and its counters since it started. */
export type OriginStatus = {
  /** The configured name, or else `hostname.pid`. */
  readonly name: string;
  readonly state: OriginState;
  /** The current error, or what the worker is blocked on; `undefined` when it is healthy. */
  readonly trouble: string | undefined;
  /** Whether the worker can do its jobs, or is passive while another does them. */
  readonly isReady: boolean;
  /** The most recent error and its age, even if the worker has recovered. */
  readonly lastError: { readonly message: string; readonly ageMs: number } | undefined;
  /** Replication lag: bytes of the database's WAL that are not fully processed. */
  readonly lagBytes: number;
  /** Replication lag: how long the oldest of those bytes have existed, in milliseconds. */
  readonly lagMs: number;
  /** Row changes seen in mapped tables. */
  readonly changes: number;
  /** Keys, tags and whole namespaces invalidated. */
  readonly invalidated: number;
  /** Read-through loads requested by nodes. */
  readonly loads: number;
  /** Write-through and write-behind writes requested by nodes. */
  readonly writes: number;
  /** Failed tasks, failed invalidation attempts and replication errors. */
  readonly failures: number;
  /** Cached items compared with their rows. */
  readonly inspected: number;
  /** Inspected items that were stale. */
  readonly wrong: number;
  /** The live imports from Redis that this worker is running, one per database. */
  readonly imports: readonly ImportStatus[];
};

/** Diagnostic output of a worker. */
export type OriginReports = {
  /** Receives state changes, warnings and errors. Default: nothing is logged. */
  readonly logger?: Logger | undefined;
};

type Databases = {
  readonly role: ServerRole;
  readonly primary: Database;
  readonly replicas: readonly Database[];
};

type Stream = {
  readonly settings: OriginSettings;
  readonly signal: AbortSignal;
  readonly onFollowing: () => void;
  readonly keepsPosition: () => boolean;
};

/** Connections for replication queries, so that loads never delay an invalidation. */
const followerConnections = 3;
/** Retry delays. A passive worker polls quickly, since the active one may stop at any time. */
const passiveRetryMs = 500;
const retryMs = { first: 250, max: 10_000 };
const importRetryMs = 1000;
const lagSampleMs = 1000;
/** The shortest interval between log lines about failed tasks. */
const taskLogMs = 10_000;
/** The interval of automatic inspections, and the sample size per namespace. */
const inspectionEveryMs = 10_000;
const inspectionSample = 50;

const rejectedText =
  "the cache rejects this worker's credentials, so it leaves the replication slot to other " +
  "workers; give it a valid token with the invalidator or writer role";

/**
 * Connects the cache to its origin. The worker invalidates items when their PostgreSQL rows change
 * (change data capture), and serves read-through loads and write-through or write-behind writes.
 * For high availability, run several with the same options: one follows the WAL, and another takes
 * over if it stops.
 */
export class OriginWorker implements AsyncDisposable {
  readonly #settings: OriginSettings;
  readonly #reports: OriginReports;
  readonly #abort = new AbortController();
  readonly #cache: CacheClient;
  readonly #guard: FlushGuard;
  readonly #invalidations: Invalidations;
  readonly #databases: Databases | undefined;
  readonly #tasks: OriginTasks;
  readonly #links: NodeLinks;
  readonly #credentials: CredentialWatch;
  readonly #closeDatabases: () => Promise<unknown>;
  readonly #counts = { changes: 0, invalidated: 0, failures: 0 };
  #state: OriginState = "starting";
  #cdcError: string | undefined;
  #importError: string | undefined;
  #lastError: { readonly message: string; readonly at: number } | undefined;
  #nextTaskLogAt = 0;
  readonly #secrets: readonly string[];
  readonly #lagMeter = new LagMeter();
  /** The reason for each current wait, by subject. */
  readonly #waitReasons = new Map<string, string>();
  #feed: ChangeFeed | undefined;
  /** Whether a replication slot exists, so that the database will report every commit. */
  #hasSlot = false;
  #keepsPosition = false;
  #hasWarnedOfWildcard = false;
  /** The changes missing from the WAL while it is being streamed. */
  #gap: Gap | undefined;
  /** The namespaces that the stream leaves out, each with the reason. */
  #refused: ReadonlyMap<string, string> = new Map();
  /** The last log position that the previous stream received. */
  #resumePosition = 0n;
  readonly #running: Promise<unknown>;
  #importer: Importer | undefined;

  private constructor(
    settings: OriginSettings,
    reports: OriginReports,
    parts: {
      readonly cache: CacheClient;
      readonly databases: Databases | undefined;
      readonly sources: ReadonlyMap<string, Source>;
      readonly close: () => Promise<unknown>;
      readonly dial: NodeLinksParts["dial"];
    },
  ) {
    this.#settings = { ...settings, name: settings.name || `${hostname()}.${process.pid}` };
    this.#reports = reports;
    this.#cache = parts.cache;
    this.#guard = new FlushGuard(parts.cache, settings);
    this.#invalidations = new Invalidations(parts.cache, this.#guard);
    this.#databases = parts.databases;
    this.#secrets = secretsOf(settings);
    this.#tasks = new OriginTasks(parts.cache, parts.sources, {
      signal: this.#abort.signal,
      invalidateCopies: (name) => this.#invalidateCopies(name),
      loadRefusalOf: (name) => this.#refused.get(name),
      onError: (error) => this.#onTaskError(error),
    });
    this.#closeDatabases = parts.close;
    this.#links = new NodeLinks({
      cache: parts.cache,
      dial: parts.dial,
      describe: () => this.#describe(),
      perform: (task) => this.#tasks.perform(task),
      onUndelivered: (task) => void this.#tasks.invalidateWritten(task),
      onDenied: (error) => this.#onTaskError(error),
    });
    this.#credentials = new CredentialWatch({
      admin: parts.cache.admin,
      namespaces: [
        ...followedNamespaces(settings),
        ...(settings.queries ? [queriesNamespace] : []),
      ],
      isDenied: () => this.#links.denial !== undefined,
    });
    // Every pending operation of the worker listens to this signal.
    setMaxListeners(0, this.#abort.signal);
    const { signal } = this.#abort;
    parts.databases?.role.onPrimary(() => void this.#invalidateLoaded(), signal);
    const preparing = this.#tasks.prepare(signal);
    const importing = this.#import(parts.dial);
    this.#running = Promise.all([this.#run(), this.#inspectPeriodically(), importing, preparing]);
  }

  /**
   * Connects to the cache and starts a worker. Until it is closed, the worker retries after
   * failures of the database or the cache.
   * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
   * @throws {CacheError} UNIMPLEMENTED when an optional package is missing
   * @throws {CacheError} NO_PRIMARY when no cache node is reachable
   * @throws {CacheError} CONFLICT when the cluster's version is not supported
   */
  static async start(options: OriginOptions, reports: OriginReports = {}): Promise<OriginWorker> {
    checkOptions("start", reports, { logger: true });
    const settings = originSettings(options);
    const { postgres, replicas, connections } = settings;
    const pg = postgres === undefined ? undefined : await loadPg();
    const cache = await connect(settings.client);
    await requireSupportedCluster(cache).catch(async (error: unknown) => {
      await cache.close();
      throw error;
    });
    const open: Database[] = [];
    const role = new ServerRole();
    const openDatabase = (url: string, max: number): Database => {
      if (pg === undefined) throw new Error("unreachable: only databases are opened");
      const database = new Database(pg, url, max, url === postgres ? role : undefined);
      open.push(database);
      return database;
    };
    const databases =
      postgres === undefined
        ? undefined
        : {
            role,
            primary: openDatabase(postgres, followerConnections),
            replicas: replicas.map((url) => openDatabase(url, 1)),
          };
    const rows = pg && postgres ? { pg, database: openDatabase(postgres, connections) } : undefined;
    const findPrimary = postgres === undefined ? undefined : primaryFinder(postgres, role);
    const fence = rows && new Fence(rows.database, () => cache.map.clusterId, findPrimary);
    const sources = sourcesOf(settings, rows && fence && { ...rows, fence });
    const close = () => Promise.all(open.map((one) => one[Symbol.asyncDispose]()));
    const { dial } = clusterOf(cache);
    return new OriginWorker(settings, reports, { cache, databases, sources, close, dial });
  }

  /** Returns the current state and counters. */
  status(): OriginStatus {
    const { failures, ...taskCounts } = this.#tasks.counts;
    const imports = this.#importer?.statuses() ?? [];
    const [failure] = [
      // The links ask for the first status while they are constructed.
      this.#links?.denial,
      this.#cdcError,
      ...this.#refusals().values(),
      ...this.#tasks.loadsFor.map((name) => this.#tasks.problemOf(name)),
      // Beside CDC, the option may be left over from a finished migration.
      this.#state === "serving" ? this.#importError : undefined,
      ...imports.map(({ trouble }) => trouble),
    ].flatMap((problem) => problem ?? []);
    const trouble = failure ?? [...this.#waitReasons.values()][0] ?? this.#importError;
    const last = this.#lastError;
    const lag = this.#lag();
    return {
      name: this.#settings.name,
      state: this.#state,
      trouble: trouble && this.#redact(trouble),
      isReady: failure === undefined && ["following", "waiting", "serving"].includes(this.#state),
      lastError: last && { message: last.message, ageMs: Math.floor(performance.now() - last.at) },
      lagBytes: lag.bytes,
      lagMs: lag.ms,
      ...this.#counts,
      ...taskCounts,
      failures: this.#counts.failures + failures,
      imports,
    };
  }

  /**
   * Compares up to `sample` cached items of a namespace with their rows. An item that differs is
   * checked again for a few seconds, since its invalidation may be in flight.
   * @throws {RangeError} when the namespace has no key mapping
   */
  inspect(namespace: string, sample: number): Promise<OriginInspection> {
    return this.#tasks.inspect(namespace, sample, this.#abort.signal);
  }

  /**
   * Stops the worker and confirms the processed WAL position to the database. With `keepsPosition`,
   * a worker that starts within two minutes resumes from that position, even if replication slots
   * are temporary. The database cannot be dropped during that time.
   */
  async close(options: { readonly keepsPosition?: boolean } = {}): Promise<void> {
    checkOptions("close", options, { keepsPosition: true });
    this.#keepsPosition = options.keepsPosition ?? false;
    this.#abort.abort();
    this.#links.close();
    await this.#running;
    this.#setState("closed");
    await this.#closeDatabases();
    await this.#cache.close();
  }

  /** Calls {@link close}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #describe() {
    const { trouble, lastError, imports: _imports, isReady: _isReady, ...status } = this.status();
    // Accept writes only while some worker follows the WAL or is about to; otherwise the cache
    // could miss a write's outcome. A starting worker invalidates earlier commits.
    const isFollowed = this.#feed !== undefined || this.#hasSlot || this.#state === "waiting";
    const { writesFor } = this.#tasks;
    const isStreamed = (name: string): boolean => !this.#refused.has(name);
    const followed = writesFor.filter((name) => !this.#gap?.namespaces.includes(name));
    return {
      ...status,
      trouble: trouble ?? "",
      lastError: lastError?.message ?? "",
      lastErrorAgeMs: lastError?.ageMs ?? 0,
      jobs: this.#jobs().map((job) => ({
        ...job,
        problem: job.problem && this.#redact(job.problem),
      })),
      loadsFor: [...this.#tasks.loadsFor],
      writesFor: isFollowed ? followed.filter(isStreamed) : [],
      flushesFor: [...this.#tasks.flushesFor],
      followsFor: followedNamespaces(this.#settings).filter(isStreamed),
      mappings: this.#tasks.mappings,
      canReclaim: true,
    };
  }

  #jobs(): JobReport[] {
    const served = this.#tasks.loadsFor.map((name): JobReport => {
      return { kind: "origin", name, active: true, problem: this.#tasks.problemOf(name) ?? "" };
    });
    const [wait] = this.#waitReasons.values();
    const isFollowing = this.#state === "following";
    const refusals = this.#refusals();
    const facts = { isFollowing, error: this.#cdcError, wait, lag: this.#lag(), refusals };
    return [...served, ...cdcJobs(this.#settings, facts)];
  }

  /**
   * A namespace that becomes unevictable is reported at once. The current stream still invalidates
   * its keys and tags, and ends when it needs a flush.
   */
  #refusals(): ReadonlyMap<string, string> {
    return new Map([...this.#refused, ...this.#guard.refusals()]);
  }

  #lag(): Lag {
    const lag = this.#lagMeter.lag(this.#feed?.confirmed, performance.now());
    // The stream may have delivered more since the last sample.
    return { ...lag, bytes: Math.max(lag.bytes, Number(this.#feed?.lag ?? 0n)) };
  }

  async #sampleLag(database: Database): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      if (this.#state === "waiting") this.#lagMeter.reset();
      else await this.#lagMeter.sample(() => database.logEnd(), performance.now());
      await delay(lagSampleMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    const databases = this.#databases;
    if (databases === undefined || !hasCdc(this.#settings)) {
      this.#setState("serving");
      const { postgres } = this.#settings;
      const uses = (): number => this.#tasks.counts.loads + this.#tasks.counts.writes;
      if (databases && postgres) probeWhileUsed(postgres, databases.role, uses, signal);
      return;
    }
    void this.#sampleLag(databases.primary);
    const backoff = new Backoff(retryMs);
    while (!signal.aborted) {
      try {
        if (await this.#credentials.isRejected(signal)) {
          this.#fail(new Error(rejectedText));
          await this.#credentials.untilAccepted(signal);
          continue;
        }
        await this.#followAllowed(databases, () => {
          backoff.reset();
        });
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof SlotInUse) this.#setState("waiting");
        else this.#fail(error);
        const isWaiting = this.#state === "waiting";
        await delay(isWaiting ? passiveRetryMs : backoff.next(), undefined, { signal }).catch(
          () => undefined,
        );
      }
    }
  }

  /**
   * Follows the source Redis, if there is one. It may be down for a while when the worker starts.
   */
  async #import(dial: NodeLinksParts["dial"]): Promise<void> {
    const { signal } = this.#abort;
    const options = this.#settings.import;
    const parts = { cache: this.#cache, dial, logger: this.#reports.logger };
    while (options !== undefined && !signal.aborted && this.#importer === undefined) {
      try {
        this.#importer = await Importer.start(options, parts);
        this.#importError = undefined;
      } catch (error) {
        const reason = this.#keepError(error);
        if (reason !== this.#importError) {
          this.#reports.logger?.warn("origin worker is blocked", { reason });
        }
        this.#importError = reason;
        await delay(importRetryMs, undefined, { signal }).catch(() => undefined);
      }
    }
    if (this.#importer === undefined) return;
    if (!signal.aborted) await once(signal, "abort");
    await this.#importer.close();
  }

  /**
   * Follows the namespaces that may be flushed. Returns when another one may be, too, or when the
   * cache rejects the worker.
   */
  async #followAllowed(databases: Databases, onFollowing: () => void): Promise<void> {
    const refused = this.#guard.refusals();
    for (const [name, reason] of refused) {
      if (!this.#refused.has(name)) this.#reports.logger?.error("mapping refused", { reason });
    }
    this.#refused = refused;
    const names = [...refused.keys()];
    const settings = withoutNamespaces(this.#settings, names);
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#abort.signal, ended.signal]);
    setMaxListeners(0, signal);
    const allowed = this.#guard.untilAnyAllowed(names, signal).then(() => ended.abort());
    let isRejected = false;
    void this.#credentials.untilRejected(signal).then((result) => {
      isRejected = result;
      ended.abort();
    });
    // The next worker then resumes from this position, instead of flushing the namespaces.
    const keepsPosition = (): boolean => isRejected || this.#keepsPosition;
    const stream = { settings, signal, onFollowing, keepsPosition };
    try {
      if (hasCdc(settings)) await this.#follow(databases, stream);
      else {
        this.#setState("failing");
        await allowed;
      }
    } finally {
      ended.abort();
    }
    if (!this.#abort.signal.aborted) this.#setState("starting");
  }

  async #follow(
    { primary, replicas, role }: Databases,
    { settings, signal, onFollowing, keepsPosition }: Stream,
  ): Promise<void> {
    try {
      await followLog({
        settings: { ...settings, tables: followedTables(settings) },
        url: this.#settings.postgres ?? "",
        database: primary,
        role,
        replicas,
        cacheId: this.#cache.map.clusterId,
        client: this.#cache,
        resumePosition: this.#resumePosition,
        signal,
        invalidate: (targets, until) => this.#invalidate(targets, until),
        countItems: (namespace) => this.#countItems(namespace),
        clear: (suspect, until) => this.#invalidateMissed(suspect, until),
        onInvalidated: (tags) => {
          this.#counts.invalidated += tags;
        },
        onChanges: (rows) => {
          this.#counts.changes += rows;
        },
        onFollowing: (feed, gap) => {
          this.#feed = feed;
          onFollowing();
          this.#onFollowing(gap);
        },
        onSlot: () => {
          this.#hasSlot = true;
          void this.#warnOfWildcard(primary);
          this.#links.report();
        },
        keepsPosition,
        onWaiting: (subject, reason) => this.#setWaitReason(subject, reason),
      });
    } finally {
      this.#hasSlot = false;
      this.#waitReasons.clear();
      this.#gap = undefined;
      this.#resumePosition = this.#feed?.readPosition ?? this.#resumePosition;
      this.#feed = undefined;
    }
  }

  async #warnOfWildcard(database: Database): Promise<void> {
    // Any failure of this query also stops replication, and is reported there.
    const server = await readServerSettings(database).catch(() => undefined);
    if (this.#hasWarnedOfWildcard || server?.has_any_standby !== true) return;
    this.#hasWarnedOfWildcard = true;
    this.#reports.logger?.warn(wildcardFinding.problem, { cure: wildcardFinding.cure });
  }

  async #invalidate(targets: Targets, signal: AbortSignal): Promise<void> {
    await this.#invalidations.send(targets, {
      signal,
      onFailure: (error) => {
        this.#credentials.recordFailure(error);
        this.#recordError(error);
      },
    });
    this.#counts.invalidated += targets.size;
    if (this.#state === "following" || this.#state === "serving") this.#cdcError = undefined;
  }

  async #countItems(namespace: string): Promise<number> {
    const { signal } = this.#abort;
    const { stats } = await this.#cache.admin.namespaceStats({ name: namespace }, { signal });
    return stats[0]?.items ?? 0;
  }

  /** Invalidates items whose changes may have been missed. */
  async #invalidateMissed(suspect: Targets, signal: AbortSignal): Promise<void> {
    const reason = "earlier changes may have been missed";
    const names = [...suspect.entries()].map(([namespace]) => namespace).join(" ");
    this.#reports.logger?.info("invalidating namespaces", { reason, names });
    await this.#invalidate(suspect, signal);
  }

  /** The server that this worker has left may have returned old rows. */
  async #invalidateLoaded(): Promise<void> {
    if (this.#tasks.counts.loads === 0) return;
    await Promise.allSettled(this.#tasks.writesFor.map((name) => this.#invalidateCopies(name)));
  }

  /** Invalidates a namespace whose items are loaded from rows. Retries until the worker closes. */
  async #invalidateCopies(namespace: string): Promise<void> {
    const loaded = new Targets();
    loaded.addNamespace(namespace);
    try {
      await this.#invalidateMissed(loaded, this.#abort.signal);
    } catch (error) {
      if (!(error instanceof FlushRefused)) throw error;
      this.#reports.logger?.warn("namespace may have old rows", { reason: this.#keepError(error) });
    }
  }

  /** The worker that follows the WAL also checks for stale items. */
  async #inspectPeriodically(): Promise<void> {
    const { signal } = this.#abort;
    if (!this.#settings.inspects) return;
    while (!signal.aborted) {
      await delay(inspectionEveryMs, undefined, { signal }).catch(() => undefined);
      if (this.#state !== "following") continue;
      for (const namespace of this.#tasks.writesFor) {
        if (this.#refused.has(namespace)) continue;
        // Inspection fails during a database or cache outage, which is reported elsewhere.
        const inspection = await this.inspect(namespace, inspectionSample).catch(() => undefined);
        if (inspection === undefined || inspection.wrong === 0) continue;
        const [key = new Uint8Array()] = inspection.wrongKeys;
        const example = Buffer.from(key).toString();
        this.#reports.logger?.error("stale items found in the cache", { namespace, example });
      }
    }
  }

  #onFollowing(gap: Gap | undefined): void {
    this.#gap = gap;
    if (gap === undefined) {
      if (this.#state !== "following") this.#setState("following");
      return;
    }
    const reason = `${gap.reason}; ${checkHint}`;
    if (this.#state !== "failing" || this.#cdcError !== this.#redact(reason))
      this.#fail(new Error(reason));
  }

  #setWaitReason(subject: string, reason: string | undefined): void {
    if (this.#waitReasons.get(subject) === reason) return;
    if (reason === undefined) {
      this.#waitReasons.delete(subject);
      return;
    }
    this.#waitReasons.set(subject, reason);
    this.#reports.logger?.warn("origin worker is blocked", { reason });
  }

  #fail(error: unknown): void {
    this.#setState("failing");
    this.#recordError(error);
  }

  #redact(message: string): string {
    return redactSecrets(message, this.#secrets);
  }

  #keepError(error: unknown): string {
    const message = this.#redact(describeDbError(error));
    this.#lastError = { message, at: performance.now() };
    return message;
  }

  #onTaskError(error: unknown): void {
    const reason = this.#keepError(error);
    if (performance.now() < this.#nextTaskLogAt) return;
    this.#nextTaskLogAt = performance.now() + taskLogMs;
    this.#reports.logger?.warn("origin task failed", { reason });
  }

  #recordError(error: unknown): void {
    const reason = this.#keepError(error);
    this.#counts.failures++;
    if (reason !== this.#cdcError) {
      this.#reports.logger?.warn("origin worker failed", { reason });
    }
    this.#cdcError = reason;
  }

  #setState(state: OriginState): void {
    const isNew = state !== this.#state;
    this.#state = state;
    this.#cdcError = undefined;
    if (isNew)
      this.#reports.logger?.info(`origin worker is ${state}`, { name: this.#settings.name });
  }
}

function hasCdc(settings: OriginSettings): boolean {
  return followedTables(settings).length > 0 || settings.queries !== undefined;
}
