// The leader's side of a lease: when it may be renewed, and when it has certainly expired.
import { describe, expect, it } from "vitest";
import { distantPast, type Instant } from "../../../../src/base/time.js";
import { LeaseGrantor } from "../../../../src/core/control/lease/grantor.js";
import type { Heartbeat } from "../../../../src/core/control/lease/message.js";
import type { ControlState, NodeRecord } from "../../../../src/core/control/state/control-state.js";
import { initialControlState } from "../../../../src/core/control/state/control-state.js";
import {
  type Incarnation,
  incarnation,
  mapVersion,
  nodeId,
  storeId,
  term,
} from "../../../../src/model/ids.js";
import {
  maxLeaseDuration,
  type Settings,
  settingsForLease,
} from "../../../../src/model/settings.js";
import type { NodeState } from "../../../../src/model/shard-map.js";

const n1 = nodeId("n1");
const settings = settingsForLease(1000);

function record(state: NodeState, at: Incarnation): NodeRecord {
  return {
    id: n1,
    incarnation: at,
    storeId: storeId("s"),
    bootId: "b",
    address: "",
    httpAddress: "",
    region: "",
    zone: "",
    memoryBytes: 0,
    state,
    provesPredecessorDead: false,
    resting: false,
    drained: false,
  };
}

class Harness {
  readonly grantor = new LeaseGrantor();
  now = 1000;
  state: ControlState = { ...initialControlState, settings, appliedIndex: 50 };
  #seq = 0;
  #token = 0;

  constructor() {
    this.register("ACTIVE", 5);
  }

  register(state: NodeState, at: number, settingsNow: Settings = settings): void {
    const nodes = new Map([[n1, record(state, incarnation(at))]]);
    this.state = { ...this.state, nodes, settings: settingsNow, mapVersion: mapVersion(40) };
  }

  heartbeat(change: Partial<Heartbeat> = {}): Heartbeat {
    const heartbeat: Heartbeat = {
      kind: "heartbeat",
      node: n1,
      incarnation: incarnation(5),
      heartbeatSeq: ++this.#seq,
      gaveUpThrough: 0,
      heardSeq: 0,
      appliedIndex: 0,
      stateHash: 0,
      mapVersion: mapVersion(0),
      reports: [],
      released: [],
      leaving: false,
      lagging: false,
      ...change,
    };
    this.grantor.onHeartbeat(heartbeat);
    return heartbeat;
  }

  begin(): number {
    this.grantor.onRoundStart(++this.#token);
    return this.#token;
  }

  round(index = 50): void {
    this.grantor.onRoundConfirmed(this.begin(), index);
  }

  grants() {
    const context = { term: term(3), state: this.state, now: this.now as Instant };
    return this.grantor.grants({ ...context, serveAfter: () => [] }).map(({ message }) => message);
  }
}

const member = { node: n1, incarnation: incarnation(5) };

describe("a confirmation", () => {
  it("carries the incarnation, heartbeat, grant and the leader's map version", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toEqual([
      {
        kind: "confirmation",
        term: 3,
        incarnation: 5,
        heartbeatSeq: 1,
        leaseMs: 1000,
        mapVersion: 40,
        serveAfter: [],
      },
    ]);
    expect(bench.grants()).toEqual([]);
  });

  it("needs a round that began after the heartbeat arrived ⚑", () => {
    const bench = new Harness();
    const early = bench.begin();
    bench.heartbeat();
    bench.grantor.onRoundConfirmed(early, 50);
    expect(bench.grants()).toEqual([]);
    expect(bench.grantor.needsRound).toBe(true);
    bench.round();
    expect(bench.grants()).toHaveLength(1);
  });

  it("waits until the leader has applied up to the read index ⚑", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round(51);
    expect(bench.grants()).toEqual([]);
    bench.state = { ...bench.state, appliedIndex: 51 };
    expect(bench.grants()).toHaveLength(1);
  });

  it("is not given when the round failed", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.grantor.onRoundAborted(bench.begin());
    bench.round();
    expect(bench.grants()).toEqual([]);
  });

  it("is denied to nodes that are fenced, removed, unknown or superseded in the applied state", () => {
    for (const [state, at] of [
      ["FENCED", 5],
      ["GONE", 5],
      ["ACTIVE", 6],
    ] as const) {
      const bench = new Harness();
      bench.heartbeat();
      bench.round(51);
      expect(bench.grants()).toEqual([]);
      bench.register(state, at);
      bench.state = { ...bench.state, appliedIndex: 51 };
      expect(bench.grants()).toEqual([]);
    }
    const bench = new Harness();
    bench.state = { ...bench.state, nodes: new Map() };
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toEqual([]);
  });

  it("is given to a draining node", () => {
    const bench = new Harness();
    bench.register("DRAINING", 5);
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toHaveLength(1);
  });

  it("is not repeated for a duplicate or reordered heartbeat", () => {
    const bench = new Harness();
    const heartbeat = bench.heartbeat();
    expect(bench.grantor.onHeartbeat(heartbeat)).toBe(false);
    expect(bench.grantor.onHeartbeat({ ...heartbeat, heartbeatSeq: 1 })).toBe(false);
    bench.round();
    expect(bench.grants()).toHaveLength(1);
  });

  it("never grants more than the failover wait", () => {
    const bench = new Harness();
    bench.register("ACTIVE", 5, { ...settings, leaseMs: 2000, leaseWaitMs: 1500 });
    bench.heartbeat();
    bench.round();
    expect(bench.grants()[0]?.leaseMs).toBe(1500);
  });
});

