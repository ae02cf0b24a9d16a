// The entry point of a node process. On a termination signal, it hands over its shards and exits.
// On failure it prints one line, and exits with 2 for an invalid flag or file, otherwise with 1.

import { resolve } from "node:path";
import { setLogger } from "@grpc/grpc-js";
import type { Removal } from "../driver/node-options.js";
import type { StopRequest } from "../driver/shutdown.js";
import { CacheError } from "../model/cache-error.js";
import { DataDirectoryError } from "../platform/data-directory-error.js";
import { onTerminationSignal } from "../platform/end-signals.js";
import { AddressInUseError } from "../platform/free-ports.js";
import { guardAgainstGarbage } from "../platform/garbage-guard.js";
import { formatStore } from "../platform/level-log-store.js";
import { releaseVersion } from "../platform/release.js";
import { printFailure } from "./config/failure.js";
import { helpText, parseFlags, startupExitCode, UsageError } from "./config/flags.js";
import {
  type NodeConfig,
  nodeFlags,
  readNodeConfig,
  readNodeFields,
  requireAddressable,
} from "./config/node-config.js";
import { securityWarning } from "./config/node-security.js";
import type { LauncherNotice, NodeNotice } from "./local/notices.js";
import { acceptStopRequests, isInLocalCluster } from "./local/stop-request.js";
import { recoverStore } from "./node/recover-store.js";
import { discardIfRemoved, markRemoved } from "./node/rejoin.js";
import { dependsOnCheckpoints } from "./node/set-aside/verdict.js";
import { type RunningNode, startNode } from "./node/start-node.js";

/** How often to check which nodes a new cluster is waiting for. */
const bootstrapPollMs = 1000;
/** Milliseconds for the last message to the launcher. */
const noticeMsMax = 200;

/** grpc-js prints headers that it cannot read. They may hold a mistyped token. */
function suppressHeaderLogs(): void {
  const print = (line: string): void => {
    if (!line.includes("metadata entry")) process.stderr.write(`${line}\n`);
  };
  setLogger({ error: print, info: print, debug: print });
}

function main(): void {
  suppressHeaderLogs();
  // A full disk or a closed pipe behind the output must not end the node.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  // Before the node runs, there is nothing to hand over.
  onTerminationSignal(() => process.exit(0));
  run(process.argv.slice(2)).catch((error: unknown) => {
    const damaged = error instanceof CacheError && error.code === "CORRUPT";
    const text = error instanceof Error ? describeError(error) : String(error);
    fail(text, startupExitCode(error), damaged);
  });
}

async function run(args: readonly string[]): Promise<void> {
  const flags = parseFlags(args, nodeFlags);
  if (flags.has("help")) {
    process.stdout.write(helpText("", "Run one node of a Holdfast cluster.", nodeFlags));
    process.stdout.write(
      "\nOther commands, each with its own --help:\n" +
        "  holdfast dev         run a local development cluster\n" +
        "  holdfast cert        create a CA and certificates for nodes and users\n" +
        "  holdfast controller  run the Kubernetes controller of the Helm chart\n" +
        "  holdfast origin      run a worker for PostgreSQL CDC, read-through and write-through\n" +
        "  holdfast link        forward invalidations to the clusters of other regions\n" +
        "  holdfast purge       purge CDN and proxy caches on invalidation\n",
    );
    return;
  }
  if (flags.has("version")) {
    process.stdout.write(`${releaseVersion()}\n`);
    return;
  }
  const configured = readNodeConfig(flags, process.cwd());
  const [journal, other] = (["use", "skip"] as const).filter((one) => flags.has(`${one}-journal`));
  if (other !== undefined)
    throw new UsageError("pass only one of --use-journal and --skip-journal");
  if (journal !== undefined && !flags.has("recover-from")) {
    throw new UsageError(`--${journal}-journal requires --recover-from`);
  }
  if (flags.has("format")) {
    process.stdout.write(`${await formatStore(configured.data)}\n`);
    return;
  }
  const recoverFrom = flags.get("recover-from");
  if (recoverFrom !== undefined) {
    const recovered = await recoverStore(resolve(recoverFrom), configured.data, configured.id, {
      journal,
    });
    process.stdout.write(`${JSON.stringify(recovered)}\n`);
    return;
  }
  const print = (line: string): void => {
    process.stderr.write(`holdfast: ${line}\n`);
  };
  const warning = securityWarning(configured);
  if (warning !== undefined) print(warning);
  if (configured.rejoins && (await discardIfRemoved(configured.data, print))) {
    print(`${configured.id} was removed from its cluster, and joins as a new node`);
  }
  const config = { ...configured, preallocates: true, print };
  let running: RunningNode | undefined;
  const onFatal = fatalErrorHandler(config, () => running);
  requireAddressable(config.memoryBytes);
  guardAgainstGarbage(config.memoryBytes);
  running = await startNode(config, onFatal, () => readNodeFields(flags, process.cwd()));
  printStartup({ ...config, id: running.node.self });
  if (running.node.lostVotes.includes(config.id)) {
    const why = "its store ID in --voters is wrong, or the data directory was replaced";
    print(`${config.id} has no vote: ${why}; see \`cachectl status\` for the fix`);
  }
  shutDownOnSignals(running, config);
  reportAwaitedNodes(running, print);
}

