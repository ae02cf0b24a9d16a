// Scenarios for multi-region clusters (PROTOCOL §13): which replicas a write waits for, what
// survives the loss of a region, and what happens to data that only a lost region had.

import { utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import type { DataReply, DataRequest } from "../../../../src/model/data-request.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { slotOf } from "../../../../src/model/slot.js";
import { ReadYourWrites } from "../../../../src/service/read-your-writes.js";
import { redisRequest, repliesText } from "../../../world/sim/redis-requests.js";
import type { SimRequest } from "../../../world/sim/sim-listener.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { RegionKnobs } from "../../../world/sim/sim-regions.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  call,
  getRequest,
  isInSync,
  pickRoles,
  recordsOf,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** Two nodes in Europe (the home region), two in America and one in Asia. */
export function threeRegions(
  settings: RegionKnobs["settings"] = {},
  witness = "",
): NonNullable<Directed["knobs"]> {
  return {
    nodes: 5,
    voters: 5,
    shards: 2,
    settings: { ...settingsForLease(1000), copies: 2 },
    regions: {
      of: ["eu", "us", "ap", "eu", "us"],
      witness,
      distanceMs: { "eu us": 40, "ap eu": 75, "ap us": 60 },
      settings: { home: "eu", ...settings },
    },
  };
}

/** The nodes in the home region, and all others. */
function sides(stage: Stage): { home: SimNode[]; abroad: SimNode[] } {
  const home = stage.region("eu");
  return { home, abroad: stage.others(...home) };
}

function isServedRemotely(stage: Stage, shard: number): boolean {
  return sides(stage).abroad.some((node) => stage.serves(node, shard));
}

/** The status of a read that accepts stale values and takes no load lease. */
export function staleReadStatus(stage: Stage, shard: number, key: string): string {
  const node = stage.primary(shard);
  const how = { lease: "none", leaseMs: 0, waitMs: 0, acceptStale: true, near: false } as const;
  return statusText(
    call(stage, node, { kind: "load", namespace: "strict", key: utf8(key), ...how }),
  );
}

const followers: Directed = {
  name: "regions-cut-followers",
  rule: "§13 no acknowledgement waits for a read replica",
  knobs: threeRegions(),
  script(stage) {
    const { home, abroad } = sides(stage);
    const key = stage.keyIn(0);
    stage.set(key);
    stage.cut(home, abroad);
    const started = stage.now;
    stage.perform({ key, action: { f: "delete" }, at: [stage.primary(0)] });
    stage.demand(stage.now - started < 100, "I22", "a delete waits for a region without a replica");
  },
};

const survives: Directed = {
  name: "regions-home-dies",
  rule: "§13 with survive=region an acknowledged write outlives the home region and the leader",
  knobs: threeRegions({ survive: "region" }),
  script(stage) {
    const { home, abroad } = sides(stage);
    const keys = [0, 1].map((shard) => stage.keyIn(shard));
    const values = keys.map((key) => stage.set(key));
    const killedAt = stage.now;
    for (const node of home) stage.kill(node);
    const isServed = () => [0, 1].every((shard) => isServedRemotely(stage, shard));
    stage.eventually("primaries in another region", isServed, 10_000);
    const answers = keys.map((key) => stage.get(key, { at: abroad }));
    stage.demand(`${answers}` === `${values}`, "I10", `${answers} is left of ${values}`);
    // In-sync writes need a replica in a second region again.
    for (const key of keys) stage.set(key, { at: abroad });
    const tookMs = stage.now - killedAt;
    stage.demand(tookMs < 10_000, "I22", `writes are accepted again only after ${tookMs} ms`);
  },
};

const refused: Directed = {
  name: "regions-one-left",
  rule: "§13 with survive=region no in-sync write is applied while one region has all replicas",
  knobs: threeRegions({ survive: "region" }),
  script(stage) {
    const { home, abroad } = sides(stage);
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    // The leader must be in the home region, so that the primary keeps its lease.
    stage.assume(home.includes(stage.leader()), "the leader is at home");
    for (const from of abroad) stage.drop({ from, to: primary, replication: aboutShard(shard) });
    const write = () =>
      statusText(call(stage, primary, setRequest(stage.keyIn(shard), stage.value())));
    write();
    stage.until("a shrink", () => !isInSync(stage, shard, backup));
    stage.runFor(100);
    const answer = write();
    stage.demand(answer === "NOT_ENOUGH_REPLICAS", "I10", `a write to one region ended ${answer}`);
  },
};

const regionExcluded: Directed = {
  name: "regions-one-goes-on",
  rule: "§13 after region_patience in-sync writes stop waiting for lost regions",
  knobs: threeRegions({ survive: "region", regionPatienceMs: 4000 }),
  script(stage) {
    const key = stage.keyIn(0);
    // Asia votes, but cannot host a replica.
    for (const to of stage.region("ap")) stage.drop({ to, kind: "replication" });
    for (const node of stage.region("us")) stage.kill(node);
    const write = () => statusText(call(stage, stage.primary(0), setRequest(key, stage.value())));
    stage.runFor(3500);
    const early = write();
    stage.demand(early === "NOT_ENOUGH_REPLICAS", "I10", `a write to one region ended ${early}`);
    stage.runFor(5000);
    for (let turn = 0; turn < 20; turn++) {
      const answer = write();
      stage.demand(answer === "STORED", "I22", `after the timeout, a write ended ${answer}`);
      stage.runFor(200);
    }
    // Both regions are back: the guarantee holds again.
    stage.cluster.bootAll();
    const isWhole = () => stage.cluster.control.newest.settings.leftOut === "";
    stage.eventually("two regions", isWhole, 30_000);
    const { inSync } = stage.shard(0);
    const regions = new Set(inSync.map(({ node }) => stage.cluster.regionOf(node)));
    stage.demand(regions.size > 1, "I10", "a region is required before it caught up");
  },
};

const late: Directed = {
  name: "regions-one-left-meanwhile",
  rule: "§13 with survive=region no in-sync write is acknowledged once one region has all replicas",
  knobs: threeRegions({ survive: "region" }),
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    stage.drop({ from: backup, to: primary, replication: aboutShard(shard) });
    const set = { f: "set", value: stage.value() } as const;
    const started = stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.until("a shrink", () => !isInSync(stage, shard, backup));
    stage.runFor(100);
    const { ending } = started.operation;
    stage.demand(ending !== "ok", "I10", "a write that one region has was acknowledged");
  },
};

