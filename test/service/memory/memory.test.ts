// The parts of memory reports that need no node: key patterns, advice, balancing and pacing.

import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import type { Instant } from "../../../src/base/time.js";
import { Background } from "../../../src/driver/background.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { MemoryAdvice } from "../../../src/model/statistics/memory-report.js";
import { curveScales } from "../../../src/model/statistics/miss-curve.js";
import type { Clock } from "../../../src/ports/clock.js";
import { adviceFor, type MemoryCandidate } from "../../../src/service/memory/advice.js";
import { Balancer } from "../../../src/service/memory/balancer.js";
import { NamePatterns } from "../../../src/service/memory/name-patterns.js";
import { PacedWork } from "../../../src/service/memory/paced-work.js";

const mib = 2 ** 20;
const minuteMs = 60_000;

describe("name patterns", () => {
  const id = (at: number) => createHash("md5").update(`${at}`).digest("base64url");
  it.each<[string[], (at: number) => string]>([
    [["user:*:cart", "user:*:profile"], (at) => `user:${at}:${at % 2 ? "cart" : "profile"}`],
    [["session-*"], (at) => `session-${at.toString(16)}ab-${at}f-4${at}-${id(at)}`],
    [["f::*", "f:::*"], (at) => `f::${at % 2 ? ":" : ""}${at}`],
    [["/products/*?page=*"], (at) => `/products/${id(at)}?page=${at}`],
    [["item*"], (at) => `item${at}`],
    [["v2:tenant:7:*", "v2:tenant:*"], (at) => `v2:tenant:${at % 3 ? 7 : at + 10}:${at + 500}`],
    [["bull:{mail}:*"], (at) => `bull:{mail}:${at}`],
    [["*"], (at) => String.fromCharCode(0x80 + (at % 100), 0x90 + Math.floor(at / 100))],
  ])("are %j", (expected, nameOf) => {
    const names = Array.from({ length: 300 }, (_, at) => nameOf(at));
    const patterns = new NamePatterns();
    for (const name of names) patterns.count(name, 100);
    expect(new Set(names.map((name) => patterns.patternOf(name)))).toEqual(new Set(expected));
  });
});

it("does not treat a segment of one large item's key as frequent", () => {
  const patterns = new NamePatterns();
  for (let at = 2000; at < 2100; at++) patterns.count(`order:${at}`, 100);
  patterns.count("export:2025", 900_000);
  expect(patterns.patternOf("order:2025")).toBe("order:*");
});

/** A full namespace whose working set is read uniformly, 1000 times a second. */
function candidate(
  name: string,
  sizeMib: number,
  readMib: number,
  observedMs = 1e6,
): MemoryCandidate {
  const missesPerSecond = curveScales.map((scale) => {
    return 10 + 990 * Math.max(0, 1 - (scale * sizeMib) / readMib);
  });
  const curve = { observedMs, sampledReads: 1e5, readsPerSecond: 1000, missesPerSecond };
  return { name, maxBytes: sizeMib * mib, bytes: sizeMib * mib, curve, minBytes: 16 * mib };
}

describe("advice", () => {
  it("moves only spare memory, to where it saves loads", () => {
    expect(adviceFor([candidate("pages", 1000, 100), candidate("users", 200, 400)])).toEqual([
      {
        ...{ from: "pages", to: "users", bytes: 200 * mib },
        ...{ missesPerSecond: 515, missesPerSecondAfter: 20 },
      },
    ]);
  });

  it("is withheld between equals, for unevictable data and for insignificant gains", () => {
    const [pages, users] = [candidate("pages", 1000, 100), candidate("users", 200, 400)];
    expect(adviceFor([candidate("a", 200, 400), users])).toEqual([]);
    expect(adviceFor([{ ...pages, minBytes: pages.maxBytes }, users])).toEqual([]);
    const curve = users.curve && { ...users.curve, sampledReads: 40 };
    expect(adviceFor([pages, { ...users, curve }])).toEqual([]);
  });

  it("takes only unused memory from a namespace without a curve", () => {
    const users = candidate("users", 200, 800);
    const unread = { ...candidate("unread", 1000, 1), curve: undefined };
    expect(adviceFor([unread, users])).toEqual([]);
    expect(adviceFor([{ ...unread, bytes: 600 * mib }, users])[0]?.bytes).toBeLessThan(101 * mib);
  });
});

