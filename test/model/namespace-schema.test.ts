// Namespace configuration: parsing, error messages and per-shard budgets.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { slot } from "../../src/model/ids.js";
import {
  defaultNamespaceConfig,
  findUnsupportedSetting,
  initialNamespaceConfig,
  type NamespaceConfig,
} from "../../src/model/namespace-config.js";
import {
  checkNamespaceConfig,
  configFromApi,
  configToApi,
  namespaceFieldNames,
  namespaceNameProblem,
  parseNamespaceAssignments,
  shareOf,
} from "../../src/model/namespace-schema.js";
import { slotCount } from "../../src/model/slot.js";
import { anyConfig } from "./samples.js";

function parse(...assignments: string[]) {
  return parseNamespaceAssignments(assignments, defaultNamespaceConfig);
}

function problems(...assignments: string[]): string {
  const parsed = parse(...assignments);
  return parsed.ok ? "no problem" : parsed.problems.join("\n");
}

describe("assignments", () => {
  it("change the fields they name, with sizes, durations and none", () => {
    const parsed = parse(
      "eviction=lfu",
      "max_bytes=64mb",
      "max_items=1000",
      "max_item_bytes=1mb",
      "ttl_default=10m",
      "ttl_max=1d",
      "ttl_jitter_pct=10",
      "ttl_negative=none",
      "ttl_grace=6h",
      "write_concern=insync",
      "min_in_sync=2",
      "read_mode=any",
      "max_staleness_ms=250",
      "near.allowed=false",
      "near_max_ttl_ms=5s",
      "trusted_outage=none",
      "origin=read_through",
      "write_policy=write_through",
      "stale_if_cut_off=true",
      "origin_concurrency=30",
      "origin.rate=200",
      "origin_timeout=5s",
      "origin_rest=2s",
      "origin_breaker_pct=none",
      "origin_adaptive=true",
      "redis_db=3",
    );
    const config: NamespaceConfig = {
      ...defaultNamespaceConfig,
      eviction: "lfu",
      maxBytes: 64 * 1024 * 1024,
      maxItems: 1000,
      maxItemBytes: 1024 * 1024,
      ttlDefaultMs: 600_000,
      ttlMaxMs: 86_400_000,
      ttlJitterPct: 10,
      ttlNegativeMs: 0,
      ttlGraceMs: 21_600_000,
      writeConcern: "insync",
      minInSync: 2,
      readMode: "any",
      maxStalenessMs: 250,
      nearAllowed: false,
      nearMaxTtlMs: 5000,
      trustedOutageMs: 0,
      origin: "read_through",
      writePolicy: "write_through",
      staleIfCutOff: true,
      originConcurrency: 30,
      originRate: 200,
      originTimeoutMs: 5000,
      originRestMs: 2000,
      originBreakerPct: 0,
      originAdaptive: true,
      redisDb: 3,
    };
    expect(parsed).toEqual({ ok: true, config });
  });

  it("preserve all other fields", () => {
    const base = { ...initialNamespaceConfig, ttlDefaultMs: 5 };
    const parsed = parseNamespaceAssignments(["eviction=none"], base);
    expect(parsed).toEqual({ ok: true, config: { ...base, eviction: "none" } });
  });

  it("accept dotted names, any case and surrounding spaces", () => {
    const parsed = parse("ttl.default=5s", " Eviction = LFU ", "ttl_jitter_pct=5%");
    const changed = { eviction: "lfu", ttlDefaultMs: 5000, ttlJitterPct: 5 };
    expect(parsed).toEqual({ ok: true, config: { ...defaultNamespaceConfig, ...changed } });
  });

  it("report the field, the invalid value and the allowed values", () => {
    expect(problems("eviction=fifo")).toBe(
      'eviction: "fifo" is unknown; use lru, lfu, tinylfu, s3fifo, adaptive, none, ' +
        "volatile-lru, volatile-lfu",
    );
    expect(problems("max_bytes=lots")).toMatch(/^max_bytes: "lots" is not .*from 1024 .*64mb/);
    expect(problems("max_bytes=-1")).toMatch(/^max_bytes: "-1" is not a whole number/);
    expect(problems("max_bytes=none")).toMatch(/^max_bytes: "none" is not/);
    expect(problems("max_bytes=1b")).toMatch(/^max_bytes: 1 is not/);
    expect(problems("ttl_default=yes")).toMatch(/^ttl_default: "yes" .* or none$/);
    expect(problems("ttl_max=11000d")).toMatch(/^ttl_max: .* from 1 to 315360000000/);
    expect(problems("ttl_jitter_pct=101")).toMatch(/^ttl_jitter_pct: 101 .* from 0 to 100/);
    expect(problems("min_in_sync=0")).toMatch(/^min_in_sync: 0 is not .* from 1 to 16$/);
    expect(problems("max_items=1.5")).toMatch(/^max_items: "1.5"/);
    expect(problems("write_concern=quorum")).toMatch(/use async, coherent, insync$/);
  });

  it("suggest the closest field name, or list all fields", () => {
    const text = problems("evction=lru");
    expect(text).toContain('unknown field "evction" (did you mean eviction?)');
    for (const name of namespaceFieldNames) expect(problems("colour=blue")).toContain(name);
    expect(problems("colour=blue")).not.toContain("did you mean");
  });

  it("report every problem at once", () => {
    const parsed = parse("eviction=fifo", "max_bytes=x", "nonsense", "=5");
    expect(parsed.ok).toBe(false);
    expect(parsed.ok || parsed.problems).toHaveLength(4);
  });

  it("refuse a field given twice and values that contradict each other", () => {
    expect(problems("ttl_max=1s", "ttl.max=2s")).toContain("ttl_max is given twice");
    expect(problems("ttl_max=1s", "ttl_default=2s")).toContain("ttl_default: 2000 exceeds ttl_max");
    expect(problems("max_item_bytes=1gb")).toContain("exceeds max_bytes");
  });

  it("name the first value that an older cluster could not store", () => {
    const config = (text: string) => {
      const parsed = parse(text);
      return parsed.ok ? parsed.config : defaultNamespaceConfig;
    };
    for (const text of ["read_mode=bounded", "read_mode=session", "stale_if_cut_off=true"]) {
      expect(findUnsupportedSetting(config(text), 1)).toEqual({ what: text, needed: 2 });
      expect(findUnsupportedSetting(config(text), 2)).toBeUndefined();
    }
    expect(findUnsupportedSetting(config("read_mode=any"), 1)).toBeUndefined();
  });

  it("never throw on any input", () => {
    fc.assert(
      fc.property(fc.array(fc.string(), { maxLength: 4 }), (assignments) => {
        parseNamespaceAssignments(assignments, defaultNamespaceConfig);
      }),
    );
  });
});

