// Starts, stops and counts all clients of a test run: those of the workload, and extra ones with
// which faults send requests at critical moments.

import type { Random } from "../../src/base/random.js";
import { after } from "../../src/base/time.js";
import type { NodeId } from "../../src/model/ids.js";
import { type Intent, SimClient } from "../world/sim/sim-client.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import { SimLoader } from "../world/sim/sim-loader.js";
import { SimNear } from "../world/sim/sim-near.js";
import { SimOperator } from "../world/sim/sim-operator.js";
import { SimWatcher } from "../world/sim/sim-watcher.js";
import { OperatorWorkload } from "./operators.js";
import type { MixedWorkload } from "./workload.js";

/** The purpose of a fault's call; see {@link Load.call}. */
export type CallPurpose = "behind-pause" | "probe";

export type LoadOptions = {
  readonly cluster: SimCluster;
  readonly workload: MixedWorkload;
  readonly clients: number;
  /** The id of the first client (default 1). Clients with equal ids share deduplication state. */
  readonly firstClient?: number;
  /** Longest pause between two operations of a client, in true milliseconds. */
  readonly thinkMsMax: number;
  readonly operators: number;
  /** Clients that follow the stream of topology changes. */
  readonly watchers: number;
  readonly nearCaches: number;
  readonly loaders: number;
};

/** Callers for faults; their ids begin above those of all clients. */
const callers = 6;
const firstCaller = 100;
const firstNearCaller = 200;
/** The fraction of a near cache's reads that also cause an invalidation with `wait: all`. */
const nearInvalidationShare = 0.02;
/** Longest pause between two commands of an operator, in true milliseconds. */
const operatorThinkMsMax = 1500;
/** How long a change of policies may take, in milliseconds. */
const flipMs = 2000;

/** The load of one run. */
export class Load {
  readonly workload: MixedWorkload;
  readonly #cluster: SimCluster;
  readonly #random: Random;
  readonly #clients: SimClient[] = [];
  readonly #callers: SimClient[] = [];
  readonly #operators: SimOperator[] = [];
  readonly #watchers: SimWatcher[] = [];
  readonly #nearCaches: SimNear[] = [];
  readonly #loaders: SimLoader[] = [];
  #stopped = false;

  constructor(options: LoadOptions) {
    const { cluster, workload, clients, thinkMsMax, operators, watchers } = options;
    const { nearCaches, loaders, firstClient = 1 } = options;
    this.workload = workload;
    this.#cluster = cluster;
    this.#random = cluster.random.fork();
    const client = (id: number): SimClient => {
      const { scheduler, listener, history, nodes, facts } = cluster;
      const random = this.#random.fork();
      return new SimClient({
        id,
        scheduler,
        random,
        listener,
        network: cluster.network,
        nodes: [...nodes.keys()],
        history,
        workload,
        thinkMsMax,
        routes: random.chance(0.5),
        facts,
      });
    };
    for (let at = 0; at < clients; at++) this.#clients.push(client(firstClient + at));
    for (let id = 0; id < callers; id++) this.#callers.push(client(firstCaller + id));
    this.#addOperators(operators);
    this.#addWatchers(watchers);
    for (let id = 1; id <= nearCaches; id++) this.#nearCaches.push(this.#nearCache(id, client));
    for (let id = 1; id <= loaders; id++) this.#loaders.push(this.#loader(id, thinkMsMax));
  }

