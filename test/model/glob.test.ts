// Key glob patterns, compared with equivalent regular expressions.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { literalPrefix, matchesGlob } from "../../src/model/glob.js";

const matches = (pattern: string, key: string) => matchesGlob(utf8(pattern), utf8(key));

describe("a glob", () => {
  it("supports sets, ranges, negation and escapes", () => {
    expect(matches("h[ae]llo", "hello")).toBe(true);
    expect(matches("h[^e]llo", "hello")).toBe(false);
    expect(matches("h[b-a]llo", "hallo")).toBe(true);
    expect(matches("h\\*", "h*")).toBe(true);
    expect(matches("h\\*", "hi")).toBe(false);
    expect(matches("", "")).toBe(true);
    expect(matches("[\\]]", "]")).toBe(true);
    expect(matches("a[", "a")).toBe(false);
  });

  it("matches what the same regular expression matches", () => {
    const part = fc.constantFrom("a", "b", "*", "?", "[ab]", "[^a]");
    const pattern = fc.array(part, { maxLength: 8 });
    const key = fc.string({ unit: fc.constantFrom("a", "b", "c"), maxLength: 10 });
    fc.assert(
      fc.property(pattern, key, (parts, text) => {
        const expression = parts.join("").replaceAll("*", ".*").replaceAll("?", ".");
        expect(matches(parts.join(""), text)).toBe(new RegExp(`^${expression}$`).test(text));
      }),
      { numRuns: 1000 },
    );
  });

  it("terminates quickly for a pattern with many stars", () => {
    expect(matches(`${"a*".repeat(50)}b`, "a".repeat(5000))).toBe(false);
  });

  it("reports its literal prefix", () => {
    expect(literalPrefix(utf8("user:*:[a]"))).toEqual(utf8("user:"));
    expect(literalPrefix(utf8("all"))).toEqual(utf8("all"));
  });
});
