// Scenarios for shard splits (PROTOCOL §7, ADR 15). In each phase a node crashes or pauses, or the
// operator cancels; a replica that has not split yet is promoted, or a lagging one returns. The
// split must complete or abort, with no acknowledged write lost.

import { utf8 } from "../../../../src/base/bytes.js";
import {
  type SplitOperation,
  splitsByShard,
} from "../../../../src/core/control/state/operation.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import { slotOf } from "../../../../src/model/slot.js";
import { AutoSplit } from "../../../../src/service/admin/auto-split.js";
import type {
  ClusterHotKeys,
  HotKeyReports,
} from "../../../../src/service/admin/hot-key-reports.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  call,
  identityOf,
  isInSync,
  pickRoles,
  recordsOf,
  type ShardRoles,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { PendingOperation, Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";

/** A key that goes to the new shard, one that stays, and their values. */
type Halves = {
  readonly upper: string;
  readonly lower: string;
  readonly values: readonly string[];
};
type SplitCast = ShardRoles & Halves;

const knobs = { nodes: 4, voters: 3, shards: 4 } as const;

/** A key in the upper or lower half of the shard's slots. */
export function keyOf({ slots }: Shard, half: "upper" | "lower", prefix = "half"): string {
  const middle = (slots.lo + slots.hi) / 2;
  for (let i = 0; ; i++) {
    const key = `${prefix}-${half}-${i}`;
    const slot = slotOf(utf8(key));
    if (slot < slots.lo || slot > slots.hi) continue;
    if (slot > middle + 1 === (half === "upper") && Math.abs(slot - middle) > 1) return key;
  }
}

/** Writes a value into both halves. */
function setUp(stage: Stage, cast = pickRoles(stage)): SplitCast {
  const shard = stage.shard(cast.shard);
  const [upper, lower] = [keyOf(shard, "upper"), keyOf(shard, "lower")];
  return { ...cast, upper, lower, values: [stage.set(upper), stage.set(lower)] };
}

function splitOf(stage: Stage, { shard }: ShardRoles): SplitOperation | undefined {
  return splitsByShard(stage.cluster.control.newest.inProgress).get(shard as never);
}

/** Asserts that earlier acknowledged values exist, in whichever shard has them now. */
function requireAll(stage: Stage, { upper, lower, values }: Halves): void {
  for (const [at, key] of [upper, lower].entries()) {
    const actual = stage.get(key);
    stage.demand(
      actual === values[at],
      "I10",
      `${key} is ${actual} after a split, not ${values[at]}`,
    );
  }
}

/** Asserts that the split was made and nothing is lost. */
function requireSplit(stage: Stage, cast: SplitCast): void {
  stage.eventually("two shards", () => stage.cluster.shardCount > knobs.shards);
  stage.eventually("an end of the split", () => splitOf(stage, cast) === undefined);
  requireAll(stage, cast);
}

/** A phase of a split: how to keep it from ending, and how to recognize it. */
type Phase = {
  readonly name: string;
  readonly hold: (stage: Stage, cast: SplitCast) => Rule;
  readonly isReached: (stage: Stage, cast: SplitCast) => boolean;
};

const replicaAt = (stage: Stage, { shard, primary }: ShardRoles) =>
  stage.running(primary).driver.shard(shard as never)?.replica;

/** In order. */
const phases: readonly Phase[] = [
  {
    name: "asked",
    hold: (stage, { leader: from, primary: to }) =>
      stage.hold({ from, to, lease: ({ kind }) => kind === "release-request" }),
    isReached: (stage, { shard }) => stage.shard(shard).pendingOp !== undefined,
  },
  {
    name: "pausing",
    hold: (stage, { shard, primary: from, backups: [to] }) =>
      stage.hold({ from, to, replication: recordsOf(shard) }),
    isReached: (stage, cast) => replicaAt(stage, cast)?.releasing() === true,
  },
  {
    name: "released",
    hold: (stage, { primary: from }) =>
      stage.hold({ from, lease: (message) => message.kind === "heartbeat" }),
    isReached: (stage, cast) => replicaAt(stage, cast)?.released() !== undefined,
  },
  {
    name: "committed",
    hold: (stage, { leader: from, primary: to }) => stage.hold({ from, to, kind: "raft" }),
    isReached: (stage) => stage.cluster.shardCount > knobs.shards,
  },
];

type Fault = { readonly name: string; readonly on: (stage: Stage, cast: SplitCast) => void };

const faults: readonly Fault[] = [
  { name: "leader-dies", on: (stage) => stage.kill(stage.leader()) },
  { name: "primary-dies", on: (stage, { primary }) => stage.kill(primary) },
  { name: "backup-dies", on: (stage, { backups }) => stage.kill(backups[0]) },
  {
    name: "primary-pauses",
    on(stage, { primary }) {
      stage.pause(primary);
      stage.runFor(1.5 * stage.settings.leaseMs);
      stage.resume(primary);
    },
  },
];

function withFault({ name: phase, hold, isReached }: Phase, { name, on }: Fault): Directed {
  return {
    name: `split-${phase}-${name}`,
    rule: `§7 a split completes despite a fault in the phase ${phase}: ${name}`,
    knobs,
    script(stage) {
      const cast = setUp(stage);
      awaitOldLeases(stage);
      // Other nodes must know the commits, but the primary must not learn of them.
      const held = phase === "committed" ? undefined : hold(stage, cast);
      stage.split(cast.shard);
      if (phase === "committed")
        stage.until("a release", () => replicaAt(stage, cast)?.released() !== undefined);
      const late = held ?? hold(stage, cast);
      stage.until(`a split that is ${phase}`, () => isReached(stage, cast));
      on(stage, cast);
      stage.runFor(20);
      late.release();
      requireSplit(stage, cast);
    },
  };
}

const cancelled: Directed = {
  name: "split-cancelled",
  rule: "§7 a split that is cancelled while its shard pauses leaves one shard that serves",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, backups } = cast;
    const late = stage.hold({ from: primary, to: backups[0], replication: recordsOf(shard) });
    stage.split(shard);
    stage.until("a pause", () => replicaAt(stage, cast)?.releasing() === true);
    stage.cancel(splitOf(stage, cast)?.id ?? 0);
    stage.eventually("an end of the split", () => splitOf(stage, cast) === undefined);
    late.release();
    requireAll(stage, cast);
    stage.demand(stage.cluster.shardCount === knobs.shards, "I12", "a cancelled split completed");
  },
};

