// Retry deduplication: a retry gets the original result, in any order, until its session expires.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Writer } from "../../../src/base/binary.js";
import { DedupeTable } from "../../../src/core/cache/dedupe.js";
import { foundItem } from "../../../src/model/delete-outcome.js";
import { clientId, sequence, shardTime } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { recordOfCut } from "../../../src/model/stored-outcomes.js";
import {
  deleteRequest,
  identityOf,
  incrementRequest,
  setRequest,
  touchRequest,
} from "./requests.js";
import { SingleShard } from "./single-shard.js";

const sessionMs = 1000;

function newShard(overrides: { clientsMax?: number; rowsPerClientMax?: number } = {}) {
  const dedupe = { clientsMax: 100, rowsPerClientMax: 50, sessionMs, ...overrides };
  return new SingleShard({ limits: { dedupe } });
}

function increment(primary: SingleShard, client: string, seq: number, acked = 0) {
  const evaluation = primary.send(
    incrementRequest("k", { identity: identityOf(client, seq, acked) }),
  );
  if (evaluation.kind === "refuse") return evaluation.code;
  if (evaluation.kind === "answer") return `${evaluation.status} ${evaluation.outcome.value}`;
  return `applied ${evaluation.outcome.value}`;
}

describe("a retry", () => {
  it("returns the outcome and version of the first attempt", () => {
    const primary = newShard();
    expect(increment(primary, "c", 1)).toBe("applied 1");
    const version = primary.last;
    expect(increment(primary, "c", 2)).toBe("applied 2");
    expect(increment(primary, "c", 1)).toBe("REPEATED 1");
    const again = incrementRequest("k", { identity: identityOf("c", 1) });
    expect(primary.evaluate(again)).toMatchObject({ version, dependsOn: version });
    expect(primary.read("k")?.value).toBe("2");
  });

  it("returns the same result after the value, namespace or condition has changed", () => {
    const primary = newShard();
    const identity = identityOf("c", 1);
    const ifAbsent = setRequest("k", "v", { condition: { kind: "if-absent" }, identity });
    expect(primary.send(ifAbsent).kind).toBe("apply");
    expect(primary.send(ifAbsent)).toMatchObject({
      status: "REPEATED",
      outcome: { status: "STORED" },
    });
    primary.configure({ version: 11, generation: 2, config: { eviction: "none" }, shareBytes: 0 });
    expect(primary.send(ifAbsent)).toMatchObject({ status: "REPEATED" });
    const elsewhere = setRequest("k", "v", { namespace: "gone", identity });
    expect(primary.send(elsewhere)).toMatchObject({ code: "UNKNOWN_NAMESPACE" });
  });

  describe("with or without a hash", () => {
    const hashes = [undefined, 2 ** 32 - 1];
    const identity = identityOf("c", 1);
    const expectRepeated = (primary: SingleShard) => {
      for (const fingerprint of hashes) {
        const retry = incrementRequest("k", { identity: { ...identity, fingerprint } });
        expect(primary.send(retry)).toMatchObject({ status: "REPEATED" });
      }
    };

    it.each(hashes)("applies once if its first attempt had the hash %s", (fingerprint) => {
      const primary = new SingleShard();
      const request = incrementRequest("k", { identity: { ...identity, fingerprint } });
      expect(primary.send(request).kind).toBe("apply");
      expectRepeated(primary);
    });

    it.each(hashes)("matches a stored outcome with the bare fingerprint %s", (fingerprint) => {
      const primary = new SingleShard();
      const outcome = { status: "INCREMENTED", value: 1, expiresAt: shardTime(0) } as const;
      const dedupe = { ...identity, outcome: { ...outcome, fingerprint } };
      primary.log({ kind: "outcome", dedupe, insync: false });
      expectRepeated(primary);
    });
  });

  it("of a no-op returns the same result and is never applied later", () => {
    const primary = newShard();
    const touch = touchRequest("k", { ttl: 100, identity: identityOf("c", 1) });
    expect(primary.send(touch)).toMatchObject({ outcome: { status: "MISS" } });
    primary.send(setRequest("k", "v"));
    const ifAbsent = { condition: { kind: "if-absent" }, identity: identityOf("c", 2) } as const;
    const add = setRequest("k", "late", ifAbsent);
    expect(primary.send(add)).toMatchObject({ outcome: { status: "CONDITION_NOT_MET" } });
    expect(primary.send(touch)).toMatchObject({ status: "REPEATED", outcome: { status: "MISS" } });
    primary.send(deleteRequest("k"));
    // The first attempt arrives late. The key is now absent, but the stored outcome still applies.
    const again = { status: "REPEATED", outcome: { status: "CONDITION_NOT_MET" } };
    expect(primary.send(add)).toMatchObject(again);
    expect(primary.read("k")).toBeUndefined();
  });

  it("of a touch returns the original expiry", () => {
    const primary = newShard();
    primary.send(setRequest("k", "v"));
    const touch = touchRequest("k", { ttl: 100, identity: identityOf("c", 1) });
    expect(primary.send(touch).kind).toBe("apply");
    primary.now += 50;
    expect(primary.send(touch)).toMatchObject({ status: "REPEATED", outcome: { expiresAt: 1100 } });
  });

  it("of an in-sync write waits for replication like the first attempt", () => {
    const primary = newShard();
    const request = setRequest("k", "v", { writeConcern: "insync", identity: identityOf("c", 1) });
    primary.send(request);
    expect(primary.evaluate({ ...request, writeConcern: "async" })).toMatchObject({ insync: true });
    const async = setRequest("k", "v", { identity: identityOf("c", 2) });
    primary.send(async);
    expect(primary.evaluate(async)).toMatchObject({ insync: false });
  });

  it("of an already acknowledged request is refused, and never applied", () => {
    const primary = newShard();
    increment(primary, "c", 1);
    increment(primary, "c", 5, 3);
    expect(increment(primary, "c", 1)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 3)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 4)).toBe("applied 3");
    expect(increment(primary, "c", 4)).toBe("REPEATED 3");
    expect(increment(primary, "c", 9, 9)).toBe("REQUEST_EXPIRED");
  });

  it("is refused once its result has been evicted", () => {
    const primary = newShard({ rowsPerClientMax: 2 });
    for (let seq = 1; seq <= 4; seq++) increment(primary, "c", seq);
    expect(increment(primary, "c", 2)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 3)).toBe("REPEATED 3");
  });

  it("is recognized despite reordered requests until it is acknowledged", () => {
    const primary = newShard();
    for (const seq of [5, 2, 9, 3]) increment(primary, "c", seq);
    expect(increment(primary, "c", 2)).toBe("REPEATED 2");
    increment(primary, "c", 10, 3);
    expect(increment(primary, "c", 2)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 3)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 5)).toBe("REPEATED 1");
    expect(increment(primary, "c", 9)).toBe("REPEATED 3");
  });

  it("with a malformed identity is refused", () => {
    const primary = newShard();
    for (const [client, seq, acked] of [
      ["", 1, 0],
      ["c".repeat(limits.clientIdMax + 1), 1, 0],
      ["c", 0, 0],
      ["c", 1.5, 0],
      ["c", 1, -1],
    ] as const) {
      expect(increment(primary, client, seq, acked)).toBe("INVALID_ARGUMENT");
    }
  });
});

