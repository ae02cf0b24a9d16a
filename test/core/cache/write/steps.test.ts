// Atomic operations: a program changes several items of one slot in a single record.
import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { payloadBytes, type StepProgram } from "../../../../src/model/atomic-operation.js";
import type { DataRecord } from "../../../../src/model/data-record.js";
import type { StepRequest } from "../../../../src/model/data-request.js";
import { namespaceId, sequence, shardTime } from "../../../../src/model/ids.js";
import type { Evaluation } from "../../../../src/model/shard-store.js";
import { identityOf, setRequest } from "../requests.js";
import { SingleShard, type SingleShardOptions } from "../single-shard.js";
import { textSteps } from "../text-steps.js";

function step(command: string, more: Partial<StepRequest> = {}): StepRequest {
  const rest = { isRead: false, writeConcern: undefined, identity: undefined, ...more };
  return { kind: "step", namespace: "n", key: utf8("{k}"), call: utf8(command), ...rest };
}

const shardWith = (options: SingleShardOptions = {}) =>
  new SingleShard({ steps: textSteps, ...options });

/** The result or error code of an atomic operation. */
function outcomeOf(evaluation: Evaluation): string {
  if (evaluation.kind === "refuse") return evaluation.code;
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  return fromUtf8(result ?? new Uint8Array(0));
}

