// An item that exists only in the cache survives every admin request, setting and stop, unless the
// request accepts its loss, or a loss is recorded. only-copies-workers.test.ts covers the workers.

import { describe, expect, it } from "vitest";
import { stop } from "../../jepsen-like/scenarios/directed/persistence/planned-stops.js";
import { adminServiceDefinition } from "../../src/gen/services.js";
import { type NamespaceSetting, settingRows } from "../../src/model/namespace-config.js";
import { dayMs, type Holder, OnlyCopies, type Rpc, unevictableKinds } from "./only-copies.js";
import { isQuery, type RpcCase, rpcCases, settingCases } from "./only-copies-requests.js";

const refused = "LOSS_NOT_ACCEPTED";

it("classifies every admin RPC and namespace setting", () => {
  expect(Object.keys(rpcCases).sort()).toEqual(Object.keys(adminServiceDefinition).sort());
  expect(Object.keys(settingCases).sort()).toEqual(settingRows.map(([, { name }]) => name).sort());
});

async function filled(): Promise<{ site: OnlyCopies; holders: Holder[] }> {
  const site = new OnlyCopies();
  return { site, holders: await site.fill() };
}

/** Queries share one cluster, which saves time. */
let queried: ReturnType<typeof filled> | undefined;

async function checkRpc(rpc: Rpc, { once, each, loses = [], refusal = "ok" }: RpcCase) {
  if (isQuery(rpc)) queried ??= filled();
  const { site, holders } = await ((isQuery(rpc) && queried) || filled());
  if (once !== undefined) {
    const sent = site.call(rpc, await once(site));
    await (refusal === "ok" ? sent : expect(sent).rejects.toMatchObject({ code: refusal }));
  }
  for (const holder of holders) {
    if (each === undefined) break;
    const outcome = await site.outcomeOf(rpc, await each(holder, site));
    expect(outcome, holder.kind).toBe(loses.includes(holder.kind) ? refused : refusal);
  }
  site.settle();
  site.crowd(holders);
  expect(site.lost(holders)).toEqual([]);
  for (const holder of holders.filter(({ kind }) => loses.includes(kind))) {
    await site.call(rpc, { ...(await each?.(holder, site)), acceptLoss: true });
    site.settle();
    if (rpc === "diffPolicy" || !site.state.namespaces.has(holder.name)) continue;
    // A flush spares held locks, but the check counts every unevictable item.
    if (rpc === "flushNamespace" && holder.kind === "lock") continue;
    // The refusal was necessary, and this test can see a loss.
    site.crowd([holder]);
    expect(site.missing(holder), holder.kind).not.toEqual([]);
  }
}

describe("an admin request", () => {
  it.each(Object.keys(adminServiceDefinition) as Rpc[])("%s", async (rpc) => {
    for (const one of [rpcCases[rpc]].flat()) await checkRpc(rpc, one);
  });
});

/** All choices, or the extremes of a range. */
function valuesOf(setting: NamespaceSetting): readonly string[] {
  if (setting.kind === "choice") return setting.allowed;
  if (setting.kind === "toggle") return ["true", "false"];
  if (setting.kind === "letters") return [setting.letters];
  const unit = setting.kind === "ms" ? "ms" : "";
  return [setting.min + unit, setting.noneAllowed ? "none" : setting.max + unit];
}

