// Log lines that cannot be written are dropped without affecting the process.
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { devNull, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { LogSink } from "../../src/platform/log-sink.js";
import { eventually } from "../eventually.js";

describe("the log sink", () => {
  let directory = "";
  let fd = -1;
  const lost: number[] = [];
  const recovered: { lines: number; reason: string }[] = [];

  const openSink = (
    path: string,
    options: { queueMax?: number; file?: string; onReopenFailed?: (reason: string) => void } = {},
  ) => {
    fd = openSync(path, "a");
    return new LogSink({
      fd,
      onLost: (lines) => lost.push(lines),
      onRecovered: (lines, reason) => recovered.push({ lines, reason }),
      ...options,
    });
  };

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "holdfast-log-"));
    lost.length = 0;
    recovered.length = 0;
  });

  afterEach(() => {
    closeSync(fd);
    rmSync(directory, { recursive: true, force: true });
  });

  it("keeps lines in order across background writes and the final flush", async () => {
    const file = join(directory, "log");
    const sink = openSink(file);
    const lines = Array.from({ length: 5000 }, (_, at) => `${at} ${"x".repeat(at % 50)}\n`);
    for (const line of lines.slice(0, 4000)) sink.write(line);
    await eventually(() => expect(readFileSync(file, "utf8")).toBe(lines.slice(0, 4000).join("")));
    for (const line of lines.slice(4000)) sink.write(line);
    await eventually(() => expect(readFileSync(file, "utf8")).toBe(lines.join("")));
    sink.flush();
    expect(readFileSync(file, "utf8")).toBe(lines.join(""));
    expect(lost).toEqual([]);
  });

  it("warns once if reopening fails, and keeps using the old file", async () => {
    const file = join(directory, "log");
    const reasons: string[] = [];
    const sink = openSink(file, { file, onReopenFailed: (reason) => reasons.push(reason) });
    renameSync(file, `${file}.1`);
    mkdirSync(file);
    for (const line of ["one\n", "two\n"]) {
      sink.recheck();
      sink.write(line);
      await eventually(() => expect(readFileSync(`${file}.1`, "utf8")).toContain(line));
    }
    expect(reasons).toEqual([expect.stringContaining("EISDIR")]);
  });

  it("switches to a new file after rotation", async () => {
    const file = join(directory, "log");
    const sink = openSink(file, { file });
    sink.write("one\n");
    await eventually(() => expect(readFileSync(file, "utf8")).toBe("one\n"));
    renameSync(file, `${file}.1`);
    sink.recheck();
    sink.write("two\n");
    await eventually(() => expect(readFileSync(file, "utf8")).toBe("two\n"));
    // Without an explicit recheck, the rotation is detected within a second.
    renameSync(file, `${file}.2`);
    writeFileSync(file, "");
    await eventually(() => {
      sink.write("three\n");
      expect(readFileSync(file, "utf8")).toContain("three\n");
    });
    // The sink has closed the file that it was given.
    fd = openSync(devNull, "a");
    expect(readFileSync(`${file}.1`, "utf8")).toBe("one\n");
    expect(readFileSync(`${file}.2`, "utf8")).toMatch(/^two\n/);
    expect(lost).toEqual([]);
  });

  it("flushes pending lines before exit", () => {
    const file = join(directory, "log");
    const sink = openSink(file);
    sink.write("");
    sink.write("the last words\n");
    sink.flush();
    expect(readFileSync(file, "utf8")).toBe("the last words\n");
  });

  it.skipIf(!existsSync("/dev/full"))(
    "drops lines on a full disk, even during a flush",
    async () => {
      const sink = openSink("/dev/full");
      for (let at = 0; at < 10; at++) sink.write(`line ${at}\n`);
      await eventually(() => expect(sum(lost)).toBe(10));
      sink.write("one more\n");
      sink.write("and another\n");
      sink.flush();
      await eventually(() => expect(sum(lost)).toBe(12));
    },
  );

  it("drops lines for a slow reader, and reports it once writing resumes", async () => {
    const file = join(directory, "log");
    const sink = openSink(file, { queueMax: 8 });
    sink.write("first\n");
    sink.write("second\n");
    sink.write("third\n");
    expect(lost).toEqual([1]);
    await eventually(() => expect(recovered).toHaveLength(1));
    expect(recovered[0]?.lines).toBe(1);
    await eventually(() => expect(readFileSync(file, "utf8")).toBe("first\nsecond\n"));
  });
});

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
