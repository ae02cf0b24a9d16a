// Origin load permits granted by the leader: who gets the next one, and which unreported permits
// still count.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { distantPast, type Instant, instant } from "../../../../src/base/time.js";
import { Origins } from "../../../../src/core/control/origin/origins.js";
import { PermitLedger } from "../../../../src/core/control/origin/permit-ledger.js";
import { defaultSettings } from "../../../../src/model/settings.js";
import { Machine } from "../machine.js";

const nodes = 3;
const noneLost = { permits: 0, until: distantPast };

/** Processes that report their latest grant and always request more permits. */
function permitPool(total: number, unknownUntil: Instant = distantPast) {
  const ledger = new PermitLedger(total, unknownUntil);
  const held = new Map<string, number>();
  let seq = 0;
  const beat = (member: string, now: number, wanted = total): number => {
    const report = { held: held.get(member) ?? 0, wanted };
    ledger.onReport(member, { report, heardSeq: seq, lost: noneLost }, nodes);
    const permits = ledger.grant(member, ++seq, instant(now))?.permits ?? 0;
    held.set(member, permits);
    return permits;
  };
  return { ledger, held, beat };
}

it("regrants a permit only after its holder acknowledges the revocation", () => {
  const { beat } = permitPool(4);
  expect(beat("a", 0)).toBe(4);
  expect(beat("b", 1)).toBe(0);
  expect(beat("a", 2)).toBe(2);
  expect(beat("b", 3)).toBe(0);
  beat("a", 4);
  expect(beat("b", 5)).toBe(2);
});

it("rotates a single permit among competing processes", () => {
  const { beat } = permitPool(1);
  const turns = { a: 0, b: 0, c: 0 };
  for (let now = 0; now < 30_000; now += 100) {
    for (const member of ["a", "b", "c"] as const) turns[member] += beat(member, now);
  }
  for (const count of Object.values(turns)) expect(count).toBeGreaterThan(60);
});

it("counts permits unreported to a new leader until their loads must have ended", () => {
  const { ledger, held, beat } = permitPool(6, instant(1000));
  held.set("a", 2);
  held.set("b", 1);
  // Three permits are unreported. A later leader must learn of them before they are granted again.
  expect(beat("a", 0) + beat("b", 0)).toBe(3);
  expect(ledger.grant("a", 10, instant(1))?.lost).toEqual({ permits: 3, until: 1000 });
  for (let now = 2; now < 10; now++) beat(now % 2 === 0 ? "a" : "b", now);
  expect((held.get("a") ?? 0) + (held.get("b") ?? 0)).toBe(6);
  expect(ledger.grant("a", 100, instant(1000))?.lost.permits).toBe(0);
});

it("replaces the permits of one terminated process, but not those of a second", () => {
  const { ledger, held, beat } = permitPool(4);
  const settle = (from: number, ...members: readonly string[]): number => {
    for (let now = from; now < from + 20; now++) for (const member of members) beat(member, now);
    return members.reduce((sum, member) => sum + (held.get(member) ?? 0), 0);
  };
  expect(settle(0, "a", "b", "c")).toBe(4);
  const first = held.get("a") ?? 0;
  ledger.markDead("a", instant(5000));
  expect(settle(100, "b", "c")).toBe(4);
  const second = held.get("b") ?? 0;
  ledger.markDead("b", instant(6000));
  expect(settle(200, "c", "d")).toBe(8 - first - second);
  expect(settle(6000, "c", "d")).toBe(4);
});

/** Three processes under successive leaders, all within one load timeout. */
function electedPool(total: number) {
  const until = instant(60_000);
  let ledger = new PermitLedger(total, distantPast);
  let seq = 0;
  const start = () => ({ name: `process ${++seq}`, held: 0, heardSeq: 0, lost: noneLost });
  const live = [start(), start(), start()];
  let deadPermits = 0;
  const livePermits = () => live.reduce((sum, { held }) => sum + held, 0);
  return {
    livePermits,
    allPermits: () => livePermits() + deadPermits,
    elect() {
      ledger = new PermitLedger(total, until);
    },
    beat(at: number, wanted = 0) {
      const one = live[at] ?? start();
      const { name, held, heardSeq, lost } = one;
      ledger.onReport(name, { report: { held, wanted }, heardSeq, lost }, nodes);
      const grant = ledger.grant(name, ++seq, instant(seq));
      Object.assign(one, { held: grant?.permits, lost: grant?.lost, heardSeq: seq });
    },
    settle() {
      for (let beats = 0; beats < 4 * nodes; beats++) this.beat(beats % nodes);
    },
    /** The lost count is kept only in memory, so the survivors report before the new process. */
    restart(at: number) {
      const [{ name, held } = start()] = live.splice(at, 1, start());
      deadPermits += held;
      ledger.markDead(name, until);
      for (let next = 1; next <= nodes; next++) this.beat((at + next) % nodes);
    },
  };
}

it("keeps the permits of live processes through elections in quick succession", () => {
  const pool = electedPool(9);
  pool.settle();
  pool.restart(0);
  pool.settle();
  for (let term = 0; term < 5; term++) {
    pool.elect();
    for (let at = 0; at < nodes; at++) pool.beat(at);
  }
  pool.settle();
  expect(pool.livePermits()).toBe(9);
});

it("grants at most twice the limit through random elections and restarts", () => {
  let peak = 0;
  for (let seed = 1; seed <= 1000; seed++) {
    const random = new Random(seed);
    const total = random.between(1, 10);
    const pool = electedPool(total);
    for (let step = 0; step < 200; step++) {
      const [at, action] = [random.between(0, nodes - 1), random.between(1, 20)];
      if (action === 1) pool.elect();
      else if (action === 2) pool.restart(at);
      else pool.beat(at, random.between(0, total));
      peak = Math.max(peak, pool.allPermits() / total);
    }
    expect(peak, `seed ${seed}`).toBeLessThanOrEqual(2);
  }
  expect(peak).toBe(2);
});

it("ignores a confirmation older than the latest", () => {
  const machine = new Machine().bootstrap();
  const [namespace] = machine.state.namespaces.values();
  if (namespace === undefined) throw new Error("no default namespace");
  const { id: namespaceId, config } = namespace;
  const budget = { ...namespace, config: { ...config, originConcurrency: 9 } };
  const origins = new Origins(new Random(1));
  const now = instant(0);
  const namespaces = new Map([["default", budget]]);
  origins.reconfigure({ ...machine.state, namespaces }, now);
  const grant = (seq: number, permits: number): number | undefined => {
    const grants = [{ namespace: namespaceId, permits, lost: 0, lostMs: 0 }];
    origins.applyGrants(seq, grants, { settings: defaultSettings, now });
    return origins.get(namespaceId)?.report.held;
  };
  expect([grant(1, 5), grant(3, 2), grant(2, 7), grant(4, 3)]).toEqual([5, 2, 2, 3]);
});