const unresolved: Directed = {
  name: "regions-shrink-unheard-of",
  rule: "§13 a proposed set may be committed already, so it must span two regions, too",
  knobs: threeRegions({ survive: "region" }),
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    const acks = stage.hold({ from: backup, to: primary, replication: aboutShard(shard, "ack") });
    const set = { f: "set", value: stage.value() } as const;
    const started = stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.runFor(500);
    // The primary does not learn that its proposal was committed.
    stage.drop({ to: primary, raft: ({ kind }) => kind === "append" });
    stage.until("a shrink", () => !isInSync(stage, shard, backup));
    acks.release();
    stage.runFor(60);
    const { ending } = started.operation;
    stage.demand(ending !== "ok", "I10", "a write was acknowledged by an outdated in-sync set");
  },
};

const cutOff: Directed = {
  name: "regions-cut-off-refuses",
  rule: "§13 a partitioned region rejects writes at once instead of waiting for home",
  knobs: threeRegions(),
  script(stage) {
    const local = stage.region("us");
    const [node = stage.node(3)] = local;
    const key = stage.keyIn(0);
    const write = () => setRequest(key, stage.value());
    stage.cut(local, stage.others(...local));
    const cutAt = stage.now;
    const first = send(stage, node, { kind: "data", request: write(), epoch: 0 });
    stage.until("a response", () => first.response !== undefined);
    const knownAfterMs = stage.now - cutAt;
    stage.demand(knownAfterMs < 1000, "I22", `a write waited ${knownAfterMs} ms for a lost region`);
    // It was in flight when the link was cut.
    const answer = statusText(first.response);
    stage.demand(
      answer === "INDETERMINATE",
      "I10",
      `a write that may have arrived ended ${answer}`,
    );
    const byTag = { kind: "invalidate", namespace: "strict", tags: ["red"] } as const;
    for (let turn = 0; turn < 10; turn++) {
      const started = stage.now;
      const one: SimRequest =
        turn % 2 === 0
          ? { kind: "data", request: write(), epoch: 0 }
          : { ...byTag, wholeNamespace: false };
      const asking = send(stage, node, one);
      stage.until("a response", () => asking.response !== undefined);
      const refusal = statusText(asking.response);
      const tookMs = stage.now - started;
      stage.demand(refusal === "NO_PRIMARY", "I22", `a write of a lost region ended ${refusal}`);
      stage.demand(tookMs < 50, "I22", `a refusal took ${tookMs} ms`);
      stage.runFor(300);
    }
    stage.reconnect(local, stage.others(...local));
    stage.eventually("writes", () => statusText(call(stage, node, write())) === "STORED", 2000);
  },
};

