// Commands whose output cannot be written, and commands interrupted by Ctrl-C.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { ProgressBar } from "../../cli/output/progress.js";
import { OutputError, type TerminationSignal, writeAll } from "../../cli/terminal.js";
import { build, programs } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { repoRoot } from "../tooling/scratch.js";
import { onVirtualTime } from "../virtual-time.js";
import { cachectl, cachectlJson } from "./run-cachectl.js";

onVirtualTime();

describe("output to a file", () => {
  it("is complete despite short writes", () => {
    const taken: number[] = [];
    const write = (_: number, bytes: Uint8Array, offset: number): number => {
      const part = bytes.subarray(offset, offset + 3);
      taken.push(...part);
      return part.length;
    };
    writeAll(1, Buffer.from("12345678"), write);
    expect(Buffer.from(taken).toString()).toBe("12345678");
  });

  it("fails when the disk fills up midway", () => {
    const write = (_1: number, _2: Uint8Array, offset: number): number => {
      if (offset === 0) return 4;
      throw new Error("ENOSPC: no space left on device");
    };
    expect(() => writeAll(1, Buffer.from("12345678"), write)).toThrow(OutputError);
  });

  it.skipIf(!existsSync("/dev/full"))("exits with 1 and the reason on a full disk", () => {
    build();
    const line = `"${process.execPath}" "${programs.cachectl}" --help > /dev/full`;
    const { status, stderr } = spawnSync("/bin/sh", ["-c", line], {
      cwd: repoRoot,
      encoding: "utf8",
    });
    expect(stderr).toMatch(/^cachectl: cannot write output: ENOSPC.*\n$/);
    expect(status).toBe(1);
  });
});

describe("Ctrl-C", () => {
  let cluster: FakeCluster;
  let at: readonly string[];

  beforeEach(async () => {
    cluster = await FakeCluster.start();
    at = ["--endpoints", cluster.endpoints.join(",")];
  });

  afterEach(() => cluster[Symbol.asyncDispose]());

  /** Interrupts the command once any node has received this request. */
  const signalAfterCall = (
    method: string,
    signal: TerminationSignal = "SIGINT",
  ): Promise<TerminationSignal> =>
    eventually(() => {
      const calls = cluster.nodes.flatMap((node) => node.calls);
      if (calls.some((call) => call.method === method)) return signal;
      throw new Error(`no node received ${method}`);
    });

  it("stops watching an operation and notes that it continues", async () => {
    cluster.operations.push({ id: 7, kind: "drain", node: "n1", phase: "moving", endedAt: 0 });
    const interruption = signalAfterCall("listOperations");
    const { code, out, err } = await cachectl([...at, "operation", "watch", "7"], { interruption });
    expect([code, out]).toEqual([130, ""]);
    expect(err).toMatch(/operation 7 is still running: .*operation watch 7`.*operation cancel 7`/);
  });

  it("reports a change as indeterminate, as one value in JSON mode", async () => {
    for (const node of cluster.nodes) node.hung = true;
    const interruption = signalAfterCall("raftStatus");
    const args = [...at, "namespace", "delete", "default", "--yes"];
    const { code, json } = await cachectlJson(args, { interruption });
    expect(code).toBe(130);
    expect(json).toMatchObject({ error: { code: "INTERRUPTED", outcome: "indeterminate" } });
  });

  it("stops a load and prints the statistics so far", async () => {
    const interruption = signalAfterCall("get");
    const args = [...at, "bench", "--seconds", "600", "--keys", "3", "--concurrency", "2"];
    const { code, json, err } = await cachectlJson(args, { interruption });
    expect([code, json]).toEqual([130, expect.objectContaining({ errors: 0 })]);
    expect(err).toMatch(/using scratch namespace.*interrupted/s);
    expect([...cluster.namespaces.keys()]).toEqual(["default"]);
  });

  it("and SIGTERM exit with the conventional codes", async () => {
    for (const node of cluster.nodes) node.hung = true;
    const interruption = signalAfterCall("getStatus", "SIGTERM");
    expect((await cachectl([...at, "status"], { interruption })).code).toBe(143);
  });

  it("is not swallowed by a progress bar", () => {
    vi.useFakeTimers();
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const isTerminal = process.stderr.isTTY;
    process.stderr.isTTY = true;
    try {
      const before = process.listenerCount("SIGINT");
      const terminal = { err: () => {}, errIsTerminal: true, env: {} };
      using progress = new ProgressBar(terminal, { what: "replay", total: 10 });
      progress.update(5);
      vi.advanceTimersByTime(1500);
      expect(stderr).toHaveBeenCalled();
      expect(process.listenerCount("SIGINT")).toBe(before);
    } finally {
      process.stderr.isTTY = isTerminal;
      stderr.mockRestore();
      vi.useRealTimers();
    }
  });
});
