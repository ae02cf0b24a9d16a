// The text of every verb, as transcripts in snapshots/. After a deliberate change, run this file
// with `--update` and read the difference as a user would. Whatever depends on timing runs against
// the fake cluster on virtual time; the real node has no peers, and its measurements are masked.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { linesOfCachectl } from "../compat/surfaces/cachectl.js";
import { startRedisNode } from "../redis/redis-node.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";
import { cachectl } from "./run-cachectl.js";

const linesOf = (text: string): string[] => text.split(/;\s+/);

const reports = linesOf(`status; health; version; node list; region list; shard list; shard show 1;
  rebalance plan; operation list; namespace list; history; losses; raft status`);

const itemCommands = linesOf(`set a 1 --ttl 10m; set a 2 --if-absent; get a; ttl a; ttl a none;
  delete a b; invalidate a; invalidate --tag red --soft; invalidate --all`);

const changes = linesOf(`invalidation trace n1.0.1; shard move 1 --to n3 --wait;
  shard split 1 --detach; shard merge 0 1; shard failover 1 --wait; rebalance apply; node drain n3;
  node add n3; node remove n3; operation show 1; operation watch 1; operation cancel 1;
  raft add n1; raft remove n3; raft replace n2 --with n3; raft promote n2; raft transfer n2;
  region home eu; region survive zone`);

const otherSpellings = linesOf(`member list; put a 1 --write-concern in-sync; del a; policy;
  endpoint health; get nodes; get namespace users; delete namespace users; set users eviction=lfu;
  set namespace users eviction=lfu; get user:*; delete user:*; invalidate user:*;
  invalidate --tag org:*; shard split 1 --wait --detach; get a -n nope; shard show 99`);

/** `~` marks a command of which only the first lines are compared, without their numbers. */
const nodeCommands = linesOf(`namespace create users max-bytes=8mb write_policy=write-through;
  namespace create users; ns set users write_policy=cache-aside eviction=lfu --wait;
  namespace set users ttl_max=1h --dry-run; namespace flush users; ~namespace get users;
  namespace recover users; ~namespace stats users; ~memory -n users;
  memory move --from users --to default --size 1mb; namespace delete users; keys; hotkeys;
  cluster set auto-split=off; cluster get auto-split; ~cluster upgrade; node reload n1;
  node drain n1 --dry-run; node drain n9 --dry-run;
  shard verify 0; shard verify 99; shard repair 0 --replica n2;
  region home nowhere; diff -f DIR/policy; ~apply -f DIR/policy --wait; ~export rdb DIR/rdb;
  import from DIR/rdb; import status; import switch; import back; import resume;
  namespace set pages import=following --wait; import finish --force;
  ~cluster backup DIR/backup; user create ana reader *; user grant ana writer pages;
  user revoke ana reader pages; user revoke ana writer pages; user list; user token ana;
  user delete ana; origin status; origin failed default; origin retry default --all;
  origin drop default --all; origin reclaim;
  origin inspect default; link status; link remove us;
  link dismiss default; worker forget cdc; worker forget purge typo; worker forget link;
  profile list; profile add local; profile remove local;
  ~bench --seconds 1 --keys 10; ~replay DIR/trace; size --items 10m --value-bytes 1kb;
  ~raft recover --from-snapshot DIR/backup --data DIR/recovered --id n1;
  raft recover --from-snapshot DIR/backup --data DIR/recovered --id n1; completion tcsh`);

/** Only shells read the output of `complete`, and test/drill covers that of `drill`. */
const omitted = ["complete", "drill"];

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-output-"));
  writeFileSync(join(folder, "policy"), "namespaces:\n  pages:\n    max_bytes: 1mb\n");
  writeFileSync(join(folder, "trace"), "a\nb\na\n");
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function transcript(
  lines: readonly string[],
  endpoint: string,
  timeout: string,
): Promise<string> {
  const parts: string[] = [];
  for (const marked of lines) {
    const line = marked.replace("~", "");
    const args = line.split(" ").map((arg) => arg.replace("DIR", folder));
    const flags = ["--endpoints", endpoint, "--timeout", timeout];
    const { code, out, err } = await cachectl([...flags, ...args], {
      env: { XDG_CONFIG_HOME: folder },
    });
    const withoutProgress = err.replace(/^.* \(\d+s\).*\n/gm, "").replace(/^./gm, "! $&");
    const text = masked(`${out}${withoutProgress}`).trimEnd();
    const shown = marked === line ? text : outline(text);
    parts.push(`$ cachectl ${line}\n${shown}\n${code === 0 ? "" : `exit code ${code}\n`}`);
  }
  return parts.join("\n");
}

