// The journal's files on a real disk, and how their frames are read back.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { beginFrame, endFrame, frameKinds } from "../../src/driver/journal/segment-format.js";
import { readSegment } from "../../src/driver/journal/segment-reader.js";
import { runTask } from "../../src/driver/journal/task.js";
import type { Sequence, ShardTime } from "../../src/model/ids.js";
import { JournalDirectory } from "../../src/platform/journal-directory.js";
import { eventually } from "../eventually.js";

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "holdfast-journal-"));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

function frameOf(files: JournalDirectory, bodyBytes: number): Uint8Array {
  const writer = beginFrame(bodyBytes).raw(new Uint8Array(bodyBytes).fill(7));
  const position = { last: 1 as Sequence, time: 1 as ShardTime, wall: 1 };
  return endFrame(writer, frameKinds.records, position, files).slice();
}

/** The body sizes of the valid frames of a file with these bytes, and whether it is undamaged. */
function readBack(files: JournalDirectory, ...parts: Uint8Array[]): Promise<[number[], boolean]> {
  const file = files.create();
  for (const part of parts) files.append(file, part);
  files.close(file);
  const sizes: number[] = [];
  return new Promise((done) => {
    function* read() {
      const onFrame = ({ body }: { body: Uint8Array }) => void sizes.push(body.length);
      done([sizes, yield* readSegment({ files, file, onFrame })]);
    }
    runTask(read());
  });
}

it("creates nothing until it is used, and lists its files after a restart", async () => {
  const files = new JournalDirectory(data, 0);
  expect(existsSync(join(data, "journal"))).toBe(false);
  const [first, second] = [files.create(), files.create()];
  files.append(second, Uint8Array.of(1, 2, 3));
  const sync = () => new Promise((done) => files.sync(second, done));
  expect([await sync(), await sync()]).toEqual([undefined, undefined]);
  for (const file of [first, second]) files.close(file);
  files.remove(first);
  await eventually(() => expect(new JournalDirectory(data).list()).toEqual([second]));
  const next = new JournalDirectory(data, 0);
  expect(await new Promise((done) => next.syncedBytes(second, done))).toBe(3);
  expect(next.bootId).toBe(files.bootId);
  const bytes = await new Promise((done) => next.read(second, { at: 1, length: 9 }, done));
  expect(bytes).toEqual(Uint8Array.of(2, 3));
});

it("reserves disk space for the Raft log", () => {
  expect(() => new JournalDirectory(data, 2 ** 60).create()).toThrow("nearly full");
});

it("reads a frame that is larger than a block", async () => {
  const files = new JournalDirectory(data, 0);
  const sizes = [10, 3_000_000, 0, 600_000];
  expect(await readBack(files, ...sizes.map((size) => frameOf(files, size)))).toEqual([
    sizes,
    true,
  ]);
});

it("treats any truncation as a torn tail and any bit flip as corruption", async () => {
  const files = new JournalDirectory(data, 0);
  const frame = frameOf(files, 3);
  for (let at = 0; at < frame.length; at++) {
    const start = frame.subarray(0, at);
    expect(await readBack(files, frame, start)).toEqual([[3], true]);
    expect(await readBack(files, frame, start, new Uint8Array(99))).toEqual([[3], true]);
    const flipped = frame.with(at, (frame[at] ?? 0) ^ (1 << (at % 8)));
    expect(await readBack(files, frame, flipped)).toEqual([[3], false]);
  }
});