describe("the balancer", () => {
  /** Runs the balancer once a minute on two namespaces of 500 MiB, whose needs may change. */
  function balance(minutes: number, needs: (minute: number) => Record<string, number>) {
    const balancer = new Balancer();
    const sizes: Record<string, number> = { a: 500, b: 500 };
    const steps: (MemoryAdvice & { minute: number; fromMib: number })[] = [];
    for (let minute = 0; minute < minutes; minute++) {
      const observedMs = (minute - (steps.at(-1)?.minute ?? 0)) * minuteMs;
      const all = Object.entries(needs(minute)).map(([name, readMib]) => {
        return { ...candidate(name, sizes[name] ?? 0, readMib, observedMs), minBytes: 100 * mib };
      });
      const now = (minute * minuteMs) as Instant;
      const step = balancer.check(all, now);
      if (step === undefined) continue;
      balancer.recordMove(step, now);
      steps.push({ ...step, minute, fromMib: sizes[step.from] ?? 0 });
      sizes[step.from] = (sizes[step.from] ?? 0) - step.bytes / mib;
      sizes[step.to] = (sizes[step.to] ?? 0) + step.bytes / mib;
    }
    return { sizes, steps };
  }

  it("takes small steps, measures each, and then stops", () => {
    const { sizes, steps } = balance(1000, () => ({ a: 100, b: 700 }));
    expect(sizes["b"]).toBeGreaterThan(650);
    expect(sizes["b"]).toBeLessThan(760);
    expect(
      steps.every(({ from, bytes, fromMib }) => from === "a" && bytes <= (fromMib * mib) / 10),
    ).toBe(true);
    expect(steps.every(({ minute }, at) => minute - (steps[at - 1]?.minute ?? 0) > 5)).toBe(true);
    expect(steps.at(-1)?.minute).toBeLessThan(100);
  });

  it("leaves a namespace its minimum", () => {
    const { sizes } = balance(1000, () => ({ a: 1, b: 2000 }));
    expect(sizes["a"]).toBeGreaterThanOrEqual(100);
    expect(sizes["a"]).toBeLessThan(150);
  });

  it("reverses less and less often when demand alternates every twenty minutes", () => {
    const { steps } = balance(24 * 60, (minute) => {
      return Math.floor(minute / 20) % 2 ? { a: 100, b: 900 } : { a: 900, b: 100 };
    });
    const reversals = steps.filter(({ from }, at) => at > 0 && from !== steps[at - 1]?.from);
    expect(reversals.length).toBeGreaterThan(0);
    expect(reversals.length).toBeLessThan(7);
  });
});

describe("paced work", () => {
  /** A node with work that takes 100 ms in steps of a tenth of a millisecond. */
  function pacedNode() {
    const world = { now: 0, busyMs: 0, longestMs: 0, timers: [] as (() => void)[] };
    const clock = { now: () => world.now as Instant } as Clock;
    const timers = {
      after: (_ms: number, work: () => void) => {
        world.timers.push(work);
        return { cancel: () => undefined };
      },
      soon: (work: () => void) => void world.timers.push(work),
    };
    const work = new PacedWork<string>(clock, new Background({ clock, timers }));
    function* steps() {
      for (let step = 0; step < 1000; step++) {
        world.now += 0.1;
        world.busyMs += 0.1;
        yield;
      }
      return "done";
    }
    const query = (request: string): unknown => {
      let response: unknown;
      const respond = (result: unknown): void => {
        response = result;
      };
      world.timers.push(() => work.run(request, steps(), respond));
      for (let turn = world.timers.shift(); turn !== undefined; turn = world.timers.shift()) {
        const startedAt = world.now;
        turn();
        world.longestMs = Math.max(world.longestMs, world.now - startedAt);
      }
      return response;
    };
    return { world, query };
  }

  it("uses under 0.5 % of the time at one query per second", () => {
    const { world, query } = pacedNode();
    for (; world.now < 600_000; world.now += 1000) expect(query("same")).toBe("done");
    expect(world.busyMs / world.now).toBeLessThan(0.005);
    expect(world.longestMs).toBeLessThan(1.2);
  });

  it("refuses a flood of distinct queries and recovers later", () => {
    const { world, query } = pacedNode();
    const responses = Array.from({ length: 100 }, (_, at) => query(`question ${at}`));
    expect(responses.filter((response) => response === "done").length).toBeLessThan(60);
    expect(responses.at(-1)).toBeInstanceOf(CacheError);
    world.now += 2 * minuteMs;
    expect(query("later")).toBe("done");
  });
});
