// One node's process, started from dist/ as in production. It can be stopped in every way and
// started again, and it exits by itself when its parent is gone.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync } from "node:fs";
import { join } from "node:path";
import type { PlannedNode } from "../../src/server/local/cluster-plan.js";

/** @param build a directory that contains dist/ */
export function mainModuleOf(build: string): string {
  const path = join(build, "dist/src/server/main.js");
  if (!existsSync(path)) throw new Error(`${build}/dist is missing: node scripts/prepare.mjs`);
  return path;
}

export class NodeProgram {
  readonly planned: PlannedNode;
  /** Called with the signal or exit code whenever the process exits. */
  onExit: (reason: string) => void = () => undefined;
  /** Options for Node.js itself. */
  execArgv: string[] = [];
  readonly #build: string;
  #child: ChildProcess | undefined;

  constructor(planned: PlannedNode, build: string) {
    this.planned = planned;
    this.#build = build;
  }

  get id(): string {
    return this.planned.id;
  }

  get address(): string {
    return this.planned.address;
  }

  /** Undefined if the process is not running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /**
   * Starts the process, which must not be running.
   * @param build default: the one that the cluster was created with
   */
  start(build = this.#build, flags: readonly string[] = []): void {
    const output = openSync(join(this.planned.directory, "node.out"), "a");
    const child = fork(mainModuleOf(build), ["--config", this.planned.config, ...flags], {
      execArgv: this.execArgv,
      stdio: ["ignore", output, output, "ipc"],
    });
    closeSync(output);
    this.#child = child;
    child.once("exit", (code, signal) => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.onExit(signal ?? `exit code ${code}`);
    });
  }

  /** Returns false if it is not running. */
  signal(signal: NodeJS.Signals): boolean {
    return this.#child?.kill(signal) ?? false;
  }

  kill(): void {
    this.signal("SIGKILL");
  }

  /** Begins a graceful shutdown with a handover. */
  terminate(): void {
    this.signal("SIGTERM");
  }

  /** Resolves when the process has exited. Rejects after `msMax`. */
  async ended(msMax = 300_000): Promise<void> {
    if (this.#child) await once(this.#child, "exit", { signal: AbortSignal.timeout(msMax) });
  }

  /** Stops it as part of the whole cluster, without a handover, and kills it after `msMax`. */
  async stop(msMax: number): Promise<void> {
    const force = setTimeout(() => this.kill(), msMax);
    if (this.#child?.connected) this.#child.send({ kind: "stop" }, () => undefined);
    await this.ended();
    clearTimeout(force);
  }
}