  start(): void {
    for (const one of [...this.#clients, ...this.#operators, ...this.#watchers]) one.start();
    for (const one of [...this.#nearCaches, ...this.#loaders]) one.start();
  }

  /** Clients finish their current operation and begin no more. */
  stop(): void {
    this.#stopped = true;
    for (const one of [...this.#clients, ...this.#operators]) one.stop();
    for (const one of [...this.#nearCaches, ...this.#loaders]) one.stop();
  }

  /** Describes the clients that still wait for a response; undefined if there are none. */
  busy(): string | undefined {
    const all = [...this.#clients, ...this.#callers, ...this.#operators, ...this.#loaders];
    const busy = all.filter((one) => one.busy).length;
    return busy === 0 ? undefined : `${busy} clients and operators wait`;
  }

  /** Names a watcher that does not have the newest map, if any. */
  behind(): string | undefined {
    const newest = this.#cluster.control.newest.mapVersion;
    const late = this.#watchers.find(({ mapVersion }) => mapVersion !== newest);
    return late && `a watcher is at map ${late.mapVersion} of ${newest}`;
  }

  /** Calls a node on behalf of a fault, unless all callers are busy. */
  call(node: NodeId, purpose: CallPurpose): void {
    const caller = this.#callers.find(({ busy }) => !busy);
    if (caller === undefined || this.#stopped) return;
    const { facts, nodes } = this.#cluster;
    const wasPaused = nodes.get(node)?.running?.process.paused === true;
    const intent =
      purpose === "probe" ? this.workload.probe(this.#random) : this.workload.next(this.#random);
    caller.perform(
      intent,
      (operation) => {
        this.workload.ended(operation);
        if (operation.ending !== "ok") return;
        if (purpose === "probe") facts.probeReplies++;
        else if (wasPaused && operation.attempts === 1) facts.callsBehindPause++;
      },
      node,
    );
  }

  /** Makes every client continue with its oldest map; returns how many had a newer one. */
  regressMaps(): number {
    return this.#clients.filter((client) => client.regressMap()).length;
  }

  /** Runs operations in order, several at a time; calls `done` when all have ended. */
  performAll(intents: readonly Intent[], done: () => void): void {
    const queue = [...intents];
    let open = this.#callers.length;
    const next = (caller: SimClient): void => {
      const intent = queue.pop();
      if (intent !== undefined) caller.perform(intent, () => next(caller));
      else if (--open === 0) done();
    };
    for (const caller of this.#callers) next(caller);
  }

  #addOperators(count: number): void {
    const { scheduler, listener, nodes, adminHistory: history, knobs } = this.#cluster;
    const commands = new OperatorWorkload(knobs.shards);
    for (let id = 1; id <= count; id++) {
      const operator = new SimOperator({
        id,
        scheduler,
        random: this.#random.fork(),
        listener,
        nodes,
        history,
        next: (random) => commands.next(random),
        ended: (operation) => commands.ended(operation),
        thinkMsMax: operatorThinkMsMax,
      });
      this.#operators.push(operator);
    }
  }

  #addWatchers(count: number): void {
    const { scheduler, listener, nodes, mapStreams: streams } = this.#cluster;
    for (let id = 1; id <= count; id++) {
      const random = this.#random.fork();
      this.#watchers.push(new SimWatcher({ id, scheduler, random, listener, nodes, streams }));
    }
  }

  /** A client with a near cache; sometimes it invalidates and waits for all the others. */
  #nearCache(id: number, client: (id: number) => SimClient): SimNear {
    const { scheduler, listener, nodes, facts, nearHits: hits, knobs } = this.#cluster;
    const random = this.#random.fork();
    const side = random.pick([-1, 0, 1]);
    const invalidator = client(firstNearCaller + id);
    return new SimNear({
      id,
      scheduler,
      random,
      listener,
      nodes,
      facts,
      hits,
      clockRate: 1 + (side * Math.min(knobs.clockSpreadPct, 1)) / 100,
      next: (drawn) => {
        if (!invalidator.busy && drawn.chance(nearInvalidationShare)) {
          invalidator.perform(this.workload.invalidationEverywhere(drawn), () => undefined);
        }
        return this.workload.nearKey(drawn);
      },
    });
  }

  #loader(id: number, thinkMsMax: number): SimLoader {
    const { scheduler, listener, facts, loadHistory: history, origin } = this.#cluster;
    const random = this.#random.fork();
    const nodes = [...this.#cluster.nodes.keys()];
    const parts = { scheduler, random, listener, nodes, history, facts, origin };
    return new SimLoader({ id, thinkMsMax, ...parts });
  }

  /** Changes the policies of one of the workload's namespaces, through any node. */
  flipPolicy(random: Random): void {
    const running = random.pick([...this.#cluster.nodes.values()]).running;
    if (running === undefined) return;
    const change = { ...this.workload.policy(random), expectVersion: 0 };
    running.process.run("client", () => {
      const deadline = after(running.clock.now(), flipMs);
      const options = { requestId: "", basisIndex: 0, deadline, acceptLoss: true };
      running.admin.setNamespace(change, options, () => undefined);
    });
  }
}
