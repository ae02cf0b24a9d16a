// Runs the live migration of one Redis database, for as long as this importer is in charge of it
// (PROTOCOL §19). Exactly one side is authoritative at any time, and a copier keeps the other in
// sync. Requests are held during cutover and rollback.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { importLossProblem } from "../../model/import-losses.js";
import type { ImportPhase } from "../../model/namespace-config.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { type Cluster, clusterAsRedis, syncAllNodes } from "./cluster-side.js";
import { messageOf, textOf } from "./connection.js";
import { Copier } from "./copier.js";
import { EventForwarder } from "./event-forwarder.js";
import type { ImportStateStore, ImportStatus, PhaseRequest } from "./import-state-store.js";
import { LeftBehind } from "./left-behind.js";
import type { RedisServer, ServerPair } from "./redis-server.js";
import { Relay } from "./relay.js";
import { Sampler } from "./sampler.js";
import { listSourceClients } from "./source-clients.js";
import { parseSourceEviction } from "./source-eviction.js";
import { SourceFence } from "./source-fence.js";
import { SourceGuard } from "./source-guard.js";
import { SourceOnlyKeys } from "./source-only-keys.js";
import { clusterTarget, forceHint, sourceTarget, Verification } from "./verification.js";

export type DatabaseImportDeps = {
  readonly cluster: Cluster;
  readonly stateStore: ImportStateStore;
  readonly sourceServer: RedisServer;
  readonly source: string;
  readonly database: number;
  /** The databases that the operator named; undefined means all are migrated. */
  readonly selected: readonly number[] | undefined;
  /** Looks for new databases, and returns why one of them cannot be migrated. */
  readonly checkDatabases: () => Promise<string | undefined>;
  /** What earlier terms have found out, if the cutover has happened. */
  readonly sourceOnly: SourceOnlyKeys;
  readonly term: number;
  /** Resolves if this importer still has the claim. */
  readonly confirmClaim: () => Promise<void>;
  /** Aborted when the term ends. */
  readonly signal: AbortSignal;
};

export type Progress = Omit<ImportStatus, "namespace" | "importer" | "source" | "answer">;

/** A phase change that was rejected without effect. Any other error must end the term. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

type Prepared = {
  /** To be confirmed while requests are held; undefined if the change is forced. */
  readonly verification: Verification | undefined;
  /** Only for a cutover. */
  readonly leftBehind: LeftBehind | undefined;
};

/** Bounds the time for which a phase change holds requests. */
type Pause = { readonly msMax: number; readonly throwIfCancelled: () => void };

/** Held requests time out after five seconds. */
const defaultPauseMs = 3000;
const cancellationCheckMs = 250;
const examplesMax = 5;