const notForked: Directed = {
  name: "split-promotes-who-has-not-forked",
  rule: "§7 a replica that has not forked when its primary dies forks before it serves either half",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, backups, leader } = cast;
    awaitOldLeases(stage);
    stage.split(shard);
    stage.until("a release", () => replicaAt(stage, cast)?.released() !== undefined);
    const unaware = backups.filter((node) => node !== leader);
    const held = unaware.map((to) => stage.hold({ from: leader, to, kind: "raft" }));
    stage.until("two shards", () => stage.cluster.shardCount > knobs.shards);
    // Only the primary has acknowledged it: it may be lost, and must not stay in one replica.
    stage.begin({
      key: cast.upper,
      action: { f: "set", value: stage.value() },
      namespace: "loose",
      at: [primary],
    });
    stage.runFor(5);
    stage.kill(primary);
    stage.runFor(20);
    for (const rule of held) rule.release();
    requireSplit(stage, cast);
  },
};

const carriesAll: Directed = {
  name: "split-carries-all",
  rule: "§7 both halves inherit the items, invalidations and deduplication state",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, upper, lower } = cast;
    const record = stage.shard(shard);
    const loose = (["upper", "lower"] as const).flatMap((half) =>
      Array.from({ length: 20 }, (_, at) => {
        const key = keyOf(record, half, `item-${at}`);
        return { key, value: stage.set(key, { namespace: "loose" }) };
      }),
    );
    const request = setRequest(keyOf(record, "upper", "again"), "once", {
      identity: identityOf("script", 1),
    });
    const first = call(stage, cast.primary, request);
    const red = [keyOf(record, "upper", "red"), keyOf(record, "lower", "red")];
    for (const key of red) stage.set(key, { namespace: "tagged", tags: ["red"] });
    const loadStamp = stage
      .running(cast.primary)
      .driver.shard(shard as never)
      ?.replica.last();
    stage.perform({ key: "", namespace: "tagged", action: { f: "invalidate", tag: "red" } });
    stage.split(shard);
    requireSplit(stage, cast);
    for (const key of red) {
      const late = setRequest(key, "late", { namespace: "tagged", tags: ["red"], loadStamp });
      const output = statusText(call(stage, cast.primary, late));
      stage.demand(output === "CONDITION_NOT_MET", "I23", `a late fill of ${key} was ${output}`);
    }
    const shards = [upper, lower].map(
      (key) =>
        stage.cluster.control.newest.shards.find(
          ({ slots }) => slots.lo <= slotOf(utf8(key)) && slotOf(utf8(key)) <= slots.hi,
        )?.id,
    );
    stage.demand(shards[0] !== shards[1], "I12", "both halves are in one shard");
    for (const { key, value } of loose) {
      const actual = stage.get(key, { namespace: "loose" });
      stage.demand(actual === value, "I20", `${key} is ${actual} after a split, not ${value}`);
    }
    for (const key of red) {
      const actual = stage.get(key, { namespace: "tagged" });
      stage.demand(actual === undefined, "I23", `${key} is back after a split: ${actual}`);
    }
    const again = call(stage, cast.primary, request);
    const versions = [first, again].map((attempt) =>
      attempt.kind === "reply" && attempt.reply.kind === "set"
        ? attempt.reply.version
        : statusText(attempt),
    );
    stage.demand(versions[0] === versions[1], "I16", `a retry was done again: ${versions}`);
  },
};

