// Raft membership commands against a fake cluster: voter changes, output and refusals.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";
import { cachectl, cachectlJson } from "./run-cachectl.js";

onVirtualTime();

let cluster: FakeCluster;
let at: readonly string[];

beforeEach(async () => {
  cluster = await FakeCluster.start();
  at = ["--endpoints", cluster.endpoints.join(","), "--timeout", "3s"];
});

afterEach(() => cluster[Symbol.asyncDispose]());

it("demotes a voter and promotes it again", async () => {
  const removed = await cachectlJson([...at, "raft", "remove", "n3"]);
  expect(removed.code).toBe(0);
  expect(removed.json).toEqual({ leader: "n1", voters: ["n1", "n2"], learners: ["n3"] });
  const promoted = await cachectl([...at, "raft", "promote", "n3"]);
  const output = "the voters have changed: voters n1, n2, n3";
  expect([promoted.code, promoted.out]).toEqual([0, expect.stringContaining(output)]);
});

it("succeeds if the voters are already as requested", async () => {
  const promoted = await cachectl([...at, "raft", "promote", "n3"]);
  expect([promoted.code, promoted.out]).toEqual([
    0,
    expect.stringMatching(/already as requested: voters n1/),
  ]);
  await cachectl([...at, "raft", "remove", "n3"]);
  expect((await cachectl([...at, "raft", "remove", "n3"])).code).toBe(0);
});

it("replaces one voter by another in one step", async () => {
  await cachectl([...at, "raft", "remove", "n2"]);
  const { json } = await cachectlJson([...at, "raft", "replace", "n3", "--with", "n2"]);
  expect(json).toEqual({ leader: "n1", voters: ["n1", "n2"], learners: ["n3"] });
  expect((await cachectl([...at, "raft", "replace", "n3"])).code).toBe(2);
});

it("requires force for a change that loses quorum, and says so", async () => {
  await cachectl([...at, "raft", "remove", "n3"]);
  const refused = await cachectl([...at, "raft", "remove", "n2"]);
  expect([refused.code, refused.err]).toEqual([1, expect.stringContaining("no quorum")]);
  const forced = await cachectl([...at, "raft", "remove", "n2", "--force"]);
  expect([forced.code, forced.err]).toEqual([0, expect.stringContaining("forced")]);
});

it("fails fast with advice when a node can never replicate the Raft log", async () => {
  cluster.removed.add("n3");
  const removed = await cachectl([...at, "raft", "add", "n3"]);
  expect([removed.code, removed.err]).toEqual([1, expect.stringContaining("new data directory")]);
  const unknownNode = await cachectl([...at, "raft", "add", "n9"]);
  expect([unknownNode.code, unknownNode.err]).toEqual([3, expect.stringContaining("n1, n2, n3")]);
});

it("transfers leadership to another voter", async () => {
  const { code, json } = await cachectlJson([...at, "raft", "transfer", "n2"]);
  expect([code, json]).toEqual([0, expect.objectContaining({ leader: "n2" })]);
});

it("refuses to recover from a directory without a cluster", async () => {
  const empty = mkdtempSync(join(tmpdir(), "holdfast-recover-"));
  const args = ["--from-snapshot", empty, "--data", join(empty, "new"), "--id", "n1"];
  const { code, err } = await cachectl(["raft", "recover", ...args]);
  expect([code, err]).toEqual([1, expect.stringContaining("no bootstrapped cluster")]);
  rmSync(empty, { recursive: true });
});

it.each(["promote n3", "remove n2 --force", "replace n2 --with n3", "transfer n2"])(
  "reports `raft %s` as indeterminate if it is accepted, but does not finish in time",
  async (line) => {
    await cachectl([...at, "raft", "remove", "n3"]);
    cluster.commitsVoterChanges = false;
    const args = [...at, "--timeout", "300ms", "raft", ...line.split(" ")];
    const { code, err } = await cachectl(args);
    expect(err).toMatch(/timed out waiting until .*\[INDETERMINATE\]/);
    expect(code).toBe(4);
  },
);
