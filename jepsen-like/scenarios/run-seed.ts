// Simulates one seed: starts the cluster, runs the workload under faults, ends the faults, then
// checks recovery and the history.

import { utf8 } from "../../src/base/bytes.js";
import { Random } from "../../src/base/random.js";
import { instant } from "../../src/base/time.js";
import type { HandOverRecord, Operations } from "../../src/core/control/state/operation.js";
import { checkHistory } from "../../src/drill/checkers/history-checks.js";
import { checkLoads } from "../../src/drill/checkers/loads.js";
import { demand, Violation } from "../../src/drill/checkers/violation.js";
import { operationText } from "../../src/drill/history/history.js";
import { loadedNamespace } from "../../src/drill/history/load-history.js";
import type { SettingsChange } from "../../src/model/cluster-settings.js";
import { slotOf } from "../../src/model/slot.js";
import { checkAdminHistory } from "../invariants/admin-model.js";
import { ExplainedLosses } from "../invariants/explained-losses.js";
import { missingForLiveness } from "../invariants/liveness.js";
import { checkVerifiesAsEqual } from "../invariants/verification.js";
import type { Recording } from "../world/sim/recording.js";
import type { Intent } from "../world/sim/sim-client.js";
import { SimCluster } from "../world/sim/sim-cluster.js";
import { SimTracker } from "../world/sim/sim-tracker.js";
import { UnackedLoad } from "./age-workload.js";
import { availabilityOf, type FaultSpan } from "./availability.js";
import { coverageOf } from "./coverage.js";
import { DataLoad } from "./data/data-load.js";
import { DurableLoad, durableNamespace, isHazardous } from "./durable-workload.js";
import { type FaultName, faults } from "./faults.js";
import { Load } from "./load.js";
import { MemoryLoad, memoryNamespaces } from "./memory-workload.js";
import { migrateUnder } from "./migration.js";
import { NestedLoad, nestedNamespaces } from "./nested-workload.js";
import type { Plan } from "./plan.js";
import { RedisLoad, redisNamespace } from "./redis-workload.js";
import type { RunWatch, SeedReport } from "./seed-report.js";
import { configOf, isInsync, MixedWorkload, workloadNamespaces } from "./workload.js";

/** Virtual milliseconds within which a new cluster serves, and a healed one is healthy again. */
const bootMsMax = 15_000;
const healMsMax = 25_000;
/** Multi-region clusters have longer timeouts, so they take longer to recover. */
const regionsHealMsMax = 60_000;
/** How long clients continue after everything is healed. */
const calmMs = 3000;
const pollMs = 100;
/** The other disk may register and receive data before the end of the fault takes it away. */
const faultsWithOtherDisk: readonly FaultName[] = [
  "replace",
  "copy-machine",
  "mistake-emptied-minority",
];

/** Runs a plan to its end or to the first violation. */
export function runPlan(plan: Plan, watch: RunWatch = {}): SeedReport {
  const run = new Run(plan, watch);
  let failure: SeedReport["failure"];
  try {
    run.execute();
  } catch (error) {
    failure = describe(error);
  }
  return run.report(failure);
}

function handOversOf(operations: Operations): ReadonlyMap<number, HandOverRecord> {
  const all = [...operations.values()].filter((one) => one.kind === "hand-over");
  return new Map(all.map((one) => [one.id, one]));
}

function evicting({ eviction: _, ...config }: Record<string, string>): Record<string, string> {
  return config;
}

function describe(error: unknown): SeedReport["failure"] {
  if (error instanceof Violation) return { by: error.invariant, message: error.message };
  if (!(error instanceof Error)) return { by: "error", message: String(error) };
  return { by: error.name, message: error.stack ?? error.message };
}

class Run {
  readonly #plan: Plan;
  readonly #recording: Recording | undefined;
  readonly #cluster: SimCluster;
  readonly #workload: MixedWorkload;
  readonly #load: Load;
  readonly #nested: NestedLoad | undefined;
  readonly #redis: RedisLoad | undefined;
  readonly #durable: DurableLoad;
  readonly #memory: MemoryLoad | undefined;
  readonly #unacked: UnackedLoad | undefined;
  readonly #data: DataLoad | undefined;
  readonly #counts: Record<string, number> = {};
  readonly #spans: FaultSpan[] = [];
  readonly #undo = new Set<() => void>();
  /** Total time for which processes and machines were paused, by which shard clocks may lag. */
  #pausedMs = 0;
  /** Total time for which the network held messages back, to deliver them late. */
  #heldMs = 0;
  /** Total wall clock jumps while a node was down, which skew the age of its checkpoints. */
  #shiftedMs = 0;
  #rangesVerified = 0;

