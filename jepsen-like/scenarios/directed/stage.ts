// The fixture of a scripted scenario: a simulated cluster in which a script changes one thing at a
// time and runs virtual time, event by event, until its condition holds.

import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import { movesByShard } from "../../../src/core/control/state/operation.js";
import { memberOf } from "../../../src/core/control/state/registry.js";
import type { SettingsChange } from "../../../src/model/cluster-settings.js";
import type { Settings } from "../../../src/model/settings.js";
import { maxLeaseDuration } from "../../../src/model/settings.js";
import type { Shard } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import type { AdminChangeOptions, AdminService } from "../../../src/service/admin/admin-service.js";
import type { Operation } from "../../history.js";
import { checkHistory } from "../../invariants/history-checks.js";
import { missingForLiveness } from "../../invariants/liveness.js";
import { checkVerifiesAsEqual } from "../../invariants/verification.js";
import { demand, type InvariantName, Violation } from "../../invariants/violation.js";
import { type Recording, sampleMs } from "../../world/sim/recording.js";
import { type Intent, SimClient } from "../../world/sim/sim-client.js";
import { SimCluster, type SimClusterOptions } from "../../world/sim/sim-cluster.js";
import type { CutMode } from "../../world/sim/sim-network.js";
import type { RunningNode, SimNode } from "../../world/sim/sim-node.js";
import { availabilityOf } from "../availability.js";
import { coverageOf } from "../coverage.js";
import type { SeedReport } from "../seed-report.js";
import { configOf, isInsync, workloadNamespaces } from "../workload.js";
import { type Match, type Rule, Wire } from "./wire.js";

/** The script could not reach its goal: no verdict on the protocol. */
export class NotReached extends Error {
  override readonly name = "NotReached";
}

/** A client operation. It defaults to the namespace `strict` and any node. */
export type OperationSpec = Pick<Intent, "key" | "action"> &
  Partial<Intent> & {
    /** The nodes to contact, in order. Each retry goes to the next one. */
    readonly at?: readonly SimNode[];
  };

/** An operation in progress. */
export type PendingOperation = {
  readonly operation: Operation;
  readonly done: boolean;
};

const limitMs = 20_000;
const healMsMax = 25_000;
/** Multi-region clusters have longer timeouts, so they take longer to recover. */
const regionsHealMsMax = 60_000;

/** A cluster, and everything that a script can do with it. */
export class Stage {
  readonly cluster: SimCluster;
  readonly settings: Settings;
  readonly #wire: Wire;
  readonly #recording: Recording | undefined;
  readonly #seed: number;
  readonly #paused: RunningNode["process"][] = [];
  readonly #faults: Record<string, number> = {};
  #pausedMs = 0;
  #clients = 0;
  #values = 0;
  #clusterCheckAt = 0;
  #sampleAt = 0;

  constructor(
    options: Pick<SimClusterOptions, "seed" | "knobs" | "recording" | "scheduler"> &
      Pick<PrintOption, "print">,
  ) {
    const { seed, knobs, print, recording, scheduler } = options;
    this.#recording = recording;
    this.#seed = seed;
    this.settings = knobs.settings;
    this.cluster = new SimCluster({
      seed,
      knobs,
      isInsync,
      recording,
      scheduler,
      ...(print === undefined ? {} : { print }),
    });
    this.#wire = new Wire(this.cluster.network);
  }

  /** True virtual time, in milliseconds. */
  get now(): number {
    return this.cluster.now;
  }

  /** The longest time that a granted lease can last by another node's clock. */
  get fullLeaseMs(): number {
    return maxLeaseDuration(this.cluster.control.newest.settings);
  }

