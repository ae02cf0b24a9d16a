// One real worker process. It reaches its server through a proxy of its own, and the nodes through
// the clients' proxies.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mainModuleOf } from "../../../test/support/node-program.js";
import { freePort } from "../../../test/support/port-block.js";
import { LinkProxy } from "./link-proxy.js";
import type { RunDirectory } from "./run-directory.js";

/** What `holdfast KIND --config FILE` runs. */
export type WorkerFile = { readonly kind: string; readonly config: object };

type WorkerPlan = {
  /** Unique within the run. */
  readonly id: string;
  readonly directory: RunDirectory;
  readonly serverPort: number;
  /** @param port where this worker reaches the server */
  readonly fileOf: (port: number) => WorkerFile;
  /** A worker whose proxy this one uses too. */
  readonly sharesLinkOf?: LiveWorker | undefined;
};

/** Milliseconds within which a process that was killed must be gone. */
const goneMsMax = 20_000;

export class LiveWorker implements AsyncDisposable {
  readonly id: string;
  readonly serverLink: LinkProxy;
  readonly #child: ChildProcess;
  readonly #outputPath: string;
  #wasKilled = false;

  private constructor(id: string, serverLink: LinkProxy, child: ChildProcess, outputPath: string) {
    this.id = id;
    this.serverLink = serverLink;
    this.#child = child;
    this.#outputPath = outputPath;
  }

  /** Starts the process; does not wait for it. */
  static async start(plan: WorkerPlan): Promise<LiveWorker> {
    const { id, directory, serverPort, fileOf, sharesLinkOf } = plan;
    const serverLink =
      sharesLinkOf?.serverLink ?? (await LinkProxy.listen(await freePort(), serverPort));
    const { kind, config } = fileOf(serverLink.port);
    const configPath = join(directory.data, `${id}.yaml`);
    const outputPath = join(directory.data, `${id}.out`);
    writeFileSync(configPath, JSON.stringify(config));
    const output = openSync(outputPath, "a");
    const args = [mainModuleOf(directory.path), kind, "--config", configPath];
    const child = spawn(process.execPath, args, { stdio: ["ignore", output, output] });
    closeSync(output);
    directory.noteProcess(child.pid);
    return new LiveWorker(id, serverLink, child, outputPath);
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Whether it has ended although no fault had hit it. */
  get hasCrashed(): boolean {
    return !this.isRunning && !this.#wasKilled;
  }

  pause(): void {
    this.#child.kill("SIGSTOP");
  }

  resume(): void {
    this.#child.kill("SIGCONT");
  }

  /** Kills it; resolves when it is gone. */
  kill(): Promise<void> {
    return this.#end("SIGKILL");
  }

  /** Stops it gracefully; resolves when it is gone. */
  terminate(): Promise<void> {
    return this.#end("SIGTERM");
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (!this.isRunning) return;
    this.#wasKilled = true;
    this.#child.kill(signal);
    await once(this.#child, "exit", { signal: AbortSignal.timeout(goneMsMax) });
  }

  /** All that it has printed. */
  output(): string {
    return readFileSync(this.#outputPath, "utf8");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    this.serverLink.close();
  }
}
