// The entry point of `holdfast --processes N`. It only supervises the nodes' processes, so it loads
// few modules.

import { printFailure } from "../config/failure.js";
import { type Flags, parseFlags, startupExitCode, UsageError } from "../config/flags.js";
import { type NodeConfig, nodeFlags, readNodeConfig } from "../config/node-config.js";
import { ProcessGroup } from "./group.js";
import { parseProcessCount, planProcesses } from "./plan.js";

/** Flags that make `holdfast` do one thing and exit. */
const oneShotFlags = ["help", "version", "format", "recover-from"];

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

try {
  const flags = parseFlags(process.argv.slice(2), nodeFlags);
  const config = oneShotFlags.some((name) => flags.has(name)) ? undefined : configOf(flags);
  const processes = parseProcessCount(config?.processes ?? flags.get("processes") ?? "1");
  if (config === undefined || processes === 1) await import("../program.js");
  else new ProcessGroup(planProcesses(flags, config, processes), print).run();
} catch (error) {
  printFailure(error);
  process.exitCode = startupExitCode(error);
}
