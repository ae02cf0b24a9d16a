// Client requests and their results: validation, conditions, write concerns, TTLs and increments.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../../src/base/bytes.js";
import type { SetCondition } from "../../../../src/model/data-request.js";
import { limits } from "../../../../src/model/limits.js";
import { keptTtl } from "../../../../src/model/ttl-protection.js";
import {
  deleteRequest,
  incrementRequest,
  invalidateRequest,
  setRequest,
  touchRequest,
} from "../requests.js";
import { SingleShard } from "../single-shard.js";

function shard(config = {}, shares = {}) {
  return new SingleShard({ config: { config, ...shares } });
}

describe("a refusal", () => {
  it("names an unknown namespace", () => {
    const text = shard().refusal(setRequest("k", "v", { namespace: "users" }));
    expect(text).toBe('UNKNOWN_NAMESPACE: namespace "users" does not exist');
    expect(shard().refusal(deleteRequest("k", "x"))).toContain("UNKNOWN_NAMESPACE");
    expect(shard().refusal(invalidateRequest([], "x"))).toContain("UNKNOWN_NAMESPACE");
  });

  it("names the key's length and its range", () => {
    const primary = shard();
    const long = "k".repeat(limits.keyBytesMax + 1);
    expect(primary.refusal(setRequest("", "v"))).toBe("KEY_TOO_LARGE: key must not be empty");
    for (const request of [setRequest(long, ""), touchRequest(long), incrementRequest(long)]) {
      expect(primary.refusal(request)).toBe(
        "KEY_TOO_LARGE: key has 65537 bytes; expected 1 to 65536",
      );
    }
    expect(primary.refusal(deleteRequest(""))).toContain("KEY_TOO_LARGE");
    expect(primary.send(setRequest("k".repeat(limits.keyBytesMax), "v")).kind).toBe("apply");
  });

  it("names the limit that an item exceeds", () => {
    const huge = new Uint8Array(limits.valueBytesMax + 1);
    expect(shard().refusal(setRequest("k", huge))).toBe(
      "ITEM_TOO_LARGE: value has 8388609 bytes; at most 8388608 are allowed",
    );
    expect(shard().send(setRequest("k", huge.subarray(1))).kind).toBe("apply");
    const bounded = shard({ maxItemBytes: 200 });
    expect(bounded.refusal(setRequest("k", "v".repeat(170)))).toContain(
      "max_item_bytes, 200 bytes",
    );
    expect(bounded.send(setRequest("k", "v".repeat(159))).kind).toBe("apply");
    const small = shard({ maxItemBytes: 1000 }, { shareBytes: 500 });
    expect(small.refusal(setRequest("k", "v".repeat(500)))).toContain("share of max_bytes, 500");
    const itemless = shard({ maxItems: 3 }, { shareItems: 0 });
    expect(itemless.refusal(setRequest("k", "v"))).toMatch(
      /^ITEM_TOO_LARGE: max_items=3 allows no items/,
    );
  });

  it("names the field and valid range of any other out-of-range argument", () => {
    const primary = shard();
    const rows: readonly [string, Parameters<typeof setRequest>[2]][] = [
      ["ttl_ms is -1; expected 1 to 315360000000", { ttl: -1 }],
      ["ttl_ms is 0;", { ttl: 0 }],
      ["ttl_ms is 1.5; expected whole numbers", { ttl: 1.5 }],
      ["ttl_ms is NaN;", { ttl: Number.NaN }],
      ["ttl_ms is 315360000001;", { ttl: limits.ttlMsMax + 1 }],
      ["ttl_jitter_pct is 101; expected 0 to 100", { ttlJitterPct: 101 }],
      ["grace_ms is -5;", { graceMs: -5 }],
      ["load_stamp is -1;", { loadStamp: -1 }],
      ["if_version is -1;", { condition: { kind: "if-version", version: -1 } }],
      ["source_version is 0.5;", { condition: { kind: "source-version", version: 0.5 } }],
      ["tags has 128 entries; at most 127 are allowed", { tags: new Array(128).fill("t") }],
      ["a tag has 257 bytes; expected 1 to 256", { tags: ["t".repeat(257)] }],
      ["a tag has 258 bytes; expected 1 to 256", { tags: ["ü".repeat(129)] }],
      ["a tag has 0 bytes", { tags: [""] }],
      ["a tag is malformed text", { tags: ["\ud800"] }],
    ];
    for (const [text, overrides] of rows) {
      expect(primary.refusal(setRequest("k", "v", overrides))).toContain(
        `INVALID_ARGUMENT: ${text}`,
      );
    }
    expect(primary.refusal(touchRequest("k", { ttl: -1 }))).toContain("ttl_ms is -1");
    expect(primary.refusal(incrementRequest("k", { delta: 0.5 }))).toContain("delta is 0.5");
    expect(primary.refusal(incrementRequest("k", { initial: 2 ** 53 }))).toContain("initial is");
    expect(primary.refusal(incrementRequest("k", { ttl: -1 }))).toContain("ttl_ms is -1");
    expect(primary.refusal(invalidateRequest([""]))).toContain("a tag has 0 bytes");
    expect(primary.read("k")).toBeUndefined();
  });
});

