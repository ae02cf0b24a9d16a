// The verdict of a drill on hand-made histories: what is a violation, and what excuses it.
import { describe, expect, it } from "vitest";
import type { DrillFacts, ReportedLoss } from "../../src/drill/history/drill-facts.js";
import { type Action, History } from "../../src/drill/history/history.js";
import { historyText, readHistory } from "../../src/drill/history/history-file.js";
import type { ClusterEvent } from "../../src/drill/report/cluster-events.js";
import { type DrillRecord, drillResult } from "../../src/drill/report/drill-result.js";
import { drillPage, relianceText } from "../../src/drill/report/drill-summary.js";

const stepMs = 100;
const allSlots = [0, 16_383] as const;
const failover: ReportedLoss = { extent: "failover", slots: allSlots, from: 0, until: 1e6 };
const total: ReportedLoss = { ...failover, extent: "total" };

/**
 * Steps run one after another: `set a`, `get a`, `miss`, `delete`, `invalidate`, `add 3` (the sum),
 * `wait`, and `weak a` or `own a` for a replica's response to another client or to the writer. `?`
 * marks an unknown outcome, `!` a refusal.
 */
function historyOf(use: string, steps: string, isInsync: boolean): History {
  const history = new History();
  const versions = new Map<string, number>();
  const all = [
    ...["set x", "get x"].map((step) => ["set:other", step] as const),
    ...steps.split(", ").map((step) => [`${use}:0`, step] as const),
  ];
  let now = 0;
  for (const [key, step] of all) {
    const [verb = "", name] = step.replace(/[?!]/, "").split(" ");
    now += verb === "wait" ? 5000 : stepMs;
    if (verb === "wait") continue;
    const value = name && (key.startsWith("tag") ? `red:${name}` : name);
    const actions: Record<string, Action> = {
      set: { f: "set", value: value ?? "" },
      delete: { f: "delete" },
      invalidate: { f: "invalidate", tag: "red" },
      add: { f: "increment", delta: 1 },
    };
    const action = actions[verb] ?? { f: "get" };
    if (value && action.f !== "get") versions.set(value, now);
    const operation = history.begin({
      client: verb === "weak" ? 1 : 0,
      namespace: "drill",
      key: verb === "invalidate" ? "" : key,
      action,
      insync: isInsync || use === "unchanged",
      linearizable: verb !== "weak" && verb !== "own",
      invokedAt: now,
    });
    operation.attempts = 1;
    if (/[?!]/.test(step)) operation.error = "NO_PRIMARY";
    if (step.includes("?")) continue;
    operation.endedAt = now + 1;
    operation.ending = step.includes("!") ? "fail" : "ok";
    if (operation.ending === "fail" || verb === "delete") continue;
    const parts = [{ shard: -1, sequence: 0, slots: { lo: allSlots[0], hi: allSlots[1] } }];
    const version = versions.get(value ?? "") ?? 0;
    const shown = { ...(verb !== "set" && { value }), ...(verb === "invalidate" && { parts }) };
    operation.answer = { version, sequence: 0, shard: 0, epoch: 1, ...shown };
  }
  return history;
}

function recordOf(use: string, steps: string, facts: Partial<DrillFacts> = {}): DrillRecord {
  return {
    namespace: "drill",
    startedAt: 0,
    durationMs: 10_000,
    minInSync: 1,
    eviction: "lru",
    leaseMs: 1000,
    history: historyOf(use, steps, facts.writeConcern === "insync"),
    facts: {
      writeConcern: "async",
      readMode: "linearizable",
      maxStalenessMs: 1000,
      losses: [],
      evictions: "none",
      ...facts,
    },
    events: [],
    epochs: [],
    hasAllRecords: true,
    unreadKeys: 0,
  };
}