const namedReplicas: Directed = {
  name: "regions-cut-off-is-named",
  rule: "§13 wait=all reports unreachable replicas in a partitioned region",
  knobs: threeRegions(),
  script(stage) {
    const local = stage.region("us");
    const [home = stage.node(1)] = stage.region("eu");
    const key = stage.keyIn(0);
    stage.set(key);
    stage.runFor(1000);
    stage.cut(local, stage.others(...local));
    stage.runFor(8000);
    const what = { kind: "invalidate", namespace: "strict", tags: [] } as const;
    const asking = send(stage, home, { ...what, wholeNamespace: true, wait: "ALL" });
    stage.until("a response", () => asking.response !== undefined);
    const { response } = asking;
    const isComplete = response?.kind === "receipt" && response.complete;
    const any = { ...getRequest(key), readMode: "any" } as DataRequest;
    const answers = local.map((node) => statusText(call(stage, node, any)));
    stage.assume(answers.includes("HIT"), "the region still serves stale reads");
    const text = "wait=all completed while a partitioned region still has the items";
    stage.demand(!isComplete, "I23", text);
    const own = send(stage, home, { ...what, wholeNamespace: true, wait: "REGION", region: "us" });
    stage.until("a response", () => own.response !== undefined);
    stage.demand(own.response?.kind !== "receipt" || !own.response.complete, "I23", text);
  },
};

const namedWithoutHome: Directed = {
  name: "cut-off-copy-is-named",
  rule: "§9 with read_mode=any, wait=all reports a partitioned replica",
  script(stage) {
    const leader = stage.leader();
    const [isolated = leader] = stage.others(leader);
    stage.admin(leader, "a namespace", (admin, options, done) => {
      const config = { read_mode: "any", max_bytes: "16mb" };
      admin.createNamespace({ name: "lax", config }, options, done);
    });
    stage.runFor(500);
    stage.cut([isolated], stage.others(isolated));
    stage.eventually("its fence", () => {
      return stage.cluster.control.newest.nodes.get(isolated.id)?.state === "FENCED";
    });
    stage.runFor(2 * stage.fullLeaseMs);
    const isComplete = (namespace: string): boolean => {
      const what = { kind: "invalidate", namespace, tags: [], wholeNamespace: true } as const;
      const asking = send(stage, leader, { ...what, wait: "ALL" });
      stage.until("a response", () => asking.response !== undefined);
      return asking.response?.kind === "receipt" && asking.response.complete;
    };
    stage.demand(!isComplete("lax"), "I23", "it completed while a replica may serve stale values");
    stage.demand(isComplete("tagged"), "I22", "it waited for a replica that serves no reads");
  },
};

/** Every kind of read that replicas may serve, without an explicit read mode. */
function readsOf(key: string): readonly DataRequest[] {
  const [namespace, name] = ["strict", utf8(key)];
  const page = { cursor: 0, prefix: name, pattern: utf8(""), looks: 1000, headBytes: 0 };
  return [
    { kind: "get", namespace, key: name, readMode: undefined },
    redisRequest(namespace, [`GET ${key}`]),
    { kind: "scan", namespace, slot: slotOf(name), ...page },
  ];
}

/** Whether such a read has found something. */
function foundBy(reply: DataReply): string {
  const isFound =
    (reply.kind === "get" && reply.status === "HIT") ||
    (reply.kind === "step" && repliesText(reply.result) !== "-") ||
    (reply.kind === "scan" && reply.entries.length > 0);
  return isFound ? "HIT" : "MISS";
}