  /** Boots a cluster led by n1, waits until it is healthy, and creates the namespaces. */
  boot(): void {
    const { nodes } = this.cluster;
    const others = [...nodes.values()].slice(1);
    const rules = others.map((from) =>
      this.#wire.add("drop", { from, raft: ({ kind }) => kind === "vote" }),
    );
    this.cluster.bootAll();
    this.until("a leader", () => this.cluster.leader()?.running?.driver.leader !== undefined);
    for (const rule of rules) rule.discard();
    this.eventually("a healthy cluster", () => missingForLiveness(this.cluster) === undefined);
    for (const namespace of workloadNamespaces) {
      const { name } = namespace;
      // Unevictable items delay cold starts, which would hide the other rules that do.
      const { eviction: _, ...config } = configOf(namespace);
      this.admin(this.node(1), `namespace ${name}`, (admin, options, done) => {
        admin.createNamespace({ name, config }, options, done);
      });
    }
    const { regions } = this.cluster.knobs;
    if (regions !== undefined) this.changeSettings(regions.settings);
    // A new leader starts no failovers for this long.
    this.runFor(this.fullLeaseMs * 1.02);
    const isHealthy = () => missingForLiveness(this.cluster) === undefined;
    this.eventually("good health", isHealthy, regions === undefined ? limitMs : regionsHealMsMax);
    this.note("the script begins");
  }

  /** A node by its number, from 1. */
  node(number: number): SimNode {
    return required(`n${number}`, [...this.cluster.nodes.values()][number - 1]);
  }

  running(node: SimNode): RunningNode {
    return required(`a process of ${node.id}`, node.running);
  }

  /** The leader of the control plane. */
  leader(): SimNode {
    return required("a leader", this.cluster.leader());
  }

  /** A shard's record in the newest control state. */
  shard(id: number): Shard {
    return required(`shard ${id}`, this.cluster.control.newest.shards[id]);
  }

  shardWhere(matches: (shard: Shard) => boolean): Shard {
    return required("such a shard", this.cluster.control.newest.shards.find(matches));
  }

  /** A shard whose primary is not the Raft leader. */
  shardOffLeader(): Shard {
    const { id } = this.leader();
    return this.shardWhere((shard) => shard.primary !== undefined && shard.primary.node !== id);
  }

  /** The node that the newest map names as a shard's primary. */
  primary(shard: number): SimNode {
    return required(`a primary of shard ${shard}`, this.cluster.primaryOf(shard));
  }

  others(...except: readonly SimNode[]): SimNode[] {
    return [...this.cluster.nodes.values()].filter((node) => !except.includes(node));
  }

  /** Whether a node would serve a shard as primary now. */
  serves(node: SimNode, shard: number): boolean {
    const { running } = node;
    return (
      running?.process.observe(() => running.driver.shard(shard as never)?.mayServe()) ?? false
    );
  }

  /** A key in a shard; always the same for the same prefix. */
  keyIn(shard: number, prefix = "key"): string {
    const { slots } = this.shard(shard);
    for (let i = 0; ; i++) {
      const key = `${prefix}-${i}`;
      const slot = slotOf(utf8(key));
      if (slots.lo <= slot && slot <= slots.hi) return key;
    }
  }

  /** A value that was never written before. */
  value(): string {
    return `v:${++this.#values}`;
  }