describe("a session", () => {
  it("expires after an idle period in shard time, and then refuses requests", () => {
    const primary = newShard();
    increment(primary, "c", 7);
    expect(primary.store.isExpiryDue(shardTime(primary.now))).toBe(false);
    primary.now += sessionMs;
    expect(primary.store.isExpiryDue(shardTime(primary.now))).toBe(true);
    primary.tick();
    expect(increment(primary, "c", 7)).toBe("REPEATED 1");
    primary.now += sessionMs - 1;
    expect(primary.store.isExpiryDue(shardTime(primary.now))).toBe(false);
    primary.tick();
    primary.now += 1;
    expect(primary.store.isExpiryDue(shardTime(primary.now))).toBe(true);
    primary.tick();
    expect(increment(primary, "c", 7)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 3)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 8)).toBe("applied 2");
    expect(increment(primary, "c", 7)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "c", 8)).toBe("REPEATED 2");
  });

  it("stays alive while its client is active", () => {
    const primary = newShard();
    increment(primary, "c", 1);
    for (let i = 0; i < 5; i++) {
      primary.now += sessionMs / 2;
      primary.tick();
      increment(primary, "c", 2 + i);
    }
    expect(increment(primary, "c", 1)).toBe("REPEATED 1");
  });

  it("is evicted at the session limit, longest idle first", () => {
    const primary = newShard({ clientsMax: 2 });
    increment(primary, "a", 1);
    increment(primary, "b", 1);
    increment(primary, "a", 2);
    increment(primary, "c", 1);
    expect(increment(primary, "b", 1)).toBe("REQUEST_EXPIRED");
    expect(increment(primary, "a", 1)).toBe("REPEATED 1");
    expect(increment(primary, "b", 2)).toBe("applied 5");
  });
});

it("is unchanged by a record that imported tables already contain", () => {
  const bytesOf = (table: DedupeTable) => {
    const writer = new Writer();
    table.encode(writer);
    return writer.finish();
  };
  const table = new DedupeTable({ clientsMax: 10, rowsPerClientMax: 10, sessionMs });
  const outcome = { status: "STORED", value: 0, expiresAt: shardTime(0) } as const;
  const record = (requestSeq: number) =>
    table.record(
      { clientId: clientId("c"), requestSeq, ackedUpTo: 0, outcome },
      sequence(100 + requestSeq),
      false,
    );
  for (const seq of [1, 2, 3]) record(seq);
  const before = bytesOf(table);
  for (const seq of [2, 3]) record(seq);
  expect(bytesOf(table)).toEqual(before);
});

