// Scenarios for the limit on database loads (PROTOCOL §C5): a cold cache, crashing processes, a
// slow or unresponsive database, and the loss of the whole cache.

import type { NamespaceRecord } from "../../../../src/core/control/state/control-state.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import { type LoadCallResult, SimCaller } from "../../../world/sim/sim-caller.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { handTo } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { merge } from "../resharding/merges.js";

const namespace = "behind";

/** Creates the namespace and waits until every node has its permits. */
function open(stage: Stage, config: Readonly<Record<string, string>>): void {
  const { cluster } = stage;
  const request = { name: namespace, config: { max_bytes: "16mb", ...config } };
  stage.admin(stage.leader(), "the namespace", (admin, options, done) => {
    admin.createNamespace(request, options, done);
  });
  stage.eventually("permits", () => totalPermits(stage) === budgetOf(stage));
  cluster.origin.budget = budgetOf(stage);
}

function budgetOf({ cluster }: Stage): number {
  const record: NamespaceRecord | undefined = cluster.control.newest.namespaces.get(namespace);
  return record?.config.originConcurrency ?? 0;
}

/** The permits that the nodes have. */
function totalPermits(stage: Stage): number {
  return stage.others().reduce((permits, node) => permits + heldBy(node), 0);
}

function heldBy({ running }: SimNode): number {
  return running?.driver.origin(namespace)?.report.held ?? 0;
}

function runningAt({ running }: SimNode): number {
  return running?.driver.origin(namespace)?.running ?? 0;
}

/** Concurrent callers and their outcomes. */
class Callers {
  readonly #stage: Stage;
  readonly callers: readonly SimCaller[];
  readonly ends: Record<LoadCallResult, number> = {
    cached: 0,
    loaded: 0,
    absent: 0,
    failed: 0,
    busy: 0,
  };
  open = 0;

  constructor(stage: Stage, count: number) {
    this.#stage = stage;
    const { scheduler, random, listener, nodes, origin } = stage.cluster;
    this.callers = Array.from({ length: count }, () => {
      return new SimCaller({
        scheduler,
        random: random.fork(),
        listener,
        nodes,
        origin,
        namespace,
      });
    });
  }

  /** Starts one call per caller, spread over `keys` distinct keys. */
  start(keys: number, prefix: string, timeoutMs = 5000): void {
    for (const [at, caller] of this.callers.entries()) {
      this.open++;
      caller.getOrLoad(`${prefix}-${at % keys}`, timeoutMs, (end) => {
        this.open--;
        this.ends[end]++;
      });
    }
  }

  /** Waits for all calls to finish, and returns their outcome counts. */
  finish(): Readonly<Record<LoadCallResult, number>> {
    this.#stage.eventually("the end of all calls", () => this.open === 0);
    const ends = { ...this.ends };
    for (const end of Object.keys(ends) as LoadCallResult[]) this.ends[end] = 0;
    return ends;
  }
}

function requireWithin(stage: Stage, max: number): void {
  const { origin } = stage.cluster;
  stage.demand(origin.peak <= max, "I27", `${origin.peak} loads at once, not ${max} at most`);
}

const coldStart: Directed = {
  name: "origin-cold-start",
  rule: "PROTOCOL §C5 a load needs a permit, and callers wait for one until their deadline",
  script(stage) {
    open(stage, { origin_concurrency: "6" });
    const { origin } = stage.cluster;
    origin.loadMs = 20;
    const callers = new Callers(stage, 400);
    callers.start(200, "cold");
    const { busy, failed } = callers.finish();
    stage.demand(busy + failed === 0, "load", `${busy} callers got no slot, and ${failed} failed`);
    stage.demand(origin.loads === 200, "load", `${origin.loads} loads of 200 keys`);
    requireWithin(stage, budgetOf(stage));
  },
};

const fewerThanNodes: Directed = {
  name: "origin-fewer-permits-than-nodes",
  rule: "PROTOCOL §C5 nodes take turns if there are fewer permits than nodes that want one",
  script(stage) {
    open(stage, { origin_concurrency: "1" });
    stage.cluster.origin.loadMs = 10;
    const callers = new Callers(stage, 60);
    // More than one turn's work at each node.
    for (const round of [1, 2, 3, 4, 5]) callers.start(60, `turns-${round}`, 9000);
    const { busy, failed } = callers.finish();
    stage.demand(busy + failed === 0, "load", `${busy} callers got no slot, and ${failed} failed`);
    requireWithin(stage, 1);
  },
};

type Change = (stage: Stage) => void;

/** Does the same to every shard, and waits until each has a new epoch. */
function changeAll(stage: Stage, begin: (shard: Shard) => void): void {
  const { shards } = stage.cluster.control.newest;
  for (const shard of shards) begin(shard);
  stage.until("new epochs", () => shards.every(({ id, epoch }) => stage.shard(id).epoch > epoch));
}

/** Loads run while shards change. Their permits must be released soon after they finish. */
function loadsDuring(name: string, ...changes: readonly Change[]): Directed {
  return {
    name: `origin-loads-during-${name}`,
    rule: "PROTOCOL §C5 a permit is released when its load ends, whichever node learns of it",
    script(stage) {
      open(stage, { origin_concurrency: "30", origin_timeout: "20s" });
      // Only with two primaries does a merge take loads away from the node that has their permits.
      const [other] = stage.others(stage.primary(0));
      if (other !== undefined && stage.primary(1) !== other) handTo(stage, 1, other);
      const { origin } = stage.cluster;
      origin.loadMs = 4000;
      const callers = new Callers(stage, 12);
      callers.start(12, "slow", 20_000);
      stage.eventually("all loads", () => origin.running === 12);
      for (const change of changes) {
        change(stage);
        stage.runFor(200);
      }
      stage.assume(origin.running === 12, "the loads outlast the changes");
      callers.finish();
      stage.runFor(500);
      const taken = stage.others().reduce((loads, node) => loads + runningAt(node), 0);
      stage.demand(taken === 0, "load", `${taken} permits are still taken`);
    },
  };
}