  constructor(plan: Plan, { print, recording }: RunWatch) {
    this.#plan = plan;
    this.#recording = recording;
    const { seed, knobs } = plan;
    this.#cluster = new SimCluster({
      seed,
      knobs,
      isInsync,
      recording,
      ...(print === undefined ? {} : { print }),
    });
    this.#workload = new MixedWorkload(plan.workload);
    const { clients, thinkMsMax } = plan;
    const { operators = 0, watchers = 0, nearCaches = 0, loaders = 0 } = plan;
    const counts = { clients, thinkMsMax, operators, watchers, nearCaches, loaders };
    this.#load = new Load({ cluster: this.#cluster, workload: this.#workload, ...counts });
    const isFull = knobs.nodeBytes !== undefined;
    this.#memory = isFull ? new MemoryLoad(this.#cluster, new Random(seed ^ 0xf011)) : undefined;
    this.#unacked = knobs.age && new UnackedLoad(this.#cluster, new Random(seed ^ 0xa6ef));
    this.#durable = new DurableLoad(this.#cluster, new Random(seed ^ 0xd07b));
    this.#data = plan.data && new DataLoad(this.#cluster, new Random(seed ^ 0xda7b), plan.data);
    const isNested = (plan.nestedWriters ?? 0) > 0;
    this.#nested = isNested ? new NestedLoad(this.#cluster, new Random(seed ^ 0x2e58)) : undefined;
    const hasRedis = (plan.redisClients ?? 0) > 0;
    this.#redis = hasRedis ? new RedisLoad(this.#cluster, new Random(seed ^ 0x7ed16)) : undefined;
  }

  execute(): void {
    const cluster = this.#cluster;
    cluster.bootAll();
    const { migrationFaults } = this.#plan;
    if (migrationFaults !== undefined) migrateUnder(migrationFaults, { cluster, load: this.#load });
    this.#until("boot", bootMsMax, () => missingForLiveness(cluster));
    this.#createNamespaces();
    this.#setHome();
    const { returnWaitMs, recoveryTimeoutMs, isCacheOnly } = this.#plan;
    if (recoveryTimeoutMs !== undefined) this.#changeSettings({ recoveryTimeoutMs });
    if (returnWaitMs !== undefined) this.#changeSettings({ returnWaitMs });
    this.#startDurable();
    this.#data?.start();
    if (!isCacheOnly) this.#data?.keepChanging();
    this.#load.start();
    this.#nested?.start(this.#plan.nestedWriters ?? 0);
    const [first] = cluster.nodes.values();
    const tracker = this.#plan.hasTracker && first ? new SimTracker(cluster, first) : undefined;
    this.#memory?.start();
    this.#unacked?.start();
    this.#redis?.start(this.#plan.redisClients ?? 0, this.#plan.thinkMsMax + 300);
    new ExplainedLosses(cluster, this.#spans).start();
    this.#planFaults();
    const ranges = (): number => cluster.metrics.value("holdfast_verified_ranges_total");
    const rangesBefore = ranges();
    cluster.runFor(this.#plan.faultsMs);
    this.#rangesVerified = ranges() - rangesBefore;
    this.#heal();
    cluster.runFor(calmMs);
    // A process that paused learns only now that its disk was full, and stops.
    cluster.bootAll();
    this.#load.stop();
    this.#data?.stop();
    this.#nested?.stop();
    this.#memory?.stop();
    this.#unacked?.stop();
    this.#redis?.stop();
    this.#durable.stop();
    this.#until("clients", 10_000, () => {
      return this.#load.busy() ?? this.#redis?.busy() ?? this.#durable.busy();
    });
    const limitMs = this.#plan.knobs.regions === undefined ? healMsMax : regionsHealMsMax;
    this.#awaitLostDisks();
    this.#until("heal", limitMs, () => missingForLiveness(cluster));
    if (tracker !== undefined) this.#until("tracking", limitMs, () => tracker.describeUntracked());
    tracker?.stop();
    if (this.#data !== undefined)
      this.#until("flush", limitMs, () => this.#data?.describeUnflushed());
    this.#memory?.check();
    this.#unacked?.check();
    if (this.#nested !== undefined)
      this.#until("nested loads", limitMs, () => this.#nested?.describeUncached());
    this.#freshWrites();
    this.#finalReads();
    this.#redis?.readAll();
    this.#durable.sendAll();
    this.#until("Redis reads", 10_000, () => this.#redis?.busy() ?? this.#durable.busy());
    this.#until("quiet", limitMs, () => missingForLiveness(cluster) ?? this.#load.behind());
    cluster.checkAtEnd();
    checkAdminHistory(cluster.adminHistory, {
      namespace: (name) => cluster.observedNamespace(name),
      handOvers: handOversOf(cluster.control.newest.operations),
    });
    checkLoads(cluster.loadHistory);
    this.#redis?.check();
    const { durable } = this.#plan;
    if (durable !== undefined) this.#durable.check(isHazardous(durable, Object.keys(this.#counts)));
    checkHistory(cluster.history, workloadNamespaces, {
      coldStarts: (namespace, key) => cluster.coldStartsOf(slotOf(utf8(key)), namespace),
      clockSlackMs: this.#pausedMs,
      heldMs: this.#heldMs,
      shiftedMs: this.#shiftedMs,
      losses: cluster.observedLosses(),
    });
    cluster.checkNearHits();
    checkVerifiesAsEqual(cluster);
  }

  report(failure: SeedReport["failure"]): SeedReport {
    const cluster = this.#cluster;
    this.#recording?.sample(cluster);
    return {
      seed: this.#plan.seed,
      failure,
      traceHash: cluster.trace.hash,
      virtualMs: cluster.now,
      steps: cluster.scheduler.steps,
      operations: cluster.history.operations.length,
      faults: this.#counts,
      coverage: { ...coverageOf(cluster), rangesVerified: this.#rangesVerified },
      overlaps: cluster.overlaps.counts,
      availability: availabilityOf(cluster, this.#spans),
      lastEvents: failure === undefined ? [] : this.#lastEvents(),
    };
  }

  #until(phase: string, limitMs: number, missing: () => string | undefined): void {
    const cluster = this.#cluster;
    const deadline = cluster.now + limitMs;
    cluster.trace.event(cluster.now, `phase ${phase}`);
    for (let problem = missing(); problem !== undefined; problem = missing()) {
      if (cluster.now >= deadline) {
        throw new Violation("I22", `${phase}: after ${limitMs} ms still ${problem}`);
      }
      cluster.runFor(pollMs);
    }
  }

  #createNamespaces(): void {
    const cluster = this.#cluster;
    const namespaces = workloadNamespaces
      .map((one) => ({ name: one.name, config: configOf(one) }))
      .map((one) => (this.#plan.isCacheOnly ? { ...one, config: evicting(one.config) } : one));
    if ((this.#plan.loaders ?? 0) > 0) namespaces.push(this.#loadedNamespace());
    if (this.#nested !== undefined) namespaces.push(...nestedNamespaces);
    if (this.#redis !== undefined) namespaces.push(redisNamespace);
    if (this.#plan.durable !== undefined) {
      namespaces.push(durableNamespace(this.#plan.durable));
    }
    if (this.#memory !== undefined) namespaces.push(...memoryNamespaces);
    namespaces.push(...(this.#data?.namespaces ?? []));
    for (const { name, config } of namespaces) {
      let created = false;
      const running = [...cluster.nodes.values()][0]?.running;
      running?.process.run("client", () => {
        const deadline = instant(running.clock.now() + 5000);
        const options = { requestId: "", basisIndex: 0, deadline };
        running.admin.createNamespace({ name, config }, options, (changed) => {
          if (!changed.ok) throw new Violation("I22", `${name}: ${changed.error.message}`);
          created = true;
        });
      });
      this.#until(`namespace ${name}`, 5000, () => (created ? undefined : "not created"));
    }
  }

  #startDurable(): void {
    const { durable, thinkMsMax } = this.#plan;
    if (durable === undefined) return;
    const { journal, recoveryTimeoutMs, clients } = durable;
    this.#changeSettings({ journal, recoveryTimeoutMs });
    this.#durable.start(clients, thinkMsMax + 100);
  }

  /** Sets the home region, to which the cluster then migrates. */
  #setHome(): void {
    const cluster = this.#cluster;
    const { regions } = this.#plan.knobs;
    if (regions === undefined) return;
    this.#changeSettings(regions.settings);
    this.#until("home", regionsHealMsMax, () => missingForLiveness(cluster));
  }

  /** A lost data directory that a shard needs is awaited for `return_wait`; healing follows. */
  #awaitLostDisks(): void {
    const { facts, nodes } = this.#cluster;
    const { faults, knobs, returnWaitMs = knobs.settings.returnWaitMs } = this.#plan;
    const hadOtherDisk = faults.some(({ name }) => faultsWithOtherDisk.includes(name));
    const deferred = (): string | undefined => {
      const node = [...nodes.values()].find(({ running }) => running?.driver.registrationProblem);
      return node && `${node.id} is not allowed to register`;
    };
    if ((facts.emptyRestarts > 0 || hadOtherDisk) && deferred() !== undefined)
      this.#until("lost disk", returnWaitMs + calmMs, deferred);
  }

  /** An operator changes settings. */
  #changeSettings(settings: Partial<SettingsChange>): void {
    const cluster = this.#cluster;
    const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    const change = { ...unchanged, ...settings };
    let isDone = false;
    const running = cluster.leader()?.running;
    running?.process.run("client", () => {
      const deadline = instant(running.clock.now() + 5000);
      const options = { requestId: "", basisIndex: 0, deadline };
      running.admin.change({ kind: "change-settings", change }, options, (changed) => {
        isDone = changed.ok;
      });
    });
    this.#until("settings", 5000, () => (isDone ? undefined : "not set"));
  }

  /** The namespace for loads, whose origin has a budget. */
  #loadedNamespace(): { readonly name: string; readonly config: Record<string, string> } {
    const { name, config, budget } = loadedNamespace;
    this.#cluster.origin.budget = Number(budget.origin_concurrency);
    return { name, config: { ...config, ...budget } };
  }

  #planFaults(): void {
    const cluster = this.#cluster;
    cluster.trace.event(cluster.now, "phase faults");
    for (const { name, at, duration, seed } of this.#plan.faults) {
      cluster.scheduler.after(at, () => {
        const random = new Random(seed);
        const fault = faults[name]({ cluster, random, duration, load: this.#load });
        if (fault === undefined) return;
        const count = (this.#counts[name] ?? 0) + 1;
        this.#counts[name] = count;
        const { trace } = cluster;
        const lastsMs = fault.lastsMs ?? duration;
        if (/suspend|pause|stall|crash-after/.test(name)) this.#pausedMs += lastsMs;
        if (fault.whom.endsWith("(hold)")) this.#heldMs += lastsMs;
        this.#shiftedMs += fault.shiftsTimeMs ?? 0;
        trace.event(cluster.now, `fault ${name} ${fault.whom} for ${Math.round(lastsMs)} ms`);
        const ended = this.#recording?.fault(name, fault.whom, cluster.now);
        const span = { name, from: cluster.now, until: cluster.now + lastsMs };
        this.#spans.push(span);
        const undo = (): void => {
          if (!this.#undo.delete(undo)) return;
          span.until = cluster.now;
          ended?.(cluster.now);
          trace.event(cluster.now, `end of ${name} ${fault.whom}`);
          fault.undo();
        };
        this.#undo.add(undo);
        cluster.scheduler.after(lastsMs, undo);
      });
    }
  }

  #heal(): void {
    const cluster = this.#cluster;
    cluster.trace.event(cluster.now, "phase heal");
    for (const undo of [...this.#undo]) undo();
    cluster.network.heal();
    cluster.network.faultsDisabled = true;
    for (const node of cluster.nodes.keys()) cluster.listener.setCut(node, false);
    cluster.bootAll();
  }

  /** I22: a write to every shard succeeds. */
  #freshWrites(): void {
    const { newest } = this.#cluster.control;
    const missing = new Set(newest.shards.map(({ id }) => id));
    const writes: Intent[] = [];
    for (let i = 0; missing.size > 0 && i < 2000; i++) {
      const key = `fresh-${i}`;
      const slot = slotOf(utf8(key));
      const shard = newest.shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
      if (shard === undefined || !missing.delete(shard.id)) continue;
      writes.push(this.#workload.freshWrite("strict", key));
    }
    this.#performAll("fresh writes", writes);
  }

  /** Reads every member that was ever added, at the end. */
  #finalReads(): void {
    this.#performAll("final reads", this.#workload.finalReads());
  }

  #performAll(phase: string, intents: readonly Intent[]): void {
    const { history } = this.#cluster;
    const first = history.operations.length;
    let done = false;
    this.#load.performAll(intents, () => {
      done = true;
    });
    this.#until(phase, 10_000, () => (done ? undefined : "not ended"));
    for (const operation of history.operations.slice(first)) {
      demand(operation.ending === "ok", "I22", () => `${phase}: ${operationText(operation)}`);
    }
  }

  #lastEvents(): string[] {
    const { trace, nodes } = this.#cluster;
    const logs = [...nodes.values()].flatMap((node) =>
      node.logger.lines().map(({ at, text }) => `${at.toFixed(3).padStart(10)} ${node.id} ${text}`),
    );
    return [...trace.last(), ...logs].sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b));
  }
}
