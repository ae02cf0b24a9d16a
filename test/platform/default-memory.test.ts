// A node's default memory limit for items.
import { expect, it } from "vitest";
import { defaultMemory } from "../../src/platform/default-memory.js";

it("leaves headroom on a small machine, even with several nodes", () => {
  const gib = 1024 ** 3;
  expect(defaultMemory(1, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 4 * gib)).toBe("682mb");
  expect(defaultMemory(1, gib / 2)).toBe("209mb");
  expect(defaultMemory(3, gib / 2)).toBe("64mb");
});
