// The replication log: lookups, trimming and memory accounting.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { LogMemory } from "../../../src/core/replication/log-memory.js";
import { ReplicationLog } from "../../../src/core/replication/replication-log.js";
import { namespaceId, sequence, shardTime } from "../../../src/model/ids.js";

const mib = 2 ** 20;

const record = (number: number, value = "", tags: readonly string[] = []) => ({
  sequence: sequence(number),
  time: shardTime(1),
  record: {
    kind: "set",
    namespace: namespaceId(1),
    key: utf8(`k${number}`),
    value: utf8(value),
    expiresAt: shardTime(0),
    stamp: sequence(0),
    tags,
    graceMs: 0,
    sourceVersion: 0,
    insync: false,
    dedupe: undefined,
  } as const,
});
const following = (previous: number) => ({ previous: sequence(previous), unnamed: false });

/** A single log on a node with the given memory. */
function createLog({
  recordsMax = 1000,
  memory = new LogMemory(),
  floor = 0,
} = {}): ReplicationLog {
  return new ReplicationLog({ recordsMax, memory }, sequence(floor));
}

/** Adds records with values of the given size. */
function fill(log: ReplicationLog, count: number, bytes: number): void {
  const value = "v".repeat(bytes);
  for (let i = 0; i < count; i++) log.push(record(log.last + 1, value), following(log.last));
}

describe("the replication log", () => {
  it("finds what follows a sequence across the gap between epochs", () => {
    const log = createLog({ floor: 100 });
    log.push(record(101), following(100));
    log.push(record(500), following(101));
    log.push(record(501), { previous: sequence(500), unnamed: true });
    expect(log.at(log.indexAfter(sequence(101)) ?? -1)?.sequence).toBe(500);
    expect(log.at(log.indexAfter(sequence(100)) ?? -1)?.sequence).toBe(101);
    expect(log.indexAfter(sequence(501))).toBe(log.end);
    expect(log.indexAfter(sequence(300))).toBeUndefined();
    expect(log.indexAfter(sequence(99))).toBeUndefined();
    expect([...log.after(sequence(101))].map(({ sequence: s }) => s)).toEqual([500, 501]);
    expect([...log.after(sequence(101))].map(({ unnamed }) => unnamed)).toEqual([false, true]);
    expect(() => log.push(record(503), following(502))).toThrow("I9");
  });

  it("starts from another log's tail and knows which records it lacks", () => {
    const log = createLog({ floor: 100 });
    for (let i = 101; i <= 109; i++) log.push(record(i), following(i - 1));
    const copyTail = (max: number): ReplicationLog => {
      const successor = createLog();
      successor.copyFrom(log, max);
      return successor;
    };
    const partial = copyTail(4);
    expect([partial.floor, partial.last, partial.length]).toEqual([105, 109, 4]);
    expect([...partial.after(sequence(105))].map(({ sequence: s }) => s)).toEqual([
      106, 107, 108, 109,
    ]);
    // A replica at this position lacks 105, so it must not be fed from this log.
    expect(partial.indexAfter(sequence(104))).toBeUndefined();
    expect(partial.indexAfter(sequence(100))).toBeUndefined();
    for (const max of [9, 50]) {
      const full = copyTail(max);
      expect([full.floor, full.last, full.length]).toEqual([100, 109, 9]);
    }
  });

  it("keeps within its bounds and keeps indexes of what is left", () => {
    const log = createLog({ recordsMax: 3 });
    for (let i = 1; i <= 9; i++) log.push(record(i), following(i - 1));
    expect(log.length).toBe(3);
    expect(log.floor).toBe(6);
    expect(log.at(log.indexAfter(sequence(7)) ?? -1)?.sequence).toBe(8);
    log.truncateAfter(sequence(7));
    expect(log.last).toBe(7);
    log.push(record(20), following(7));
    expect(log.last).toBe(20);
    log.reset(sequence(40));
    expect([log.last, log.length]).toEqual([40, 0]);
    expect(log.indexAfter(sequence(40))).toBe(log.end);
  });

  it("stores a record larger than estimated from its key and value", () => {
    const log = createLog();
    const tags = ["a", "b", "c", "d", "e"].map((tag) => tag.repeat(250));
    const records = [record(1, "one", tags), record(2, "two"), record(3, "three", tags)];
    for (const one of records) log.push(one, following(log.last));
    expect([...log.after(log.floor)].map((entry) => entry.record)).toEqual(
      records.map((one) => one.record),
    );
  });

  it("reuses a bounded number of large buffers for similarly sized records", () => {
    const memory = new LogMemory(256 * mib);
    const buffers = Array.from({ length: 20 }, () => memory.allocate(200_000));
    for (const buffer of buffers) memory.recycle(buffer);
    expect(buffers).not.toContain(memory.allocate(100_000));
    const reallocated = Array.from({ length: 20 }, () => memory.allocate(200_100));
    expect(new Set(reallocated).size).toBe(20);
    expect(reallocated.filter((buffer) => buffers.includes(buffer))).toHaveLength(10);
    for (const { byteLength } of reallocated) expect(byteLength).toBeGreaterThanOrEqual(200_100);
  });

  it("returns every record intact after any pushes, drops and truncations", () => {
    const random = new Random(7);
    const memory = new LogMemory(mib);
    const log = createLog({ recordsMax: 300, memory });
    let retained: ReturnType<typeof record>[] = [];
    for (let step = 0, next = 1; step < 5000; step++) {
      if (retained.length > 0 && random.chance(0.02)) {
        const from = random.between(0, retained.length - 1);
        const last = retained[from]?.sequence ?? 0;
        log.truncateAfter(sequence(last));
        retained = retained.slice(0, from + 1);
        next = last + 1;
      }
      const length = random.chance(0.02) ? 90_000 : random.between(0, 600);
      const added = record(next++, "v".repeat(length));
      log.push(added, following(log.last));
      retained.push(added);
      if (random.chance(0.01)) log.setTrimPoint(sequence(next - random.between(1, 50)));
      if (random.chance(0.001)) {
        log.reset(sequence(next - 1));
        retained = [];
      }
      retained = retained.slice(retained.length - log.length);
      expect(log.floor).toBe((retained[0]?.sequence ?? next) - 1);
      expect(memory.bytes).toBe(log.usedBytes);
    }
    const actual = [...log.after(log.floor)];
    expect(actual.map(({ sequence: s }) => s)).toEqual(retained.map(({ sequence: s }) => s));
    for (const [at, entry] of actual.entries()) expect(entry.record).toEqual(retained[at]?.record);
    log.close();
    expect(memory.bytes).toBe(0);
  });
});

