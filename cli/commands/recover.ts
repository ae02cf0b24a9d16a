// `cachectl raft recover`: disaster recovery after a permanent loss of quorum. Creates a new
// cluster from one voter's data directory or a backup. It works offline by running `holdfast
// --recover-from`.

import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import type { Command } from "commander";
import { CacheError } from "../../src/sdk/index.js";
import { UsageError } from "../exit-code.js";
import { propertyTable } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";

type Options = {
  readonly fromSnapshot: string;
  readonly data: string;
  readonly id: string;
  readonly skipJournal?: boolean;
  readonly useJournal?: boolean;
};

/** The output of `holdfast --recover-from`. */
type RecoveryResult = {
  readonly clusterId: string;
  readonly index: number;
  readonly shards: number;
  readonly namespaces: readonly string[];
  readonly nodes: readonly string[];
  readonly journalFiles: number;
  readonly closed: readonly string[];
};

export function addRecover(raft: Command, register: RegisterVerb): void {
  const recover = raft
    .command("recover")
    .description("rebuild a cluster with its settings after a permanent loss of quorum")
    .requiredOption("--from-snapshot <dir>", "the most up-to-date voter's data, or a backup file")
    .requiredOption("--data <dir>", "new data directory for the first node")
    .requiredOption("--id <node>", "ID of the first node")
    .option(
      "--skip-journal",
      "start without that voter's durable items, to import an export instead",
    )
    .option("--use-journal", "start with that voter's durable items, which may be outdated");
  register<Options>(recover, async (context, { options }) => {
    const { id, data } = options;
    const recovered = run(options);
    return context.emit(recovered, () => {
      const others = recovered.nodes.filter((node) => node !== id).join(", ") || "none";
      const closed = recovered.closed.join(", ");
      const contents =
        recovered.journalFiles > 0 ? "with the durable data of that node" : "all empty";
      const text = propertyTable([
        ["cluster", recovered.clusterId],
        ["log index", recovered.index],
        ["shards", `${recovered.shards}, ${contents}`],
        ["namespaces", recovered.namespaces.join(", ")],
        ...(closed === "" ? [] : [["closed until imported", closed] as const]),
        ["nodes to rejoin", others],
      ]);
      const result = `recovered the cluster into ${data}`;
      const start = `holdfast --id ${id} --data ${data}`;
      const join =
        "Start the other nodes with new data directories, and its address as --join.\n" +
        "Keep their old ones, which may have data that this node lacks.";
      return `${result}\n${text}\n\nStart it with its usual flags: ${start} …\n${join}`;
    });
  });
}

function run({ fromSnapshot, data, id, skipJournal, useJournal }: Options): RecoveryResult {
  const root = createRequire(import.meta.url).resolve("holdfast/package.json");
  const program = resolve(root, "../dist/src/server/main.js");
  const args = ["--recover-from", resolve(fromSnapshot), "--data", resolve(data), "--id", id];
  if (skipJournal) args.push("--skip-journal");
  if (useJournal) args.push("--use-journal");
  const { status, signal, stdout, stderr } = spawnSync(process.execPath, [program, ...args], {
    encoding: "utf8",
    // The backup may be /dev/stdin.
    stdio: ["inherit", "pipe", "pipe"],
  });
  if (status === 0) return JSON.parse(stdout) as RecoveryResult;
  if (signal !== null) {
    throw new CacheError("CORRUPT", `the recovery was interrupted by ${signal}; run it again`);
  }
  const message = stderr.replace(/^holdfast: /, "").trim() || "holdfast --recover-from failed";
  throw status === 2 ? new UsageError(message) : new CacheError("CORRUPT", message);
}
