// Scenarios for what a standby's notes contain, and what its promotion keeps and drops (PROTOCOL
// §6.10). The checkers of I59 and I60 also examine every item of each promoted standby.

import { utf8 } from "../../../../src/base/bytes.js";
import { coordinationStep } from "../../../../src/model/coordination/coordinate.js";
import type { DataRequest, SetRequest } from "../../../../src/model/data-request.js";
import { gapTag } from "../../../../src/model/links.js";
import { noSequence } from "../../../../src/model/sequence.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  identityOf,
  isInSync,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { nearClient, warm } from "../invalidation/near-caches.js";
import { StandbyStage, standbyKnobs } from "./standby-stage.js";

const loose = { namespace: "loose" };

const takesOver: Directed = {
  name: "standby-takes-over",
  rule: "§6.10 a promoted standby drops what has changed, and serves the rest",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    for (const name of ["same", "early", "deleted"]) on.set(name);
    on.set("overwritten", "old", loose);
    on.set("tagged", "old", { tags: ["red"] });
    on.run(redisRequest("loose", [`HSET ${on.key("hash")} a 1 b 2`]));
    on.stall(() => on.delete("early"));
    on.set("overwritten", "new", loose);
    on.run(redisRequest("loose", [`HDEL ${on.key("hash")} a`]));
    const { slots } = on.record;
    on.run({ kind: "invalidate", namespace: "strict", slots, tags: ["red"], wait: "IN_SYNC" });
    on.delete("deleted");
    const crashedAt = stage.now;
    on.crash();
    on.requireKept("same");
    stage.demand(stage.now - crashedAt < 2 * stage.fullLeaseMs, "I22", "the promotion is late");
    for (const name of ["early", "deleted", "tagged"]) on.requireDropped(name);
    for (const name of ["overwritten", "hash"]) on.requireDropped(name, "loose");
    stage.runFor(200);
    const loss = stage.cluster.control.newest.losses.findLast(({ shard }) => shard === on.shard);
    const { kept, dropped } = loss?.standby?.items ?? {};
    stage.demand(kept === 1 && dropped === 5, "I20", `${kept} kept, ${dropped} dropped`);
  },
};

const evictions: Directed = {
  name: "standby-drops-evicted",
  rule: "§6.10 evictions are noted",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const namespace = "tiny";
    on.createNamespace(namespace, { max_items: "20", eviction: "lru" });
    on.set("evicted", "old", { namespace });
    on.stall();
    for (let at = 0; at < 30; at++) on.set(`other${at}`, "new", { namespace });
    stage.assume(on.get("evicted", namespace) === undefined, "the item is evicted");
    on.delete("any");
    on.crash();
    on.requireDropped("evicted", namespace);
  },
};

const expiry: Directed = {
  name: "standby-drops-expired",
  rule: "§6.10 a standby whose clock stood still adopts the primary's time",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.set("same");
    on.set("expiring", "old", { ttl: 5000 });
    on.stall();
    stage.assume(on.backup.sleep(), "the machine is suspended");
    stage.runFor(5000);
    stage.assume(on.get("expiring") === undefined, "the item has expired");
    on.delete("any");
    stage.kill(on.primary);
    on.backup.wake();
    on.awaitSuccessor();
    on.requireKept("same");
    on.requireDropped("expiring");
  },
};

const caughtUp: Directed = {
  name: "standby-has-caught-up",
  rule: "§6.10 a standby ignores the notes of records that it has",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    on.stall();
    on.set("changed", "new");
    stage.drop({ from: on.primary, to: on.leader, kind: "call" });
    stage.reconnect([on.primary], [on.backup]);
    stage.runFor(800);
    stage.assume(!isInSync(stage, on.shard, on.backup), "the backup has yet to rejoin");
    on.crash();
    on.requireKept("changed", "strict", "new");
  },
};

