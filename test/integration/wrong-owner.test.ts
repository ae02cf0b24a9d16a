// Two simulated nodes disagree about a key's owner: a request is forwarded at most once, and the
// refusal names the current owner.
import { beforeEach, describe, expect, it } from "vitest";
import { missingForLiveness } from "../../jepsen-like/invariants/liveness.js";
import { planOf } from "../../jepsen-like/scenarios/plan.js";
import { SimCluster } from "../../jepsen-like/world/sim/sim-cluster.js";
import type { RunningNode, SimNode } from "../../jepsen-like/world/sim/sim-node.js";
import { utf8 } from "../../src/base/bytes.js";
import { after } from "../../src/base/time.js";
import type { ShardResult } from "../../src/driver/shard/shard-call.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { epoch, type NodeId, type ShardId } from "../../src/model/ids.js";
import { settingsForLease } from "../../src/model/settings.js";
import type { Shard } from "../../src/model/shard-map.js";
import { slotOf } from "../../src/model/slot.js";

const bootMsMax = 15_000;

let cluster: SimCluster;

/** Runs the simulation until a condition holds. */
function until(what: string, limitMs: number, condition: () => boolean): void {
  const deadline = cluster.now + limitMs;
  while (!condition()) {
    if (cluster.now >= deadline) throw new Error(`after ${limitMs} ms still not: ${what}`);
    cluster.runFor(5);
  }
}

function runningOf(node: SimNode | undefined): RunningNode {
  if (node?.running === undefined) throw new Error(`${node?.id} does not run`);
  return node.running;
}

/** `behind` has a stale map with `from` as primary. The actual primary is `to`, the leader. */
type StaleMapSetup = {
  readonly shard: ShardId;
  readonly key: Uint8Array;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly behind: NodeId;
};

function keyIn({ slots }: Shard): Uint8Array {
  for (let number = 0; ; number++) {
    const key = utf8(`key-${number}`);
    const slot = slotOf(key);
    if (slots.lo <= slot && slot <= slots.hi) return key;
  }
}

/** Hands a shard over to the leader while the third node receives nothing from the leader. */
function makeMapStale(): StaleMapSetup {
  const leader = cluster.leader();
  if (leader === undefined) throw new Error("no leader");
  const to = leader.id;
  const match = cluster.control.newest.shards.find(
    ({ primary, inSync }) => primary?.node !== to && inSync.some(({ node }) => node === to),
  );
  const from = match?.primary?.node;
  const behind = [...cluster.nodes.keys()].find((id) => id !== from && id !== to);
  if (match === undefined || from === undefined || behind === undefined) {
    throw new Error("no shard to hand over to the leader");
  }
  cluster.network.cut(to, behind, "drop");
  const { process, admin, clock } = runningOf(leader);
  let done = false;
  process.run("client", () => {
    const deadline = after(clock.now(), 3000);
    const options = { requestId: "hand-over", basisIndex: 0, deadline };
    admin.failoverShard({ shard: match.id, to, reason: "test" }, options, (changed) => {
      if (!changed.ok) throw changed.error;
      done = true;
    });
  });
  until("handed over", 3000, () => done && stateOf(from).shards[match.id]?.primary?.node === to);
  expect(stateOf(behind).shards[match.id]?.primary?.node).toBe(from);
  return { shard: match.id, key: keyIn(match), from, to, behind };
}

const stateOf = (id: NodeId) => runningOf(cluster.nodes.get(id)).driver.state;

type TimedResult = { readonly executed: ShardResult; readonly elapsedMs: number };

/** Sends a request directly to a node, with or without a routing epoch. */
function send(
  at: NodeId,
  request: DataRequest,
  options: { readonly mayForward: boolean; readonly epoch: number },
): () => TimedResult | undefined {
  const { process, cache, clock } = runningOf(cluster.nodes.get(at));
  const startedAt = cluster.now;
  let result: TimedResult | undefined;
  process.run("client", () => {
    const deadline = after(clock.now(), 5000);
    cache.execute(request, { ...options, epoch: epoch(options.epoch), deadline }, (executed) => {
      result = { executed, elapsedMs: cluster.now - startedAt };
    });
  });
  return () => result;
}