const defaultReadMode: Directed = {
  name: "regions-read-mode-at-every-door",
  rule: "§13 reads default to their namespace's mode, with read-your-writes consistency",
  knobs: threeRegions(),
  script(stage) {
    const config = { read_mode: "bounded", max_staleness_ms: "5000" };
    stage.admin(stage.leader(), "a read mode", (admin, options, done) => {
      admin.setNamespace({ name: "strict", config, expectVersion: 0 }, options, done);
    });
    const key = stage.keyIn(0);
    stage.set(key);
    stage.runFor(2000);
    for (const node of stage.region("us")) {
      const readYourWrites = new ReadYourWrites();
      /** Runs a request of one connection, and returns how long it took and what it found. */
      const execute = (
        request: DataRequest,
      ): { readonly tookMs: number; readonly answer: string } => {
        const { process, clock, cache } = stage.running(node);
        const started = stage.now;
        let answer: string | undefined;
        process.run("client", () => {
          const options = {
            deadline: instant(clock.now() + 5000),
            mayForward: true,
            epoch: 0,
            readYourWrites,
          };
          cache.execute(request, options, ({ ok, ...rest }) => {
            answer = "reply" in rest ? foundBy(rest.reply) : `${ok}`;
          });
        });
        stage.until("a response", () => answer !== undefined);
        return { tookMs: stage.now - started, answer: answer ?? "" };
      };
      const what = { namespace: "strict", key: utf8(key) };
      const reads = readsOf(key);
      for (const read of reads) {
        const { answer, tookMs } = execute(read);
        stage.demand(answer === "HIT", "I22", `a ${read.kind} at ${node.id} finds ${answer}`);
        stage.demand(tookMs < 40, "I22", `a ${read.kind} took ${tookMs} ms, so it was remote`);
      }
      // The replicas nearby do not learn of it yet.
      const late = stage.region("us").map((to) => stage.drop({ to, replication: aboutShard(0) }));
      execute({ kind: "delete", ...what });
      for (const read of reads) {
        const { answer } = execute(read);
        stage.demand(answer === "MISS", "I18", `after its delete, a ${read.kind} finds ${answer}`);
      }
      for (const rule of late) rule.discard();
      stage.set(key);
      stage.runFor(1000);
    }
  },
};

const votersMoveHome: Directed = {
  name: "regions-votes-go-home",
  rule: "§13 home and any one other region have a majority of the votes",
  knobs: {
    ...threeRegions(),
    // n1 to n3 vote: two in America, one in Asia.
    nodes: 4,
    voters: 3,
    autoVoters: true,
    settings: { ...settingsForLease(1000), copies: 1 },
    regions: {
      of: ["us", "us", "ap", "eu"],
      distanceMs: { "eu us": 40, "ap eu": 75, "ap us": 60 },
      settings: { home: "eu" },
    },
  },
  script(stage) {
    const home = stage.region("eu");
    const votersAt = (nodes: readonly SimNode[]): number => {
      const { voters } = stage.running(stage.leader()).driver.raftStatus().membership;
      return voters.filter(({ id }) => nodes.some((node) => node.id === id)).length;
    };
    stage.eventually("a voter at home", () => votersAt(home) > 0, 20_000);
    stage.eventually("a leader at home", () => home.includes(stage.leader()), 20_000);
    for (const region of ["us", "ap"]) {
      const local = stage.region(region);
      stage.cut(local, stage.others(...local));
      stage.runFor(6000);
      const isServed = home.some((node) => stage.serves(node, 0));
      stage.demand(isServed, "I22", `home stops when ${region} is lost`);
      stage.reconnect(local, stage.others(...local));
      stage.runFor(3000);
    }
  },
};

const deadHome: Directed = {
  name: "regions-dead-home-is-no-cut",
  rule: "§13 a region is not partitioned while another responds, even if no primary does",
  knobs: threeRegions({ survive: "region" }),
  script(stage) {
    const { home, abroad } = sides(stage);
    for (const node of home) stage.kill(node);
    stage.runFor(1500);
    for (const node of abroad) {
      const isWrong = stage.running(node).driver.isCutOff();
      stage.demand(!isWrong, "I22", `${node.id} wrongly considers itself partitioned`);
    }
  },
};

/** The nodes of a region with two read replicas of a shard, and each node's data for it. */
function followersIn(stage: Stage, region: string, shard: number) {
  const nodes = stage.region(region);
  const ids = nodes.map(({ id }) => id);
  const count = () => stage.shard(shard).followers?.filter(({ node }) => ids.includes(node)).length;
  stage.eventually("two followers", () => count() === nodes.length);
  const last = (node: SimNode) => node.running?.driver.shard(shard as never)?.replica.last();
  const isCaughtUp = () => nodes.every((node) => last(node) === last(stage.primary(shard)));
  stage.eventually("caught-up read replicas", isCaughtUp);
  return { nodes, isLevel: isCaughtUp };
}