describe("a condition", () => {
  const attempt = (primary: SingleShard, condition: SetCondition) =>
    primary.send(setRequest("k", "new", { condition }));

  it("if-absent and if-present consider live items only", () => {
    const primary = shard();
    expect(attempt(primary, { kind: "if-present" })).toMatchObject({ status: "CONDITION_NOT_MET" });
    expect(attempt(primary, { kind: "if-absent" }).kind).toBe("apply");
    const version = primary.last;
    expect(attempt(primary, { kind: "if-absent" })).toMatchObject({
      kind: "answer",
      status: "CONDITION_NOT_MET",
      version,
      dependsOn: version,
    });
    expect(attempt(primary, { kind: "if-present" }).kind).toBe("apply");
    primary.send(setRequest("k", "old", { ttl: 10 }));
    primary.now += 10;
    expect(attempt(primary, { kind: "if-present" })).toMatchObject({ version: 0 });
    expect(attempt(primary, { kind: "if-absent" }).kind).toBe("apply");
    primary.send(invalidateRequest([]));
    expect(attempt(primary, { kind: "if-absent" }).kind).toBe("apply");
  });

  it("if-version requires exactly the live item's version", () => {
    const primary = shard();
    expect(attempt(primary, { kind: "if-version", version: 0 }).kind).toBe("answer");
    primary.send(setRequest("k", "v"));
    const version = primary.last;
    expect(attempt(primary, { kind: "if-version", version: version - 1 }).kind).toBe("answer");
    expect(attempt(primary, { kind: "if-version", version }).kind).toBe("apply");
    expect(attempt(primary, { kind: "if-version", version }).kind).toBe("answer");
  });

  it("source-version stores an equal or higher one and remembers the highest", () => {
    const primary = shard();
    expect(attempt(primary, { kind: "source-version", version: 5 }).kind).toBe("apply");
    expect(attempt(primary, { kind: "source-version", version: 4 }).kind).toBe("answer");
    expect(attempt(primary, { kind: "source-version", version: 5 }).kind).toBe("apply");
    primary.send(setRequest("k", "without a version"));
    primary.send(setRequest("k", "7"));
    primary.send(incrementRequest("k"));
    expect(attempt(primary, { kind: "source-version", version: 4 }).kind).toBe("answer");
    primary.send(deleteRequest("k"));
    expect(attempt(primary, { kind: "source-version", version: 1 }).kind).toBe("apply");
  });
});

