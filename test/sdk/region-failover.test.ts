// Region failover on a fake clock and fake clusters: rebuilt clusters and degraded namespaces.
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { CacheError } from "../../src/model/cache-error.js";
import { type ClusterAccess, LinkedCluster } from "../../src/sdk/failover/linked-cluster.js";
import { type Placement, RegionFailover } from "../../src/sdk/failover/region-failover.js";
import { RenewedKeys } from "../../src/sdk/failover/renewed-keys.js";

const ttlMaxMs = 600_000;
const settle = () => vi.advanceTimersByTimeAsync(15_000);

function mapOf(clusterId: string, linked: readonly string[], unlinked: readonly string[] = []) {
  const rules = new Map<string, object>(unlinked.map((name) => [name, {}]));
  for (const name of linked) rules.set(name, { link: "deletes", ttlMaxMs });
  return { clusterId, rules };
}

function regionOf(id: string) {
  const map = mapOf(id, id === "" ? [] : ["pages", "users", "unused"]);
  return { map, endpoints: [id], isUp: id !== "", lagMs: 0 };
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const fakeOf = ({ access }: LinkedCluster) =>
    access.parts.router as unknown as ReturnType<typeof regionOf>;
  const { prototype } = LinkedCluster;
  vi.spyOn(prototype, "replay").mockResolvedValue("applied");
  vi.spyOn(prototype, "probe").mockImplementation(async function (this: LinkedCluster) {
    return fakeOf(this).isUp ? "serving" : "unready";
  });
  vi.spyOn(prototype, "lags").mockImplementation(async function (this: LinkedCluster) {
    return () => fakeOf(this).lagMs;
  });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function start(homeId = "eu") {
  const [home, fallback] = [regionOf(homeId), regionOf("us")];
  const states: boolean[] = [];
  const clusters = [home, fallback].map((router) => ({
    parts: { router, fallback: { recordRecovery: () => undefined } },
    health: { respondedAt: 0 },
  }));
  const failover = new RegionFailover(clusters as unknown as ClusterAccess[], {
    onSwitch: () => undefined,
    onDegraded: ({ isDegraded }) => void states.push(isDegraded),
  });
  onTestFinished(() => failover.close());
  await failover.start(Promise.resolve());
  const call = { namespace: "pages", timeoutMs: 1000, signal: undefined };
  const send = async (at: Placement): Promise<Placement> => at;
  const read = (keys: string[], more = {}) =>
    failover.run({ ...call, keys: () => keys, send, ...more });
  const set = (names: string[], until?: Promise<void>) => {
    const change = () => ({ namespace: "pages", kind: "keys", names, soft: false }) as const;
    const write = { change, renewed: () => names, isForwarded: () => false };
    return failover.run({ ...call, keys: () => [], send: async () => until, write });
  };
  const overflow = async (): Promise<void> => {
    await set(["x".repeat(17 * 1024 ** 2)]);
  };
  const setHome = async (state: Partial<typeof home>): Promise<number> => {
    Object.assign(home, state);
    await settle();
    return failover.active;
  };
  return { failover, fallback, states, read, set, overflow, setHome };
}

describe.each(["eu", ""])("a client that knew its home as %j", (homeId) => {
  async function failedOver() {
    const fixture = await start(homeId);
    expect(await fixture.setHome({ isUp: false })).toBe(1);
    for (const namespace of ["pages", "users"]) await fixture.read([], { namespace });
    return fixture;
  }

  it("returns to a rebuilt one once the namespaces in use are linked and caught up", async () => {
    const { failover, setHome } = await failedOver();
    for (const map of [
      mapOf("new", []),
      mapOf("new", [], ["pages"]),
      mapOf("new", ["users"], ["pages"]),
    ]) {
      expect(await setHome({ isUp: true, map })).toBe(1);
      expect(failover.clusterFor("pages")).toBe(1);
      expect(failover.linkedNamespaces).toContain("pages");
    }
    const map = mapOf("new", ["pages", "users"]);
    expect(await setHome({ map, lagMs: Number.POSITIVE_INFINITY })).toBe(1);
    expect(await setHome({ lagMs: 0 })).toBe(0);
    expect(process.emitWarning).toHaveBeenCalledOnce();
  });

  it("does not wait for a namespace that the fallback no longer links", async () => {
    const { fallback, setHome } = await failedOver();
    fallback.map = mapOf("us", ["pages"], ["users"]);
    expect(await setHome({ isUp: true, map: mapOf("new", ["pages"]) })).toBe(0);
  });

  it("does not move to an empty one when the fallback fails too", async () => {
    const { fallback, setHome } = await failedOver();
    fallback.isUp = false;
    expect(await setHome({ isUp: true, map: mapOf("new", []) })).toBe(1);
  });

  it("accepts an unlinked namespace only in a cluster that it recognizes", async () => {
    const { setHome } = await failedOver();
    expect(await setHome({ isUp: true, map: mapOf("eu", ["pages"], ["users"]) })).toBe(
      homeId === "eu" ? 0 : 1,
    );
  });
});

it.each([
  ["NO_PRIMARY", [0, 1]],
  ["INDETERMINATE", [0]],
] as const)("sends an origin write that ends with %s to clusters %j", async (code, expected) => {
  const { read, setHome } = await start();
  const clusters: number[] = [];
  let fail = (_error: CacheError): void => undefined;
  const first = new Promise((_resolve, reject) => {
    fail = reject;
  });
  const send = async ({ cluster }: Placement) => (clusters.push(cluster) === 1 ? first : "written");
  const writing = read([], { send, writesOrigin: true, timeoutMs: 60_000 });
  expect(await setHome({ isUp: false })).toBe(1);
  expect(clusters).toEqual([0]);
  fail(new CacheError(code, "the region is down"));
  await Promise.allSettled([writing]);
  expect(clusters).toEqual(expected);
});

describe("a degraded namespace", () => {
  async function degraded() {
    const fixture = await start();
    await fixture.overflow();
    await fixture.setHome({ isUp: false });
    return fixture;
  }

  it("serves the keys that were set or loaded, and all keys after ttl_max", async () => {
    const { read, set, states } = await degraded();
    await set(["set"]);
    await Promise.all([read(["loaded"], { isLoad: true }), settle()]);
    expect((await read(["set", "loaded", "other"])).bypassed).toEqual(["other"]);
    expect(vi.mocked(LinkedCluster.prototype.replay).mock.calls).toEqual([
      [{ namespace: "pages", kind: "keys", names: ["loaded"], soft: false, isGlobal: false }, true],
    ]);
    expect(states).toEqual([true]);
    await vi.advanceTimersByTimeAsync(ttlMaxMs);
    expect((await read(["other"])).bypassed).toEqual([]);
    expect(states).toEqual([true, false]);
  });

  it("loads without the cache if the key cannot be invalidated", async () => {
    const { read } = await degraded();
    vi.mocked(LinkedCluster.prototype.replay).mockRejectedValue(new Error("lost"));
    const [{ bypassed }] = await Promise.all([
      read(["key"], { isLoad: true, mayBypass: true }),
      settle(),
    ]);
    expect(bypassed).toEqual(["key"]);
  });

  it("does not trust a key that was loaded in the other cluster", async () => {
    const { read, overflow, setHome } = await degraded();
    await overflow();
    await settle();
    await Promise.all([read(["key"], { isLoad: true }), settle()]);
    await setHome({ isUp: true });
    expect(await read(["key"])).toMatchObject({ cluster: 0, bypassed: ["key"] });
  });

  it("distrusts a key again if a later change in the other cluster is forgotten", async () => {
    const { read, set, overflow, setHome } = await degraded();
    await overflow();
    const late = new Promise<void>((resolve) => setTimeout(resolve, 20_000));
    const lateSet = set(["key", "x".repeat(17 * 1024 ** 2)], late);
    await setHome({ isUp: true });
    await set(["key"]);
    await Promise.all([lateSet, settle()]);
    expect(await read(["key"])).toMatchObject({ cluster: 0, bypassed: ["key"] });
  });

  it("remembers a bounded number of keys, and prefers those that are read", () => {
    const keys = new RenewedKeys(10_000);
    for (let at = 0; at < 1000; at++) {
      keys.add("pages", `${at}`, 1);
      expect(keys.isRenewedAfter("pages", "0", 0)).toBe(true);
    }
    expect(keys.isRenewedAfter("pages", "880", 0)).toBe(false);
  });
});
