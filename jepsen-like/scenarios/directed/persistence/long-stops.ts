// Scenarios for what becomes stale after a long stop of the whole cluster, and for what a node
// keeps after a long absence (PROTOCOL §12).

import { utf8 } from "../../../../src/base/bytes.js";
import { checkpointPart } from "../../../../src/core/replication/sealed-replica.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { previousRelease, thisRelease } from "../../../world/sim/sim-network.js";
import type { Directed } from "../directed.js";
import { call } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { create, has, knobs, put, start, stopAll } from "./partial-checkpoints.js";

const ttl = 3_600_000;
const loaded = { loadStamp: Number.MAX_SAFE_INTEGER };
const write = { writeConcern: undefined, identity: undefined };
const counter = "0";
const keys = ["plain", "tagged", "renewed", counter, "expiring", "loaded", "tagged-load"];
const permanent = keys.slice(0, 4);

function populate(stage: Stage, namespace: string, config: Record<string, string>): void {
  create(stage, namespace, config);
  put(stage, namespace, "plain");
  put(stage, namespace, "tagged", { tags: ["row"] });
  put(stage, namespace, "renewed", { tags: ["row"] });
  put(stage, namespace, "expiring", { ttl });
  put(stage, namespace, "loaded", loaded);
  put(stage, namespace, "tagged-load", { tags: ["row"], ...loaded });
  put(stage, namespace, counter, loaded);
  const increment = { key: utf8(counter), delta: 0, initial: 0, ttl: "none", ...write } as const;
  const counted = call(stage, stage.primary(0), { kind: "increment", namespace, ...increment });
  stage.assume(counted.kind === "reply", "the loaded item is incremented");
}

function demandFresh(stage: Stage, namespace: string, expected: readonly string[]): void {
  const fresh = keys.filter((key) => has(stage, namespace, key));
  stage.demand(`${fresh}` === `${expected}`, "I23", `in ${namespace}, [${fresh}] are fresh`);
}

function stopFor(stage: Stage, ms: number): void {
  stopAll(stage);
  stage.runFor(ms);
  start(stage, stage.others());
}

function demandLosses(stage: Stage, expected: string): void {
  stage.runFor(2000);
  const reported = stage.cluster.control.newest.losses.filter(({ staleIn }) => staleIn);
  const text = reported.map(({ lostCount, staleIn }) => `${lostCount} of ${staleIn}`).join();
  stage.demand(text === expected, "I20", `the loss records have [${text}]`);
}

const automatic: Directed = {
  name: "restart-trusted-outage-auto",
  rule: "§12 by default, an outage makes only copies stale; any other stale item is a loss",
  knobs,
  script(stage) {
    populate(stage, "sessions", { eviction: "none" });
    populate(stage, "rows", { eviction: "none", trusted_outage: "30s" });
    populate(stage, "pages", {});
    stopFor(stage, 61_000);
    demandFresh(stage, "sessions", [...permanent, "expiring"]);
    for (const cache of ["rows", "pages"]) demandFresh(stage, cache, []);
    demandLosses(stage, `${keys.length} of rows`);
  },
};

const volatile: Directed = {
  name: "outage-under-volatile-policy",
  rule: "§12 an outage treats items without a TTL under a volatile policy as with eviction=none",
  knobs,
  script(stage) {
    const namespace = "carts";
    populate(stage, namespace, { eviction: "volatile-lru" });
    stopFor(stage, 61_000);
    demandFresh(stage, namespace, permanent);
    call(stage, stage.primary(0), {
      kind: "touch",
      namespace,
      key: utf8("renewed"),
      ttl,
      ...write,
    });
    demandFresh(stage, namespace, permanent);
    stopFor(stage, 0);
    demandFresh(stage, namespace, permanent);
    demandLosses(stage, "");
  },
};

const upgrade: Directed = {
  name: "outage-during-an-upgrade",
  rule: "§12 the first start after an upgrade spares the same items, also with the former default",
  knobs: { ...knobs, release: previousRelease },
  script(stage) {
    const former = { trusted_outage: "1m" };
    populate(stage, "sessions", { eviction: "none", ...former });
    populate(stage, "carts", { eviction: "volatile-lru", ...former });
    create(stage, "rows", { eviction: "none", ...former });
    put(stage, "rows", "plain");
    put(stage, "rows", "loaded", loaded);
    for (const node of stage.others()) node.release = { ...thisRelease, holdsVersion: true };
    stopFor(stage, 61_000);
    demandFresh(stage, "rows", ["plain"]);
    const isUpgraded = stage.admin(stage.leader(), "the upgrade", (admin, options, done) => {
      const to = thisRelease.versions.newest;
      admin.change({ kind: "raise-version", to, reason: "asked" }, options, done);
    });
    stage.assume(isUpgraded, "the version is raised");
    stage.runFor(3000);
    for (const isMigrated of [false, true]) {
      if (isMigrated) stopFor(stage, 61_000);
      demandFresh(stage, "sessions", [...permanent, "expiring"]);
      demandFresh(stage, "carts", permanent);
    }
    demandLosses(stage, "");
  },
};

const absence: Directed = {
  name: "absent-node-sets-its-replica-aside",
  rule: "§12 a node that returns after its shard's cold start saves the unevictable items",
  knobs: { shards: 1, settings: { ...settingsForLease(1000), copies: 1, recoveryTimeoutMs: 5000 } },
  script(stage) {
    create(stage, "sessions", { eviction: "none" });
    put(stage, "sessions", "session");
    stage.set(stage.keyIn(0, "evictable"));
    const [holder, { coldEpoch }] = [stage.primary(0), stage.shard(0)];
    stage.pause(holder);
    stage.runFor(30_000);
    stage.assume(stage.shard(0).coldEpoch > coldEpoch, "the shard has started cold");
    stage.resume(holder);
    stage.runFor(5000);
    const parts = holder.disk.setAside.flat().map((bytes) => checkpointPart.decode(bytes));
    const saved = parts.flatMap((part) => (part.kind === "items" ? [...part.items] : []));
    stage.demand(saved.length === 1, "I20", `${saved.length} items were set aside`);
  },
};

export const longStops: readonly Directed[] = [automatic, volatile, upgrade, absence];
