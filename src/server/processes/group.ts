// Supervises the child processes of `holdfast --processes N`: restarts a node that exits, and stops
// all of them together.

import { type ChildProcess, fork } from "node:child_process";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTerminationSignal } from "../../platform/end-signals.js";
import type { Flags } from "../config/flags.js";
import type { LauncherNotice, NodeNotice } from "../local/notices.js";

/** Set for children, which must not check again whether all local members are started. */
export const supervisedVariable = "HOLDFAST_SUPERVISED";

/** The delay before an exited node is restarted. */
const restartMs = 1000;
/** A node that exits this many times within this time will not recover. */
const exitsMax = 5;
const exitWindowMs = 60_000;

type Child = {
  readonly flags: Flags;
  process: ChildProcess | undefined;
  /** Whether it ever started. If not, its configuration is assumed to be invalid. */
  hasStarted: boolean;
  /** Whether its data directory must be wiped before a restart. */
  storeIsLost: boolean;
  /** The times of its recent exits. */
  exits: readonly number[];
};

export class ProcessGroup {
  readonly #children: readonly Child[];
  readonly #print: (line: string) => void;
  /** The processes that have started, and so have shards to hand over. */
  readonly #serving = new WeakSet<ChildProcess>();
  #isStopping = false;
  #exitCode = 0;

  constructor(plan: readonly Flags[], print: (line: string) => void) {
    this.#print = print;
    const state = { process: undefined, hasStarted: false, storeIsLost: false, exits: [] };
    this.#children = plan.map((flags) => ({ flags, ...state }));
  }

  /** Starts all nodes. This process exits once they have exited. */
  run(): void {
    onTerminationSignal(() => this.#stop(0));
    for (const child of this.#children) this.#start(child);
  }

  #start(child: Child): void {
    const started = launch(child.flags);
    child.process = started;
    started.on("message", (notice: NodeNotice) => {
      if (notice.kind === "started") {
        child.hasStarted = true;
        this.#serving.add(started);
      } else child.storeIsLost = notice.storeIsLost;
    });
    const onExit = (reason: string, code: number): void => {
      if (child.process !== started) return;
      child.process = undefined;
      // The node could not save its replicas. One that had not started yet keeps its checkpoint.
      if (this.#isStopping && code !== 0 && this.#serving.has(started)) this.#exitCode ||= 1;
      this.#onExit(child, reason, code);
    };
    started.once("error", (error) => onExit(error.message, 1));
    started.once("exit", (code, signal) => onExit(signal ?? `exit code ${code}`, code ?? 1));
  }

  #onExit(child: Child, reason: string, code: number): void {
    if (this.#isStopping) {
      this.#exitWhenAllEnded();
      return;
    }
    const message = `${child.flags.get("id")} exited (${reason})`;
    const now = performance.now();
    child.exits = [...child.exits.filter((at) => now - at < exitWindowMs), now];
    if (!child.hasStarted || child.exits.length >= exitsMax) {
      this.#print(`${message}; stopping all nodes on this machine`);
      this.#stop(code === 0 ? 1 : code);
    } else if (child.storeIsLost) {
      this.#print(`${message} and cannot restart with this data directory`);
      if (this.#children.every((one) => one.process === undefined)) this.#stop(1);
    } else {
      this.#print(`${message}; restarting it`);
      setTimeout(() => {
        if (!this.#isStopping) this.#start(child);
      }, restartMs);
    }
  }

  /** Each node hands over to nodes on other machines, as if it had received the signal itself. */
  #stop(exitCode: number): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#exitCode = exitCode;
    const notice: LauncherNotice = { kind: "leave" };
    for (const { process: running } of this.#children) {
      if (running && this.#serving.has(running)) running.send(notice, () => undefined);
      else running?.kill("SIGTERM");
    }
    this.#exitWhenAllEnded();
  }

  #exitWhenAllEnded(): void {
    if (this.#children.every((child) => child.process === undefined)) process.exit(this.#exitCode);
  }
}

/** Children inherit stdout and stderr, since each log line names its node. */
function launch(flags: Flags): ChildProcess {
  const self = fileURLToPath(import.meta.url);
  const program = join(dirname(self), `../main${extname(self)}`);
  const args = [...flags].map(([name, value]) =>
    value === "" ? `--${name}` : `--${name}=${value}`,
  );
  const env = { ...process.env, [supervisedVariable]: "1" };
  return fork(program, args, { env, stdio: ["ignore", "inherit", "inherit", "ipc"] });
}