describe("the write concern", () => {
  const isInsync = (primary: SingleShard, request: Parameters<SingleShard["send"]>[0]) => {
    const evaluation = primary.send(request);
    return evaluation.kind === "refuse" ? evaluation.code : evaluation.insync;
  };

  it("is the request's, or else the namespace's", () => {
    const primary = shard({ writeConcern: "insync" });
    expect(isInsync(primary, setRequest("a", "v"))).toBe(true);
    expect(isInsync(primary, setRequest("b", "v", { writeConcern: "async" }))).toBe(false);
    expect(isInsync(primary, touchRequest("b"))).toBe(true);
    expect(isInsync(shard(), setRequest("a", "v"))).toBe(false);
    expect(isInsync(shard(), incrementRequest("a", { writeConcern: "insync" }))).toBe(true);
  });

  it("coherent is in-sync exactly when a live value is replaced", () => {
    const primary = shard({ writeConcern: "coherent" });
    expect(isInsync(primary, setRequest("a", "v", { ttl: 5 }))).toBe(false);
    expect(isInsync(primary, setRequest("a", "v", { ttl: 5 }))).toBe(true);
    primary.now += 5;
    expect(isInsync(primary, setRequest("a", "1"))).toBe(false);
    expect(isInsync(primary, incrementRequest("a"))).toBe(true);
    expect(isInsync(primary, touchRequest("a"))).toBe(false);
  });

  it("of deletes and invalidations is always in-sync, whether or not they match an item", () => {
    const primary = shard();
    expect(isInsync(primary, deleteRequest("a"))).toBe(true);
    expect(isInsync(primary, invalidateRequest(["t"]))).toBe(true);
    expect(isInsync(primary, invalidateRequest([]))).toBe(true);
  });

  it("of an async request still waits for an in-sync record that its reply reveals", () => {
    const primary = shard();
    const ifAbsent = setRequest("a", "v", { condition: { kind: "if-absent" } });
    primary.send(setRequest("a", "v", { writeConcern: "async" }));
    expect(isInsync(primary, ifAbsent)).toBe(false);
    primary.send(setRequest("a", "v", { writeConcern: "insync" }));
    const version = primary.last;
    expect(primary.evaluate(ifAbsent)).toMatchObject({ insync: true, dependsOn: version });
    primary.send(deleteRequest("a"));
    const deleted = primary.last;
    const ifPresent = setRequest("a", "v", { condition: { kind: "if-present" } });
    expect(primary.evaluate(ifPresent)).toMatchObject({ insync: true, dependsOn: deleted });
    expect(primary.evaluate(touchRequest("a"))).toMatchObject({
      status: "MISS",
      insync: true,
      dependsOn: deleted,
    });
  });
});

describe("a read", () => {
  it("returns value, version, expiry and time of writing, and reveals in-sync records only", () => {
    const primary = shard();
    primary.send(setRequest("a", "v", { ttl: 50 }));
    expect(primary.read("a")).toEqual({
      value: "v",
      version: primary.last,
      expiresAt: 1050,
      writtenAt: 1000,
      dependsOn: 0,
    });
    primary.send(setRequest("b", "v", { writeConcern: "insync" }));
    expect(primary.read("b")?.dependsOn).toBe(primary.last);
  });

  it("misses from the exact millisecond of expiry, without writing a record", () => {
    const primary = shard();
    primary.send(setRequest("a", "v", { ttl: 50 }));
    primary.now = 1049;
    expect(primary.read("a")?.value).toBe("v");
    primary.now = 1050;
    expect(primary.read("a")).toBeUndefined();
    expect(primary.missDependsOn("a")).toBe(0);
  });

  it("reveals the delete or the invalidation behind a miss", () => {
    const primary = shard();
    primary.send(setRequest("a", "v", { tags: ["t"] }));
    expect(primary.missDependsOn("other")).toBe(0);
    primary.send(deleteRequest("a"));
    expect(primary.missDependsOn("a")).toBe(primary.last);
    primary.send(setRequest("b", "v", { tags: ["t"] }));
    primary.send(invalidateRequest(["t"]));
    expect(primary.missDependsOn("b")).toBe(primary.last);
  });

  it("counts hits and misses", () => {
    const primary = shard();
    primary.send(setRequest("a", "v"));
    for (const key of ["a", "a", "b"]) primary.read(key);
    expect(primary.stats()).toMatchObject({ hits: 2, misses: 1, items: 1 });
    expect(primary.read("a", 99)).toBeUndefined();
  });

  it("is not changed by a caller that reuses its buffers", () => {
    const primary = shard();
    const buffer = Buffer.from("value");
    primary.send(setRequest("a", buffer));
    buffer.fill(0);
    expect(primary.read("a")?.value).toBe("value");
  });
});