/** Waits for the response, for at most the primary wait plus one forward. */
function responseOf(pending: () => TimedResult | undefined): TimedResult {
  until("answered", 2500, () => pending() !== undefined);
  const result = pending();
  if (result === undefined) throw new Error("not answered");
  return result;
}

const getOf = (key: Uint8Array): DataRequest => ({
  kind: "get",
  namespace: "default",
  key,
  readMode: undefined,
});

const incrementOf = (key: Uint8Array): DataRequest => ({
  kind: "increment",
  namespace: "default",
  key,
  delta: 1,
  initial: 0,
  ttl: "none",
  writeConcern: "insync",
  identity: undefined,
});

function errorIn({ executed }: TimedResult) {
  if (executed.ok) throw new Error("answered");
  return executed.error;
}

beforeEach(() => {
  cluster = new SimCluster({
    seed: 7,
    knobs: {
      ...planOf(7).knobs,
      nodes: 3,
      voters: 3,
      shards: 8,
      settings: settingsForLease(1000),
      network: {
        delayMsMin: 0.2,
        delayMsMax: 0.5,
        tailMs: 0,
        tailChance: 0,
        dropChance: 0,
        repeatLeaseChance: 0,
      },
      disk: { syncMsMin: 0.5, syncMsMax: 1, slowSyncMs: 10, slowSyncChance: 0 },
      timerLateMsMax: 0.5,
      clockSpreadPct: 0,
    },
    isInsync: () => false,
  });
  cluster.bootAll();
  until("booted", bootMsMax, () => missingForLiveness(cluster) === undefined);
});

describe("a node with a stale map", () => {
  it("forwards once, and passes on WRONG_OWNER with the new owner's record", () => {
    const { key, shard, from, to, behind } = makeMapStale();
    const response = responseOf(send(behind, getOf(key), { mayForward: true, epoch: 0 }));
    expect(stateOf(behind).shards[shard]?.primary?.node, "still behind").toBe(from);
    const error = errorIn(response);
    expect(error).toMatchObject({ code: "WRONG_OWNER", outcome: "refused", retryable: true });
    const record = stateOf(to).shards[shard];
    expect(error.details).toMatchObject({
      shard,
      primary: to,
      address: `${to}:7401`,
      epoch: record?.epoch,
      configVersion: record?.configVersion,
      slots: record?.slots,
    });
    // The node waited for a newer shard map until the owner timeout expired.
    expect(response.elapsedMs).toBeGreaterThan(900);
    expect(response.elapsedMs).toBeLessThan(1200);
  });

  it("answers from the new owner when its map catches up in time, and applies a write once", () => {
    const { key, to, behind } = makeMapStale();
    const pending = send(behind, incrementOf(key), { mayForward: true, epoch: 0 });
    cluster.runFor(300);
    expect(pending()).toBeUndefined();
    cluster.network.reconnect(to, behind);
    const response = responseOf(pending);
    expect(response.executed).toMatchObject({ ok: true, reply: { kind: "increment", value: 1 } });
    expect(response.elapsedMs).toBeLessThan(1200);
  });
});

describe("a node that receives a forwarded request", () => {
  it("refuses a second hop at once, reads and writes alike", () => {
    const { key, shard, from, to } = makeMapStale();
    for (const request of [getOf(key), incrementOf(key)]) {
      const response = responseOf(send(from, request, { mayForward: false, epoch: 0 }));
      const error = errorIn(response);
      expect(error).toMatchObject({ code: "WRONG_OWNER", outcome: "refused" });
      expect(error.details).toMatchObject({ shard, primary: to });
      expect(response.elapsedMs).toBeLessThan(50);
    }
  });

  it("returns STALE_EPOCH and the new primary to a client with an old epoch", () => {
    const { key, shard, from, to, behind } = makeMapStale();
    const old = stateOf(behind).shards[shard]?.epoch ?? 0;
    const response = responseOf(send(from, getOf(key), { mayForward: true, epoch: old }));
    const error = errorIn(response);
    expect(error).toMatchObject({ code: "STALE_EPOCH", outcome: "refused" });
    expect(error.details).toMatchObject({ shard, primary: to });
  });
});
