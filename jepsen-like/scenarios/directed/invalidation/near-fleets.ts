// Scenarios for the rules that keep many near caches cheap (ADR 14): coalesced events, namespaces
// that are subscribed to on first use, and probes and streams that follow the reads.

import { epoch, sequence, shardId } from "../../../../src/model/ids.js";
import type {
  Notification,
  Subscriber,
} from "../../../../src/service/invalidation/subscription.js";
import type { SimNear } from "../../../world/sim/sim-near.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, send, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { nearClient, neverCached, warm } from "./near-caches.js";

const knobs = { shards: 1 };
/** The documented limit of coalescing. */
const delayMsMax = 200;
/** The longest round trip of a simulated stream. */
const roundTripMs = 210;
/** After this long without a read, a stream is closed. */
const idleMs = 12_500;

/** A subscriber inside the primary's process, so that it sees when messages are sent. */
class Tap {
  readonly messages: (Notification & { readonly at: number })[] = [];
  readonly probe: (number: number) => void;

  constructor(stage: Stage, options: Partial<Subscriber> = {}) {
    const { process, invalidation } = stage.running(stage.primary(0));
    const handle = invalidation.subscriptions.open({
      name: "tap",
      namespaces: new Set(["strict", "tagged"]),
      send: (message) => this.messages.push({ at: stage.now, ...message }) > 0,
      ...options,
    });
    const start = { shard: shardId(0), epoch: epoch(0), sequence: sequence(0) };
    process.run("client", () => handle.follow([start], 1));
    this.probe = (number) => process.run("client", () => handle.probe(number));
  }

  /** When each event was sent. */
  get eventTimes(): number[] {
    return this.messages.flatMap(({ at, shards }) =>
      shards.flatMap(({ events }) => events.map(() => at)),
    );
  }
}

function crowd(stage: Stage): Tap[] {
  return Array.from({ length: 150 }, () => new Tap(stage));
}

/** Writes an unread key every few milliseconds, which exhausts the budget with a crowd. */
function burst(stage: Stage, writes: number, namespace = "strict"): void {
  for (let at = 0; at < writes; at++) {
    const request = setRequest("unread", stage.value(), { namespace });
    send(stage, stage.primary(0), { kind: "data", request, epoch: 0 });
    stage.runFor(4);
  }
}

const coalesced: Directed = {
  name: "near-coalesced",
  rule: "ADR 14 beyond the message budget, only near caches get events late, by at most 200 ms",
  knobs,
  script(stage) {
    awaitOldLeases(stage);
    const worker = new Tap(stage, { neverLapses: true });
    const taps = crowd(stage);
    const delaysOf = (tap: Tap): number[] => {
      const times = tap.eventTimes;
      return worker.eventTimes.map((at, n) => (times[n] ?? Number.POSITIVE_INFINITY) - at);
    };
    // Writes to other namespaces neither use the budget nor displace delayed events.
    burst(stage, 20, "loose");
    stage.set("first");
    stage.runFor(delayMsMax);
    const isPrompt = taps.every((tap) => delaysOf(tap).every((ms) => ms === 0));
    stage.demand(isPrompt, "I22", "an event within the budget was delayed");
    burst(stage, 100);
    burst(stage, 5, "loose");
    stage.runFor(1000);
    stage.demand(worker.messages.length > 50, "I22", "a worker's events were coalesced");
    for (const tap of taps) {
      const worstMs = Math.max(...delaysOf(tap));
      stage.demand(worstMs <= delayMsMax, "I19", `an event was delayed by ${worstMs} ms`);
      const { length } = tap.messages;
      stage.demand(length < 20, "I22", `100 writes took ${length} messages to one near cache`);
    }
  },
};

const overtaking: Directed = {
  name: "near-coalesced-proofs",
  rule: "ADR 14 probe responses and awaited marks are sent at once, after all delayed events",
  knobs,
  script(stage) {
    awaitOldLeases(stage);
    const item = { namespace: "tagged", tags: ["red"] };
    const old = stage.set("key", item);
    const near = nearClient(stage);
    warm(stage, near, ["tagged", "key", old]);
    const worker = new Tap(stage, { unawaited: new Set(["tagged"]) });
    const tap = new Tap(stage);
    crowd(stage);
    const isCurrent = (): boolean => tap.eventTimes.length >= worker.eventTimes.length;
    for (let number = 1; number <= 3; number++) {
      burst(stage, 10);
      tap.probe(number);
      const isAnswered = tap.messages.at(-1)?.answers === number;
      stage.demand(isAnswered && isCurrent(), "I19", "a proof is late, or has overtaken events");
    }
    // Continue until a new delay has just begun.
    for (const { length } = tap.messages; tap.messages.length === length; ) burst(stage, 1);
    burst(stage, 3);
    const action = { f: "invalidate", tag: "red", everywhere: true } as const;
    const asked = stage.begin({ namespace: "tagged", key: "", action, at: [stage.primary(0)] });
    const isMarked = (): boolean => tap.messages.some(({ mark }) => mark !== 0);
    stage.eventually("an awaited mark", isMarked, delayMsMax * 0.7);
    stage.demand(isCurrent(), "I23", "a mark has overtaken events");
    stage.eventually("the invalidation has ended", () => asked.done);
    neverCached(stage, near, ["tagged", "key", old]);
    near.stop();
  },
};

