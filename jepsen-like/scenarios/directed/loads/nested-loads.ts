// Scenarios for derived values (PROTOCOL §C4, I56). An invalidation reaches a page's shard before
// that of its product, and in between a loader rebuilds the page from the old product.

import { settingsForLease } from "../../../../src/model/settings.js";
import type {
  Invalidation,
  InvalidationResult,
} from "../../../../src/service/invalidation/invalidation.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  handTo,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import { NotReached, type Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";
import { beginInvalidation } from "../invalidation/fan-outs.js";
import { keyOf, namespace, SkipStage } from "../invalidation/skip-stage.js";
import { boundedLoads } from "./bounded-loads.js";
import { fillRequest, lease, loadRequest } from "./load-leases.js";

const tag = "product";
const invalidation = { namespace, tags: [tag], wholeNamespace: false, waitsForFailover: true };
/** Longer than a new primary's pause, and than the delay of a notice. */
const settleMs = 800;

class Shop {
  readonly pages: SkipStage;
  /** The product's primary, which gets the invalidation late. */
  readonly late: SimNode;
  readonly coordinator: SimNode;
  readonly #stage: Stage;
  #held: Rule | undefined;
  #results: InvalidationResult[] = [];
  #startedAt = 0;
  #productNamespace = namespace;

  /** @param roles the page's primary, the product's, and the coordinator */
  constructor(stage: Stage, roles = [stage.leader(), ...stage.others(stage.leader())]) {
    const [early, late, coordinator] = roles;
    if (!early || !late || !coordinator) throw new NotReached("there are no three nodes");
    this.#stage = stage;
    this.late = late;
    this.coordinator = coordinator;
    this.pages = new SkipStage(stage);
    for (const [shard, node] of [late, early, early].entries()) handTo(stage, shard, node);
    stage.runFor(settleMs);
  }

