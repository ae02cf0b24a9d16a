// The machine-readable output of every cachectl command against a fake cluster: exit codes, and
// JSON fields with their types.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cachectlJson } from "../../cli/run-cachectl.js";
import { FakeCluster } from "../../sdk/fake-cluster.js";

/** Run in this order. TRACE is replaced by the path of a trace file. */
const commands = [
  "status",
  "node list",
  "shard list",
  "shard show 1",
  "shard show 99",
  "shard failover 1 --wait",
  "shard move 1 --to n3",
  "shard move 1 --to n3 --detach",
  "shard split 2",
  "node drain n2",
  "node add n3",
  "rebalance plan",
  "rebalance apply",
  "operation list --all",
  "operation show 1",
  "operation watch 1",
  "operation cancel 1",
  "namespace create users eviction=lfu ttl_default=10m --wait",
  "namespace create users",
  "namespace set users max_bytes=16mb --dry-run",
  "namespace set users max_bytes=16mb --wait",
  "namespace get users",
  "namespace list",
  "set a 1 --namespace users --tag red --ttl 10m",
  "set a 2 --namespace users --if-absent",
  "get a --namespace users",
  "get missing",
  "ttl a --namespace users",
  "ttl a 5m --namespace users",
  "ttl missing",
  "delete a missing --namespace users",
  "invalidate --tag red --namespace users",
  "invalidation trace n1.0.1",
  "namespace flush users --wait",
  "namespace delete users --wait",
  "history",
  "losses",
  "raft status",
  "raft remove n3",
  "raft promote n3",
  "raft transfer n2",
  "replay TRACE",
  "bench --seconds 0.2 --concurrency 2 --keys 10",
  "get",
];

export async function linesOfJson(): Promise<string[]> {
  await using cluster = await FakeCluster.start();
  cluster.failOver("n1", "n2");
  cluster.losses.push({ shard: 3, fromEpoch: 13, toEpoch: 101, clean: true, lostCount: 7 });
  const folder = mkdtempSync(join(tmpdir(), "holdfast-trace-"));
  const trace = join(folder, "trace.txt");
  writeFileSync(trace, "a\nb\na\n");
  const lines = new Set<string>();
  try {
    for (const command of commands) {
      const args = command.split(" ").map((arg) => (arg === "TRACE" ? trace : arg));
      const at = ["--endpoints", cluster.endpoints.join(","), "--timeout", "20s"];
      const { code, json } = await cachectlJson([...args, ...at]);
      lines.add(`${command} ends with ${code}`);
      const verb = args.slice(0, nouns.includes(args[0] ?? "") ? 2 : 1).join(" ");
      const path = code === 0 ? verb : `${verb} (exit ${code})`;
      for (const line of fieldsOf(json, path)) lines.add(line);
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return [...lines].sort();
}

const nouns = ["node", "shard", "rebalance", "operation", "namespace", "invalidation", "raft"];

/** The path and type of each value, such as `node list[].id string`. Absent values have no type. */
function fieldsOf(value: unknown, path: string): string[] {
  if (value === null || (Array.isArray(value) && value.length === 0)) return [path];
  if (Array.isArray(value)) return value.flatMap((one) => fieldsOf(one, `${path}[]`));
  if (typeof value !== "object") return [`${path} ${typeof value}`];
  return Object.entries(value).flatMap(([name, one]) => {
    // Node names are not fields.
    return fieldsOf(one, `${path}.${/^n\d$/.test(name) ? "*" : name}`);
  });
}