const deposed: Directed = {
  name: "standby-was-primary",
  rule: "§6.10 a deposed primary stands by, and drops what only it had written",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const others = stage.others(on.primary);
    on.set("same");
    stage.cut([on.primary], others);
    const identity = identityOf("script", 1);
    const write = setRequest(on.key("diverged"), "lost", { ...loose, identity });
    on.run(write);
    on.awaitSuccessor();
    on.delete("any");
    stage.kill(on.backup);
    stage.reconnect([on.primary], others);
    awaitSuccessor(stage, on.shard, on.backup);
    on.requireKept("same");
    on.requireDropped("diverged", "loose");
    on.requireRefused(write);
  },
};

const retries: Directed = {
  name: "standby-refuses-retries",
  rule: "§6.10 a promoted standby refuses the retries of writes that it has missed, and no others",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const writeOf = (name: string, client: string, requestSeq: number): SetRequest =>
      setRequest(on.key(name), "old", { identity: identityOf(client, requestSeq) });
    const [known, missed] = [writeOf("same", "early", 1), writeOf("deleted", "late", 1)];
    // A write-through begins with a delete, whose second run would repeat the database's change.
    const claim: DataRequest = {
      kind: "delete",
      namespace: "strict",
      key: utf8(on.key("row")),
      identity: identityOf("write-through", 1),
      claim: { token: 7, ifVersion: undefined },
    };
    const allMissed = [missed, claim];
    on.run(known);
    on.stall();
    for (const write of allMissed) on.run(write);
    on.delete("deleted");
    on.crash();
    for (const write of allMissed) on.requireRefused(write);
    on.requireDropped("deleted");
    for (const write of [known, writeOf("next", "late", 2)]) {
      const status = statusText(call(stage, on.backup, write));
      stage.demand(status === "STORED", "I60", `a write that was not missed ends ${status}`);
    }
  },
};

/** The primary's log loses records before their notes reach the keeper. */
function gap(name: string, isAtStart: boolean): Directed {
  return {
    name,
    rule: "§6.10 a standby is not promoted across a gap in the notes",
    knobs: standbyKnobs({ logRecordsMax: 20 }),
    script(stage) {
      const on = new StandbyStage(stage);
      const overwrite = (): void => {
        on.set("overwritten", "new", loose);
        on.churn();
      };
      on.set("overwritten", "old", loose);
      on.stall(isAtStart ? overwrite : undefined);
      if (!isAtStart) {
        on.delete("any");
        const batches = stage.drop({ from: on.primary, to: on.keeper, kind: "call" });
        overwrite();
        batches.discard();
      }
      on.delete("any");
      stage.assume(on.record.standby !== undefined, "the standby remains");
      on.crash();
      on.requireDropped("overwritten", "loose");
    },
  };
}

const overflow: Directed = {
  name: "standby-notes-overflow",
  rule: "§6.10 an overflow costs one namespace, and only once the primary stays away",
  knobs: standbyKnobs({ noteBytesMax: 1500, chunkBytes: 200 }),
  script(stage) {
    const on = new StandbyStage(stage);
    for (const name of ["same", "deleted"]) on.set(name);
    on.set("overwritten", "old", loose);
    on.stall();
    on.set("overwritten", "new", loose);
    on.churn();
    on.delete("deleted");
    const { epoch } = on.record;
    stage.kill(on.primary);
    stage.runFor(stage.settings.coldAfterMs);
    stage.demand(on.record.epoch === epoch, "I60", "the primary is not awaited");
    on.awaitSuccessor();
    on.requireKept("same");
    on.requireDropped("deleted");
    on.requireDropped("overwritten", "loose");
  },
};

/** @param write changes the key `value`, which is "new" both before and afterwards */
function inSyncValue(
  name: string,
  write: (on: StandbyStage) => void,
  namespace = "strict",
): Directed {
  return {
    name,
    rule: "§6.10 a pause of the primary loses no in-sync value",
    knobs: standbyKnobs(),
    script(stage) {
      const on = new StandbyStage(stage);
      on.set("value", "new", { namespace });
      on.stall();
      write(on);
      on.churn();
      on.delete("any");
      stage.pause(on.primary);
      stage.runFor(stage.settings.coldAfterMs - stage.fullLeaseMs);
      stage.resume(on.primary);
      on.awaitPrimary("ACTIVE");
      stage.runFor(stage.fullLeaseMs);
      on.requireKept("value", namespace, "new");
    },
  };
}

