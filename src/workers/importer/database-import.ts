// Runs the live migration of one Redis database, for as long as this importer is in charge of it
// (PROTOCOL §19). Exactly one side is authoritative at any time, and a copier keeps the other in
// sync. Requests are held during cutover and rollback.

import type { ImportPhase } from "../../model/namespace-config.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { type Cluster, clusterAsRedis, syncAllNodes } from "./cluster-side.js";
import { messageOf, textOf } from "./connection.js";
import { Copier } from "./copier.js";
import { type CopyCheck, CopyGate, stopProblem } from "./copy-gate.js";
import { EmptiedSourceCheck } from "./emptied-source.js";
import { EventForwarder } from "./event-forwarder.js";
import type {
  ImportStateStore,
  ImportStatus,
  Overrides,
  PhaseRequest,
} from "./import-state-store.js";
import { isTransient } from "./key-writer.js";
import { LeftBehind } from "./left-behind.js";
import { defaultPauseMs, type Pause, Refusal, rejectOnError, withinPause } from "./pause.js";
import { cutoverBlocker, rollbackBlocker } from "./phase-checks.js";
import type { RedisServer, ServerPair } from "./redis-server.js";
import { Relay } from "./relay.js";
import { Sampler } from "./sampler.js";
import { listSourceClients, type SourceClients } from "./source-clients.js";
import { parseSourceEviction } from "./source-eviction.js";
import { SourceFence } from "./source-fence.js";
import { SourceGuard } from "./source-guard.js";
import { SourceOnlyKeys } from "./source-only-keys.js";
import { SourceUseCheck } from "./source-use.js";
import { clusterTarget, sourceTarget, Verification } from "./verification.js";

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

type Prepared = {
  /** To be confirmed while requests are held; undefined if missing keys are accepted. */
  readonly verification: Verification | undefined;
  /** Whether the side that takes over stays as it is, because copying has stopped. */
  readonly keepsTarget: boolean;
  /** Only for a cutover. */
  readonly leftBehind: LeftBehind | undefined;
};

/** The parts that copy in one direction. A phase change replaces them. */
type Copy = {
  readonly copier: Copier;
  readonly gate: CopyGate;
  readonly check: CopyCheck;
  /** Present if the copier writes to the source. */
  readonly guard: SourceGuard | undefined;
};

const examplesMax = 5;