export class DatabaseImport {
  readonly relay: Relay;
  readonly #deps: DatabaseImportDeps;
  readonly #target: RedisServer;
  readonly #fence: SourceFence;
  /** The source server. Anything that writes to it must use these fenced connections. */
  readonly #source: RedisServer;
  #namespace: NamespaceView;
  #copier: Copier;
  /** Present while the copier writes to the source. */
  #guard: SourceGuard | undefined;
  readonly #sampler = new Sampler();
  readonly #events: EventForwarder;
  #scriptProblem: string | undefined;
  readonly #stats = {
    keys: 0,
    oldClients: null as readonly string[] | null,
    sourceEviction: null as ReturnType<typeof parseSourceEviction>,
    switchedAt: null as string | null,
  };

  constructor(deps: DatabaseImportDeps, namespace: NamespaceView) {
    this.#deps = deps;
    this.#namespace = namespace;
    this.#target = clusterAsRedis(deps.cluster, this.#streamHeader());
    this.#fence = new SourceFence(deps.sourceServer, {
      clusterId: deps.cluster.cache.map.clusterId,
      database: deps.database,
      number: deps.term,
      confirm: deps.confirmClaim,
    });
    this.#source = this.#fence.server;
    this.#guard = this.#isSwitched() ? this.#guardWith(deps.sourceOnly) : undefined;
    this.#copier = this.#copierFor(this.#guard);
    this.#events = new EventForwarder(this.#sides("following"), deps.database);
    this.relay = new Relay({
      sourceServer: this.#source,
      onWritten: (key) =>
        key === undefined ? this.#copier.requestFullPass() : this.#copier.onKeyChanged(key),
      beginWrite: (write) => this.#copier.beginWrite(write),
      catchUp: () => this.#copier.catchUp(),
      ttls: () => this.#namespace.config,
    });
  }

  /** Undefined before the cutover. */
  get sourceOnly(): SourceOnlyKeys | undefined {
    return this.#guard?.sourceOnly;
  }

  #isSwitched(): boolean {
    return this.#namespace.config.import !== "following";
  }

  /** Takes over the import, assuming nothing about what an earlier importer copied. */
  async begin(): Promise<void> {
    const { stateStore, cluster } = this.#deps;
    // The source has served nothing since the rollback began, and may lack the latest changes.
    if (this.#namespace.config.import === "returning") await this.#setPhase("switched");
    await this.forwardEvents().catch(() => undefined);
    this.#openRelay();
    await this.#readSourceEviction();
    this.#stats.switchedAt = (await stateStore.getRecord(this.#namespace.name))?.switchedAt ?? null;
    // A node that does not respond now must do so before the next phase change.
    await syncAllNodes(cluster, this.#streamHeader()).catch(() => undefined);
    await this.#copier.listen();
    this.#copier.start(false);
  }

  async close(): Promise<void> {
    this.relay.close("the importer has stopped");
    this.#events.stop();
    const stopped = this.#copier.stop();
    this.#target.close();
    await stopped;
    this.#fence.close();
  }

  progress(): Progress {
    const { isComplete, scanned, pending, skipped, recentError, trackingError } = this.#copier;
    const skippedKeys = this.#copier.skippedExamples(examplesMax);
    return {
      ...this.#stats,
      ...this.#sampler.stats,
      ...this.#guard?.progress(),
      checksLosses: true,
      ...(this.#fence.problem !== undefined && { fencingError: this.#fence.problem }),
      ...{ isComplete, scanned, pending, skipped: skipped.size, skippedKeys },
      oldClients: this.#stats.oldClients?.slice(0, examplesMax) ?? null,
      phase: this.#namespace.config.import,
      relayed: this.relay.relayed,
      deafness: trackingError ?? null,
      trouble: recentError ?? this.#source.refusal ?? this.#scriptProblem ?? null,
    };
  }

  /**
   * Reads the namespace's settings again. Returns false if another process has changed its phase.
   */
  async reloadSettings(): Promise<boolean> {
    const latest = await this.#deps.cluster.cache.admin.namespace(this.#namespace.name);
    if (latest.configVersion <= this.#namespace.configVersion) return true;
    if (latest.config.import !== this.#namespace.config.import) return false;
    this.#namespace = latest;
    this.#openRelay();
    return true;
  }

  /** Forwards the source's keyspace notifications while it is authoritative. */
  forwardEvents(): Promise<void> {
    return this.#events.update(this.#namespace);
  }

  /** After the cutover, removes flushed keys from the source server. */
  async applyFlushes(): Promise<void> {
    const [{ stateStore }, { name }, copier] = [this.#deps, this.#namespace, this.#copier];
    if (copier.isForward) return;
    const latest = await stateStore.latestFlushes(name);
    const applied = await stateStore.appliedFlushes(name);
    // A missing flush marker indicates data loss, which must not propagate to the source.
    const isFlushed =
      applied !== undefined &&
      (latest.generation > applied.generation || (latest.note > 0 && latest.note !== applied.note));
    if (isFlushed) {
      await copier.prune(true);
      await copier.drain();
    }
    if (isFlushed || applied === undefined) await stateStore.setAppliedFlushes(name, latest);
  }

  /** Counts keys and clients, and compares a few keys. */
  async inspect(): Promise<void> {
    const [copier, guard] = [this.#copier, this.#guard];
    const sides = this.#sides(copier.isForward ? "following" : "switched");
    const stats = this.#stats;
    const { name } = this.#namespace;
    this.#scriptProblem = copier.isForward
      ? await this.#deps.stateStore.scriptProblem(name)
      : undefined;
    stats.oldClients = await listSourceClients(this.#deps.sourceServer, this.#deps.selected);
    await this.#readSourceEviction();
    // The cluster's own count would scan small namespaces in full.
    stats.keys = this.#isSwitched() ? await this.#itemCount() : await sides.from.count();
    const { eviction, ttlMaxMs, ttlDefaultMs } = this.#namespace.config;
    const mayDropKeys = copier.isForward
      ? eviction !== "none" || ttlMaxMs > 0 || ttlDefaultMs > 0
      : stats.sourceEviction?.policy !== "noeviction";
    await this.#sampler.compareSome({ ...sides, copier, guard, mayDropKeys });
  }

  /** Stores what the next importer must know about the source, also after the cluster lost it. */
  async guardSource(): Promise<void> {
    const [{ stateStore, source }, { name }] = [this.#deps, this.#namespace];
    if ((await stateStore.getRecord(name)) === undefined)
      await stateStore.setRecord(name, { source, switchedAt: this.#stats.switchedAt });
    await this.#guard?.maintain();
  }

  /** The result is only advisory, so a denied INFO is not an error. */
  async #readSourceEviction(): Promise<void> {
    const { sourceServer, database } = this.#deps;
    const replies = await sourceServer.callAll("INFO").catch(() => undefined);
    if (replies === undefined) return;
    this.#stats.sourceEviction = parseSourceEviction(replies.map(textOf).join("\n"), database);
  }

  /** @throws {Refusal} when the phase change is rejected without effect */
  async changePhase(request: PhaseRequest, isAwaited: () => boolean): Promise<void> {
    const { turn, isForced, maxPauseMs = defaultPauseMs } = request;
    if (this.#isSwitched() === (turn === "switch")) return;
    const throwIfCancelled = (): void => {
      this.#deps.signal.throwIfAborted();
      if (!isAwaited())
        throw new Refusal("the cutover or rollback request was cancelled or expired");
    };
    const prepared = await rejectOnError(async () => {
      const result = await this.#prepare(isForced, throwIfCancelled);
      await syncAllNodes(this.#deps.cluster, this.#streamHeader());
      throwIfCancelled();
      return result;
    });
    try {
      const pause = { msMax: maxPauseMs, throwIfCancelled };
      if (prepared.leftBehind === undefined) await this.#rollBack(prepared.verification, pause);
      else await this.#switch(prepared.verification, prepared.leftBehind, pause);
      this.#openRelay();
    } catch (error) {
      // Otherwise the authoritative side is unknown: requests wait for the next term.
      if (error instanceof Refusal) this.#openRelay();
      throw error;
    }
    const { name } = this.#namespace;
    const { stateStore, source } = this.#deps;
    const switchedAt = turn === "switch" ? new Date().toISOString() : null;
    this.#stats.switchedAt = switchedAt;
    await stateStore.setRecord(name, { source, switchedAt }).catch(() => undefined);
  }

  async #prepare(isForced: boolean, throwIfCancelled: () => void): Promise<Prepared> {
    const { cluster } = this.#deps;
    const { name, config } = this.#namespace;
    const copier = this.#copier;
    const target = copier.isForward
      ? clusterTarget(cluster.cache, name)
      : sourceTarget(this.#source);
    const verification = new Verification({
      ...this.#sides(config.import),
      copier,
      target,
      throwIfCancelled,
    });
    const leftBehind = copier.isForward
      ? new LeftBehind(SourceOnlyKeys.atCutover(), this.#source, copier)
      : undefined;
    if (isForced) {
      await this.#deps.checkDatabases();
      if (copier.isForward) await verification.recopy();
      // A forced rollback accepts the loss of changes only if they cannot be copied.
      else await verification.completeCopy().catch(() => undefined);
      await leftBehind?.addMissing(verification);
      return { verification: undefined, leftBehind };
    }
    // The verification may take long, so the conditions are checked before and after it.
    await this.#checkConditions();
    using _rollback = this.#guard?.beginRollback();
    await verification.recopy();
    await verification.check();
    await this.#checkConditions();
    return { verification, leftBehind };
  }

  async #checkConditions(): Promise<void> {
    await this.#guard?.refresh();
    const lost = this.#guard?.stoppedSlots ?? [];
    // ⚑ rollback-refuses-after-loss
    if (lost.length > 0) throw new Refusal(importLossProblem(this.#namespace.name, lost));
    const problem = (await this.#deps.checkDatabases()) ?? (await this.#findBlocker());
    if (problem !== undefined) throw new Refusal(`${problem}${forceHint}`);
  }

  async #findBlocker(): Promise<string | undefined> {
    const { name, config } = this.#namespace;
    if (this.#isSwitched()) {
      if (config.nearAllowed) return this.#guard?.rollbackProblem;
      return "changes to the namespace cannot be tracked with near_allowed=false";
    }
    const clients = (await listSourceClients(this.#deps.sourceServer, this.#deps.selected))
      ?.slice(0, examplesMax)
      .join(", ");
    if (clients) return `clients are still using the source server directly: ${clients}`;
    return this.#deps.stateStore.scriptProblem(name);
  }

  async #copyLastChanges(verification: Verification | undefined): Promise<void> {
    await this.#copier.drain();
    await verification?.confirm();
  }

  async #switch(
    verification: Verification | undefined,
    leftBehind: LeftBehind,
    pause: Pause,
  ): Promise<void> {
    const [{ stateStore }, { name }] = [this.#deps, this.#namespace];
    const guard = this.#guardWith(leftBehind.keys);
    const copyLastChanges = async (): Promise<void> => {
      await this.relay.hold();
      // A direct write to the source is then either copied below, or noticed by the guard.
      await guard.catchUp();
      await this.#copyLastChanges(verification);
      await leftBehind.addSkipped();
      await stateStore.setSourceOnlyKeys(name, leftBehind.keys.toRecord());
    };
    await rejectOnError(async () => {
      await stateStore.setAppliedFlushes(name, await stateStore.latestFlushes(name));
      await withinPause(copyLastChanges(), pause, performance.now());
    }).catch((error: unknown) => {
      guard.close();
      throw error;
    });
    // A late copy, such as of a key that expires now, would overwrite new client writes.
    await this.#copier.stop();
    const next = this.#copierFor(guard);
    try {
      await next.listen();
      await this.#setPhase("switched");
    } catch (error) {
      await next.stop();
      throw error;
    }
    this.#events.stop();
    this.#copier = next;
    this.#guard = guard;
    next.start(true);
  }

  async #rollBack(verification: Verification | undefined, pause: Pause): Promise<void> {
    await this.relay.hold();
    await this.#setPhase("returning");
    try {
      const heldAt = performance.now();
      await withinPause(syncAllNodes(this.#deps.cluster, this.#streamHeader()), pause, heldAt);
      const copying = this.#copyLastChanges(verification);
      await withinPause(copying, pause, heldAt).catch((error: unknown) => {
        if (verification !== undefined || error instanceof Refusal) throw error;
      });
    } catch (error) {
      await this.#setPhase("switched");
      throw new Refusal(messageOf(error));
    }
    // A late copy would overwrite new writes by the source server's clients.
    await this.#copier.stop();
    await this.#fence.seal().catch((error: unknown) => {
      if (verification !== undefined) throw error;
    });
    await this.#setPhase("following");
    this.#guard = undefined;
    this.#copier = this.#copierFor(undefined);
    await this.forwardEvents().catch(() => undefined);
    await this.#copier.listen();
    this.#copier.start(false);
  }

  async #setPhase(phase: ImportPhase): Promise<void> {
    const { admin } = this.#deps.cluster.cache;
    const { name, configVersion: expectVersion, config } = this.#namespace;
    this.#deps.signal.throwIfAborted();
    const { index } = await admin.setNamespace(name, { import: phase }, { expectVersion });
    const changed = { configVersion: index, config: { ...config, import: phase } };
    const { lostSlots: _lostSlots, ...withoutLoss } = this.#namespace;
    // The cluster forgets a loss when the source becomes authoritative again.
    this.#namespace = { ...(phase === "following" ? withoutLoss : this.#namespace), ...changed };
  }

  #openRelay(): void {
    const { configVersion } = this.#namespace;
    this.relay.open(this.#isSwitched() ? { kind: "switched", configVersion } : "old");
  }

  #streamHeader() {
    const { name: namespace, configVersion } = this.#namespace;
    return { namespace, configVersion, term: this.#deps.term };
  }

  #sides(phase: ImportPhase): ServerPair {
    return phase === "following"
      ? { from: this.#source, to: this.#target }
      : { from: this.#target, to: this.#source };
  }

  /** Copies to the source if there is a guard for it, and otherwise to the cluster. */
  #copierFor(guard: SourceGuard | undefined): Copier {
    if (guard !== undefined) return new Copier({ ...this.#sides("switched"), guard });
    const onChange = (key: Uint8Array | undefined): void => this.relay.items.onKeyChanged(key);
    return new Copier({ ...this.#sides("following"), onChange });
  }

  #guardWith(sourceOnly: SourceOnlyKeys): SourceGuard {
    return new SourceGuard({
      sides: this.#sides("switched"),
      admin: this.#deps.cluster.cache.admin,
      stateStore: this.#deps.stateStore,
      namespace: this.#namespace,
      sourceOnly,
      sourcePolicy: () => this.#stats.sourceEviction?.policy,
      onDiverged: () => this.#copier.requestFullPass(),
    });
  }

  async #itemCount(): Promise<number> {
    const { admin } = this.#deps.cluster.cache;
    return (await admin.namespaceStats({ name: this.#namespace.name })).stats[0]?.items ?? 0;
  }
}

/** Runs work that leaves the phase unchanged. @throws {Refusal} on any error */
async function rejectOnError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof Refusal ? error : new Refusal(messageOf(error));
  }
}

/**
 * @throws {CacheError} DEADLINE_EXCEEDED if the work outlasts the pause that began at `heldAt`
 * @throws {Refusal} if the operator cancels the phase change
 */
async function withinPause(work: Promise<void>, pause: Pause, heldAt: number): Promise<void> {
  const done = work.then(() => true);
  const remainingMs = (): number => Math.max(0, heldAt + pause.msMax - performance.now());
  do {
    const interval = delay(Math.min(remainingMs(), cancellationCheckMs), false);
    if (await Promise.race([done, interval])) return;
    pause.throwIfCancelled();
  } while (remainingMs() > 0);
  throw new CacheError(
    "DEADLINE_EXCEEDED",
    `copying the final changes took over ${pause.msMax / 1000} s: a large key may be changing ` +
      "constantly, or a server is slow; allow a longer pause with --max-pause",
  );
}