function fatalErrorHandler(
  config: NodeConfig,
  started: () => RunningNode | undefined,
): (reason: string, removal?: Removal) => void {
  let isSaving = false;
  return (reason, removal) => {
    // Like a node with a damaged store, a removed node must start again with a new one.
    const isRemoved = removal !== undefined;
    if (isSaving && isRemoved) return;
    const exit = (): void => {
      if (isRemoved && config.rejoins) markRemoved(config.data, removal);
      fail(`${config.id}: ${reason}`, 1, isRemoved);
    };
    const running = started();
    // The cluster has given up its replicas, but an operator may still want to export them.
    if (isRemoved && running !== undefined && holdsIrreplaceableData(running.node)) {
      isSaving = true;
      running.shutDown({ timeoutMs: config.stopMsMax, handsOver: false }).then(exit, exit);
    } else exit();
  };
}

function holdsIrreplaceableData(node: RunningNode["node"]): boolean {
  const hasReplicas = [...node.shardDrivers()].some(({ replica }) => replica.role() !== "none");
  return hasReplicas && dependsOnCheckpoints(node.state);
}

/** Prints which nodes a new cluster waits for. */
function reportAwaitedNodes({ node }: RunningNode, print: (line: string) => void): void {
  let printed = "";
  const timer = setInterval(() => {
    const { self, waitsFor } = node;
    if (waitsFor === undefined) clearInterval(timer);
    else if (waitsFor !== printed)
      print(`${self} is waiting to bootstrap a cluster with ${waitsFor}`);
    printed = waitsFor ?? "";
  }, bootstrapPollMs);
}

function printStartup(config: NodeConfig): void {
  const http = config.http === "" ? "" : `, http ${config.http}`;
  if (process.send !== undefined) notifyParent({ kind: "started", stopMsMax: config.stopMsMax });
  // With the log on standard output, the log itself reports this, and readers expect only JSON.
  else if (config.log !== undefined) {
    process.stdout.write(`${config.id}: listening on ${config.listen}${http}, log ${config.log}\n`);
  }
}

function shutDownOnSignals(running: RunningNode, { stopMsMax, data }: NodeConfig): void {
  let leaving = false;
  const stop = (handsOver: boolean): void => {
    if (leaving) return;
    leaving = true;
    stopAndExit(running, { timeoutMs: stopMsMax, handsOver }).catch((error: unknown) => {
      fail(String(error), 1);
    });
  };
  const leave = (signal: NodeJS.Signals): void => {
    if (!leaving) running.logger.info("shutting down", { signal });
    stop(true);
  };
  onTerminationSignal((signal) => {
    // A terminal signals the whole local cluster, and the launcher decides what to do.
    if (signal !== "SIGINT" || !process.connected) leave(signal);
  });
  // The parent process has died or is stopping the whole cluster, so no node can take over.
  const stopNow = (): void => stop(false);
  process.on("message", (notice: LauncherNotice) => {
    if (notice.kind === "stop") stopNow();
    else if (notice.kind === "leave") leave("SIGTERM");
  });
  process.on("disconnect", stopNow);
  if (process.send === undefined && isInLocalCluster(data)) acceptStopRequests(data, stopNow);
  // The launcher may have died while this node started.
  if (process.send !== undefined && !process.connected) stopNow();
  process.on("uncaughtException", (error) => {
    running.logger.error("uncaught exception", { reason: error.stack ?? error.message });
    running.logger.flush();
    fail(error.stack ?? error.message, 1);
  });
}

async function stopAndExit(running: RunningNode, request: StopRequest): Promise<void> {
  const { failure } = await running.shutDown(request);
  await running.stop();
  if (failure === undefined) process.exit(0);
  fail(`${running.node.self} ${failure}`, 1);
}

/** Exits with a one-line error, after notifying the parent process if there is one. */
function fail(message: string, code: 1 | 2, storeIsLost = false): void {
  const shown = printFailure(message);
  const exit = (): void => process.exit(code);
  if (process.send === undefined || !process.connected) exit();
  setTimeout(exit, noticeMsMax);
  const firstLine = shown.split("\n", 1)[0] ?? "";
  notifyParent({ kind: "failed", message: firstLine, storeIsLost }, exit);
}

function notifyParent(notice: NodeNotice, done: () => void = () => undefined): void {
  if (process.connected) process.send?.(notice, done);
}

/** One line for an expected error, the stack for a bug. */
function describeError(error: Error): string {
  const { code } = error as { code?: unknown };
  const expected =
    error instanceof UsageError ||
    error instanceof DataDirectoryError ||
    error instanceof AddressInUseError ||
    error instanceof CacheError ||
    typeof code === "string" ||
    /bind|EADDR/.test(error.message);
  return expected ? (error.message.split("\n")[0] ?? "") : (error.stack ?? error.message);
}

main();
