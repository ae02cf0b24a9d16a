// The checkers of admin histories and watched maps reject illegal synthetic histories and accept
// legal ones.
import { describe, expect, it } from "vitest";
import {
  type AdminAction,
  AdminHistory,
  type AdminOperation,
  type ObservedNamespace,
} from "../../jepsen-like/admin-history.js";
import { checkAdminHistory } from "../../jepsen-like/invariants/admin-model.js";
import {
  type MapMessage,
  MapStreams,
  mapText,
  type WatchedMap,
} from "../../jepsen-like/invariants/map-streams.js";
import { Violation } from "../../src/drill/checkers/violation.js";
import { configVersion, epoch, incarnation, nodeId, shardId, slot } from "../../src/model/ids.js";

type Entry = {
  readonly action: AdminAction;
  readonly at: readonly [begin: number, end: number];
  /** The log indexes that attempts returned; absent if unknown. */
  readonly replies?: readonly number[];
  /** The rest of the response, such as a handover's id. */
  readonly value?: number;
  readonly code?: string;
  readonly ending?: AdminOperation["ending"];
};

const name = "op-a";
const never = Number.POSITIVE_INFINITY;
const create = (mark: number): AdminAction => ({ f: "create", name, mark });
const set = (mark: number, expectVersion = 0): AdminAction => {
  return { f: "set", name, mark, expectVersion };
};
const flush: AdminAction = { f: "flush", name };
const drop: AdminAction = { f: "drop", name };

const handOvers = new Map([
  [5, { shard: shardId(3), phase: "done" }],
  [6, { shard: shardId(4), phase: "aborted" }],
] as const);

function violationOf(check: () => void): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof Violation) return error.message;
    throw error;
  }
}

function checkEntries(
  lines: readonly Entry[],
  finalState?: ObservedNamespace,
  seen: readonly ObservedNamespace[] = [],
) {
  const history = new AdminHistory();
  for (const { action, at, replies = [], value = 1, code = "", ending } of lines) {
    const operation = history.begin({ operator: 1, action, requestId: "r", invokedAt: at[0] });
    operation.replies.push(...replies.map((index) => ({ index, value })));
    operation.code = code;
    operation.ending = ending ?? (replies.length > 0 || code !== "" ? "ok" : "info");
    operation.endedAt = operation.ending === "info" ? never : at[1];
  }
  for (const version of seen) history.recordVersion({ name, ...version });
  return violationOf(() => checkAdminHistory(history, { namespace: () => finalState, handOvers }));
}

it("requires an acknowledged handover to have happened on the requested shard", () => {
  const handOver = (shard: number, value: number): Entry => {
    return { action: { f: "hand-over", shard }, at: [0, 1], replies: [12], value };
  };
  expect(checkEntries([handOver(3, 5), handOver(3, 99)])).toBeUndefined();
  expect(checkEntries([handOver(2, 5)]), "of another shard").toContain("but it is");
  expect(checkEntries([handOver(4, 6)]), "aborted").toContain("but it is");
});