const behind: Directed = {
  name: "split-behind",
  rule: "§7 a replica that lacks the SPLIT record needs a full sync of both halves",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, backups } = cast;
    const [late] = backups;
    const cut = stage.drop({ from: primary, to: late, replication: aboutShard(shard) });
    stage.set(cast.upper, { namespace: "loose" });
    stage.until("a shrink", () => !isInSync(stage, shard, late));
    stage.split(shard);
    stage.until("two shards", () => stage.cluster.shardCount > knobs.shards);
    cut.release();
    requireSplit(stage, cast);
  },
};

const returns: Directed = {
  name: "split-deposed-primary-returns",
  rule: "§6.6 what a deposed primary lost is counted, also when the shard was split since",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary } = cast;
    awaitOldLeases(stage);
    const others = stage.others(primary);
    for (const to of others) stage.drop({ from: primary, to, replication: recordsOf(shard) });
    stage.set(cast.upper, { namespace: "loose", at: [primary] });
    stage.set(cast.lower, { namespace: "loose", at: [primary] });
    stage.cut([primary], others);
    stage.until("another primary", () => stage.cluster.primaryOf(shard) !== primary);
    const { epoch } = stage.shard(shard);
    stage.split(shard);
    stage.eventually("two shards", () => stage.cluster.shardCount > knobs.shards);
    stage.reconnect([primary], others);
    const loss = () =>
      stage.cluster.control.newest.losses.find(
        (one) => one.shard === shard && one.toEpoch === epoch,
      );
    stage.eventually("a counted loss", () => loss()?.lostCount !== "unknown");
    stage.demand(loss()?.lostCount === 2, "I20", `${loss()?.lostCount} records are lost, not 2`);
  },
};

const moved: Directed = {
  name: "split-and-move",
  rule: "§7 a shard is moved only after its split completes",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, leader, primary } = cast;
    const releases = stage.hold({
      from: leader,
      to: primary,
      lease: ({ kind }) => kind === "release-request",
    });
    stage.split(shard);
    stage.until("a request to release", () => stage.shard(shard).pendingOp !== undefined);
    const holders = [primary, ...cast.backups];
    const target = stage.others(...holders)[0];
    stage.assume(target !== undefined, "a node has no replica");
    if (target === undefined) return;
    stage.move(shard, target);
    stage.runFor(200);
    stage.demand(
      stage.shard(shard).joining.length === 0,
      "I22",
      "a shard is moved while it is split",
    );
    releases.release();
    requireSplit(stage, cast);
    stage.eventually("an end of the move", () => stage.serves(target, shard));
    requireAll(stage, cast);
  },
};