const sessions: Directed = {
  name: "standby-keeps-sessions",
  rule: "§6.10 after the wait for unevictable items, a standby keeps all but locks and changes",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const recoveryTimeoutMs = 9000;
    stage.changeSettings({ recoveryTimeoutMs });
    const namespace = "state";
    on.createNamespace(namespace, { eviction: "none", write_concern: "insync" });
    on.createNamespace("locks", { eviction: "none", write_concern: "insync", min_in_sync: "2" });
    for (const name of ["session", "ended"]) on.set(name, "old", { namespace });
    const lock = { kind: "lock", owner: "a", want: "take", ttlMs: 60_000, placeMs: 0 } as const;
    on.run(coordinationStep({ namespace: "locks", key: utf8(on.key("lock")) }, lock));
    on.stall();
    on.run({ kind: "delete", namespace, key: utf8(on.key("ended")) });
    const { epoch } = on.record;
    stage.kill(on.primary);
    stage.runFor(recoveryTimeoutMs);
    stage.demand(on.record.epoch === epoch, "I60", "the primary is not awaited");
    on.awaitSuccessor();
    on.requireKept("session", namespace);
    on.requireDropped("ended", namespace);
    on.requireDropped("lock", "locks");
    stage.runFor(200);
    const loss = stage.cluster.control.newest.losses.findLast(({ shard }) => shard === on.shard);
    stage.demand(loss?.standby?.items?.kept === 1, "I59", "more than the session is left");
    stage.demand(on.record.lockWait !== undefined, "I32", "the lost lock may be granted again");
  },
};

/** The queues `busy` and `idle`, each of a job and its list, in two unevictable namespaces. */
function withQueues(stage: Stage): StandbyStage {
  const on = new StandbyStage(stage);
  stage.changeSettings({ recoveryTimeoutMs: 1000 });
  for (const namespace of ["jobs", "mail"]) {
    on.createNamespace(namespace, { eviction: "none" });
    for (const name of ["{busy}job", "{busy}list", "{idle}job", "{idle}list", "session"]) {
      on.set(name, "old", { namespace });
    }
  }
  return on;
}

const queues: Directed = {
  name: "standby-keeps-unchanged-queues",
  rule: "§6.10 keys with a hash tag are dropped only where their slot and namespace have changed",
  knobs: standbyKnobs(),
  script(stage) {
    const on = withQueues(stage);
    on.stall();
    on.set("{busy}list", "new", { namespace: "jobs" });
    on.delete("{idle}list");
    on.crash();
    for (const name of ["{busy}job", "{busy}list"]) on.requireDropped(name, "jobs");
    for (const name of ["{idle}job", "{idle}list", "session"]) on.requireKept(name, "jobs");
    for (const name of ["{busy}job", "{busy}list", "{idle}job"]) on.requireKept(name, "mail");
  },
};

const taggedQueue: Directed = {
  name: "standby-drops-queues-after-a-tag",
  rule: "§6.10 a note without a key touches every slot of its namespace",
  knobs: standbyKnobs(),
  script(stage) {
    const on = withQueues(stage);
    on.set("{busy}list", "old", { namespace: "jobs", tags: ["red"] });
    on.stall();
    const { slots } = on.record;
    on.run({ kind: "invalidate", namespace: "jobs", slots, tags: ["red"], wait: "IN_SYNC" });
    on.crash();
    for (const name of ["{busy}job", "{busy}list"]) on.requireDropped(name, "jobs");
    on.requireKept("session", "jobs");
    on.requireKept("{busy}job", "mail");
  },
};

const queueAfterReturn: Directed = {
  name: "standby-keeps-queues-whole",
  rule: "§6.10 the writes that a returning primary names tear no queue",
  knobs: standbyKnobs(),
  script(stage) {
    const on = withQueues(stage);
    const others = stage.others(on.primary);
    on.stall();
    on.delete("any");
    stage.cut([on.primary], others);
    for (const name of ["{busy}list", "session"]) on.set(name, "lost", { namespace: "jobs" });
    on.awaitSuccessor();
    stage.reconnect([on.primary], others);
    stage.eventually("a caught-up replica", () => isInSync(stage, on.shard, on.primary));
    for (const name of ["{busy}job", "{busy}list"]) on.requireKept(name, "jobs");
    on.requireDropped("session", "jobs");
  },
};

