import type { StatsFs } from "node:fs";
import { expect, it } from "vitest";
import { freeBytesOf } from "../../src/platform/free-space.js";

it.each([
  ["free inodes", { files: 100, ffree: 1 }, 8192],
  ["no free inode", { files: 100, ffree: 0 }, 0],
  ["no limit on inodes", { files: 0, ffree: 0 }, 8192],
])("measures the room on a file system with %s", (_case, inodes, bytes) => {
  expect(freeBytesOf({ bavail: 2, bsize: 4096, ...inodes } as StatsFs)).toBe(bytes);
});