describe("a namespace's admin history", () => {
  it("is legal when the log's order explains it", () => {
    const lines: Entry[] = [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: create(2), at: [2, 3], code: "NAMESPACE_EXISTS" },
      { action: set(3, 10), at: [4, 9], replies: [12] },
      { action: flush, at: [4, 9], replies: [13] },
    ];
    expect(checkEntries(lines, { version: 13, generation: 2, mark: 3 })).toBeUndefined();
    const dropped: Entry[] = [...lines, { action: drop, at: [10, 11], replies: [14] }];
    expect(
      checkEntries([...dropped, { action: flush, at: [12, 13], code: "UNKNOWN_NAMESPACE" }]),
    ).toBeUndefined();
  });

  it("is illegal when two creates both succeeded, or one was refused without cause", () => {
    const twice: Entry[] = [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: create(2), at: [2, 3], replies: [11] },
    ];
    expect(checkEntries(twice, { version: 11, generation: 1, mark: 2 })).toContain("illegal");
    expect(checkEntries([{ action: create(1), at: [0, 1], code: "NAMESPACE_EXISTS" }])).toContain(
      "illegal",
    );
  });

  it("is illegal when a set replaced a version other than the expected one", () => {
    const lines = (expectVersion: number): Entry[] => [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: set(2), at: [2, 3], replies: [11] },
      { action: set(3, expectVersion), at: [4, 5], replies: [12] },
    ];
    const finalState = { version: 12, generation: 1, mark: 3 };
    expect(checkEntries(lines(11), finalState)).toBeUndefined();
    expect(checkEntries(lines(10), finalState)).toContain("illegal");
  });

  it("is illegal when log indexes contradict real-time order, or a change is lost", () => {
    const lines: Entry[] = [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: set(2), at: [2, 3], replies: [12] },
      { action: set(3), at: [4, 5], replies: [11] },
    ];
    expect(checkEntries(lines, { version: 12, generation: 1, mark: 2 })).toContain("illegal");
    expect(checkEntries(lines.slice(0, 2), { version: 10, generation: 1, mark: 1 })).toContain(
      "illegal",
    );
  });

  it("allows either outcome of an indeterminate request", () => {
    const lines: Entry[] = [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: set(2), at: [2, never] },
    ];
    expect(checkEntries(lines, { version: 10, generation: 1, mark: 1 })).toBeUndefined();
    expect(checkEntries(lines, { version: 15, generation: 1, mark: 2 })).toBeUndefined();
    expect(checkEntries(lines, { version: 15, generation: 2, mark: 2 })).toContain("illegal");
  });

  it("is illegal when one request got two different results", () => {
    const lines: Entry[] = [{ action: create(1), at: [0, 1], replies: [10, 11] }];
    expect(checkEntries(lines, { version: 10, generation: 1, mark: 1 })).toContain("twice");
  });

  it("is illegal when a refused or unrequested change is visible", () => {
    const lines: Entry[] = [
      { action: create(1), at: [0, 1], replies: [10] },
      { action: set(2, 9), at: [2, 3], code: "CONFLICT", ending: "fail" },
    ];
    const finalState = { version: 10, generation: 1, mark: 1 };
    expect(checkEntries(lines, finalState, [finalState])).toBeUndefined();
    expect(checkEntries(lines, finalState, [{ version: 11, generation: 1, mark: 2 }])).toContain(
      "refused",
    );
    expect(checkEntries(lines, finalState, [{ version: 11, generation: 1, mark: 7 }])).toContain(
      "nobody asked",
    );
  });
});

describe("watched maps", () => {
  const mapOf = (mapVersion: number, primary: string, cut = 8191): WatchedMap => ({
    mapVersion,
    nodes: new Map(),
    shards: [0, 1].map((id) => ({
      id: shardId(id),
      slots: id === 0 ? { lo: slot(0), hi: slot(cut) } : { lo: slot(8192), hi: slot(16_383) },
      epoch: epoch(5),
      configVersion: configVersion(mapVersion),
      primary: { node: nodeId(primary), incarnation: incarnation(1) },
      backups: [],
      joining: [],
      inSync: [],
      takeover: "clean",
    })),
  });
  const message = (map: WatchedMap, overrides: Partial<MapMessage> = {}): MapMessage => {
    const { mapVersion } = map;
    return { full: false, mapVersion, sent: mapText(map), before: 0, map, ...overrides };
  };
  const watch = (...messages: readonly MapMessage[]) => {
    const streams = new MapStreams();
    const stream = streams.opened(1, "n1");
    return violationOf(() => {
      for (const one of messages) streams.received(stream, one);
    });
  };
  const first = message(mapOf(7, "n1"), { full: true });

  it("are legal when each change leads to the map that the node had", () => {
    expect(watch(first, message(mapOf(9, "n2"), { before: 7 }))).toBeUndefined();
  });

  it("are illegal when a stream begins with a change, or goes back", () => {
    expect(watch(message(mapOf(7, "n1")))).toContain("begins with a change");
    expect(watch(first, message(mapOf(6, "n1"), { before: 6 }))).toContain("back to 6");
    expect(watch(first, message(mapOf(9, "n1"), { before: 10 }))).toContain("from 10 back");
  });

  it("are illegal when a change is missing", () => {
    const sent = mapText(mapOf(9, "n3"));
    expect(watch(first, message(mapOf(9, "n2"), { before: 7, sent }))).toContain("lacks something");
  });

  it("are illegal when a slot is in no shard, or in two", () => {
    for (const cut of [8190, 8192]) {
      expect(watch(message(mapOf(7, "n1", cut), { full: true }))).toContain(
        "in no shard, or twice",
      );
    }
  });
});