describe("the API representation", () => {
  it("has every field under its name and round-trips", () => {
    fc.assert(
      fc.property(anyConfig(), (config) => {
        const api = configToApi(config);
        expect(new Set(Object.keys(api))).toEqual(
          new Set([...namespaceFieldNames, "trusted_outage_auto"]),
        );
        expect(configFromApi(api, defaultNamespaceConfig)).toEqual({ ok: true, config });
        const text = Object.entries(api).map(([name, value]) => `${name}=${value}`);
        expect(parseNamespaceAssignments(text, defaultNamespaceConfig)).toEqual({
          ok: true,
          config,
        });
      }),
    );
    expect(configToApi(initialNamespaceConfig)).toMatchObject({
      eviction: "adaptive",
      max_bytes: 134_217_728,
      write_concern: "async",
      max_staleness_ms: 1000,
    });
  });

  it("refuses values of the wrong type", () => {
    for (const value of [null, true, [], {}, Number.NaN, 1.5, -3]) {
      expect(configFromApi({ max_bytes: value }, defaultNamespaceConfig).ok).toBe(false);
    }
    expect(configFromApi({ eviction: 3 }, defaultNamespaceConfig).ok).toBe(false);
    expect(configFromApi({ toString: 3 }, defaultNamespaceConfig).ok).toBe(false);
  });
});

describe("checks", () => {
  it("accept the defaults", () => {
    expect(checkNamespaceConfig(defaultNamespaceConfig)).toEqual([]);
    expect(checkNamespaceConfig(initialNamespaceConfig)).toEqual([]);
  });

  it("find every field that is out of range", () => {
    const broken = { ...defaultNamespaceConfig, maxBytes: 0, ttlMaxMs: -1, minInSync: 99 };
    const fields = checkNamespaceConfig(broken).map((text) => text.split(":")[0]);
    expect(fields).toEqual(["max_bytes", "ttl_max", "min_in_sync"]);
  });

  it("accept names of letters, digits, dots, dashes and underscores only", () => {
    for (const good of ["default", "a", "Users.v2_x-1", "n".repeat(128)]) {
      expect(namespaceNameProblem(good)).toBeUndefined();
    }
    for (const bad of ["", "a b", "ü", "a/b", "n".repeat(129), "a\n"]) {
      expect(namespaceNameProblem(bad)).toContain("1 to 128 characters");
    }
  });
});

describe("shares", () => {
  it("sum to exactly the budget over any partition of the slots", () => {
    const cuts = fc.uniqueArray(fc.integer({ min: 1, max: slotCount - 1 }), { maxLength: 64 });
    fc.assert(
      fc.property(fc.nat({ max: 2 ** 31 - 1 }), fc.nat(2 ** 20), cuts, (low, high, inner) => {
        const total = high * 2 ** 30 + low;
        const edges = [0, ...inner.sort((a, b) => a - b), slotCount];
        let sum = 0;
        for (let i = 0; i + 1 < edges.length; i++) {
          const range = { lo: slot(edges[i] ?? 0), hi: slot((edges[i + 1] ?? 0) - 1) };
          const share = shareOf(total, range);
          const exact = (total / slotCount) * (range.hi - range.lo + 1);
          expect(Math.abs(share - exact)).toBeLessThan(1.01);
          expect(Number.isSafeInteger(share)).toBe(true);
          sum += share;
        }
        expect(sum).toBe(total);
      }),
    );
  });

  it("are unlimited if the budget is", () => {
    expect(shareOf(0, { lo: slot(0), hi: slot(255) })).toBe(0);
    expect(shareOf(64, { lo: slot(0), hi: slot(255) })).toBe(1);
  });
});
