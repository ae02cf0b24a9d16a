// What a drill concludes from a cluster's loss records, history and counters.
import { expect, it } from "vitest";
import { ClusterObserver } from "../../src/drill/cluster-observer.js";
import { limits } from "../../src/model/limits.js";
import type { AdminOptions, CacheClient, HistoryView, LossView } from "../../src/sdk/index.js";

type Reports = {
  readonly losses?: readonly Partial<LossView>[];
  readonly rows?: readonly Partial<HistoryView>[];
  readonly evicted?: number;
  readonly silentNodes?: readonly string[];
  readonly isLeaderless?: boolean;
};

const [endMs, leaseMs] = [9000, 1000];
const lossOf = (loss: Partial<LossView>) => ({ shard: 1, toEpoch: 20, clean: false, ...loss });
const oldLoss = lossOf({ toEpoch: 5, isEmptied: true });

/** Observes a cluster of two shards, which reports all this at the end. */
async function observe({ losses = [], rows = [], evicted = 0, ...reports }: Reports) {
  let now = 0;
  const admin = {
    cluster: async () => ({ leaseMs }),
    losses: async ({ onAnswer }: AdminOptions = {}) => {
      onAnswer?.({ node: "n1", confirmed: now === 0 || !reports.isLeaderless, leaderlessMs: 0 });
      const all = [oldLoss, ...(now === 0 ? [] : losses.map(lossOf))];
      return all.slice(-limits.lossRowsMax);
    },
    history: async () =>
      now === 0 ? [] : rows.map((row) => ({ index: 20, time: 0, shards: [1], ...row })),
    namespaceStats: async () => ({
      stats: [{ evictions: { maxBytes: 0, maxItems: 0, shrunk: evicted } }],
      silentNodes: reports.silentNodes ?? [],
    }),
  };
  const shards = [0, 1].map((id) => ({ id, slots: { lo: id * 8192, hi: id * 8192 + 8191 } }));
  const client = { admin, map: { shards } } as unknown as CacheClient;
  const observer = new ClusterObserver(client, () => now);
  await observer.start("drill");
  await observer.stop();
  now = endMs;
  return { ...(await observer.finish(0)), events: observer.events };
}

const period = { from: 0, until: endMs + 2 * leaseMs + 10_000 };
const ofShard = (extent: string) => [{ extent, slots: [8192, 16_383], ...period }];
const ofAll = (extent: string) => [{ extent, slots: [0, 16_383], ...period }];

it.each<[string, Reports, unknown]>([
  ["older records", {}, []],
  ["a clean takeover", { losses: [{ clean: true }] }, []],
  ["stale items of others", { losses: [{ staleNamespaces: ["users"] }] }, []],
  ["a failover", { losses: [{}] }, ofShard("failover")],
  ["a cold start", { losses: [{ isEmptied: true }] }, ofShard("total")],
  ["a promotion", { losses: [{}], rows: [{ kind: "promotion" }] }, ofShard("total")],
  ["a renumbered shard", { losses: [{}], rows: [{ kind: "merge", index: 9 }] }, ofAll("failover")],
])("knows what %s can lose", async (_, reports, losses) => {
  expect(await observe(reports)).toMatchObject({ losses, hasAllRecords: true });
});

it.each<[string, Reports]>([
  ["no leader confirms them", { isLeaderless: true }],
  [
    "new ones have displaced others",
    { losses: Array.from({ length: limits.lossRowsMax }, (_, shard) => ({ shard, clean: true })) },
  ],
])("assumes a total loss, and says that records are missing, if %s", async (_, reports) => {
  expect(await observe(reports)).toMatchObject({ losses: ofAll("total"), hasAllRecords: false });
});

it.each<[Reports, string]>([
  [{}, "none"],
  [{ evicted: 1 }, "counted"],
  [{ silentNodes: ["n2"] }, "unknown"],
  [{ rows: [{ kind: "hand-over" }] }, "unknown"],
  [{ rows: [{ kind: "namespace-flush", to: "drill" }] }, "unknown"],
])("rules out evictions only with complete counters: %j", async (reports, evictions) => {
  expect((await observe(reports)).evictions).toBe(evictions);
});

it("times events by its own clock, however wrong the leader's is", async () => {
  const rows = [-86_400_000, 86_400_000].map((skewMs) => ({ time: Date.now() + skewMs }));
  expect((await observe({ rows })).events.map(({ at }) => at)).toEqual([0, endMs]);
});