  runFor(milliseconds: number): void {
    const end = this.now + milliseconds;
    while (this.#step(end));
  }

  /** Runs event by event until the condition holds; if it never does, the run is inconclusive. */
  until(what: string, holds: () => boolean, withinMs = limitMs): void {
    if (!this.#runUntil(holds, withinMs)) throw new NotReached(`timed out waiting for: ${what}`);
  }

  /** Runs event by event until the condition holds, as the protocol promises (I22). */
  eventually(what: string, holds: () => boolean, withinMs = limitMs): void {
    if (this.#runUntil(holds, withinMs)) return;
    const missing = missingForLiveness(this.cluster) ?? "nothing else";
    throw new Violation("I22", `timed out waiting for: ${what}; missing: ${missing}`);
  }

  /** Asserts a protocol guarantee. */
  demand(holds: boolean, invariant: InvariantName, message: string): void {
    demand(holds, invariant, () => message);
  }

  /** Checks a precondition of the script; if it does not hold, the run is inconclusive. */
  assume(holds: boolean, what: string): void {
    if (!holds) throw new NotReached(`precondition failed: ${what}`);
  }

  /** Writes a line into the trace. */
  note(text: string): void {
    this.cluster.trace.event(this.now, text);
  }

  /** Begins a client's operation and does not wait for it. */
  begin({ at, ...spec }: OperationSpec): PendingOperation {
    const { scheduler, listener, history, nodes, random, facts } = this.cluster;
    const intent: Intent = {
      namespace: "strict",
      insync: isInsync(spec.namespace ?? "strict"),
      linearizable: true,
      tags: [],
      identified: true,
      fromVersion: 0,
      concern: undefined,
      ...spec,
    };
    this.#clients++;
    const client = new SimClient({
      id: this.#clients,
      scheduler,
      random: random.fork(),
      listener,
      network: this.cluster.network,
      nodes: at?.map(({ id }) => id) ?? [...nodes.keys()],
      history,
      facts,
      workload: { next: () => intent, ended: () => undefined },
      thinkMsMax: 0,
      routes: false,
    });
    client.perform(intent, () => undefined);
    const operation = required("an operation", history.operations.at(-1));
    return {
      operation,
      get done() {
        return !client.busy;
      },
    };
  }

  /** Runs a client's operation to its end, whatever the result. */
  perform(spec: OperationSpec): Operation {
    const pending = this.begin(spec);
    this.eventually("the end of an operation", () => pending.done);
    return pending.operation;
  }

  /** Writes a value and asserts that it succeeds. */
  set(key: string, spec: Partial<OperationSpec> = {}): string {
    const value = this.value();
    const { ending, error } = this.perform({ key, action: { f: "set", value }, ...spec });
    this.demand(ending === "ok", "I22", `the set of ${key} ended ${ending} ${error}`);
    return value;
  }

  /** Reads a key's value and asserts that it succeeds. */
  get(key: string, spec: Partial<OperationSpec> = {}): string | undefined {
    const { ending, error, answer } = this.perform({ key, action: { f: "get" }, ...spec });
    this.demand(ending === "ok", "I22", `the get of ${key} ended ${ending} ${error}`);
    return answer?.value;
  }

  /** Runs an admin request at a node, and returns whether it succeeded. */
  admin(node: SimNode, what: string, invoke: AdminCall): boolean {
    let ok: boolean | undefined;
    const { process, clock, admin } = this.running(node);
    process.run("client", () => {
      const deadline = instant(clock.now() + 5000);
      invoke(admin, { requestId: "", basisIndex: 0, deadline }, (changed) => {
        ok = changed.ok;
      });
    });
    this.eventually(`a response to ${what}`, () => ok !== undefined);
    return ok === true;
  }

  /** Changes settings of the cluster as an operator does. */
  changeSettings(change: Partial<SettingsChange>): void {
    this.until("version 2", () => this.cluster.control.newest.clusterVersion >= 2);
    const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    const command = { kind: "change-settings", change: { ...unchanged, ...change } } as const;
    const isDone = this.admin(this.leader(), "a change of settings", (admin, options, done) => {
      admin.change(command, options, done);
    });
    this.assume(isDone, "the settings can be changed");
  }

  /** The nodes of a region. */
  region(name: string): SimNode[] {
    return this.cluster.nodesIn(name);
  }

  /** Asks a node to hand a shard over and does not wait for it. */
  handOver(shard: number, to: SimNode, at = this.leader()): void {
    const { process, clock, admin } = this.running(at);
    process.run("client", () => {
      const options = { requestId: "", basisIndex: 0, deadline: instant(clock.now() + 5000) };
      const request = { shard, to: to.id, reason: "the script asks" };
      admin.failoverShard(request, options, () => undefined);
    });
  }

  /** Requests a move of the primary's replica to a node, and does not wait for it. */
  move(shard: number, to: SimNode): void {
    this.runOnLeader(({ resharding }, options) => {
      const request = { shard, from: "", to: to.id, reason: "the script asks" };
      resharding.moveShard(request, options, () => undefined);
    });
  }

  /** Drains a node, and does not wait for it. */
  drain(node: SimNode): void {
    this.runOnLeader(({ resharding }, options) => {
      const request = { node: node.id, reason: "the script asks" };
      resharding.drainNode(request, options, () => undefined);
    });
  }

  /** Ends a node's drain or removes the node permanently, and does not wait for it. */
  setNodeState(node: SimNode, state: "ACTIVE" | "GONE"): void {
    this.runOnLeader(({ admin }, options) => {
      const record = this.cluster.control.newest.nodes.get(node.id);
      if (record === undefined) return;
      const spec = { node: memberOf(record), state, resting: false, reason: "the script asks" };
      admin.change({ kind: "set-node-state", ...spec }, options, () => undefined);
    });
  }

  /** Requests a split of a shard, and does not wait for it. */
  split(shard: number, at?: number): void {
    this.runOnLeader(({ resharding }, options) => {
      const request = { shard, at, reason: "the script asks" };
      resharding.splitShard(request, options, () => undefined);
    });
  }

  /** Requests a merge of two shards, and does not wait for it. */
  merge(shard: number, other: number): void {
    this.runOnLeader(({ resharding }, options) => {
      resharding.mergeShards({ shard, other, reason: "the script asks" }, options, () => undefined);
    });
  }

  /** Cancels an operation, and does not wait for it. */
  cancel(id: number): void {
    this.runOnLeader(({ resharding }, options) => {
      resharding.cancel({ id, reason: "the script gives it up" }, options, () => undefined);
    });
  }

  /** Cancels the shard's move, and does not wait for it. */
  cancelMove(shard: number): void {
    const move = movesByShard(this.cluster.control.newest.inProgress).get(shard as never);
    this.cancel(required(`a move of shard ${shard}`, move).id);
  }

  /** Drops messages from now on; "strip" keeps the other messages of a replication frame. */
  drop(match: Match, how: "drop" | "strip" = "drop"): Rule {
    this.#recordMessageFault("drop-messages", match);
    return this.#wire.add(how, match);
  }

  /** Holds messages from now on until they are released. */
  hold(match: Match): Rule {
    this.#recordMessageFault("delay-messages", match);
    return this.#wire.add("hold", match);
  }

  /** Counts messages from now on. */
  watch(match: Match): Rule {
    return this.#wire.add("watch", match);
  }

  /** Cuts nodes off from others in both directions. */
  cut(some: readonly SimNode[], others: readonly SimNode[], mode: CutMode = "drop"): void {
    for (const a of some) for (const b of others) this.#cutBothWays(a, b, mode);
    const sides = [some, others].map((side) => side.map(({ id }) => id).join());
    this.#recordFault("partition", sides.join(" | "), () =>
      some.some((a) => others.some((b) => this.cluster.network.isCut(a.id, b.id))),
    );
  }

  /** Restores the links between two groups of nodes. */
  reconnect(some: readonly SimNode[], others: readonly SimNode[]): void {
    const { network } = this.cluster;
    for (const a of some) {
      for (const b of others) {
        network.reconnect(a.id, b.id);
        network.reconnect(b.id, a.id);
      }
    }
  }

  /** Pauses a node's process between two tasks. */
  pause(node: SimNode): void {
    const { process } = this.running(node);
    process.pause();
    this.#paused.push(process);
    this.#pausedMs -= this.now;
    this.note(`${node.id} stands still`);
    this.#recordFault("pause", node.id, () => this.#paused.includes(process));
  }

  resume(node: SimNode): void {
    const { process } = this.running(node);
    const at = this.#paused.indexOf(process);
    if (at < 0) return;
    this.#paused.splice(at, 1);
    this.#pausedMs += this.now;
    this.note(`${node.id} goes on`);
    process.resume();
  }

  /** Ends a process at once as in a power failure: unsynced data is lost. */
  kill(node: SimNode): void {
    node.kill("lost");
    this.note(`${node.id} is killed`);
    this.#recordFault("kill", node.id, () => node.running === undefined);
  }

  /** Heals everything, asserts that the cluster becomes healthy (I22), and runs all checks. */
  finish(): void {
    const { cluster } = this;
    this.note("heal");
    this.#heal();
    const limitMs = cluster.knobs.regions === undefined ? healMsMax : regionsHealMsMax;
    this.eventually("a healthy cluster", () => this.isHealthy(), limitMs);
    for (const { id } of cluster.control.newest.shards) this.set(this.keyIn(id, "fresh"));
    this.eventually("a quiet cluster", () => this.isHealthy(), limitMs);
    cluster.checkAtEnd();
    checkHistory(cluster.history, workloadNamespaces, {
      coldStarts: (namespace, key) => cluster.coldStartsOf(slotOf(utf8(key)), namespace),
      clockSlackMs: this.#pausedMs,
    });
    cluster.checkNearHits();
    checkVerifiesAsEqual(cluster);
  }

  /** Whether the cluster is healthy and quiet, as it must be without faults. */
  isHealthy(): boolean {
    return missingForLiveness(this.cluster) === undefined;
  }

  /** Updates the recording, if there is one. Code that runs events itself must call this. */
  sampleIfDue(): void {
    if (this.#recording === undefined || this.now < this.#sampleAt) return;
    this.#sampleAt = this.now + sampleMs;
    this.#recording.sample(this.cluster);
  }

  /** The results of the run. */
  report(failure: SeedReport["failure"]): SeedReport {
    const { cluster } = this;
    const { trace, nodes } = cluster;
    this.#recording?.sample(cluster);
    const logs = [...nodes.values()].flatMap((node) =>
      node.logger.lines().map(({ at, text }) => `${at.toFixed(3).padStart(10)} ${node.id} ${text}`),
    );
    const events = [...trace.last(), ...logs];
    return {
      seed: this.#seed,
      failure,
      traceHash: trace.hash,
      virtualMs: cluster.now,
      steps: cluster.scheduler.steps,
      operations: cluster.history.operations.length,
      faults: this.#faults,
      coverage: coverageOf(cluster),
      overlaps: cluster.overlaps.counts,
      availability: availabilityOf(cluster, []),
      lastEvents:
        failure === undefined
          ? []
          : events.sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b)),
    };
  }

  #recordFault(name: string, whom: string, isActive: () => boolean): void {
    this.#faults[name] = (this.#faults[name] ?? 0) + 1;
    this.#recording?.faultWhile(name, whom, this.now, isActive);
  }