describe("an atomic operation", () => {
  it("changes several items in one record and reads its own writes", () => {
    const shard = shardWith();
    const before = shard.last;
    expect(outcomeOf(shard.send(step("add {k}a {k}b {k}a")))).toBe("2 1 2");
    expect(shard.last).toBe(before + 1);
    expect(shard.read("{k}a")?.value).toBe("2");
    expect(shard.read("{k}b")).toMatchObject({ value: "1", version: shard.last });
  });

  it("waits for the replicas when it deletes an item, even if it sets the key again", () => {
    const steps: StepProgram = (payload, items) => {
      const key = payloadBytes(payload);
      items.delete(key);
      items.set(key, utf8("new"), { ttl: "none", tags: [] });
      return key;
    };
    const shard = shardWith({ steps });
    const renew = step("{k}a", { writeConcern: "async" });
    expect(shard.send(renew)).toMatchObject({ kind: "apply", insync: false });
    expect(shard.send(renew)).toMatchObject({ kind: "apply", insync: true });
  });

  it("has no effect when its program fails or is read-only", () => {
    const shard = shardWith();
    expect(shard.refusal(step("fail {k}a"))).toContain("the program gives up");
    expect(shard.refusal(step("put v {k}a", { isRead: true }))).toContain("read-only operation");
    expect(shard.refusal(step("put v elsewhere"))).toContain("in one slot");
    expect(shard.read("{k}a")).toBeUndefined();
    expect(shard.evaluate(step("read {k}a")).kind).toBe("answer");
  });

  it("is rejected when its tags would make its record too large", () => {
    const tags = Array.from({ length: 16 }, (_, at) => `${at}`.padEnd(256, "x"));
    const steps: StepProgram = (payload, items) => {
      const call = payloadBytes(payload);
      for (let at = 0; at < 21_000; at++) items.set(utf8(`{k}${at}`), call, { ttl: "none", tags });
      return call;
    };
    expect(shardWith({ steps }).refusal(step("v"))).toMatch(/ITEM_TOO_LARGE.*items' tags/);
  });

  it("is deduplicated on retry, even by a replica with imported tables", () => {
    const shard = shardWith();
    const request = step("add {k}a", { identity: identityOf("c", 1) });
    expect(outcomeOf(shard.send(request))).toBe("1");
    expect(outcomeOf(shard.send(request))).toBe("1");
    const replica = shardWith();
    replica.store.importTables(shard.store.exportTables());
    expect(outcomeOf(replica.evaluate(request))).toBe("1");
    const read = step("read {k}a", { identity: identityOf("c", 2) });
    expect(shard.send(read).kind).toBe("apply");
    const long = "v".repeat(5000);
    const large = step(`put ${long} {k}a`, { identity: identityOf("c", 3) });
    expect(outcomeOf(shard.send(large))).toBe(long);
    expect(outcomeOf(shard.send(large))).toBe("INDETERMINATE");
  });

  it("makes room for all its items, and evicts none of them", () => {
    const shareBytes = 4000;
    const shard = shardWith({ config: { shareBytes } });
    for (let i = 0; i < 40; i++) shard.send(setRequest(`other-${i}`, "v".repeat(40)));
    const keys = Array.from({ length: 20 }, (_, i) => `{k}${i}`);
    shard.send(step(`put ${"v".repeat(40)} ${keys.slice(0, 10).join(" ")}`));
    shard.send(step(`put ${"w".repeat(40)} ${keys.join(" ")}`));
    expect(shard.storedKeys(keys)).toEqual(keys);
    expect(shard.stats()?.bytes).toBeLessThanOrEqual(shareBytes);
    expect(shard.refusal(step(`put ${"v".repeat(400)} ${keys.join(" ")}`))).toContain(
      "OUT_OF_MEMORY",
    );
  });

  it("evicts nothing if its items are too large together, however little they grow", () => {
    const shard = shardWith({ config: { shareBytes: 4000 } });
    const keys = Array.from({ length: 10 }, (_, i) => `{k}${i}`);
    shard.send(setRequest("other", "v"));
    shard.send(step(`put ${"v".repeat(250)} ${keys.join(" ")}`));
    const refusal = shard.refusal(step(`put ${"v".repeat(400)} ${keys.join(" ")}`));
    expect(refusal).toMatch(/OUT_OF_MEMORY.*the operation writes 10 items/);
    expect(shard.storedKeys(["other", ...keys])).toHaveLength(11);
  });

  it("is all-or-nothing on a replica that is short of memory", () => {
    const shard = shardWith({ memory: { pageBytes: 4096, bytesMax: 64 * 1024 } });
    const value = new Uint8Array(12 * 1024);
    const rare = { expiresAt: shardTime(0), tags: [], graceMs: 0, sourceVersion: 0, insync: false };
    const set = (key: string) => {
      return { kind: "set", key: utf8(key), value, stamp: sequence(shard.last), ...rare } as const;
    };
    const keys = ["{k}a", "{k}b", "{k}c", "{k}d", "{k}e", "{k}f"];
    const group: DataRecord = {
      kind: "group",
      namespace: namespaceId(7),
      changes: keys.map(set),
      insync: false,
      dedupe: undefined,
      result: undefined,
    };
    const next = sequence(shard.last + 1);
    expect(() => shard.store.apply(next, group, shardTime(1000))).toThrow(
      "6 items for an atomic operation",
    );
    expect(shard.storedKeys(keys)).toEqual([]);
    shard.log({ ...group, changes: keys.slice(0, 2).map(set) });
    expect(shard.storedKeys(keys)).toEqual(keys.slice(0, 2));
  });
});

describe("a scan", () => {
  it("finds live keys by prefix and pattern, resuming from a hash cursor", () => {
    const shard = shardWith();
    for (let i = 0; i < 300; i++) shard.send(setRequest(`user:${i}`, `v${i}`));
    for (let i = 0; i < 300; i++) shard.send(setRequest(`page:${i}`, "v", { ttl: 10 }));
    shard.now += 20;
    const scan = (prefix: string, pattern: string): string[] => {
      const keys: string[] = [];
      const query = { prefix: utf8(prefix), pattern: utf8(pattern), looks: 50, headBytes: 1 };
      for (let at = 0; at < 2 ** 32; ) {
        const { entries, to } = shard.store.keys(namespaceId(7), at, query, shardTime(shard.now));
        keys.push(...entries.map(({ key, head }) => fromUtf8(key) + fromUtf8(head)));
        at = to;
      }
      return keys.sort();
    };
    expect(scan("", "")).toHaveLength(300);
    expect(scan("user:1", "*[1-2]")).toEqual(
      [1, 11, 12, 21, 31, 41, 51, 61, 71, 81, 91, 101, 102]
        .concat([111, 112, 121, 122, 131, 132, 141, 142, 151, 152, 161, 162, 171, 172, 181, 182])
        .concat([191, 192])
        .filter((one) => String(one).startsWith("1"))
        .map((one) => `user:${one}v`)
        .sort(),
    );
    expect(scan("page:", "")).toEqual([]);
  });
});
