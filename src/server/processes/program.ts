// Decides how many nodes `holdfast` runs: one in this process, or several as children. A supervisor
// of children loads few modules.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { NodeStart } from "../../driver/raft/start-decision.js";
import { memoryWarning } from "../../platform/default-memory.js";
import { printFailure } from "../config/failure.js";
import { type Flags, parseFlags, startupExitCode, UsageError } from "../config/flags.js";
import { type NodeConfig, nodeFlags, readNodeConfig } from "../config/node-config.js";
import { planLaunch } from "../local-members.js";
import { ProcessGroup, supervisedVariable } from "./group.js";
import { joiningFirstNode, parseProcessCount, planProcesses, possibleNodes } from "./plan.js";

/** Flags that make `holdfast` do one thing and exit. */
const oneShotFlags = ["help", "version", "format", "recover-from", "skip-journal", "use-journal"];

const print = (line: string): void => void process.stderr.write(`holdfast: ${line}\n`);

/** Returns undefined for an invalid configuration, which the node itself then reports. */
function configOf(flags: Flags): NodeConfig | undefined {
  try {
    return readNodeConfig(flags, process.cwd());
  } catch (error) {
    if (error instanceof UsageError && !flags.has("processes")) return undefined;
    throw error;
  }
}

/** The flags of each child; none if this process is the only node. */
async function childrenOf(flags: Flags, config: NodeConfig): Promise<Flags[]> {
  const requested = parseProcessCount(config.processes);
  const first = requested === 1 ? undefined : await firstNodeStart(config);
  const id = first?.self.id ?? config.id;
  if (id !== config.id) {
    print(`--id ${config.id} is ignored: the data directory belongs to node ${id}`);
    const corrected = new Map(flags).set("id", id);
    return childrenOf(corrected, readNodeConfig(corrected, process.cwd()));
  }
  const isExplicit = config.givenFields.has("processes") && config.processes !== "auto";
  const flag = isExplicit ? `--processes ${requested}` : undefined;
  const { count, skipped, warning } = await planLaunch(possibleNodes(config), {
    count: requested,
    flag,
  });
  if (warning !== undefined) print(warning);
  if (count > requested) print(`starting all ${count - skipped.length} members in ${config.data}`);
  const shortage = config.witness ? undefined : memoryWarning(config.memoryBytes, count);
  if (shortage !== undefined) print(shortage);
  if (count === 1) return [];
  const planned = planProcesses(flags, config, count);
  const children = first?.kind === "recovered" ? joiningFirstNode(planned, config) : planned;
  return children.filter((one) => !skipped.includes(one.get("id") ?? ""));
}

/**
 * How the first node will start, if it has a store and the others are new. They follow the flags,
 * so they could otherwise join under a wrong ID, or join another cluster than the first node's.
 */
async function firstNodeStart(config: NodeConfig): Promise<NodeStart | undefined> {
  const [first, second] = possibleNodes(config)
    .slice(0, 2)
    .map(({ directory }) => existsSync(join(directory, "raft")));
  if (!first || second) return undefined;
  const { previewStart } = await import("../node/prepare-start.js");
  return previewStart(config);
}

try {
  const flags = parseFlags(process.argv.slice(2), nodeFlags);
  const isLauncher =
    process.env[supervisedVariable] === undefined && !oneShotFlags.some((name) => flags.has(name));
  const config = isLauncher ? configOf(flags) : undefined;
  const children = config === undefined ? [] : await childrenOf(flags, config);
  if (children.length === 0) await import("../program.js");
  else new ProcessGroup(children, print).run();
} catch (error) {
  printFailure(error);
  process.exitCode = startupExitCode(error);
}