  #recordMessageFault(name: string, match: Match): void {
    const link = `${match.from?.id ?? "any"} → ${match.to?.id ?? "any"}`;
    this.#recordFault(name, link, () => this.#wire.has(match));
  }

  /** Starts an admin request at the leader, and does not wait for it. */
  runOnLeader(invoke: (running: RunningNode, options: AdminChangeOptions) => void): void {
    const running = this.running(this.leader());
    running.process.run("client", () => {
      const deadline = instant(running.clock.now() + 5000);
      invoke(running, { requestId: "", basisIndex: 0, deadline });
    });
  }

  #heal(): void {
    const { cluster } = this;
    this.#wire.clear();
    for (const process of this.#paused.splice(0)) {
      this.#pausedMs += this.now;
      process.resume();
    }
    for (const node of cluster.nodes.values()) {
      node.restore();
      cluster.listener.setCut(node.id, false);
    }
    cluster.network.heal();
    cluster.bootAll();
  }

  #cutBothWays(a: SimNode, b: SimNode, mode: CutMode): void {
    this.cluster.network.cut(a.id, b.id, mode);
    this.cluster.network.cut(b.id, a.id, mode);
  }

  #runUntil(holds: () => boolean, withinMs: number): boolean {
    const end = this.now + withinMs;
    while (!holds()) {
      if (!this.#step(end)) return holds();
    }
    return true;
  }

  /** Runs one event and, every virtual second, the checks of the whole cluster. */
  #step(limit: number): boolean {
    const ran = this.cluster.scheduler.runNext(limit);
    if (this.now >= this.#clusterCheckAt) {
      this.#clusterCheckAt = this.now + 1000;
      this.cluster.checkCluster();
    }
    this.sampleIfDue();
    return ran;
  }
}

type PrintOption = { readonly print?: ((line: string) => void) | undefined };

type AdminCall = (
  admin: AdminService,
  options: Parameters<AdminService["createNamespace"]>[1],
  done: Parameters<AdminService["createNamespace"]>[2],
) => void;

function required<T>(what: string, value: T | undefined): T {
  if (value === undefined) throw new NotReached(`there is no ${what}`);
  return value;
}