const onceAcross: Directed = {
  name: "regions-values-cross-once",
  rule: "§13 each value is sent to a region once, however many read replicas it has",
  knobs: threeRegions({ followers: 2 }),
  script(stage) {
    const { nodes, isLevel } = followersIn(stage, "us", 0);
    stage.runFor(500);
    const crossed = nodes.map((to) =>
      stage.watch({ from: stage.primary(0), to, replication: recordsOf(0) }),
    );
    for (let write = 0; write < 5; write++) {
      stage.set(stage.keyIn(0));
      stage.runFor(300);
      stage.eventually("the value in every region", isLevel, 1000);
    }
    const times = crossed.reduce((sum, { seen }) => sum + seen, 0);
    stage.demand(times <= 6, "I22", `5 values crossed the WAN ${times} times`);
  },
};

const relayLost: Directed = {
  name: "regions-relay-lost",
  rule: "§13 a replica falls back to the primary when its relay stops forwarding",
  knobs: threeRegions({ followers: 2 }),
  script(stage) {
    const { nodes, isLevel } = followersIn(stage, "us", 0);
    const key = stage.keyIn(0);
    const value = stage.set(key);
    stage.eventually("the value in every region", isLevel);
    for (const from of nodes) {
      for (const to of nodes) if (from !== to) stage.drop({ from, to, kind: "replication" });
    }
    stage.perform({ key, action: { f: "delete" }, at: [stage.primary(0)] });
    const deletedAt = stage.now;
    // Meanwhile no replica may report itself as fresher than it is.
    const bounded = { ...getRequest(key), readMode: "bounded", maxStalenessMs: 300 } as DataRequest;
    while (stage.now - deletedAt < 1500) {
      stage.runFor(100);
      for (const node of nodes) {
        const started = stage.now - deletedAt;
        const answer = statusText(call(stage, node, bounded));
        const isOld = answer === "HIT" && started > 300;
        stage.demand(!isOld, "I19", `${node.id} has ${value} ${started} ms after its delete`);
      }
    }
    stage.eventually("the delete in every region", isLevel, 1000);
  },
};

const timeouts: Directed = {
  name: "regions-short-cut",
  rule: "§13 a brief region partition loses no data",
  knobs: threeRegions(),
  script(stage) {
    const { home, abroad } = sides(stage);
    const key = stage.keyIn(0);
    const value = stage.set(key);
    stage.cut(home, abroad);
    stage.runFor(15_000);
    stage.reconnect(home, abroad);
    stage.eventually("home", () => home.some((node) => stage.serves(node, 0)));
    const answer = stage.get(key);
    stage.demand(answer === value, "I10", `${key} is ${answer} after a brief partition`);
  },
};

/** The leader is in America, and only its link to Europe is cut. Asia reaches both. */
function cutLeaderFromHome(stage: Stage, key: string): { readonly value: string } {
  const [home, us] = [stage.region("eu"), stage.region("us")];
  const value = stage.set(key);
  const lead = (us[0] ?? stage.node(2)).id;
  const isRemote = () => {
    const leader = stage.cluster.leader();
    return (
      leader !== undefined && us.includes(leader) && leader.running?.driver.isUpToDate === true
    );
  };
  for (let turn = 0; turn < 5 && !isRemote(); turn++) {
    const { process, clock, admin } = stage.running(stage.leader());
    process.run("client", () => {
      const options = { add: [], remove: [], force: false, lead };
      admin.changeVoters(options, instant(clock.now() + 5000), () => undefined);
    });
    stage.runFor(1000);
  }
  stage.assume(isRemote(), "the leader is in America");
  stage.cut(home, us);
  return { value };
}

const oneLink: Directed = {
  name: "regions-one-link",
  rule: "§13 home serves while only its link to the leader is cut, since others reach both",
  knobs: threeRegions(),
  script(stage) {
    const [key, home] = [stage.keyIn(0), stage.region("eu")];
    cutLeaderFromHome(stage, key);
    stage.runFor(8000);
    const isServed = home.some((node) => stage.serves(node, 0));
    stage.demand(isServed, "I22", "home does not serve, although Asia reaches it and the leader");
  },
};

