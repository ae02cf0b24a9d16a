// Warnings about a disk that is too slow for the Raft log.
import { expect, it } from "vitest";
import { SlowDisk } from "../../../src/driver/raft/slow-disk.js";

it("warns once during a stalled fsync, and logs the recovery", () => {
  const lines: string[] = [];
  const log = (text: string) => void lines.push(text);
  const disk = new SlowDisk({ debug: log, info: log, warn: log, error: log });
  disk.onSyncDone(20);
  expect(lines).toEqual([]);
  disk.onSyncPending(600);
  expect(lines).toEqual([expect.stringContaining("slow disk")]);
  for (const milliseconds of [2000, 5, 2000, ...Array(9).fill(5)]) disk.onSyncDone(milliseconds);
  expect(lines).toHaveLength(1);
  disk.onSyncDone(5);
  expect(lines[1]).toContain("back to normal");
});