/** Each shard moves to the next node, so two handovers reach a third node. */
const handOver: Change = (stage) => {
  const nodes = stage.others();
  changeAll(stage, ({ id }) => {
    const to = nodes[(nodes.indexOf(stage.primary(id)) + 1) % nodes.length];
    if (to !== undefined) stage.handOver(id, to);
  });
};

const split: Change = (stage) => changeAll(stage, ({ id }) => stage.split(id));

const killed: Directed = {
  name: "origin-node-killed",
  rule: "PROTOCOL §C5 the loads of a dead node's clients count, up to the budget once more",
  script(stage) {
    open(stage, { origin_concurrency: "4", origin_timeout: "12s" });
    const { origin } = stage.cluster;
    origin.loadMs = 10_000;
    const callers = new Callers(stage, 60);
    callers.start(60, "slow", 30_000);
    stage.runFor(500);
    for (let kills = 0; kills < 3; kills++) {
      // Repeatedly lose the node with the most loads, faster than those loads finish.
      const [node] = stage.others().toSorted((a, b) => heldBy(b) - heldBy(a));
      if (node === undefined) throw new Error("unreachable: there are nodes");
      stage.kill(node);
      stage.runFor(1800);
      node.boot();
      stage.eventually("all shards", () => {
        const { shards } = stage.cluster.control.newest;
        return shards.every(({ id }) => stage.others().some((one) => stage.serves(one, id)));
      });
    }
    stage.runFor(2000);
    stage.demand(origin.peak > 4, "load", "lost permits were not replaced at once");
    origin.loadMs = 20;
    callers.finish();
  },
};

const slow: Directed = {
  name: "origin-ten-times-slower",
  rule: "PROTOCOL §C5 a slow origin gets no more loads than before, and all is normal soon after",
  script(stage) {
    open(stage, { origin_concurrency: "6", origin_adaptive: "true" });
    const { origin } = stage.cluster;
    const callers = new Callers(stage, 100);
    origin.loadMs = 20;
    callers.start(100, "usual");
    callers.finish();
    origin.loadMs = 200;
    callers.start(100, "slow");
    const { failed } = callers.finish();
    stage.demand(failed === 0, "load", `${failed} loads failed`);
    requireWithin(stage, budgetOf(stage));
    origin.loadMs = 20;
    backToNormal(stage, callers);
  },
};

const silent: Directed = {
  name: "origin-never-answers",
  rule: "PROTOCOL §C5 failed keys and their origin back off, and no failure is cached",
  script(stage) {
    open(stage, { origin_concurrency: "6", origin_timeout: "500ms", ttl_grace: "1m" });
    const { origin } = stage.cluster;
    origin.loadMs = Number.POSITIVE_INFINITY;
    const callers = new Callers(stage, 100);
    callers.start(100, "silent", 4000);
    const { absent, cached, loaded } = callers.finish();
    stage.demand(absent + cached + loaded === 0, "load", "a failed load returned a result");
    requireWithin(stage, budgetOf(stage));
    // Without backoff there would be six loads every half second.
    stage.demand(origin.loads < 40, "load", `an unresponsive origin got ${origin.loads} loads`);
    origin.loadMs = 20;
    backToNormal(stage, callers);
  },
};

/** Within ten seconds every caller is served in a second. */
function backToNormal(stage: Stage, callers: Callers): void {
  const since = stage.now;
  for (let round = 0; ; round++) {
    callers.start(20, `after-${round}`, 1000);
    const { busy, failed } = callers.finish();
    if (busy + failed === 0) return;
    const elapsedMs = stage.now - since;
    stage.demand(
      elapsedMs < 10_000,
      "I22",
      `${busy + failed} calls fail ${elapsedMs} ms afterwards`,
    );
  }
}

const cacheLost: Directed = {
  name: "origin-whole-cache-lost",
  rule: "PROTOCOL §C5 clients that lost the cache load at the pace that the budget allows",
  script(stage) {
    open(stage, { origin_rate: "300" });
    const { origin } = stage.cluster;
    const callers = new Callers(stage, 1000);
    callers.start(1000, "warm", 15_000);
    callers.finish();
    // Now each of them has loaded, and knows its share of the budget.
    callers.start(1000, "warmer", 15_000);
    callers.finish();
    for (const node of stage.others()) stage.kill(node);
    origin.reset();
    callers.start(1000, "lost", 10_000);
    stage.runFor(5000);
    const perSecond = origin.loads / 5;
    stage.demand(perSecond < 400, "load", `${perSecond} loads a second instead of 300`);
    stage.demand(perSecond > 100, "load", `only ${perSecond} loads a second of 300`);
    callers.finish();
  },
};

export const originBudgetScenarios: readonly Directed[] = [
  coldStart,
  fewerThanNodes,
  loadsDuring("hand-over", handOver),
  loadsDuring("two-hand-overs", handOver, handOver),
  loadsDuring("split", split),
  loadsDuring("hand-over-and-split", handOver, split),
  loadsDuring("merge", merge),
  killed,
  slow,
  silent,
  cacheLost,
];