  /** Stores the product, and starts an invalidation that does not reach it yet. */
  begin(timeoutMs = 15_000, more: Partial<Invalidation> = {}): Rule {
    const stage = this.#stage;
    this.#productNamespace = more.namespaces?.at(-1) ?? namespace;
    const fields = { namespace: this.#productNamespace, tags: [tag] };
    call(stage, this.late, setRequest(stage.keyIn(0), "old", fields));
    this.#held = stage.hold({ from: this.coordinator, to: this.late, kind: "call" });
    this.#startedAt = stage.running(this.coordinator).clock.peek();
    this.#results = beginInvalidation(stage, this.coordinator, timeoutMs, {
      ...invalidation,
      ...more,
    });
    stage.runFor(25);
    return this.#held;
  }

  /** Waits until the invalidation has taken this long by the coordinator's clock. */
  runUntilAge(ms: number): void {
    const { clock } = this.#stage.running(this.coordinator);
    this.#stage.runFor(clock.toTrueDuration(Math.max(0, this.#startedAt + ms - clock.peek())));
  }

  /** Gives the page to a node that knows nothing of the invalidation. */
  movePage(): void {
    handTo(this.#stage, this.pages.shard, this.late);
  }

  /** Returns a function that fills the page, and returns the status. */
  beginLoad(name = "page"): () => string {
    const item = { namespace, key: keyOf(name) };
    const stamp = lease(this.#stage, this.pages.primary, item);
    const fill = { ...fillRequest(item, stamp), tags: ["layout", tag, "menu"], derived: true };
    return () => statusText(call(this.#stage, this.pages.primary, fill));
  }

  beginOldLoad(): () => string {
    const stage = this.#stage;
    const fill = this.beginLoad();
    const read = getRequest(stage.keyIn(0), "linearizable", this.#productNamespace);
    stage.assume(statusText(call(stage, this.late, read)) === "HIT", "the old product is read");
    return fill;
  }

  acknowledge(): void {
    this.#held?.release();
    this.#stage.eventually("a receipt", () => this.#results.length > 0);
    const [result] = this.#results;
    this.#stage.demand(result?.ok === true && result.receipt.complete, "I22", "no acknowledgement");
  }

  /** Builds the page from the old product, and then lets the invalidation finish. */
  race(afterFill?: () => void): void {
    this.beginOldLoad()();
    afterFill?.();
    this.acknowledge();
    this.demandNoOldPage();
  }

  demandNoOldPage(): void {
    const read = getRequest(keyOf("page"), "linearizable", namespace);
    const status = statusText(call(this.#stage, this.pages.primary, read));
    this.#stage.demand(status === "MISS", "I56", `the page with the old product is a ${status}`);
  }

  demandStored(when: string, fill = this.beginLoad(when)): void {
    this.#stage.demand(fill() === "STORED", "I22", `a derived value is not stored ${when}`);
  }
}

function scenario(
  name: string,
  rule: string,
  script: (shop: Shop, stage: Stage) => void,
): Directed {
  return {
    name: `nested-${name}`,
    rule: `PROTOCOL §C4 ${rule}`,
    script: (stage) => script(new Shop(stage), stage),
  };
}

/** Each gives the page a new epoch during the round. */
const epochChanges: Record<string, (shop: Shop, stage: Stage) => void> = {
  handover: () => undefined,
  failover({ pages: { shard, primary } }, stage) {
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
  },
  split({ pages }, stage) {
    stage.split(pages.shard);
    stage.eventually("a split", () => stage.cluster.control.newest.shards.length === 4);
  },
  merge(_, stage) {
    stage.merge(1, 2);
    stage.eventually("a merge", () => stage.cluster.control.newest.shards.length === 2);
  },
};

const driftPct = 30;
const drifting = {
  clockSpreadPct: driftPct,
  settings: { ...settingsForLease(1000), copies: 3, driftPct },
};

/** The nodes, from the fastest clock to the slowest. */
function byClockRate(stage: Stage): SimNode[] {
  const tickOf = (node: SimNode): number => stage.running(node).clock.toTrueDuration(1);
  return stage.others().sort((a, b) => tickOf(a) - tickOf(b));
}

export const nestedLoadScenarios: readonly Directed[] = [
  boundedLoads,
  scenario("open-round", "an open round rejects derived fills with any of its tags", (shop) => {
    shop.pages.store(tag);
    shop.begin(2000, { tags: ["other", tag], soft: true });
    shop.race();
  }),
  scenario("skipped-part", "a skipped part opens its round", (shop) => {
    shop.pages.buildFilter();
    shop.begin();
    shop.race();
  }),
  scenario("retried-part", "a retried part opens its round", (shop, stage) => {
    const { pages, coordinator } = shop;
    pages.store(tag);
    const lost = stage.hold({ from: coordinator, to: pages.primary, kind: "call" });
    shop.begin();
    lost.discard();
    stage.runFor(1500);
    pages.demandGone(tag);
    shop.race();
  }),
  scenario("closed-round", "a closed round rejects the loads that began before", (shop, stage) => {
    shop.begin();
    const fill = shop.beginOldLoad();
    shop.acknowledge();
    stage.runFor(settleMs);
    shop.demandStored("after the round");
    fill();
    shop.demandNoOldPage();
  }),
  scenario("namespaces", "a round closes after its last namespace", (shop, stage) => {
    shop.begin(5000, { namespaces: [namespace, "absent", "tagged"] }).flush(1);
    stage.runFor(settleMs);
    shop.race();
  }),
  scenario("new-primary", "a new primary rejects derived loads at first", (shop, stage) => {
    shop.begin();
    shop.movePage();
    shop.race();
    stage.runFor(settleMs);
    shop.demandStored("after the pause");
  }),
  ...Object.entries(epochChanges).map(([name, change]) =>
    scenario(`slow-${name}`, `a slow round is repeated after a ${name}`, (shop, stage) => {
      shop.begin();
      change(shop, stage);
      stage.runFor(100);
      shop.movePage();
      stage.runFor(settleMs);
      shop.race();
    }),
  ),
  scenario("old-map", "only a confirmed map proves that no epoch has changed", (shop, stage) => {
    const held = shop.begin();
    const entries = stage.hold({ to: shop.coordinator, kind: "raft" });
    shop.movePage();
    stage.runFor(550);
    shop.race(() => {
      held.release();
      stage.runFor(1100);
      entries.release();
    });
  }),
  scenario("suspended", "an expired round is never acknowledged", (shop, stage) => {
    shop.begin(200);
    stage.assume(shop.coordinator.sleep(), "the coordinator is suspended");
    stage.runFor(250);
    shop.race(() => shop.coordinator.wake());
  }),
  {
    name: "nested-drifting-expiry",
    rule: "PROTOCOL §C4 a round stays open until its deadline on the slowest clock",
    knobs: drifting,
    script(stage) {
      const shop = new Shop(stage, byClockRate(stage));
      shop.begin(900);
      shop.runUntilAge(780);
      shop.race();
    },
  },
  {
    name: "nested-drifting-pause",
    rule: "PROTOCOL §C4 a round is fast only if it is shorter than the pause on the fastest clock",
    knobs: drifting,
    script(stage) {
      const nodes = byClockRate(stage);
      const shop = new Shop(stage, [...nodes.slice(0, 2).reverse(), ...nodes.slice(2)]);
      shop.begin();
      shop.movePage();
      shop.runUntilAge(430);
      shop.race();
    },
  },
  scenario("waiters", "waiters do not load in vain, nor wait without a bound", (shop, stage) => {
    const queueBehindLoad = (name: string, waitMs: number): (() => number) => {
      const fill = shop.beginLoad(name);
      const request = loadRequest({ namespace, key: keyOf(name) }, { waitMs });
      const wait = () => send(stage, shop.pages.primary, { kind: "data", request, epoch: 0 });
      const waiters = Array.from({ length: 5 }, wait);
      stage.runFor(5);
      fill();
      return () => waiters.filter(({ response }) => statusText(response) === "MISS").length;
    };
    shop.begin();
    const [loads, urgentLoads] = [queueBehindLoad("a", 2000), queueBehindLoad("b", 300)];
    stage.runFor(300);
    stage.demand(loads() === 0, "load", "a waiter loads a value that cannot be stored");
    stage.demand(urgentLoads() === 1, "I22", "a waiter is held until its timeout");
    shop.acknowledge();
    stage.runFor(400);
    stage.demand(loads() === 1, "I22", `${loads()} waiters load after the round`);
  }),
  scenario("expired-input", "a primary tells expiry from invalidation", ({ pages }, stage) => {
    const demandVerdict = (name: string, isOnlyExpired: boolean): void => {
      const item = { namespace, key: keyOf(name) };
      const read = call(
        stage,
        pages.primary,
        loadRequest(item, { lease: "none", acceptStale: true }),
      );
      stage.assume(statusText(read) === "STALE", `${name} is stale`);
      const ttlMs = read.kind === "reply" && read.reply.kind === "get" && read.reply.ttlMs;
      const guarantee = isOnlyExpired ? "I22" : "I56";
      stage.demand((ttlMs === 0) === isOnlyExpired, guarantee, `${name} has the TTL ${ttlMs}`);
    };
    const expiring = { ttl: 1, graceMs: 600_000 };
    for (const name of ["expired", "invalidated"]) pages.store(name, expiring);
    pages.store("untagged", { ...expiring, tags: [] });
    pages.invalidate("invalidated", { soft: true });
    stage.runFor(50);
    demandVerdict("expired", true);
    demandVerdict("invalidated", false);
    stage.merge(1, 2);
    stage.eventually("a merge", () => stage.cluster.control.newest.shards.length === 2);
    pages.store("newer", expiring);
    stage.runFor(50);
    demandVerdict("invalidated", false);
    demandVerdict("untagged", true);
    demandVerdict("newer", true);
  }),
  scenario("progress", "derived values are stored once their own rounds end", (shop, stage) => {
    const invalidate = (name: string): void =>
      void shop.pages.invalidate(name, {}, shop.coordinator);
    invalidate(tag);
    invalidate("other");
    const fill = shop.beginLoad();
    for (let round = 0; round < 20; round++) invalidate("other");
    shop.demandStored("while other tags are invalidated", fill);
    invalidate(tag);
    stage.runFor(10);
    shop.demandStored("directly after an invalidation");
    shop.begin(500);
    stage.kill(shop.coordinator);
    stage.runFor(settleMs);
    shop.demandStored("after the coordinator has crashed");
  }),
];