function findingsOf(record: DrillRecord): string {
  const { verdict, violations, staleReads, lostWrites } = drillResult(record);
  const listed = (name: string, tally: object): string[] =>
    Object.entries(tally).map(([cause, count]) => `${name} ${count} ${cause}`);
  const causes = [...listed("stale", staleReads), ...listed("lost", lostWrites)];
  return [verdict, ...violations.map(({ by }) => by), ...causes].join(", ");
}

const situations = {
  quiet: {},
  failover: { losses: [failover], evictions: "unknown" },
  "total loss": { losses: [total], evictions: "unknown" },
  evictions: { evictions: "counted" },
} as const;
const concerns = ["async", "coherent", "insync"] as const;
const everywhere = concerns.flatMap((writeConcern) =>
  Object.values(situations).map((facts): Partial<DrillFacts> => ({ writeConcern, ...facts })),
);

describe("with any write concern, loss record or eviction", () => {
  it.each([
    ["delete", "set a, delete, get a", "failed, I23, stale 1 violation"],
    ["tag", "set a, invalidate, get a", "failed, I23, stale 1 violation"],
    ["load", "get 1, set 2, get 1", "failed, I23, stale 1 violation"],
    ["set", "set a, set! b, get b", "failed, phantom"],
    ["counter", "add 1, add 3", "failed, counter"],
    ["set", "set a, get a, set b, get b", "passed"],
    ["set", "set? a, set b, get b, get b", "passed"],
    ["set", "set a, set? b, get a, get b", "passed"],
    ["delete", "set a, delete?, get a, miss", "passed"],
    ["delete", "set a, delete!, get a", "passed"],
    // A late attempt of the delete.
    ["delete", "set a, delete, set b, miss", "passed"],
    ["delete", "set? a, miss, delete, get a", "passed"],
    ["tag", "set a, invalidate?, get a", "passed"],
    ["tag", "invalidate, set a, get a, invalidate, miss", "passed"],
    ["load", "get 1, set! 2, get 1, miss, get 2, set 3, get 3", "passed"],
    ["counter", "add 1, add?, get 1, add 3", "passed"],
  ])("%s key: %s", (use, steps, expected) => {
    for (const facts of everywhere) expect(findingsOf(recordOf(use, steps, facts))).toBe(expected);
  });
});

describe("a lost write", () => {
  const broken = (rule: string) => `failed, ${rule}, stale 1 violation, lost 1 violation`;
  const allowed = "passed, stale 1 write-concern, lost 1 write-concern";

  it.each([
    ["async", "quiet", broken("I20")],
    ["async", "evictions", broken("I20")],
    ["async", "failover", allowed],
    ["coherent", "failover", broken("I10")],
    ["insync", "failover", broken("I10")],
    ["insync", "total loss", broken("I10")],
  ] as const)("that uncovers the previous value: %s, %s", (writeConcern, situation, expected) => {
    const facts = { writeConcern, ...situations[situation] };
    expect(findingsOf(recordOf("set", "set a, set b, get a", facts))).toBe(expected);
  });

  it.each([
    ["async", "quiet", "failed, I20, lost 1 violation"],
    ["async", "failover", "passed, lost 1 write-concern"],
    ["coherent", "failover", "passed, lost 1 write-concern"],
    ["insync", "quiet", "failed, I20, lost 1 violation"],
    ["insync", "failover", "inconclusive, lost 1 unknown"],
    ["insync", "total loss", "passed, lost 1 replicas-lost"],
    ["insync", "evictions", "passed, lost 1 eviction"],
  ] as const)("that leaves no item: %s, %s", (writeConcern, situation, expected) => {
    const facts = { writeConcern, ...situations[situation] };
    expect(findingsOf(recordOf("set", "set a, miss, miss", facts))).toBe(expected);
    expect(findingsOf(recordOf("counter", "add 1, add 2, add 1, get 1", facts))).toBe(expected);
  });

  it.each([
    ["after the read", { from: 5000 }],
    ["before the write", { until: 0 }],
    ["of another shard", { slots: [0, 0] }],
  ] as const)("is not excused by a loss record %s", (_, change) => {
    const facts = { losses: [{ ...failover, ...change }] };
    expect(findingsOf(recordOf("set", "set a, set b, get a", facts))).toBe(broken("I20"));
  });

  it("makes the verdict say that it relies on the cluster", () => {
    const textOf = (steps: string): string =>
      relianceText(drillResult(recordOf("set", steps, situations.failover)));
    expect(textOf("set a, miss")).toContain("relies on the cluster's own loss records");
    expect(textOf("set a, get a")).toContain("No finding was excused");
  });
});

