// The worker processes of one run.

import { demand } from "../../src/drill/checkers/violation.js";
import type { LiveCluster } from "../world/live/live-cluster.js";
import { LiveWorker } from "../world/live/live-worker.js";
import type { WorkerModel } from "./model.js";

export class WorkerPool implements AsyncDisposable {
  readonly #cluster: LiveCluster;
  readonly #model: WorkerModel;
  readonly #workers: LiveWorker[] = [];

  constructor(cluster: LiveCluster, model: WorkerModel) {
    this.#cluster = cluster;
    this.#model = model;
  }

  /** @param name the name in its configuration, by default its id */
  async start(name?: string): Promise<LiveWorker> {
    const id = `w${this.#workers.length + 1}`;
    const endpoints = [...this.#cluster.clientAddresses().values()];
    const worker = await LiveWorker.start({
      id,
      directory: this.#cluster.directory,
      serverPort: this.#model.serverPort,
      sharesLinkOf: this.#model.needsOneAddress ? this.#workers[0] : undefined,
      fileOf: (serverPort) => this.#model.workerFile({ name: name ?? id, endpoints, serverPort }),
    });
    this.#workers.push(worker);
    return worker;
  }

  running(): readonly LiveWorker[] {
    return this.#workers.filter(({ isRunning }) => isRunning);
  }

  /** @throws {Violation} if a worker has ended by itself */
  checkNoCrash(): void {
    const crashed = this.#workers.find(({ hasCrashed }) => hasCrashed);
    demand(crashed === undefined, "crash", () => `worker ${crashed?.id} ended by itself`);
  }

  /** The last output of every worker. */
  lastOutput(lines: number): string[] {
    return this.#workers.flatMap((worker) => {
      const last = worker.output().split("\n").filter(Boolean).slice(-lines);
      return last.map((line) => `${worker.id} ${line}`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const worker of this.#workers) await worker[Symbol.asyncDispose]();
  }
}