describe("at most once", () => {
  type Event = { client: string; seq: number; acked: number; wait: number };
  const events: fc.Arbitrary<Event[]> = fc.array(
    fc.record({
      client: fc.constantFrom("a", "b", "c"),
      seq: fc.integer({ min: 1, max: 15 }),
      acked: fc.nat(3),
      wait: fc.constantFrom(0, 0, 0, 300, 1200),
    }),
    { maxLength: 120, size: "max" },
  );

  it("holds under reordering, retries, idle periods and evicted results", () => {
    fc.assert(
      fc.property(events, (run) => {
        // The table tracks as many evicted clients as active ones, so three clients always fit.
        const primary = newShard({ clientsMax: 3, rowsPerClientMax: 4 });
        const applied = new Map<string, string>();
        for (const { client, seq, acked, wait } of run) {
          primary.now += wait;
          if (primary.store.isExpiryDue(shardTime(primary.now))) primary.tick();
          const response = increment(primary, client, seq, Math.max(0, seq - 1 - acked));
          const name = `${client}/${seq}`;
          const [status = "", value] = response.split(" ");
          if (status === "applied") {
            expect(applied.has(name), `${name} is applied once`).toBe(false);
            applied.set(name, value ?? "");
          } else if (status === "REPEATED") {
            expect(value).toBe(applied.get(name));
          } else {
            expect(status).toBe("REQUEST_EXPIRED");
          }
        }
        expect(primary.read("k")?.value ?? "0").toBe(String(applied.size));
      }),
    );
  });
});

it("cuts free all outcomes of merged shards, and reject exactly the earlier requests", () => {
  const bounds = { clientsMax: 10, rowsPerClientMax: 1000, sessionMs };
  const outcome = { status: "MISS", value: 0, expiresAt: shardTime(0) } as const;
  const cutHalf = (table: DedupeTable) => {
    for (const record of table.halvingCuts().map(recordOfCut))
      if (record.kind === "outcome") table.record(record.dedupe, sequence(1), false);
  };
  const writes = fc.array(fc.boolean(), { minLength: 20, maxLength: 100 });
  const property = fc.property(writes, fc.nat(6), (sides, earlierCuts) => {
    const [left, right] = [new DedupeTable(bounds), new DedupeTable(bounds)];
    for (const [at, isLeft] of sides.entries())
      (isLeft ? left : right).record({ ...identityOf("c", at + 1), outcome }, sequence(1), false);
    for (let i = 0; i < earlierCuts; i++) cutHalf(left);
    const parts = [left, right].map((table) => ({ table, behindMs: 0 }));
    const merged = DedupeTable.union(parts, bounds);
    for (let i = 0; i < 12; i++) cutHalf(merged);
    expect(merged.bytes).toBe(0);
    for (let number = 1; number <= sides.length + 1; number++)
      expect(merged.isNew(identityOf("c", number))).toBe(number > sides.length);
  });
  fc.assert(property, { seed: 1 });
});

describe("a retried delete in an evictable namespace", () => {
  function remove(primary: SingleShard, seq: number, key = "k", client = "c", acked = 0): string {
    const result = primary.send({
      ...deleteRequest(key),
      identity: identityOf(client, seq, acked),
    });
    if (result.kind === "refuse") return result.code;
    return result.kind === "answer" ? `was ${foundItem(result.outcome)}` : `${result.existed}`;
  }

  it("returns its first result, and spares a newer value until that is acknowledged", () => {
    const primary = newShard();
    primary.send(setRequest("k", "old"));
    expect([remove(primary, 1), remove(primary, 2)]).toEqual(["true", "false"]);
    primary.send(setRequest("k", "new"));
    expect([remove(primary, 1), remove(primary, 2)]).toEqual(["was true", "was false"]);
    remove(primary, 3, "other", "c", 2);
    expect(remove(primary, 2)).toBe("true");
  });

  it("runs if its identity was used for another key", () => {
    const primary = newShard();
    primary.send(setRequest("k", "v"));
    expect([remove(primary, 1, "other"), remove(primary, 1)]).toEqual(["false", "true"]);
  });

  it.each([
    [1, 2049],
    [513, 1],
    [3, 2000],
  ])("runs again after %i clients sent %i, which displace no write", (clients, deletes) => {
    const primary = newShard();
    increment(primary, "c0", 1);
    for (let client = 0; client < clients; client++) {
      for (let at = 0; at < deletes; at++) remove(primary, 2 + at, "x", `c${client}`);
    }
    expect(remove(primary, 1 + deletes, "x", `c${clients - 1}`)).toBe("was false");
    expect(remove(primary, 2, "x", "c0")).toBe("false");
    expect(increment(primary, "c0", 1)).toBe("REPEATED 1");
  });
});