const indirectlyReachable: Directed = {
  name: "regions-heard-by-others",
  rule: "§13 a shard is never reset while a replica is reachable, even indirectly",
  knobs: threeRegions({ regionPatienceMs: 3000 }),
  script(stage) {
    const key = stage.keyIn(0);
    const { value } = cutLeaderFromHome(stage, key);
    // Prevent leadership transfers meanwhile.
    stage.drop({ raft: ({ kind }) => kind === "timeoutNow" });
    stage.runFor(25_000);
    stage.reconnect(stage.region("eu"), stage.region("us"));
    stage.eventually("a primary", () => stage.others().some((node) => stage.serves(node, 0)));
    const answer = stage.get(key);
    stage.demand(answer === value, "I31", `${key} is ${answer}, although Asia reached a replica`);
  },
};

const isolated: Directed = {
  name: "regions-return-apart",
  rule: "§13 the first node of a region that is back does not end the wait for the others",
  knobs: threeRegions(),
  script(stage) {
    const { home, abroad } = sides(stage);
    const keys = [0, 1].map((shard) => stage.keyIn(shard));
    const values = keys.map((key) => stage.set(key));
    stage.cut(home, abroad);
    stage.runFor(12_000);
    for (const node of home) {
      stage.reconnect([node], abroad);
      stage.runFor(500);
    }
    const answers = keys.map((key) => stage.get(key));
    stage.demand(`${answers}` === `${values}`, "I31", `${answers} is left of ${values}`);
  },
};

/** Only an item with a grace is served stale. */
export function setWithGrace(stage: Stage, key: string): void {
  const request = setRequest(key, stage.value(), { graceMs: 60_000 });
  stage.assume(statusText(call(stage, stage.primary(0), request)) === "STORED", "a stored item");
}

/**
 * The home region deletes a key that others still hold, then is partitioned beyond their timeout.
 */
function deleteAndPartition(stage: Stage, key: string): void {
  const { home, abroad } = sides(stage);
  setWithGrace(stage, key);
  stage.runFor(500);
  const rules = abroad.map((to) => stage.drop({ to, replication: aboutShard(0) }));
  const { ending } = stage.perform({ key, action: { f: "delete" }, at: [stage.primary(0)] });
  stage.assume(ending === "ok", "home acknowledges a delete");
  stage.cut(home, abroad);
  for (const rule of rules) rule.discard();
  stage.eventually("a promoted read replica", () => isServedRemotely(stage, 0), 30_000);
}

const lossy = threeRegions({ regionPatienceMs: 3000, onHomeLost: "stale" });

const stale: Directed = {
  name: "regions-home-lost",
  rule: "§13 all items are stale after a read replica is promoted",
  knobs: lossy,
  script(stage) {
    const key = stage.keyIn(0);
    deleteAndPartition(stage, key);
    const answer = stage.get(key, { at: sides(stage).abroad });
    stage.demand(answer === undefined, "I23", `${key} is ${answer} after its delete`);
    const old = staleReadStatus(stage, 0, key);
    stage.demand(old === "STALE", "I22", `callers that take stale values get ${old}`);
  },
};

const returned: Directed = {
  name: "regions-home-returns",
  rule: "§13 replicas of a lost region report the invalidations that only they have",
  knobs: lossy,
  script(stage) {
    const key = stage.keyIn(0);
    deleteAndPartition(stage, key);
    const { home, abroad } = sides(stage);
    const leader = stage.primary(0);
    stage.reconnect(home, abroad);
    const last = () => leader.running?.driver.shard(0 as never)?.replica.last();
    const isBack = (node: SimNode) => {
      const replica = node.running?.driver.shard(0 as never)?.replica;
      return replica?.position().staged === false && replica.last() === last();
    };
    stage.eventually("the return of a replica", () => home.some(isBack), 30_000);
    const old = staleReadStatus(stage, 0, key);
    stage.demand(old === "MISS", "I23", `a deleted value is ${old} after home returned`);
  },
};

export const regionScenarios: readonly Directed[] = [
  followers,
  survives,
  refused,
  regionExcluded,
  late,
  unresolved,
  cutOff,
  namedReplicas,
  namedWithoutHome,
  defaultReadMode,
  votersMoveHome,
  deadHome,
  onceAcross,
  relayLost,
  timeouts,
  oneLink,
  indirectlyReachable,
  isolated,
  stale,
  returned,
];