describe("a namespace setting, followed by memory pressure and a long stop", () => {
  it.each(settingRows.map(([, row]) => [row.name, row] as const))("%s", async (field, setting) => {
    const { needs, loses, distrusts = [] } = settingCases[field] ?? {};
    const site = new OnlyCopies();
    const [kept, distrusted]: [Holder[], Holder[]] = [[], []];
    const outcomes = new Set<string>();
    for (const value of valuesOf(setting)) {
      for (const holder of await site.fill(`${value.replace("$", "")}-`)) {
        const request = { name: holder.name, config: { ...needs, [field]: value } };
        const outcome = await site.outcomeOf("setNamespace", request);
        const isDistrusted = distrusts.includes(value) && holder.kind !== "unflushed";
        const isLossy =
          (isDistrusted ? unevictableKinds : loses?.[value])?.includes(holder.kind) === true;
        expect(outcome === refused, `${holder.name}: ${outcome}`).toBe(isLossy);
        outcomes.add(outcome);
        if (isDistrusted) await site.call("setNamespace", { ...request, acceptLoss: true });
        (isDistrusted ? distrusted : kept).push(holder);
      }
    }
    expect(outcomes).toContain("ok");
    site.settle();
    site.crowd([...kept, ...distrusted]);
    expect(site.lost([...kept, ...distrusted])).toEqual([]);
    site.restart(dayMs);
    expect(site.lost(kept)).toEqual([]);
    site.stage.runFor(1000);
    const recorded = site.state.losses.flatMap(({ staleIn }) => staleIn ?? []);
    expect(site.lost(distrusted.filter(({ name }) => !recorded.includes(name)))).toEqual([]);
  });
});

it.each([
  ["1h", refused],
  ["2d", "ok"],
])("a change of trusted_outage from 1d to %s is %s", async (value, outcome) => {
  const site = new OnlyCopies();
  const holders = await site.fill("shortened-");
  for (const { name } of holders.filter(({ kind }) => kind !== "unflushed")) {
    await site.call("setNamespace", { name, config: { trusted_outage: "1d" }, acceptLoss: true });
    const request = { name, config: { trusted_outage: value } };
    expect(await site.outcomeOf("setNamespace", request)).toBe(outcome);
  }
});

const stops: Readonly<Record<string, (site: OnlyCopies) => void>> = {
  "a short graceful stop of all nodes": (site) => site.restart(5000),
  "a graceful stop of all nodes for a week": (site) => site.restart(7 * dayMs),
  "a SIGTERM for all nodes at once": ({ stage }) => {
    for (const node of stage.others()) node.terminate();
    stage.until("the exits", () => stage.others().every(({ running }) => !running), 60_000);
    stage.runFor(dayMs);
  },
  "a stop of one node after the other": ({ stage }) => {
    for (const node of stage.others()) stop(stage, node);
    stage.runFor(dayMs);
  },
  "a rolling restart": (site) => {
    for (const node of site.stage.others()) {
      stop(site.stage, node);
      site.startAll();
      site.stage.eventually("all replicas", () => site.stage.isHealthy());
    }
  },
  "a crash of each node in turn": (site) => {
    for (const node of site.stage.others()) {
      site.stage.kill(node);
      site.stage.runFor(5000);
      site.startAll();
      site.stage.eventually("all replicas", () => site.stage.isHealthy());
    }
  },
  "the loss of one node's disk": ({ stage }) => {
    stage.kill(stage.node(2));
    stage.node(2).loseDisk();
  },
  "a partition of one node": ({ stage }) => {
    const groups = [[stage.node(1)], stage.others(stage.node(1))] as const;
    stage.cut(...groups);
    stage.runFor(70_000);
    stage.reconnect(...groups);
  },
  "a hang of all nodes": ({ stage }) => {
    for (const node of stage.others()) stage.pause(node);
    stage.runFor(dayMs);
    for (const node of stage.others()) stage.resume(node);
  },
};

describe("a stop", () => {
  it.each(Object.entries(stops))("%s", async (_, run) => {
    const site = new OnlyCopies();
    const holders = await site.fill();
    run(site);
    site.startAll();
    expect(site.lost(holders)).toEqual([]);
  });

  it("a crash of all nodes keeps the durable items, and records the loss of the others", async () => {
    const site = new OnlyCopies();
    const holders = await site.fill();
    for (const node of site.stage.others()) node.kill();
    site.stage.runFor(dayMs);
    site.startAll();
    expect(site.lost(holders.filter(({ kind }) => kind === "durable"))).toEqual([]);
    const recorded = new Set(site.state.losses.map(({ shard }) => shard));
    expect(recorded).toEqual(new Set(site.state.shards.map(({ id }) => id)));
  });
});
