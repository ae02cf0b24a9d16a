// Connects `holdfast dev` to whoever started it: a terminal or script, or another launcher, as
// with `--detach` and `--linked`.

import { type ChildProcess, spawn } from "node:child_process";
import { onStopRequest } from "../../platform/end-signals.js";
import { foregroundHint } from "./banner.js";
import { mainModule } from "./node-process.js";
import type { LauncherNotice, ReadyNotice } from "./notices.js";
import { watchParent } from "./parent-watch.js";

/** An IPC channel alone does not identify a launcher, since process managers open one too. */
const childVariable = "HOLDFAST_LAUNCHER_CHILD";

/** Whether another launcher has started this process. */
export const isLauncherChild: boolean = childVariable in process.env && process.send !== undefined;

/** Starts `holdfast ARGS` in its own session, so that a Ctrl-C does not reach it twice. */
export function startChild(args: readonly string[], output: "pipe" | number): ChildProcess {
  return spawn(process.execPath, [...process.execArgv, mainModule(), ...args], {
    stdio: ["ignore", output, output, "ipc"],
    env: { ...process.env, [childVariable]: "1" },
    detached: true,
    windowsHide: true,
  });
}

/** Does nothing if the child has exited. */
export function notifyChild(child: ChildProcess, kind: LauncherNotice["kind"]): void {
  child.send({ kind }, () => undefined);
}

/** Resolves with the banner of a child launcher, or with undefined if it exits first. */
export function awaitReady(child: ChildProcess): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    child.once("message", ({ banner }: ReadyNotice) => resolve(banner));
    child.once("exit", () => resolve(undefined)).once("error", reject);
  });
}

export function reportReady(banner: string, data: string): void {
  const notice: ReadyNotice = { banner };
  if (isLauncherChild) process.send?.(notice, () => undefined);
  else process.stdout.write(banner + foregroundHint(data));
}

/**
 * Calls `stop` for each signal or request of the parent, and when the parent ends. A second call
 * discards the cache, so only a repeated request causes one.
 * @returns a function that calls `stop` unless it has been called
 */
export function onStop(stop: () => void): () => void {
  let isStopping = false;
  const request = (): void => {
    isStopping = true;
    stop();
  };
  const onOrphaned = (): void => {
    if (isStopping) return;
    process.stdout.write(
      "Stopping: the process that started this one has ended. Use --detach to outlive it.\n",
    );
    request();
  };
  // A closed terminal must not end the cluster.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  onStopRequest(request);
  if (!isLauncherChild) watchParent(onOrphaned);
  else if (!process.connected) setImmediate(onOrphaned);
  else {
    process.on("disconnect", onOrphaned).on("message", ({ kind }: LauncherNotice) => {
      if (kind === "detach") process.off("disconnect", onOrphaned).disconnect();
      else request();
    });
  }
  return () => {
    if (!isStopping) request();
  };
}
