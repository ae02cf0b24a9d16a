// Runs one node of `holdfast dev` as a child process, with its output in a file.

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { PlannedNode } from "./cluster-plan.js";
import type { LauncherNotice, NodeNotice } from "./notices.js";
import { forgetOwner } from "./stop-request.js";

export class NodeProcess {
  readonly node: PlannedNode;
  /** Resolves with a short reason when the process ends. */
  readonly exited: Promise<string>;
  /** The node's `--stop-timeout`, or the lowest default until it has started. */
  stopMsMax = 25_000;
  readonly #child: ChildProcess;
  #alive = true;
  #hasStarted = false;
  #lastMessage: string | undefined;
  #storeIsLost = false;

  constructor(node: PlannedNode) {
    this.node = node;
    forgetOwner(node.directory);
    const output = openSync(join(node.directory, "node.out"), "a");
    // Users of a local cluster expect their data at the next start, however much later that is.
    const args = ["--config", node.config, "--trust-outages", "on"];
    this.#child = spawn(process.execPath, [...process.execArgv, mainModule(), ...args], {
      // A detached launcher has no console, so Windows would open one for each node.
      windowsHide: true,
      stdio: ["ignore", output, output, "ipc"],
    });
    closeSync(output);
    this.#child.on("message", (notice: NodeNotice) => {
      if (notice.kind === "started") {
        this.#hasStarted = true;
        this.stopMsMax = notice.stopMsMax;
        return;
      }
      this.#lastMessage = notice.message;
      this.#storeIsLost = notice.storeIsLost;
    });
    this.exited = new Promise((resolve) => {
      this.#child.once("error", (error) => {
        this.#alive = false;
        resolve(error.message);
      });
      this.#child.once("exit", (code, signal) => {
        this.#alive = false;
        resolve(
          this.#lastMessage ?? (signal === null ? `exit code ${code}` : `killed by ${signal}`),
        );
      });
    });
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** Whether the node exited with a store that cannot be reopened. */
  get storeIsLost(): boolean {
    return this.#storeIsLost;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Notifies the node that the whole cluster is stopping. Resolves with any failure. */
  async stop(): Promise<string | undefined> {
    if (!this.#alive) return undefined;
    const notice: LauncherNotice = { kind: "stop" };
    if (this.#child.connected) this.#child.send(notice, () => undefined);
    const reason = await this.exited;
    // A node that had not started yet keeps its checkpoint.
    if (this.#child.exitCode === 0 || !this.#hasStarted) return undefined;
    return this.#lastMessage ?? `${this.node.id} did not save its data (${reason})`;
  }

  kill(): void {
    if (this.#alive) this.#child.kill("SIGKILL");
  }
}

/** The `holdfast` program next to this one, compiled or not. */
export function mainModule(): string {
  const extension = extname(fileURLToPath(import.meta.url));
  return fileURLToPath(new URL(`../main${extension}`, import.meta.url));
}