it.each([
  ["bounded", "set a, set b, weak a", "passed, stale 1 read-mode"],
  ["bounded", "set a, set b, wait, weak a", "failed, I19, stale 1 violation"],
  ["any", "set a, set b, wait, weak a", "passed, stale 1 read-mode"],
  ["session", "set a, set b, own a", "failed, I18, stale 1 violation"],
] as const)("judges a %s read by its mode: %s", (readMode, steps, expected) => {
  expect(findingsOf(recordOf("set", steps, { readMode }))).toBe(expected);
});

it("checks linearizability where nothing may be lost", () => {
  expect(findingsOf(recordOf("set", "set? a, get a, miss"))).toBe("failed, linearizability");
});

it("counts the unchanged items that were kept", () => {
  const sharesOf = (steps: string) =>
    drillResult(recordOf("unchanged", steps, situations["total loss"])).unchangedItems;
  expect(sharesOf("set a, get a")).toEqual({ kept: 1, total: 1 });
  expect(sharesOf("set a, miss")).toEqual({ kept: 0, total: 1 });
  expect(sharesOf("set! a, miss")).toEqual({ kept: 0, total: 0 });
});

it.each([
  ["nothing was written", { history: new History() }],
  ["keys could not be read at the end", { unreadKeys: 1 }],
  ["loss records are missing", { hasAllRecords: false }],
])("does not pass if %s", (_, change) => {
  expect(findingsOf({ ...recordOf("set", "set a, get a"), ...change })).toBe("inconclusive");
});

it("finds the same in the history's file", () => {
  const record = recordOf("tag", "set a, invalidate, get a");
  const history = readHistory(historyText(record.history), "file");
  expect(findingsOf({ ...record, history })).toBe("failed, I23, stale 1 violation");
});

describe("the cluster's events", () => {
  const event = (at: number, kind: string, from: string, to: string, shards: number[] = []) =>
    ({ at, index: at, kind, from, to, shards, reason: "<b>", by: "" }) satisfies ClusterEvent;
  const record = {
    ...recordOf("set", "set! a, set? b, wait, get b"),
    events: [
      event(1250, "fence", "n1", ""),
      event(1250, "failover", "n1", "n2", [0]),
      event(1251, "failover", "n1", "n3", [1]),
      event(4000, "register", "n1", "n1"),
      event(6250, "fence", "n2", ""),
      event(7000, "unfence", "", "n2"),
      event(9250, "fence", "n3", ""),
    ],
  };
  const result = drillResult(record);

  it("imply the faults", () => {
    expect(result.faults).toEqual([
      { name: "node restarted", node: "n1", fromMs: 0, untilMs: 4000 },
      { name: "node paused or partitioned", node: "n2", fromMs: 5000, untilMs: 7000 },
      { name: "node down", node: "n3", fromMs: 8000, untilMs: null },
    ]);
  });

  it("are listed beside the errors of their time", () => {
    const events = [{ kind: "fence" }, { kind: "failover", text: "n1 → n2, n3, 2 shards: <b>" }];
    expect(result.disruptions).toMatchObject([{ fromMs: 300, errors: { NO_PRIMARY: 2 }, events }]);
  });

  it("stay text in the report", () => {
    const page = drillPage(record, result);
    expect(page).toContain("&lt;b&gt;");
    expect(page).not.toContain("<b>");
  });
});