describe("the time to live", () => {
  const expiryOf = (
    primary: SingleShard,
    overrides: Parameters<typeof setRequest>[2],
    key = "k",
  ) => {
    primary.send(setRequest(key, "v", overrides));
    return primary.read(key)?.expiresAt;
  };

  it("is the request's, else the namespace's default, else none", () => {
    const primary = shard({ ttlDefaultMs: 500 });
    expect(expiryOf(primary, { ttl: 70 })).toBe(1070);
    expect(expiryOf(primary, { ttl: "default" })).toBe(1500);
    expect(expiryOf(primary, { ttl: "none" })).toBe(0);
    expect(expiryOf(shard(), { ttl: "default" })).toBe(0);
  });

  it("is capped by the namespace's maximum, even if none was requested", () => {
    const primary = shard({ ttlMaxMs: 100 });
    expect(expiryOf(primary, { ttl: 99 })).toBe(1099);
    expect(expiryOf(primary, { ttl: 101 })).toBe(1100);
    expect(expiryOf(primary, { ttl: "none" })).toBe(1100);
    expect(expiryOf(primary, { ttl: "default" })).toBe(1100);
    primary.send(touchRequest("k", { ttl: "none" }));
    expect(primary.read("k")?.expiresAt).toBe(1100);
  });

  it("is jittered deterministically and never exceeds the requested TTL", () => {
    const primary = shard({ ttlJitterPct: 20 });
    const expiries = Array.from({ length: 200 }, (_, i) =>
      expiryOf(primary, { ttl: 10_000 }, `k${i}`),
    );
    const ttls = expiries.map((at) => (at ?? 0) - 1000);
    expect(Math.max(...ttls)).toBeLessThanOrEqual(10_000);
    expect(Math.min(...ttls)).toBeGreaterThanOrEqual(8000);
    expect(Math.max(...ttls) - Math.min(...ttls)).toBeGreaterThan(1500);
    expect(primary.evaluate(setRequest("x", "v", { ttl: 1000 }))).toEqual(
      primary.evaluate(setRequest("x", "v", { ttl: 1000 })),
    );
    expect(expiryOf(primary, { ttl: 10_000, ttlJitterPct: 0 })).toBe(11_000);
    expect(expiryOf(primary, { ttl: 1, ttlJitterPct: 100 })).toBe(1001);
  });

  it("ends on a whole millisecond in the future for any clock value", () => {
    const primary = shard();
    primary.now = 1000.25;
    expect(expiryOf(primary, { ttl: 1 })).toBe(1002);
  });

  it("is changed by a touch, which changes neither value, version nor stamp", () => {
    const primary = shard();
    primary.send(setRequest("k", "v", { ttl: 50, tags: ["t"] }));
    const version = primary.last;
    expect(primary.send(touchRequest("k", { ttl: 900 }))).toMatchObject({
      existed: true,
      outcome: { status: "TOUCHED", expiresAt: 1900 },
    });
    expect(primary.read("k")).toMatchObject({ value: "v", version, expiresAt: 1900 });
    primary.send(touchRequest("k", { ttl: "none" }));
    expect(primary.read("k")?.expiresAt).toBe(0);
    primary.send(invalidateRequest(["t"]));
    expect(primary.evaluate(touchRequest("k"))).toMatchObject({ status: "MISS", version: 0 });
  });
});