const longWait: Directed = {
  name: "standby-follows-an-outage",
  rule: "§12 the wait for the primary counts against trusted_outage",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    stage.changeSettings({ recoveryTimeoutMs: 6000 });
    on.createNamespace("sessions", { eviction: "none" });
    on.createNamespace("catalog", { trusted_outage: "4s" });
    on.set("same");
    on.set("price", "old", { namespace: "catalog", tags: ["prices"] });
    on.stall();
    on.crash();
    on.requireKept("same");
    on.requireDropped("price", "catalog");
  },
};

const subscribers: Directed = {
  name: "standby-promotion-is-a-gap",
  rule: "§6.10 subscribers and links see a promotion as they see a cold start",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const { facts } = stage.cluster;
    on.createNamespace("linked", { link: "deletes", ttl_max: "1h" });
    const value = stage.set(on.key("same"));
    on.stall();
    const near = nearClient(stage, [on.leader]);
    warm(stage, near, ["strict", on.key("same"), value]);
    const gapsBefore = facts.nearGaps;
    on.crash();
    warm(stage, near, ["strict", on.key("same"), value]);
    near.stop();
    stage.demand(facts.nearGaps > gapsBefore, "I20", "the subscriber is not told of a gap");
    const log = stage.running(on.backup).driver.shard(on.shard)?.store.links.after(noSequence);
    const hasGap = [...(log ?? [])].some(({ names }) => names.tags.includes(gapTag));
    stage.demand(hasGap, "I51", "linked clusters are not told of a gap");
  },
};

const primaryReturns: Directed = {
  name: "standby-outlasts-its-primary",
  rule: "§6.10 a returning primary names its unnoted writes, but flushes nothing",
  knobs: standbyKnobs(),
  script(stage) {
    const on = new StandbyStage(stage);
    const others = stage.others(on.primary);
    on.set("same");
    on.set("overwritten", "old", loose);
    on.stall();
    on.delete("any");
    stage.cut([on.primary], others);
    on.set("overwritten", "lost", loose);
    const { slots } = on.record;
    const flush = { kind: "invalidate", namespace: "strict", slots, tags: [] } as const;
    send(stage, on.primary, { kind: "data", request: { ...flush, wait: "IN_SYNC" }, epoch: 0 });
    on.awaitSuccessor();
    stage.reconnect([on.primary], others);
    stage.eventually("a caught-up replica", () => isInSync(stage, on.shard, on.primary));
    on.requireKept("same");
    on.requireDropped("overwritten", "loose");
  },
};

export const standbyNoteScenarios: readonly Directed[] = [
  takesOver,
  evictions,
  expiry,
  caughtUp,
  deposed,
  retries,
  gap("standby-misses-early-notes", true),
  gap("standby-misses-later-notes", false),
  overflow,
  inSyncValue("standby-lacks-in-sync-set", (on) => on.set("value", "new")),
  inSyncValue("standby-lacks-in-sync-step", (on) => {
    on.run(redisRequest("strict", [`SETRANGE ${on.key("value")} 0 new`]));
  }),
  inSyncValue(
    "standby-lacks-in-sync-touch",
    (on) => {
      const target = { namespace: "loose", key: utf8(on.key("value")) };
      on.run({
        kind: "touch",
        ...target,
        ttl: 900_000,
        writeConcern: "insync",
        identity: undefined,
      });
    },
    "loose",
  ),
  inSyncValue("standby-lacks-in-sync-expire", (on) => {
    on.run(redisRequest("strict", [`EXPIRE ${on.key("value")} 900`]));
  }),
  sessions,
  queues,
  taggedQueue,
  queueAfterReturn,
  longWait,
  subscribers,
  primaryReturns,
];
