// One fault test against real processes: starts the cluster, runs clients under a series of faults
// (nemeses), and ends with final reads. Each fault is undone, and the cluster recovers, before the
// next.

import { setTimeout as delay } from "node:timers/promises";
import { Random } from "../../../src/base/random.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import { History } from "../../../src/drill/history/history.js";
import type { FaultEvent } from "../../../src/drill/history/run-events.js";
import { addCounts } from "../../../src/drill/report/verdict.js";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import type { CutOff } from "../../invariants/cut-off.js";
import { ClusterWatch } from "../../world/live/cluster-watch.js";
import { type ClientWorld, LiveClient, type Routing } from "../../world/live/live-client.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import { RacingOperators } from "../../world/live/racing-operators.js";
import { SdkClient } from "../../world/live/sdk-client.js";
import type { Intent } from "../../world/sim/sim-client.js";
import { configOf, MixedWorkload, workloadNamespaces } from "../workload.js";
import type { Episode } from "./availability.js";
import { boot, createWhenItFits, heal } from "./healing.js";
import { HarnessFailure, type LiveOptions } from "./live-report.js";
import { type LiveScenario, type NemesisName, nemeses } from "./live-scenarios.js";
import { hashTagIn, Linearizable, OneOf, RotatingKeys, ShardProbe } from "./live-workloads.js";
import { type Installed, type Probes, type RegisterContext, shuffled } from "./nemesis.js";
import { checkVerifiesAsEqual, verifyDuring } from "./verification.js";

/** Milliseconds for which clients keep their keys, and the number of keys in each namespace. */
const generationMs = 4000;
const keysPerNamespace = 3;
const clientCount = 6;
/** The request interval and attempt timeout of each shard's probe client, in milliseconds. */
const probePaceMs = 120;
const probeAttemptMs = [250, 350] as const;
const attemptMs = [200, 1700] as const;
/** The suite's own clients have separate identities. */
const probeIds = 1000;
const directIds = 5000;
const directClients = 3;
/** Direct probes must see every rejection, so each operation is a single request. */
const directMs = 300;
/** Milliseconds until the first nemesis, in which every shard serves a request. */
const warmUpMs = 1000;
/** Milliseconds of quiet between two nemeses. */
const calmMs = [300, 900] as const;
const readersAtOnce = 8;
const readerIds = 2000;
const sessionIds = 3000;
/** SDK clients, and the distance between their first identities. */
const sessionClients = 2;
const sessionIdsApart = 100;
/** Milliseconds within which any key of a healthy cluster can be read. */
const readMsMax = 30_000;
/** Kinds of namespaces in which nothing expires or is evicted. */
const persistentKinds = /^(?:register|counter|set|tagged)$/;

/** A key that was written. */
type WrittenKey = { readonly namespace: string; readonly key: string };

export class LiveRun {
  readonly history = new History();
  readonly episodes: Episode[] = [];
  readonly cutOffs: CutOff[] = [];
  readonly faults: Record<string, number> = {};
  readonly changes: Record<string, number> = {};
  readonly skipped: Record<string, number> = {};
  readonly indeterminate: Record<string, number> = {};
  readonly events: FaultEvent[] = [];
  readonly counts: Record<string, number> = {};
  readonly watch: ClusterWatch;
  shards: readonly ShardView[] = [];
  readonly #cluster: LiveCluster;
  readonly #scenario: LiveScenario;
  readonly #options: LiveOptions;
  readonly #random: Random;
  readonly #startedAt = performance.now();
  readonly #clients: LiveClient[] = [];
  /** Clients besides the steady ones: of probes, and for the final reads. */
  readonly #temporary = new Set<LiveClient>();
  readonly #sessions: SdkClient[] = [];
  readonly #operators: RacingOperators | undefined;
  readonly #probedTags = new Set<string>();
  #aborted = false;
  readonly #workload: MixedWorkload;
  #values = 0;
  #directIds = directIds;

  constructor(cluster: LiveCluster, scenario: LiveScenario, options: LiveOptions) {
    this.#cluster = cluster;
    this.#scenario = scenario;
    this.#options = options;
    this.#random = new Random(options.seed);
    this.watch = new ClusterWatch(cluster.operator, () => this.now());
    if (scenario.nemeses.some((name) => name.startsWith("flip-policies"))) {
      this.#operators = new RacingOperators(cluster, this.#random.fork(), () => this.now());
    }
    const weights = workloadNamespaces.map(({ name }) =>
      scenario.namespaces.includes(name) ? 1 : 0,
    );
    this.#workload = new MixedWorkload({ keys: keysPerNamespace, weights });
  }