export class DatabaseImport {
  readonly relay: Relay;
  readonly #deps: DatabaseImportDeps;
  readonly #target: RedisServer;
  readonly #fence: SourceFence;
  /** The source server. Anything that writes to it must use these fenced connections. */
  readonly #source: RedisServer;
  #namespace: NamespaceView;
  #copy: Copy;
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
    this.#copy = this.#isSwitched() ? this.#copyToSource(deps.sourceOnly) : this.#copyToCluster();
    this.#events = new EventForwarder(this.#sides("following"), deps.database);
    this.relay = new Relay({
      sourceServer: this.#source,
      onWritten: (key) =>
        key === undefined
          ? this.#copy.copier.requestFullPass()
          : this.#copy.copier.onKeyChanged(key),
      beginWrite: (write) => this.#copy.copier.beginWrite(write),
      catchUp: () => this.#copy.copier.catchUp(),
      ttls: () => this.#namespace.config,
    });
  }

  /** Undefined before the cutover. */
  get sourceOnly(): SourceOnlyKeys | undefined {
    return this.#copy.guard?.sourceOnly;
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
    await this.#readSourceInfo().catch(() => undefined);
    await this.#copy.gate.load();
    this.#stats.switchedAt = (await stateStore.getRecord(this.#namespace.name))?.switchedAt ?? null;
    // A node that does not respond now must do so before the next phase change.
    await syncAllNodes(cluster, this.#streamHeader()).catch(() => undefined);
    await this.#copy.copier.listen();
    this.#copy.copier.start(false);
  }

  async close(): Promise<void> {
    this.relay.close("the importer has stopped");
    this.#events.stop();
    const stopped = this.#copy.copier.stop();
    this.#target.close();
    await stopped;
    this.#fence.close();
  }

  progress(): Progress {
    const { isComplete, scanned, pending, skipped, recentError, trackingError } = this.#copy.copier;
    const { guard, gate } = this.#copy;
    const skippedKeys = this.#copy.copier.skippedExamples(examplesMax);
    return {
      ...this.#stats,
      ...this.#sampler.stats,
      ...guard?.progress(),
      ...(gate.stop && { stop: gate.stop }),
      checksLosses: true,
      ...(this.#fence.problem !== undefined && { fencingError: this.#fence.problem }),
      ...{ isComplete, scanned, pending, skipped: skipped.size, skippedKeys },
      phase: this.#namespace.config.import,
      relayed: this.relay.relayed,
      deafness: trackingError ?? null,
      trouble:
        this.#stopProblem() ?? recentError ?? this.#source.refusal ?? this.#scriptProblem ?? null,
    };
  }

  #stopProblem(): string | undefined {
    const { gate, check } = this.#copy;
    return gate.stop && stopProblem(this.#namespace.name, check.isForward, gate.stop);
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
    const [{ stateStore }, { name }, copier] = [this.#deps, this.#namespace, this.#copy.copier];
    if (copier.isForward || this.#copy.gate.stop !== undefined) return;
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
    const { copier, guard } = this.#copy;
    const sides = this.#sides(copier.isForward ? "following" : "switched");
    const stats = this.#stats;
    const { name } = this.#namespace;
    this.#scriptProblem = copier.isForward
      ? await this.#deps.stateStore.scriptProblem(name)
      : undefined;
    const { examples, denial } = await this.#listClients();
    stats.oldClients = denial === undefined ? examples : null;
    await this.#readSourceInfo();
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
    await this.#copy.guard?.maintain();
  }

  /** Decides whether copying is still safe, and follows the operator's request to resume it. */
  maintainGate(): Promise<void> {
    return this.#copy.gate.maintain();
  }

  #listClients(): Promise<SourceClients> {
    return listSourceClients(this.#deps.sourceServer, this.#deps.selected, 0);
  }

  /** If the source denies INFO, its eviction policy and its restarts are unknown. */
  async #readSourceInfo(): Promise<void> {
    const { sourceServer, database } = this.#deps;
    const replies = await sourceServer.callAll("INFO").catch((error: unknown) => {
      if (error instanceof ServerError && !isTransient(error)) return [null];
      throw error;
    });
    const [info, { check }] = [replies.map(textOf), this.#copy];
    this.#stats.sourceEviction = parseSourceEviction(info.join("\n"), database);
    if (check instanceof EmptiedSourceCheck) check.observe(info);
  }

  /** @throws {Refusal} when the phase change is rejected without effect */
  async changePhase(request: PhaseRequest, isAwaited: () => boolean): Promise<void> {
    const { turn, isForced, maxPauseMs = defaultPauseMs } = request;
    if (this.#isSwitched() === (turn === "switch")) return;
    const forced = turn === "switch" ? { ignoreClients: true } : { keepSource: true };
    const overrides: Overrides = { ...request.overrides, ...(isForced && forced) };
    const throwIfCancelled = (): void => {
      this.#deps.signal.throwIfAborted();
      if (!isAwaited())
        throw new Refusal("the cutover or rollback request was cancelled or expired");
    };
    const prepared = await rejectOnError(async () => {
      const result = await this.#prepare(overrides, throwIfCancelled);
      await syncAllNodes(this.#deps.cluster, this.#streamHeader());
      throwIfCancelled();
      return result;
    });
    try {
      const pause = { msMax: maxPauseMs, throwIfCancelled };
      if (prepared.leftBehind === undefined) await this.#rollBack(prepared, pause);
      else await this.#switch(prepared, prepared.leftBehind, pause);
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
    await this.maintainGate().catch(() => undefined);
  }

  async #prepare(overrides: Overrides, throwIfCancelled: () => void): Promise<Prepared> {
    const { name, config } = this.#namespace;
    const { copier, gate, guard } = this.#copy;
    const { isForward } = copier;
    // An operator who gives up the latest changes can roll back to a source that does not respond.
    const ignoreIfGivenUp = (error: unknown): void => {
      if (isForward || !overrides.allowIncomplete || error instanceof Refusal) throw error;
    };
    await this.#readSourceInfo()
      .then(() => gate.refresh())
      .catch(ignoreIfGivenUp);
    if (gate.stop !== undefined && (isForward ? overrides.keepCopy : overrides.keepSource)) {
      if (!isForward) return { verification: undefined, keepsTarget: true, leftBehind: undefined };
      await this.#checkConditions(overrides);
      // Any key of the source may be one that the cluster never had.
      const leftBehind = new LeftBehind(new SourceOnlyKeys(undefined), this.#source, copier);
      return { verification: undefined, keepsTarget: true, leftBehind };
    }
    const throwIfEnded = (): void => {
      throwIfCancelled();
      this.#throwIfStopped();
    };
    const verification = new Verification({
      ...this.#sides(config.import),
      copier,
      guard,
      target: isForward
        ? clusterTarget(this.#deps.cluster.cache, name)
        : sourceTarget(this.#source, overrides.allowEviction === true),
      isCounted: isForward && !overrides.skipCount,
      throwIfCancelled: throwIfEnded,
    });
    const leftBehind = isForward
      ? new LeftBehind(SourceOnlyKeys.atCutover(), this.#source, copier)
      : undefined;
    throwIfEnded();
    // The verification may take long, so the conditions are checked before and after it.
    await this.#checkConditions(overrides);
    using _rollback = overrides.keepSource ? undefined : guard?.beginRollback();
    await verification.recopy().catch(ignoreIfGivenUp);
    if (overrides.allowIncomplete) await leftBehind?.addMissing(verification);
    else await verification.check();
    await this.#checkConditions(overrides);
    const confirmed = overrides.allowIncomplete ? undefined : verification;
    return { verification: confirmed, keepsTarget: false, leftBehind };
  }

  #throwIfStopped(): void {
    const problem = this.#stopProblem();
    if (problem !== undefined) throw new Refusal(problem);
  }

  async #checkConditions(overrides: Overrides): Promise<void> {
    const [{ cluster, stateStore }, { name }, { guard }] = [
      this.#deps,
      this.#namespace,
      this.#copy,
    ];
    await guard?.refresh();
    const unknownClients = (error: unknown) => ({ examples: [], denial: messageOf(error) });
    const facts = {
      databaseProblem: await this.#deps.checkDatabases(),
      namespace: await cluster.cache.admin.namespace(name),
      clients: overrides.ignoreClients
        ? { examples: [] }
        : await this.#listClients().catch(unknownClients),
      sourcePolicy: this.#stats.sourceEviction?.policy,
      scriptProblem: guard ? undefined : await stateStore.scriptProblem(name),
      fenceProblem: this.#fence.problem,
    };
    const problem = guard
      ? rollbackBlocker(facts, guard, overrides)
      : cutoverBlocker(facts, overrides);
    if (problem !== undefined) throw new Refusal(problem);
  }

  async #copyLastChanges({ verification, keepsTarget }: Prepared): Promise<void> {
    if (keepsTarget) return;
    await this.#copy.copier.drain().finally(() => this.#throwIfStopped());
    await verification?.confirm();
  }

  async #switch(prepared: Prepared, leftBehind: LeftBehind, pause: Pause): Promise<void> {
    const [{ stateStore }, { name }] = [this.#deps, this.#namespace];
    const next = this.#copyToSource(leftBehind.keys);
    const copyLastChanges = async (): Promise<void> => {
      await this.relay.hold();
      // A direct write to the source is then either copied below, or noticed by the guard.
      await next.guard.catchUp();
      await this.#copyLastChanges(prepared);
      await leftBehind.addSkipped();
      await stateStore.setSourceOnlyKeys(name, leftBehind.keys.toRecord());
    };
    await rejectOnError(async () => {
      await stateStore.setAppliedFlushes(name, await stateStore.latestFlushes(name));
      await withinPause(copyLastChanges(), pause, performance.now());
    }).catch((error: unknown) => {
      next.guard.close();
      throw error;
    });
    // A late copy, such as of a key that expires now, would overwrite new client writes.
    await this.#copy.copier.stop();
    try {
      await next.gate.open();
      await next.copier.listen();
      await this.#setPhase("switched");
    } catch (error) {
      await next.copier.stop();
      throw error;
    }
    this.#events.stop();
    this.#copy = next;
    next.copier.start(!prepared.keepsTarget);
  }

  async #rollBack(prepared: Prepared, pause: Pause): Promise<void> {
    const isVerified = prepared.verification !== undefined;
    await this.relay.hold();
    await this.#setPhase("returning");
    try {
      const heldAt = performance.now();
      await withinPause(syncAllNodes(this.#deps.cluster, this.#streamHeader()), pause, heldAt);
      await withinPause(this.#copyLastChanges(prepared), pause, heldAt).catch((error: unknown) => {
        if (isVerified || error instanceof Refusal) throw error;
      });
    } catch (error) {
      await this.#setPhase("switched");
      throw new Refusal(messageOf(error));
    }
    // A late copy would overwrite new writes by the source server's clients.
    await this.#copy.copier.stop();
    await this.#fence.seal().catch((error: unknown) => {
      if (isVerified) throw error;
    });
    await this.#setPhase("following");
    const next = this.#copyToCluster();
    // If the source does not respond, it is checked once it does.
    await next.gate.open().catch(() => undefined);
    this.#copy = next;
    await this.forwardEvents().catch(() => undefined);
    await next.copier.listen();
    next.copier.start(false);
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

  #copyToCluster(): Copy {
    const sides = this.#sides("following");
    const check = new EmptiedSourceCheck(sides);
    const gate = this.#gateWith(check);
    const onChange = (key: Uint8Array | undefined): void => this.relay.items.onKeyChanged(key);
    return { copier: new Copier({ ...sides, gate, onChange }), gate, check, guard: undefined };
  }

  #copyToSource(sourceOnly: SourceOnlyKeys): Copy & { readonly guard: SourceGuard } {
    const { sourceServer, database } = this.#deps;
    const sides = this.#sides("switched");
    const sourcePolicy = (): string | undefined => this.#stats.sourceEviction?.policy;
    const check = new SourceUseCheck({
      // The applications of other databases may not have moved yet.
      listClients: (withinMs) => listSourceClients(sourceServer, [database], withinMs),
      namespace: () => guard.namespace,
      sourcePolicy,
    });
    const gate = this.#gateWith(check);
    const guard: SourceGuard = new SourceGuard({
      ...{ sides, gate, sourceOnly, sourcePolicy },
      admin: this.#deps.cluster.cache.admin,
      stateStore: this.#deps.stateStore,
      namespace: this.#namespace,
      onDiverged: () => this.#copy.copier.requestFullPass(),
      onDirectWrite: () => check.suspect(),
    });
    return { copier: new Copier({ ...sides, gate, guard }), gate, check, guard };
  }

  #gateWith(check: CopyCheck): CopyGate {
    const [{ stateStore }, { name: namespace }] = [this.#deps, this.#namespace];
    const onChange = (): void => this.#copy.copier.requestFullPass();
    return new CopyGate({ namespace, stateStore, check, onChange });
  }

  async #itemCount(): Promise<number> {
    const { admin } = this.#deps.cluster.cache;
    return (await admin.namespaceStats({ name: this.#namespace.name })).stats[0]?.items ?? 0;
  }
}