const firstUse: Directed = {
  name: "near-first-use",
  rule: "ADR 14 only reads sent after the primary has confirmed their namespace are cached",
  knobs,
  script(stage) {
    const { facts } = stage.cluster;
    const near = nearClient(stage);
    warm(stage, near, ["strict", "other", stage.set("other")]);
    stage.runFor(roundTripMs);
    const before = facts.nearEvents;
    const old = stage.set("key", { namespace: "tagged" });
    stage.runFor(roundTripMs);
    stage.demand(facts.nearEvents === before, "I22", "it gets events of an unused namespace");
    // The response to an earlier probe arrives, but the new namespace does not reach the primary.
    near.probe("strict", "other");
    const release = near.holdRequests();
    for (let reads = 0; reads < 2; reads++) {
      near.read("tagged", "key");
      stage.runFor(roundTripMs);
    }
    const current = stage.set("key", { namespace: "tagged" });
    release();
    stage.runFor(1000);
    neverCached(stage, near, ["tagged", "key", old]);
    warm(stage, near, ["tagged", "key", current]);
    near.stop();
  },
};

/** Reads a cached key every 50 ms, and counts the misses and the probes. */
function keepReading(stage: Stage, near: SimNear, ms: number, maxStalenessMs?: number) {
  const before = near.traffic.probes;
  let misses = 0;
  for (let elapsed = 0; elapsed < ms; elapsed += 50) {
    if (near.near("strict", "key", { maxStalenessMs }) === undefined) misses++;
    stage.runFor(50);
  }
  return { misses, probes: near.traffic.probes - before };
}

const probeRate: Directed = {
  name: "near-probe-rate",
  rule: "ADR 14 a primary is probed as often as the staleness bounds in use require",
  knobs,
  script(stage) {
    const near = nearClient(stage);
    warm(stage, near, ["strict", "key", stage.set("key")]);
    keepReading(stage, near, 600, 500);
    const strict = keepReading(stage, near, 2000, 500);
    stage.demand(strict.misses === 0, "I22", `${strict.misses} reads with a strict bound missed`);
    keepReading(stage, near, 10_500);
    const before = near.traffic.received;
    const { misses, probes } = keepReading(stage, near, 3000);
    const received = near.traffic.received - before;
    stage.demand(misses === 0, "I22", `${misses} reads missed`);
    stage.demand(probes <= 6 && received <= 7, "I22", `${probes} probes, ${received} messages`);
    near.stop();
  },
};

/** A stream is idle during a change and `backlog` other writes, and is then read again. */
function idle(name: string, backlog: number, isReplayed: boolean): Directed {
  return {
    name,
    rule: "ADR 14 a stream without reads is silent, and misses until it is proven current again",
    knobs,
    script(stage) {
      const [old, unchanged] = [stage.set("key"), stage.set("other")];
      const near = nearClient(stage);
      warm(stage, near, ["strict", "key", old]);
      warm(stage, near, ["strict", "other", unchanged]);
      stage.runFor(idleMs);
      const before = JSON.stringify(near.traffic);
      const current = stage.set("key");
      burst(stage, backlog);
      stage.runFor(1000);
      stage.demand(JSON.stringify(near.traffic) === before, "I22", "an idle stream has traffic");
      near.read("strict", "absent");
      neverCached(stage, near, ["strict", "key", old]);
      stage.runFor(2 * roundTripMs);
      neverCached(stage, near, ["strict", "key", old]);
      const isCached = near.near("strict", "other") === unchanged;
      stage.demand(isCached === isReplayed, "I22", `after ${backlog} writes, cached: ${isCached}`);
      warm(stage, near, ["strict", "key", current]);
      near.stop();
    },
  };
}

const idleResharding: Directed = {
  name: "near-idle-resharding",
  rule: "ADR 14 an idle near cache catches up across a split and a change of primary",
  knobs,
  script(stage) {
    const items = ["a", "b", "c", "d"].map((key) => ["strict", key, stage.set(key)] as const);
    const near = nearClient(stage);
    for (const item of items) warm(stage, near, item);
    stage.runFor(idleMs);
    const values = items.map(([, key]) => stage.set(key));
    stage.split(0);
    stage.eventually("two shards", () => stage.cluster.shardCount > 1);
    stage.runFor(1000);
    stage.kill(stage.primary(0));
    stage.runFor(5000);
    items.forEach(([namespace, key], at) => {
      warm(stage, near, [namespace, key, values[at] ?? ""]);
      for (const item of items) neverCached(stage, near, item);
    });
    near.stop();
  },
};

export const nearFleetScenarios: readonly Directed[] = [
  coalesced,
  overtaking,
  firstUse,
  probeRate,
  idle("near-idle", 10, true),
  idle("near-idle-backlog", 300, false),
  idleResharding,
];
