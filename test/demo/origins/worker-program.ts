// Runs an origin worker in a child process, and restarts it whenever it is killed.

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";

export class WorkerProgram {
  readonly #config: string;
  readonly #log: string;
  #child: ChildProcess;

  /** @param config its configuration file; its log is written next to it */
  constructor(config: string, name: string) {
    this.#config = config;
    this.#log = `${config}.${name}.log`;
    this.#child = this.#start();
    process.once("exit", () => this.stop());
  }

  kill(): void {
    this.#child.kill("SIGKILL");
    this.#child = this.#start();
  }

  stop(): void {
    this.#child.kill("SIGKILL");
  }

  /** The current process's peak memory in MB; 0 if the system does not report it. */
  get peakMemoryMb(): number {
    return peakMemoryMbOf(this.#child.pid);
  }

  #start(): ChildProcess {
    const args = ["dist/src/server/main.js", "origin", "--config", this.#config];
    const log = openSync(this.#log, "a");
    const child = spawn(process.execPath, args, { stdio: ["ignore", log, log] });
    closeSync(log);
    return child;
  }
}

/** A process's peak memory in MB; 0 if the system does not report it. */
export function peakMemoryMbOf(pid: number | undefined): number {
  try {
    const [, kb = "0"] = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? [];
    return Math.round(Number(kb) / 1024);
  } catch {
    return 0;
  }
}
