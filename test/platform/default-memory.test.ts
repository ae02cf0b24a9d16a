// A node's default memory limit for items.
import { expect, it } from "vitest";
import { defaultMemory, memoryWarning } from "../../src/platform/default-memory.js";

it("leaves headroom on a small machine, even with several nodes", () => {
  const gib = 1024 ** 3;
  expect(defaultMemory(1, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 16 * gib)).toBe("1gb");
  expect(defaultMemory(3, 4 * gib)).toBe("682mb");
  expect(defaultMemory(1, gib / 2)).toBe("209mb");
  expect(defaultMemory(3, gib / 2)).toBe("64mb");
});

it.each([
  { memory: 256, nodes: 1, limit: 256, needed: "640" },
  { memory: 1024, nodes: 1, limit: 1200, needed: "1600" },
  { memory: 1024, nodes: 4, limit: 1600, needed: "2560" },
  // The default for this limit, and the limits that the chart sets.
  { memory: 209, nodes: 1, limit: 512, needed: undefined },
  { memory: 1024, nodes: 1, limit: 1600, needed: undefined },
  { memory: 8192, nodes: 1, limit: 8768, needed: undefined },
])("checks $memory MiB on $nodes nodes against $limit MiB", ({ memory, nodes, limit, needed }) => {
  const warning = memoryWarning(memory * 2 ** 20, nodes, limit * 2 ** 20);
  expect(warning?.replace(/.* needs (\d+) MiB.*/, "$1")).toBe(needed);
});