describe("a freeze", () => {
  it("stops confirmations, those that await their round included ⚑", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round(51);
    bench.grantor.freeze(member);
    bench.state = { ...bench.state, appliedIndex: 51 };
    expect(bench.grants()).toEqual([]);
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toEqual([]);
    bench.grantor.unfreeze(member);
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toHaveLength(1);
  });

  it("applies to one incarnation, not the next", () => {
    const bench = new Harness();
    bench.grantor.freeze(member);
    bench.register("ACTIVE", 9);
    bench.heartbeat({ incarnation: incarnation(9) });
    bench.round();
    expect(bench.grants()).toHaveLength(1);
  });
});

describe("lease expiry", () => {
  it("is a full lease after the last confirmation was sent", () => {
    const bench = new Harness();
    expect(bench.grantor.leaseEnd(member)).toBe(distantPast);
    bench.heartbeat();
    bench.now = 1700;
    bench.round();
    bench.grants();
    expect(bench.grantor.leaseEnd(member)).toBe(1700 + maxLeaseDuration(settings));
  });

  it("is not brought forward by a later reduction of the wait", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    bench.grants();
    bench.register("ACTIVE", 5, settingsForLease(100));
    bench.heartbeat();
    bench.round();
    bench.grants();
    expect(bench.grantor.leaseEnd(member)).toBe(1000 + maxLeaseDuration(settings));
  });

  it("still applies to a superseded incarnation until it is proved dead ⚑", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    bench.grants();
    bench.register("ACTIVE", 9);
    bench.grantor.prune(bench.state, (bench.now + 500) as Instant);
    expect(bench.grantor.leaseEnd(member)).toBe(1000 + maxLeaseDuration(settings));
    bench.grantor.prune(bench.state, (bench.now + 5000) as Instant);
    expect(bench.grantor.leaseEnd(member)).toBe(distantPast);
  });

  it("is cleared by a surrender, along with confirmations up to that heartbeat ⚑", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    expect(bench.grants()).toHaveLength(1);
    bench.heartbeat();
    bench.round(51);
    bench.heartbeat({ gaveUpThrough: 2 });
    bench.state = { ...bench.state, appliedIndex: 51 };
    expect(bench.grants()).toEqual([]);
    expect(bench.grantor.hasRelinquished(member)).toBe(true);
    expect(bench.grantor.leaseEnd(member)).toBe(distantPast);
  });

  it("still applies if a heartbeat after the surrendered one was confirmed ⚑", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.heartbeat({ gaveUpThrough: 1 });
    bench.round();
    expect(bench.grants().map(({ heartbeatSeq }) => heartbeatSeq)).toEqual([2]);
    bench.heartbeat({ gaveUpThrough: 1 });
    expect(bench.grantor.hasRelinquished(member)).toBe(false);
    expect(bench.grantor.leaseEnd(member)).toBe(1000 + maxLeaseDuration(settings));
  });
});

describe("a process that sends heartbeats", () => {
  it("counts as reachable while it acknowledges confirmations", () => {
    const bench = new Harness();
    bench.heartbeat();
    expect(bench.grantor.isInContact(member)).toBe(true);
    bench.round();
    bench.grants();
    bench.heartbeat({ heardSeq: 1 });
    bench.round();
    bench.grants();
    // The next confirmation makes up for one that is delayed or lost.
    bench.heartbeat({ heardSeq: 1 });
    expect(bench.grantor.isInContact(member)).toBe(false);
    bench.round();
    bench.grants();
    bench.heartbeat({ heardSeq: 3 });
    expect(bench.grantor.isInContact(member)).toBe(true);
  });

  it("counts as reachable while this leader sends no confirmations", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    bench.grants();
    for (let beat = 0; beat < 10; beat++) bench.heartbeat({ heardSeq: 1 });
    expect(bench.grantor.isInContact(member)).toBe(true);
  });

  it("counts as unreachable while nothing is delivered to it", () => {
    const bench = new Harness();
    bench.heartbeat({ heardSeq: 0 });
    for (let beat = 0; beat < 10; beat++) {
      bench.round();
      bench.grants();
      bench.heartbeat({ heardSeq: 0 });
      expect(bench.grantor.isInContact(member)).toBe(false);
    }
  });

  it("counts as reachable again once its state shows that it is fenced", () => {
    const bench = new Harness();
    bench.heartbeat();
    bench.round();
    bench.grants();
    bench.heartbeat({ heardSeq: 0, appliedIndex: 50 });
    bench.grantor.onFenced(member, 51);
    bench.heartbeat({ heardSeq: 0, appliedIndex: 50 });
    expect(bench.grantor.isInContact(member)).toBe(false);
    bench.heartbeat({ heardSeq: 0, appliedIndex: 51 });
    expect(bench.grantor.isInContact(member)).toBe(true);
  });
});
