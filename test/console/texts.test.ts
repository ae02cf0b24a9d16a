// Text formatting in the console.
import { expect, it } from "vitest";
import { eventText, rangesOf } from "../../src/api/console/event-text.js";
import { lossViews, problemText } from "../../src/api/console/views.js";
import { shardText } from "../../src/console/shard-text.js";
import { ageText, latest, latestIndex, TrafficLog } from "../../src/console/traffic-log.js";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import { defaultNamespaceConfig } from "../../src/model/namespace-config.js";
import { configTexts, parseNamespaceAssignments } from "../../src/model/namespace-schema.js";

const row = { index: 1, time: 0, shards: [], from: "", to: "", reason: "" };
const shards = [1, 2, 3, 9] as never;

it.each([
  [
    { kind: "failover", shards, from: "n1", to: "n2", reason: "silent" },
    "failure",
    "4 shards (1–3, 9) failed over from n1 to n2: silent.",
  ],
  [
    { kind: "hand-over", shards: [4] as never, from: "n1", to: "n2" },
    "move",
    "Shard 4 switched primary from n1 to n2 without loss.",
  ],
  [{ kind: "namespace-set", to: "a" }, "policy", "Settings of a changed."],
  [{ kind: "of-a-later-release", reason: "x" }, "cluster", "of-a-later-release: x."],
] as const)("explains %o", (given, kind, text) => {
  expect(eventText({ ...row, ...given })).toEqual({ kind, text });
});

it("capitalizes a sentence unless it starts with a node name", () => {
  const nodes = new Map([["n2", {}]]);
  expect(problemText("n2 does not answer", nodes)).toBe("n2 does not answer.");
  expect(problemText("n2, n3 do not answer", nodes)).toBe("n2, n3 do not answer.");
  expect(problemText("no leader", nodes)).toBe("No leader.");
});

it("shortens long lists of shards", () => {
  expect(rangesOf([20, 1, 3, 5, 7, 9, 11, 13])).toBe("1, 3, 5, 7, 9, 11, …");
});

it("shows which replicas of a shard are catching up or down", () => {
  const shard = {
    id: 1,
    lo: 0,
    hi: 9,
    primary: "n1",
    copies: ["n2"],
    joining: ["n3"],
    serves: true,
  };
  expect(shardText(shard, new Set())).toBe(
    "is served by n1, with 1 backup on n2; n3 is catching up",
  );
  expect(shardText(shard, new Set(["n3"]))).toBe(
    "is served by n1, with 1 backup on n2; n3 is unreachable",
  );
  expect(shardText({ ...shard, serves: false }, new Set(["n1", "n2", "n3"]))).toBe(
    "is waiting for its primary n1; n2, n3 are unreachable",
  );
});

it("labels only current data as now", () => {
  const values = [null, 4, 7, null, null, null, null];
  expect([latest(values), ageText(values, latestIndex(values), 20_000)]).toEqual([7, "1 min ago"]);
  expect(ageText(values, 6, 20_000)).toBe("now");
});

it("formats every setting in a form that the node can parse", () => {
  const config = { ...defaultNamespaceConfig, maxBytes: 3 * 2 ** 29, ttlDefaultMs: 90_000 };
  const written = Object.entries(configTexts(config)).map((entry) => entry.join("="));
  expect(written).toContain("max_bytes=1536mb");
  expect(written).toContain("ttl_default=90s");
  expect(parseNamespaceAssignments(written, defaultNamespaceConfig)).toEqual({ ok: true, config });
});

it("puts the unknown losses of one failover into one row", () => {
  const loss = { fromEpoch: 1, toEpoch: 9, from: { node: "n2", incarnation: 1 }, clean: false };
  const lossOf = (shard: number, lostCount: number | "unknown") => {
    return { ...loss, shard, lostCount, keptThrough: shard === 5 ? 0 : 7 };
  };
  const losses = [
    lossOf(1, "unknown"),
    lossOf(2, "unknown"),
    lossOf(3, 2),
    lossOf(4, 2),
    lossOf(5, "unknown"),
  ];
  const state = { ...initialControlState, losses: losses as never };
  expect(lossViews(state, () => true).map(({ shards, lost }) => [shards, lost])).toEqual([
    ["2 shards (1–2)", null],
    ["Shard 3", 2],
    ["Shard 4", 2],
    ["Shard 5", null],
  ]);
  expect(lossViews(state, () => true).at(-1)?.text).toContain("started empty");
  const stale = [["own", "secret"], ["secret"]].map((staleIn) => ({ ...lossOf(6, 2), staleIn }));
  const visible = lossViews({ ...state, losses: stale as never }, (name) => name === "own");
  expect(visible.map(({ text }) => text)).toEqual([expect.stringMatching(/namespaces: own\.$/)]);
});

it("shows the previous interval's memory until a node reports the current one", () => {
  const log = new TrafficLog();
  const slotAt = (at: number, bytes: number) => ({
    at,
    rows: [["", 0, 0, null, null, 0, 0, 1, bytes] as const],
  });
  const time = { slotMs: 20_000, present: 8, passedMs: 300 };
  log.take({ ...time, slots: [slotAt(7, 500)] });
  expect(log.of("").bytes.slice(-3)).toEqual([null, 500, 500]);
  log.take({ ...time, slots: [slotAt(8, 0)] });
  expect(log.of("").bytes.slice(-3)).toEqual([null, 500, 0]);
});

it("keeps a past peak when the next node lacks the failed one's history", () => {
  const log = new TrafficLog();
  const slotsOf = (...counts: number[]) =>
    counts.map((count, at) => ({
      at,
      rows: [["", 20 * count, 0, null, null, 0, 0, 1, count] as const],
    }));
  const time = { slotMs: 20_000, present: 3, passedMs: 0 };
  log.take({ ...time, slots: slotsOf(4100, 30, 5) });
  log.take({ ...time, slots: slotsOf(491, 10, 8) });
  expect(log.of("").rate.slice(-4, -1)).toEqual([4100, 30, 8]);
  expect(log.of("").bytes.slice(-4, -1)).toEqual([4100, 30, 8]);
});