describe("an increment", () => {
  const sumOf = (primary: SingleShard, overrides: Parameters<typeof incrementRequest>[1]) => {
    const evaluation = primary.send(incrementRequest("k", overrides));
    return evaluation.kind === "refuse" ? evaluation.code : evaluation.outcome.value;
  };

  it("starts from the initial value on a missing key, and logs the result", () => {
    const primary = shard();
    expect(sumOf(primary, { initial: 10, delta: 5, ttl: 20 })).toBe(15);
    expect(primary.records.at(-1)?.record).toMatchObject({ kind: "set", value: utf8("15") });
    expect(sumOf(primary, { delta: -20 })).toBe(-5);
    expect(primary.read("k")).toMatchObject({ value: "-5", expiresAt: 1020 });
    primary.now += 20;
    expect(sumOf(primary, { initial: 1 })).toBe(2);
    primary.send(invalidateRequest([]));
    expect(sumOf(primary, { initial: 7, delta: 0 })).toBe(7);
  });

  it("keeps expiry, tags and stamp of the item", () => {
    const primary = shard();
    primary.send(setRequest("k", "41", { ttl: 50, tags: ["t"], graceMs: 9 }));
    const stamp = primary.last - 1;
    for (let i = 0; i < 3; i++) primary.send(deleteRequest("other"));
    expect(sumOf(primary, { ttl: 10_000 })).toBe(42);
    const record = primary.records.at(-1)?.record;
    expect(record).toMatchObject({ expiresAt: 1050, tags: ["t"], graceMs: 9, stamp });
    primary.send(invalidateRequest(["t"]));
    expect(primary.read("k")).toBeUndefined();
  });

  it("rejects non-integer values and unsafe results", () => {
    for (const text of ["", "x", "1.5", " 1", "1 ", "+1", "01", "-0", "1e3", "9007199254740993"]) {
      const primary = shard();
      primary.send(setRequest("k", text));
      expect(sumOf(primary, {}), JSON.stringify(text)).toBe("NOT_AN_INTEGER");
      expect(primary.read("k")?.value).toBe(text);
    }
    const subject = shard();
    subject.send(setRequest("k", String(Number.MAX_SAFE_INTEGER)));
    expect(sumOf(subject, {})).toBe("NOT_AN_INTEGER");
    expect(sumOf(subject, { delta: -1 })).toBe(Number.MAX_SAFE_INTEGER - 1);
    expect(sumOf(shard(), { initial: Number.MAX_SAFE_INTEGER })).toBe("NOT_AN_INTEGER");
  });
});

describe("a delete", () => {
  it("writes one record even for a missing key, and reports whether it existed", () => {
    const primary = shard();
    primary.send(setRequest("k", "v"));
    expect(primary.send(deleteRequest("k"))).toMatchObject({ existed: true });
    expect(primary.read("k")).toBeUndefined();
    const again = primary.send(deleteRequest("k"));
    expect(again).toMatchObject({ existed: false, insync: true });
    expect(again.kind === "apply" && again.records).toHaveLength(1);
    primary.send(setRequest("k", "v", { ttl: 1 }));
    primary.now += 1;
    expect(primary.send(deleteRequest("k"))).toMatchObject({ existed: false });
  });
});

describe("an omitted argument", () => {
  it.each([
    [{}, 50, "refuse"],
    [{}, "none", 0],
    [{ ttlDefaultMs: 700 }, 50, 1700],
    [{ ttlMaxMs: 900 }, 50, 1900],
  ] as const)("of a touch removes no expiry (%o, TTL %s)", (config, ttl, expected) => {
    const primary = new SingleShard({ config: { config } });
    primary.send(setRequest("k", "v", { ttl }));
    const result = primary.evaluate(touchRequest("k"));
    expect(result.kind === "apply" ? result.outcome.expiresAt : result.kind).toBe(expected);
  });

  it("of a compare-and-set with keptTtl is exactly the item's, however often it is repeated", () => {
    const primary = new SingleShard({ config: { config: { ttlJitterPct: 50, ttlGraceMs: 1 } } });
    primary.send(setRequest("k", "v", { ttl: 9000, ttlJitterPct: 0, tags: ["t"], graceMs: 70 }));
    for (let round = 0; round < 20; round++) {
      primary.now += 0.7;
      const condition = { kind: "if-version", version: primary.last } as const;
      const result = primary.send(setRequest("k", `${round}`, { ttl: keptTtl, condition }));
      expect(result).toMatchObject({ records: [{ expiresAt: 10_000, tags: ["t"], graceMs: 70 }] });
    }
    expect(primary.refusal(setRequest("k", "v", { ttl: keptTtl }))).toContain("ttl_ms is -1");
  });
});