  /** Milliseconds since the run began. */
  now(): number {
    return performance.now() - this.#startedAt;
  }

  /** @throws {Violation} when the cluster does not heal */
  async run(): Promise<void> {
    await this.#boot();
    this.#startClients();
    await this.#followMap();
    this.#log(`${this.#cluster.nodes.size} nodes serve ${this.shards.length} shards`);
    this.watch.start(this.shards);
    this.#operators?.start();
    await this.#startSessions();
    const faults = this.#nemeses();
    if (this.#options.seed % 2 === 0)
      this.counts["shardsVerified"] = await verifyDuring(this.#cluster, faults);
    await faults;
    if (this.episodes.length === 0) throw new HarnessFailure("no nemesis was ever installed");
    await Promise.all([...this.#clients, ...this.#sessions].map((client) => client.stop()));
    await this.#checkOperators();
    await this.#finalReads();
    await this.#heal("the end");
    if (!(await this.watch.stop())) throw new HarnessFailure("no node tells its history");
    await this.#compareStates();
    await checkVerifiesAsEqual(this.#cluster);
  }

  /** Ends all clients, even if the run was interrupted. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#aborted = true;
    const clients = [...this.#clients, ...this.#temporary];
    const all = [...clients, ...this.#sessions];
    await Promise.allSettled([
      this.watch.stop(),
      this.#operators?.stop(),
      ...all.map((client) => client.stop()),
    ]);
    for (const client of clients) client[Symbol.dispose]();
    await Promise.allSettled(this.#sessions.map((client) => client[Symbol.asyncDispose]()));
  }

  async #boot(): Promise<void> {
    const cluster = this.#cluster;
    await boot(cluster);
    for (const namespace of workloadNamespaces) {
      const config = configOf(namespace, this.#scenario.namespaceBytes);
      await createWhenItFits(cluster, namespace.name, config);
    }
  }

  #startClients(): void {
    const generation = (): number => Math.floor(this.now() / generationMs);
    const workload = new RotatingKeys(this.#workload, generation);
    const routings: readonly Routing[] = ["any", "map", "old-map"];
    for (let id = 1; id <= clientCount; id++) {
      const routing = routings[id % routings.length] ?? "any";
      const client = new LiveClient({
        world: this.#world(),
        id,
        random: this.#random.fork(),
        workload,
        routing,
        thinkMsMax: this.#random.pick([20, 60, 120]),
        attemptMs,
      });
      this.#clients.push(client);
    }
    for (const client of this.#clients) client.start();
  }

  /** Reads the shard map, and starts a probe for each shard that has none. */
  async #followMap(): Promise<void> {
    const shards = await this.#cluster.operator.shards();
    if (shards === undefined) throw new HarnessFailure("no node reports the shards");
    this.shards = shards;
    for (const shard of shards) {
      // One half of a split shard, and a merged one, keep the hash tag of a predecessor.
      const tag = hashTagIn(shard.slots);
      if (this.#probedTags.has(tag)) continue;
      this.#probedTags.add(tag);
      const client = new LiveClient({
        world: this.#world(),
        id: probeIds + this.#probedTags.size,
        random: this.#random.fork(),
        workload: this.#probeOf(shard),
        routing: "map",
        thinkMsMax: probePaceMs,
        attemptMs: probeAttemptMs,
      });
      this.#clients.push(client);
      client.start();
    }
  }

  async #startSessions(): Promise<void> {
    const mixed = new Linearizable(this.#workload, this.#scenario.namespaces, keysPerNamespace);
    if (mixed.isEmpty) return;
    const generation = (): number => Math.floor(this.now() / generationMs);
    for (let at = 0; at < sessionClients; at++) {
      const client = new SdkClient({
        world: this.#world(),
        id: sessionIds + at * sessionIdsApart,
        random: this.#random.fork(),
        workload: new RotatingKeys(mixed, generation),
      });
      this.#sessions.push(client);
      await client.start();
    }
  }

  #world(nodes: ReadonlyMap<string, string> = this.#cluster.clientAddresses()): ClientWorld {
    const { history, counts } = this;
    return { history, counts, now: () => this.now(), addresses: nodes };
  }

  #probeOf(shard: ShardView): ShardProbe {
    const generation = (): number => Math.floor(this.now() / generationMs);
    return new ShardProbe(shard, generation, () => `p:${++this.#values}`);
  }

  /** Starts clients that contact only one node. */
  #probe(node: string, shards: readonly number[]): Probes {
    const address = this.#cluster.clientAddresses().get(node) ?? "";
    const probed = this.shards.filter(({ id }) => shards.includes(Number(id)));
    const workload = new OneOf(probed.map((shard) => this.#probeOf(shard)));
    const clients = Array.from({ length: directClients }, () => {
      const id = ++this.#directIds;
      const random = this.#random.fork();
      const world = this.#world(new Map([[node, address]]));
      const common = { world, id, random, workload, attemptMs: probeAttemptMs };
      return new LiveClient({ ...common, routing: "any", thinkMsMax: 40, operationMs: directMs });
    });
    const ids = clients.map((_, at) => this.#directIds - at);
    for (const client of clients) {
      this.#temporary.add(client);
      client.start();
    }
    return {
      ids,
      stop: async () => {
        await Promise.all(clients.map((client) => client.stop()));
      },
    };
  }

  async #nemeses(): Promise<void> {
    const endsAt = this.now() + this.#options.seconds * 1000;
    const { nemeses: all, defining } = this.#scenario;
    const others = all.filter((name) => !defining.includes(name));
    let left: NemesisName[] = [];
    await delay(warmUpMs);
    const needsTurn = (turn: number): boolean =>
      turn < all.length && (this.#options.completesRound === true || this.episodes.length === 0);
    for (let turn = 0; (this.now() < endsAt || needsTurn(turn)) && !this.#aborted; turn++) {
      if (left.length === 0)
        left = [others, defining].flatMap((some) => shuffled(this.#random, some));
      const name = left.pop();
      if (name !== undefined) await this.#nemesis(name);
      const [shortest, longest] = calmMs;
      await delay(this.#random.between(shortest, longest));
    }
  }

  async #nemesis(name: NemesisName): Promise<void> {
    const cluster = this.#cluster;
    let from: number | undefined;
    const context: RegisterContext = {
      cluster,
      random: this.#random,
      leaseMs: cluster.options.leaseMs,
      markStart: () => {
        from = this.now();
      },
      probe: (node, shards) => this.#probe(node, shards),
      workload: this.#workload,
    };
    const [led, before] = await Promise.all([cluster.primaries(), cluster.operator.status()]);
    const leaseBefore = await cluster.operator.leaseMs();
    const outcome = await nemeses[name](context);
    if (outcome.kind !== "installed") {
      const row = `${name}: ${outcome.why}`;
      this[outcome.kind][row] = (this[outcome.kind][row] ?? 0) + 1;
      this.#log(`${outcome.kind} ${row}`);
      await this.#heal(name);
      await this.#followMap();
      return;
    }
    const installedAt = this.now();
    from ??= installedAt;
    const fault: FaultEvent = { kind: "fault", name, whom: outcome.whom, at: from, until: null };
    this.events.push(fault);
    await delay(outcome.lastsMs);
    // Queries are slow while a node is unresponsive, and must not prolong a pause.
    const after = outcome.cutOff?.fromLeaderOnly ? await cluster.operator.status() : before;
    const undoneAt = this.now();
    await outcome.undo();
    fault.until = undoneAt;
    await this.#heal(name);
    this.faults[name] = (this.faults[name] ?? 0) + 1;
    const hit = new Map(outcome.victims.flatMap((victim) => led.get(victim) ?? []).map(idAndEpoch));
    const wholeAt = this.now();
    const shardsBefore = this.shards.length;
    await this.#followMap();
    const shardCount = Math.min(shardsBefore, this.shards.length);
    this.episodes.push({ name, whom: outcome.whom, from, undoneAt, wholeAt, hit, shardCount });
    if (outcome.change !== undefined) addCounts(this.changes, { [outcome.change]: 1 });
    this.#log(
      `${name} ${outcome.whom}: ${Math.round(undoneAt - from)} ms, ` +
        `whole after another ${Math.round(wholeAt - undoneAt)} ms`,
    );
    const sameLeader = before?.leader === after?.leader && before?.term === after?.term;
    const leases = [cluster.options.leaseMs, leaseBefore, await cluster.operator.leaseMs()];
    const leaseMs = Math.max(...leases.map((lease) => lease ?? 0));
    this.#recordPartition(outcome, { installedAt, undoneAt, leaseMs, sameLeader, led });
  }

  #recordPartition(
    { cutOff }: Installed,
    seen: {
      readonly installedAt: number;
      readonly undoneAt: number;
      readonly leaseMs: number;
      readonly sameLeader: boolean;
      readonly led: ReadonlyMap<string, readonly ShardView[]>;
    },
  ): void {
    if (cutOff === undefined) return;
    // A new leader that the node can reach may grant it leases again.
    if (cutOff.fromLeaderOnly && !seen.sameLeader) return;
    this.cutOffs.push({
      node: cutOff.node,
      shards: new Map((seen.led.get(cutOff.node) ?? []).map(idAndEpoch)),
      from: seen.installedAt,
      to: seen.undoneAt,
      leaseMs: seen.leaseMs,
      probes: cutOff.probes ?? [],
    });
  }

  #heal(after: string): Promise<void> {
    return heal(this.#cluster, after, (line) => this.#log(line));
  }

  async #checkOperators(): Promise<void> {
    if (this.#operators === undefined) return;
    await this.#operators.stop();
    const { operations } = this.#operators.history;
    this.changes["policy change done"] = operations.filter(
      ({ replies }) => replies.length > 0,
    ).length;
    this.counts["policyReads"] = operations.filter(({ isConfirmed }) => isConfirmed).length;
    await this.#operators.check();
  }

  /** Reads every key that was ever written and cannot have expired or been evicted. */
  async #finalReads(): Promise<void> {
    const random = this.#random.fork();
    const pending = this.#keysWritten();
    const common = { world: this.#world(), random, workload: this.#workload, thinkMsMax: 0 };
    const readers = Array.from({ length: readersAtOnce }, (_, at) => {
      const id = readerIds + at;
      const timeouts = { attemptMs: [2000, 3000], operationMs: readMsMax } as const;
      return new LiveClient({ ...common, ...timeouts, id, routing: "map" });
    });
    const read = async (client: LiveClient): Promise<void> => {
      for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
        const { ending, error, key } = await client.perform(readOf(next));
        demand(ending === "ok", "I22", () => `${key} of a whole cluster cannot be read: ${error}`);
      }
    };
    for (const reader of readers) this.#temporary.add(reader);
    await Promise.all(readers.map(read));
  }

  #keysWritten(): WrittenKey[] {
    const persistent = new Set(
      workloadNamespaces.filter(({ kind }) => persistentKinds.test(kind)).map(({ name }) => name),
    );
    const lastWrites = new Map<string, WrittenKey>();
    for (const { namespace, key, action } of this.history.operations) {
      if (key === "" || action.f === "get" || !persistent.has(namespace)) continue;
      lastWrites.set(`${namespace}/${key}`, { namespace, key });
    }
    return [...lastWrites.values()];
  }

  /** I4: nodes that have applied the same entries have the same state. */
  async #compareStates(): Promise<void> {
    const hashes = new Map<number, { readonly node: string; readonly stateHash: string }>();
    for (let round = 0; round < 3; round++) {
      for (const node of this.#cluster.nodes.keys()) {
        const { appliedIndex, stateHash } = await this.#cluster.operator.raftOf(node);
        const earlier = hashes.get(appliedIndex);
        if (earlier === undefined) hashes.set(appliedIndex, { node, stateHash });
        else if (earlier.node !== node) this.counts["statesCompared"] = this.#compared + 1;
        demand(earlier === undefined || earlier.stateHash === stateHash, "I4", () => {
          return `${node} and ${earlier?.node} differ at index ${appliedIndex}`;
        });
      }
    }
  }

  get #compared(): number {
    return this.counts["statesCompared"] ?? 0;
  }

  #log(line: string): void {
    this.#options.log(`${(this.now() / 1000).toFixed(1).padStart(7)} ${line}`);
  }
}

function readOf({ namespace, key }: WrittenKey): Intent {
  return {
    namespace,
    key,
    action: { f: "get" },
    insync: true,
    linearizable: true,
    tags: [],
    identified: false,
    fromVersion: 0,
    concern: undefined,
  };
}

function idAndEpoch({ id, epoch }: ShardView): [number, number] {
  return [Number(id), Number(epoch)];
}
