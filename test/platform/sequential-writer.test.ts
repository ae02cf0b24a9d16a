// Overlapping writes and syncs lose neither bytes nor errors.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { SequentialWriter, type WritableFile } from "../../src/platform/sequential-writer.js";

const blockBytes = 16;
const lengths = Array.from({ length: 40 }, (_, length) => length);

/** Writes pieces from one reused buffer. The file operation with the given number fails. */
async function writePieces(failing = 0) {
  const seen = { bytes: [] as number[], durable: 0, unsyncedMax: 0, overlaps: 0, operations: 0 };
  const operate = async (turns: number): Promise<void> => {
    if (++seen.operations === failing) throw new Error("I/O error");
    for (let turn = 0; turn < turns; turn++) await nextTurn();
  };
  const sync = async (): Promise<void> => {
    const { length } = seen.bytes;
    await operate(20);
    if (seen.bytes.length > length) seen.overlaps++;
    seen.durable = length;
  };
  const write: WritableFile["write"] = async (bytes) => {
    await operate(1);
    seen.bytes.push(...bytes);
    seen.unsyncedMax = Math.max(seen.unsyncedMax, seen.bytes.length - seen.durable);
    return { bytesWritten: bytes.length };
  };
  const writer = new SequentialWriter({ write, sync, datasync: sync }, blockBytes);
  const buffer = new Uint8Array(lengths.length);
  for (const length of lengths) await writer.append(buffer.fill(length).subarray(0, length));
  await writer.finish();
  return seen;
}

it("keeps writing during a slow sync, but bounds what is not durable", async () => {
  const { bytes, durable, overlaps, unsyncedMax } = await writePieces();
  expect(bytes).toEqual(lengths.flatMap((length) => Array(length).fill(length)));
  expect(durable).toBe(bytes.length);
  expect(overlaps).toBeGreaterThan(0);
  expect(unsyncedMax).toBeLessThanOrEqual(16 * blockBytes);
});

it("reports the failure of any write or sync", async () => {
  const { operations } = await writePieces();
  for (let failing = 1; failing <= operations; failing++) {
    await expect(writePieces(failing)).rejects.toThrow("I/O error");
  }
});
