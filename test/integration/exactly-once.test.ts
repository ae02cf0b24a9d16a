// Retried requests take effect once: admin requests across nodes and leader changes, and increments
// across a crash of the primary that applied them.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { adminServiceDefinition as admin, cacheServiceDefinition } from "../../src/gen/services.js";
import { slotOf } from "../../src/model/slot.js";
import type { HistoryView } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { RawClient } from "./wire-call.js";

const { increment, get } = cacheServiceDefinition;
const ids = ["n1", "n2", "n3"] as const;
const callMs = 15_000;

let cluster: RealCluster;
let clients: Record<string, RawClient>;
beforeAll(async () => {
  cluster = await RealCluster.start();
  clients = Object.fromEntries(ids.map((id) => [id, new RawClient(cluster.addressOf(id))]));
});
afterAll(async () => {
  for (const id of ids) clients[id]?.[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

function clientOf(id: string): RawClient {
  const raw = clients[id];
  if (raw === undefined) throw new Error(`no ${id}`);
  return raw;
}

async function currentLeader(): Promise<string> {
  return eventually(async () => {
    const { leader } = await cluster.client.admin.status();
    if (leader === null) throw new Error("no leader");
    return leader;
  });
}

/** Sends a request to all given nodes concurrently. */
function sendToAll<T>(
  nodes: readonly string[],
  send: (raw: RawClient) => Promise<T>,
): Promise<T[]> {
  return Promise.all(nodes.map((id) => send(clientOf(id))));
}

/** The history rows about one subject. */
async function countHistoryRows(kind: string, subject: string): Promise<number> {
  const rows = await cluster.client.admin.history();
  const matches = (row: HistoryView) => row.kind === kind && [row.to, row.reason].includes(subject);
  return rows.filter(matches).length;
}

/** Stops the leader, resends under a new leader, and restarts the old one. */
async function afterLeaderChange<T>(send: (raw: RawClient) => Promise<T>): Promise<T[]> {
  const old = await currentLeader();
  await cluster.untilHealthy();
  cluster.signal(old, "SIGKILL");
  const survivors = ids.filter((id) => id !== old);
  const responses = await sendToAll(survivors, send);
  expect(await currentLeader()).not.toBe(old);
  cluster.restart(old);
  await cluster.untilHealthy();
  return [...responses, ...(await sendToAll(ids, send))];
}

const change = ({ index, id }: cache.v1.AdminChange) => ({ index, id });

describe("a retried admin request", () => {
  it("creates one namespace, across two nodes and a leader change", async () => {
    const { appliedIndex: basisIndex } = await cluster.client.admin.status();
    const config = { eviction: "lfu", max_bytes: "4mb" };
    const request = { name: "once", config, requestId: "create-once", basisIndex };
    const send = (raw: RawClient) => raw.call(admin.createNamespace, request, callMs);
    const [first, ...others] = (await sendToAll(["n1", "n2"], send)).map(change);
    expect(first?.index).toBeGreaterThan(0);
    expect(others).toEqual([first]);
    const later = (await afterLeaderChange(send)).map(change);
    expect(later).toEqual(later.map(() => first));
    const named = (await cluster.client.admin.namespaces()).filter(({ name }) => name === "once");
    expect(named).toMatchObject([{ configVersion: first?.index, generation: 1 }]);
    expect(await countHistoryRows("namespace-create", "once")).toBe(1);
    // The same change under another id is a new request, which is now outdated.
    const duplicate = { ...request, requestId: "create-twice" };
    const refusal = await clientOf("n3").expectError(admin.createNamespace, duplicate, callMs);
    expect(refusal.code).toBe("NAMESPACE_EXISTS");
  });

  it("flushes once and returns the first outcome to the retry", async () => {
    const { appliedIndex: basisIndex } = await cluster.client.admin.status();
    const request = { name: "default", requestId: "flush-once", basisIndex };
    const send = (raw: RawClient) => raw.call(admin.flushNamespace, request, callMs);
    const { generation } = await cluster.client.admin.namespace("default");
    const responses = (await sendToAll(ids, send)).map(change);
    const later = (await afterLeaderChange(send)).map(change);
    expect(new Set([...responses, ...later].map(({ index }) => index)).size).toBe(1);
    const { generation: after } = await cluster.client.admin.namespace("default");
    expect(after).toBe(generation + 1);
  });

  it("hands a shard over only once", async () => {
    await cluster.untilHealthy();
    const [before] = await cluster.client.admin.shards([5]);
    const { appliedIndex: basisIndex } = await cluster.client.admin.status();
    const request = { shard: 5, to: "", force: false, reason: "moved once" };
    const identified = { ...request, requestId: "hand-over-once", basisIndex };
    const send = (raw: RawClient) => raw.call(admin.failoverShard, identified, callMs);
    const responses = (await sendToAll(["n1", "n2"], send)).map(change);
    const repeated = (await sendToAll(ids, send)).map(change);
    expect(new Set([...responses, ...repeated].map(({ index }) => index)).size).toBe(1);
    const [after] = await cluster.client.admin.shards([5]);
    expect(after?.record.primary?.node).not.toBe(before?.record.primary?.node);
    expect(await countHistoryRows("hand-over", "moved once")).toBe(1);
  });
});

/** A key with this prefix in a shard whose primary is the given node. */
async function keyOnPrimary(node: string, prefix: string): Promise<Buffer> {
  const records = (await cluster.client.admin.shards()).map(({ record }) => record);
  const primaryShards = records.filter(({ primary }) => primary?.node === node);
  for (let number = 0; number < 100_000; number++) {
    const key = Buffer.from(`${prefix}-${number}`);
    const slot = slotOf(key);
    if (primaryShards.some(({ slots }) => slots.lo <= slot && slot <= slots.hi)) return key;
  }
  throw new Error(`${node} leads no shard`);
}

/**
 * The Raft leader, if requested and it is also a primary; otherwise the node with most primaries.
 */
async function pickVictim(preferLeader: boolean): Promise<string> {
  const { leader, nodes } = await cluster.untilHealthy();
  const byPrimaries = [...nodes].sort((a, b) => b.primaries - a.primaries);
  const leading = byPrimaries.find(({ id, primaries }) => id === leader && primaries > 0);
  return (preferLeader ? leading?.id : undefined) ?? byPrimaries[0]?.id ?? "";
}

describe("a retried increment", () => {
  it("returns its first outcome, even after kill -9 of the primary that applied it", async () => {
    for (const round of ["first", "second"]) {
      const victim = await pickVictim(round === "second");
      const key = await keyOnPrimary(victim, round);
      const writeConcern = cache.v1.WriteConcern.INSYNC;
      const identity = { clientId: `counts-${round}`, requestSeq: 1, ackedUpTo: 0 };
      const request = { namespace: "default", key, delta: 5, initial: 100, writeConcern };
      const send = (raw: RawClient) => raw.call(increment, { ...request, ...identity }, callMs);
      const first = await send(clientOf(victim));
      expect(first.value).toBe(105);
      cluster.signal(victim, "SIGKILL");
      const survivors = ids.filter((id) => id !== victim);
      const ready = () => eventually(() => send(clientOf(survivors[0] ?? "")));
      const responses = [await ready(), ...(await sendToAll(survivors, send))];
      for (const { value, version } of responses) {
        expect({ value, version }).toEqual({ value: 105, version: first.version });
      }
      const epoch = responses[0]?.fence?.epoch ?? 0;
      expect(epoch, "another epoch").toBeGreaterThan(first.fence?.epoch ?? 0);
      const next = { ...request, ...identity, requestSeq: 2 };
      expect((await clientOf(survivors[1] ?? "").call(increment, next, callMs)).value).toBe(110);
      // Still the original result, although the value has changed since.
      expect((await send(clientOf(survivors[0] ?? ""))).value).toBe(105);
      const { value } = await clientOf(survivors[0] ?? "").call(get, { namespace: "default", key });
      expect(Buffer.from(value).toString()).toBe("110");
      cluster.restart(victim);
      await cluster.untilHealthy();
      expect((await send(clientOf(victim))).value).toBe(105);
    }
  });
});