describe("the memory that the logs of a node share", () => {
  it("retains records that a replica lacks, and few fully acknowledged ones", () => {
    const memory = new LogMemory(32 * mib);
    const logs = [
      createLog({ memory, recordsMax: 65_536 }),
      createLog({ memory, recordsMax: 65_536 }),
    ];
    for (const log of logs) fill(log, 3000, 1000);
    for (const log of logs) expect(log.floor).toBe(0);
    const [settled, lagging] = logs;
    settled?.setTrimPoint(settled.last);
    lagging?.setTrimPoint(sequence(0));
    expect(settled?.usedBytes).toBeLessThan(mib);
    expect(settled?.length).toBeGreaterThan(800);
    expect(lagging?.floor).toBe(0);
    lagging?.setTrimPoint(sequence(2990));
    expect(memory.bytes).toBeLessThanOrEqual(2 * mib);
  });

  it("lets one log borrow unused memory until the others need it", () => {
    const memory = new LogMemory(32 * mib);
    const logs = Array.from({ length: 8 }, () => createLog({ memory, recordsMax: 65_536 }));
    const [busy, ...others] = logs;
    if (busy === undefined) throw new Error("no log");
    fill(busy, 7000, 1000);
    expect(busy.floor).toBe(0);
    for (const log of others) fill(log, 900, 1000);
    busy.setTrimPoint(sequence(0));
    expect(memory.bytes).toBeLessThanOrEqual(8 * mib);
    for (const log of others) expect(log.floor).toBe(0);
    expect(busy.floor).toBeGreaterThan(0);
  });

  it("keeps the last record however large it is, until every replica has it", () => {
    const memory = new LogMemory(mib);
    const log = createLog({ memory });
    fill(log, 1, 2 * mib);
    log.setTrimPoint(sequence(0));
    expect(log.at(log.indexAfter(sequence(0)) ?? -1)?.sequence).toBe(1);
    log.setTrimPoint(sequence(1));
    expect([log.length, log.last]).toEqual([0, 1]);
    expect(memory.bytes).toBeLessThan(1000);
  });

  it("is released after a burst of records", () => {
    const memory = new LogMemory(32 * mib);
    const log = createLog({ memory, recordsMax: 65_536 });
    fill(log, 60_000, 1);
    log.setTrimPoint(log.last);
    expect(log.usedBytes).toBeLessThan(2.1 * mib);
    log.reset(log.last);
    fill(log, 10, 1);
    expect(log.usedBytes).toBeLessThan(0.8 * mib);
  });
});

it("frees the buffers of large records that its pool has no room for", () => {
  const memory = new LogMemory(256 * mib);
  const views = Array.from({ length: 5 }, () => memory.allocate(mib));
  for (const view of views) memory.recycle(view);
  expect(views.map(({ buffer }) => buffer.byteLength)).toEqual([0, 0, 0, mib, mib]);
  expect(memory.allocate(mib) === views[3]).toBe(true);
});
