// Sends a model's requests from several clients, until they are stopped.

import { setTimeout as delay } from "node:timers/promises";
import type { WorkerModel } from "./model.js";

const clientCount = 4;
/** Leaves the processor to the processes under test. */
const pauseMs = 15;

export class Clients implements AsyncDisposable {
  requests = 0;
  readonly #model: Pick<WorkerModel, "request">;
  #loops: Promise<void>[] = [];
  #isRunning = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(model: Pick<WorkerModel, "request">) {
    this.#model = model;
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#loops = Array.from({ length: clientCount }, (_, client) => this.#run(client));
  }

  /** Waits for the requests in flight. @throws the first error of a request */
  async stop(): Promise<void> {
    await this[Symbol.asyncDispose]();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async #run(client: number): Promise<void> {
    try {
      for (; this.#isRunning; await delay(pauseMs)) {
        await this.#model.request(client);
        this.requests++;
      }
    } catch (error) {
      this.#failure ??= { error };
    }
  }
}
