// The verbs about the control plane's members, against a fake cluster: whom they make voters, what
// they say, and what they refuse.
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

it("takes a node's vote and gives it back", async () => {
  const removed = await cachectlJson([...at, "raft", "remove", "n3"]);
  expect(removed.code).toBe(0);
  expect(removed.json).toEqual({ leader: "n1", voters: ["n1", "n2"], learners: ["n3"] });
  const promoted = await cachectl([...at, "raft", "promote", "n3"]);
  const output = "the voters have changed: voters n1, n2, n3";
  expect([promoted.code, promoted.out]).toEqual([0, expect.stringContaining(output)]);
});

it("is no failure where the voters are as asked for already", async () => {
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

it("takes the quorum away only by force, and says so", async () => {
  await cachectl([...at, "raft", "remove", "n3"]);
  const refused = await cachectl([...at, "raft", "remove", "n2"]);
  expect([refused.code, refused.err]).toEqual([1, expect.stringContaining("no quorum")]);
  const forced = await cachectl([...at, "raft", "remove", "n2", "--force"]);
  expect([forced.code, forced.err]).toEqual([0, expect.stringContaining("forced")]);
});

it("says at once that a node can never follow the log, and what may be done", async () => {
  cluster.removed.add("n3");
  const removed = await cachectl([...at, "raft", "add", "n3"]);
  expect([removed.code, removed.err]).toEqual([1, expect.stringContaining("empty data directory")]);
  const stranger = await cachectl([...at, "raft", "add", "n9"]);
  expect([stranger.code, stranger.err]).toEqual([3, expect.stringContaining("n1, n2, n3")]);
});

it("lets another voter lead", async () => {
  const { code, json } = await cachectlJson([...at, "raft", "transfer", "n2"]);
  expect([code, json]).toEqual([0, expect.objectContaining({ leader: "n2" })]);
});

it("recovers from nothing but a voter's data directory", async () => {
  const empty = mkdtempSync(join(tmpdir(), "holdfast-recover-"));
  const args = ["--from-snapshot", empty, "--data", join(empty, "new"), "--id", "n1"];
  const { code, err } = await cachectl(["raft", "recover", ...args]);
  expect([code, err]).toEqual([1, expect.stringContaining("no bootstrapped cluster")]);
  rmSync(empty, { recursive: true });
});
