// Parsing of human-readable sizes and durations.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  durationProblem,
  parseDuration,
  parseDurationWithUnit,
  parseSize,
} from "../../src/model/quantity.js";

describe("sizes", () => {
  it("are powers of 1024, in any case, with or without a space or a fraction", () => {
    expect(parseSize("0")).toBe(0);
    expect(parseSize("1024")).toBe(1024);
    expect(parseSize("1kb")).toBe(1024);
    expect(parseSize("64MB")).toBe(64 * 1024 * 1024);
    expect(parseSize(" 1.5 gb ")).toBe(1.5 * 1024 ** 3);
    expect(parseSize("2tb")).toBe(2 * 1024 ** 4);
    expect(parseSize("12b")).toBe(12);
    expect(parseSize("64MiB")).toBe(64 * 1024 * 1024);
    expect(parseSize("2Gi")).toBe(2 * 1024 ** 3);
    expect(parseSize("64M")).toBe(parseSize("64mb"));
    expect(parseSize("1g")).toBe(parseSize("1gb"));
  });

  it("are rejected unless they are a whole number of bytes", () => {
    for (const bad of ["", "mb", "-1", "1.5", "1.0001kb", "1mbb", "1 m b", "0x10", "1e3", "∞"]) {
      expect(parseSize(bad), bad).toBeUndefined();
    }
    expect(parseSize("9999999999999999")).toBeUndefined();
    expect(parseSize("9999999tb")).toBeUndefined();
  });
});

describe("durations", () => {
  it.each(Object.entries({ s: 1, m: 60, h: 3600, d: 86_400 }))(
    "in %s may have any three decimals",
    (unit, seconds) => {
      const thousandths = Array.from({ length: 5000 }, (_, at) => at);
      const wrong = thousandths.filter((n) => parseDuration(`${n / 1000}${unit}`) !== n * seconds);
      expect(wrong).toEqual([]);
    },
  );

  it("are milliseconds without a unit", () => {
    expect(parseDuration("500")).toBe(500);
    expect(parseDuration("500ms")).toBe(500);
    expect(parseDuration("10s")).toBe(10_000);
    expect(parseDuration("10m")).toBe(600_000);
    expect(parseDuration("2h")).toBe(7_200_000);
    expect(parseDuration("1d")).toBe(86_400_000);
    expect(parseDuration("0.5s")).toBe(500);
  });

  it("need an unambiguous unit where people type them, except for zero", () => {
    const legal = ["0", "0s", "500ms", "500MS", "10m", "1H30M", " 2 h "];
    expect(legal.map(parseDurationWithUnit)).toEqual([
      0, 0, 500, 500, 600_000, 5_400_000, 7_200_000,
    ]);
    const problems = {
      "3600": '"3600" needs a unit, such as "3600s" or "3600ms"',
      " 1.0 ": '" 1.0 " needs a unit, such as "1.0s" or "1.0ms"',
      "1M": '"1M" is ambiguous; write "1m" for minutes, or use days',
      "1w": 'must be a duration such as "10m", not "1w"',
    };
    for (const [text, problem] of Object.entries(problems)) {
      expect([parseDurationWithUnit(text), durationProblem(text)]).toEqual([undefined, problem]);
    }
  });

  it("can combine units", () => {
    expect(["1h30m", "1M 30S", "1s5ms"].map(parseDuration)).toEqual([5_400_000, 90_000, 1005]);
  });

  it("are refused with other units, signs or words", () => {
    for (const bad of ["", "none", "1w", "-5s", "5 minutes", "1h30", "1h-5m", "1h30x", "0.5ms"]) {
      expect(parseDuration(bad), bad).toBeUndefined();
    }
  });

  it("never throw and never give anything but a safe integer", () => {
    fc.assert(
      fc.property(fc.string(), (text) => {
        for (const parsed of [parseDuration(text), parseSize(text)]) {
          expect(parsed === undefined || Number.isSafeInteger(parsed)).toBe(true);
        }
      }),
    );
  });
});
