// Scenarios for the records that edit a large string instead of replacing it (PROTOCOL §16).

import { scanEnd } from "../../../../src/model/shard-store.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { Directed } from "../directed.js";
import { StandbyStage, standbyKnobs } from "../failover/standby-stage.js";
import {
  awaitOldLeases,
  depose,
  handTo,
  isInSync,
  pickRoles,
  rejoin,
  send,
} from "../fixture/parts.js";
import { nearClient, neverCached, warm } from "../invalidation/near-caches.js";
import { pair } from "../links/link-stage.js";
import {
  awaitHealthy,
  crashAll,
  createDurable,
  jobs,
  knobsWith,
  read,
  requireOutcome,
  retry,
} from "../persistence/durable-parts.js";
import { run, step } from "./steps.js";

/** Simulated nodes store a string of this length in several pieces. */
const large = "x".repeat(1000);

const rewound: Directed = {
  name: "patch-rewound",
  rule: "§16 a replica that rolls back a patch refetches the string, and applies later patches",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const [undone, continued] = [stage.keyIn(shard, "undone"), stage.keyIn(shard, "continued")];
    for (const key of [undone, continued]) run(stage, primary, `SET ${key} ${large}`);
    awaitOldLeases(stage);
    const next = depose(stage, cast, () => {
      for (const key of [undone, continued]) {
        const request = step(`SETRANGE ${key} 0 lost; APPEND ${key} lost`);
        send(stage, primary, { kind: "data", request, epoch: 0 }, 300);
      }
    });
    run(stage, next, `APPEND ${continued} new`);
    rejoin(stage, cast, next);
    stage.cluster.checkCluster();
    const actual = [undone, continued].map((key) => run(stage, next, `GET ${key}`)).join();
    const text = `the strings are ${actual.replaceAll(/x+/g, "x")}`;
    stage.demand(actual === `${large},${large}new`, "I29", text);
  },
};

const duringScan: Directed = {
  name: "patch-during-catch-up",
  rule: "§16 a replica gets a string once, with the patches before and after its part of the scan",
  knobs: { shards: 1 },
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    const keys = Array.from({ length: 150 }, (_, at) => `string${at}`);
    for (const key of keys) run(stage, primary, `SET ${key} ${large}`);
    stage.kill(backup);
    stage.until("its removal", () => !isInSync(stage, shard, backup));
    // Slow acknowledgements make the scan last as long as that of a larger shard.
    stage.cluster.network.degrade(backup.id, primary.id, { delayMs: 60, dropChance: 0 });
    const chunks = stage.watch({ replication: (one) => one.kind === "chunk" && one.to < scanEnd });
    backup.boot();
    stage.eventually("the scan", () => chunks.seen > 0);
    for (const key of keys) {
      send(stage, primary, { kind: "data", request: step(`APPEND ${key} new`), epoch: 0 });
    }
    stage.runFor(10);
    stage.assume(!isInSync(stage, shard, backup), "the scan outlasts the patches");
    awaitHealthy(stage);
    handTo(stage, shard, backup);
    const wrong = keys.filter((key) => run(stage, backup, `GET ${key}`) !== `${large}new`);
    stage.demand(wrong.length === 0, "I10", `${wrong.length} strings are wrong`);
  },
};

const journaled: Directed = {
  name: "patch-in-journal",
  rule: "§21 acknowledged patches survive the crash of all nodes, also right after a recovery",
  knobs: knobsWith(2),
  script(stage) {
    createDurable(stage);
    let expected = large;
    retry(stage, redisRequest(jobs, [`SET log ${large}`]));
    for (let round = 0; round < 3; round++) {
      for (let line = 0; line < 5; line++) {
        // Unlike APPEND, this may be repeated.
        const text = `${round}.${line}`.padEnd(100, "-");
        retry(stage, redisRequest(jobs, [`SETRANGE log ${expected.length} ${text}`]));
        expected += text;
      }
      requireOutcome(stage, crashAll(stage), "exact");
      const actual = read(stage, "log");
      stage.demand(actual === expected, "I44", `${actual?.length} of ${expected.length} bytes`);
    }
  },
};

const noted: Directed = {
  name: "standby-drops-patched",
  rule: "§6.10 a promoted standby drops a string whose patch it has missed",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const append = (name: string) => on.run(step(`APPEND ${on.key(name)} new`));
    for (const name of ["early", "missed"]) on.set(name, large);
    append("early");
    on.stall();
    append("missed");
    on.crash();
    on.requireKept("early", "strict", `${large}new`);
    on.requireDropped("missed");
  },
};

const nearCached: Directed = {
  name: "patch-invalidates-near-cache",
  rule: "§16 a patch invalidates its key in near caches",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const old = stage.value().padEnd(large.length, "x");
    stage.begin({ key, action: { f: "set", value: old }, at: [primary] });
    awaitOldLeases(stage);
    const near = nearClient(stage);
    warm(stage, near, ["strict", key, old]);
    // The checkers know only whole values, so the patch keeps this one.
    run(stage, primary, `SETRANGE ${key} ${old.length - 1} x`);
    stage.runFor(200);
    neverCached(stage, near, ["strict", key, old]);
    near.stop();
  },
};

const linked: Directed = {
  name: "patch-crosses-link",
  rule: "§20 with link=writes, a patch invalidates its key in the other region",
  knobs: { ...knobsWith(2), isWatched: false },
  script(stage) {
    const { links, source, target } = pair(stage, {}, { link: "writes" });
    // A long key makes the item large.
    links.changed(source, large, { by: "set" });
    stage.runFor(2000);
    links.cache(target, large);
    links.changed(source, large, { by: "patch" });
    links.finish({ allowsGaps: false });
  },
};

export const patchScenarios: readonly Directed[] = [
  rewound,
  duringScan,
  journaled,
  noted,
  nearCached,
  linked,
];