const invalidates: Directed = {
  name: "split-during-invalidation",
  rule: "§9 an invalidation is done when all slots are, also those that went to another shard",
  knobs,
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary, backups } = cast;
    const record = stage.shard(shard);
    const red = [keyOf(record, "upper", "red"), keyOf(record, "lower", "red")];
    for (const key of red) stage.set(key, { namespace: "tagged", tags: ["red"] });
    const late = stage.hold({ from: primary, to: backups[0], replication: recordsOf(shard) });
    stage.split(shard);
    stage.until("a pause", () => replicaAt(stage, cast)?.releasing() === true);
    const action = { f: "invalidate", tag: "red" } as const;
    const pending = stage.begin({ key: "", namespace: "tagged", action });
    stage.runFor(10);
    late.release();
    stage.eventually("the end of an invalidation", () => pending.done);
    stage.demand(pending.operation.ending === "ok", "I22", "an invalidation failed during a split");
    for (const key of red) {
      const actual = stage.get(key, { namespace: "tagged" });
      stage.demand(actual === undefined, "I23", `${key} outlived its invalidation: ${actual}`);
    }
  },
};

const writes: Directed = {
  name: "split-writes",
  rule: "§7 reads and writes succeed during a split",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    stage.split(cast.shard);
    const pending: PendingOperation[] = [];
    for (let turn = 0; turn < 60; turn++) {
      const key = turn % 2 === 0 ? cast.upper : cast.lower;
      const value = stage.value();
      pending.push(stage.begin({ key: `{${key}}${turn}`, action: { f: "set", value } }));
      pending.push(stage.begin({ key, action: { f: "get" } }));
      stage.runFor(1);
    }
    stage.eventually("all responses", () => pending.every((one) => one.done));
    for (const { operation } of pending) {
      const { ending, error } = operation;
      stage.demand(ending === "ok", "I22", `${operation.action.f} ended ${ending} ${error}`);
    }
    requireSplit(stage, cast);
  },
};

/** Fake load reports without hot keys, because simulated nodes are never overloaded. */
export function fakeLoadReports(busy: ClusterHotKeys["busy"]): Pick<HotKeyReports, "query"> {
  const work: Partial<ClusterHotKeys> = { busy, keys: [] };
  return { query: (_deadline, respond) => respond(work as ClusterHotKeys) };
}

const hotShard: Directed = {
  name: "split-of-a-hot-shard",
  rule: "§7 a hot shard on a busy node is split, and another node leads one half",
  knobs: { ...knobs, shards: 8 },
  script(stage) {
    const { shard, leader, primary } = pickRoles(stage);
    const { driver: node, admin, resharding } = stage.running(leader);
    const keys = Array.from({ length: 8 }, (_, at) => stage.keyIn(shard, `hot-${at}`));
    const values = keys.map((key) => stage.set(key));
    const hotKeys = fakeLoadReports(
      new Map(stage.others().map(({ id }) => [id, id === primary.id ? 1 : 0])),
    );
    const floor = { bytes: 1e12, requestsPerSecond: 1 };
    new AutoSplit({ node, admin, resharding, hotKeys, above: undefined, floor, everyMs: 200 });
    const isSpread = (): boolean => stage.cluster.shardCount > 8 && stage.primary(8) !== primary;
    for (let turn = 0; turn < 200 && !isSpread(); turn++) {
      keys.forEach((key, at) => {
        stage.demand(stage.get(key) === values[at], "I10", `${key} changed in a split`);
      });
      stage.runFor(50);
    }
    stage.demand(isSpread(), "I22", `${primary.id} still leads all of the hot shard`);
  },
};

const automatic: Directed = {
  name: "split-by-itself",
  rule: "§7 a shard far above the mean is split if automatic splits are enabled",
  knobs,
  script(stage) {
    const { shard, leader } = pickRoles(stage);
    const { driver: node, admin, resharding } = stage.running(leader);
    const values = Array.from({ length: 20 }, (_, at) => {
      const key = stage.keyIn(shard, `large-${at}`);
      return { key, value: stage.set(key) };
    });
    const floor = { bytes: 1, requestsPerSecond: 1e6 };
    new AutoSplit({
      node,
      admin,
      resharding,
      hotKeys: fakeLoadReports(new Map()),
      above: 3,
      floor,
      everyMs: 200,
    });
    stage.eventually("a split", () => stage.cluster.shardCount > knobs.shards);
    for (const { key, value } of values) {
      const actual = stage.get(key);
      stage.demand(actual === value, "I10", `${key} is ${actual} after a split, not ${value}`);
    }
  },
};

export const splitScenarios: readonly Directed[] = [
  carriesAll,
  writes,
  notForked,
  behind,
  returns,
  moved,
  invalidates,
  cancelled,
  automatic,
  hotShard,
  ...phases.flatMap((phase) => faults.map((fault) => withFault(phase, fault))),
];