function outline(text: string): string {
  const head = text.split("\n").slice(0, 8).join("\n");
  return head.replace(/\b\d[\d.]*(?:[kmg]b| bytes)?/g, "#").replace(/ {2,}/g, "  ");
}

function masked(text: string): string {
  return text
    .replaceAll(folder, "DIR")
    .replace(/^Possibly stale: the leader did not confirm in time.*\n\n/, "")
    .replace(/ \((?:after \d+ attempts|not yet applied by every shard)\)/g, "")
    .replace(
      /(?<=can be reached|cannot be reached|no node responded).*?(?=; check| If so|$)/gm,
      "…",
    )
    .replace(/(?<=127\.0\.0\.1:)\d+/g, "#####")
    .replace(/\d{4}-\d\d-\d\d [\d:]{8}[+-][\d:]{5}/g, "YYYY-MM-DD hh:mm:ss+00:00")
    .replace(/^cachectl \d.*/, "cachectl VERSION")
    .replace(/\b[0-9a-f]{32}\.[0-9a-f]{32}\b|(?<=(?:bench|replay)-)[0-9a-f]{8}/g, "ID")
    .replace(/(?<=^longest outage +)\S.*/m, "#")
    .replace(/^hf_.*/, "TOKEN");
}

it("covers every verb", () => {
  const paths = linesOfCachectl().flatMap((line) => /^cachectl ([a-z ]+)$/.exec(line)?.[1] ?? []);
  const lines = [...reports, ...itemCommands, ...changes, ...nodeCommands, ...omitted];
  const isCovered = (path: string): boolean =>
    lines.some((line) => `${line.replace("~", "")} `.startsWith(`${path} `));
  expect(paths.filter((path) => !isCovered(path))).toEqual([]);
});

it("prints the results of a real node", async () => {
  await using node = await startRedisNode({ memory: "128mb" });
  const text = await transcript(nodeCommands, node.endpoint, "60s");
  await expect(text).toMatchFileSnapshot("snapshots/one-node.txt");
});

describe("a cluster of three nodes", () => {
  onVirtualTime();
  let cluster: FakeCluster;

  beforeEach(async () => {
    cluster = await FakeCluster.start();
    cluster.version = { clusterVersion: 10, itemBytes: 0 };
  });

  afterEach(() => cluster[Symbol.asyncDispose]());

  async function expectTranscript(
    name: string,
    lines: readonly string[],
    timeout = "60s",
  ): Promise<void> {
    const text = await transcript(lines, cluster.node("n1").address, timeout);
    await expect(text).toMatchFileSnapshot(`snapshots/${name}.txt`);
  }

  it("is healthy", () => expectTranscript("healthy", [...reports, ...itemCommands, ...changes]));

  it("gets the command lines of other tools", () => expectTranscript("spellings", otherSpellings));

  it("has lost a node", async () => {
    await cluster.node("n2").stop();
    cluster.failOver("n2", "n3");
    cluster.raftPeers = [{ node: "n2", matchIndex: cluster.index }];
    cluster.losses.push({ shard: 1, fromEpoch: 11, toEpoch: 101, keptThrough: 900 });
    const lines = [...reports, ...itemCommands, "node add n2", "raft add n2"];
    await expectTranscript("node-down", lines, "500ms");
  });

  it("has lost its quorum", async () => {
    cluster.leader = undefined;
    await Promise.all(["n2", "n3"].map((id) => cluster.node(id).stop()));
    await expectTranscript("no-quorum", reports);
  });

  it("is unreachable", async () => {
    await cluster[Symbol.asyncDispose]();
    const lines = linesOf("status; health; version; get a; raft status; namespace flush default");
    await expectTranscript("unreachable", lines, "500ms");
  });
});
