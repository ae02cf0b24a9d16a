// How much memory a node takes for items when nobody says it.
import { expect, it } from "vitest";
import { defaultMemory } from "../../src/platform/default-memory.js";

it("leaves room for other things on a small machine, also for several nodes", () => {
  const gib = 1024 ** 3;
  expect(defaultMemory(1, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 4 * gib)).toBe("682mb");
  expect(defaultMemory(1, gib / 2)).toBe("209mb");
  expect(defaultMemory(3, gib / 2)).toBe("64mb");
});
