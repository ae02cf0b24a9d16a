// The application processes of demo:stampede and the database that they share: one row, which takes
// its time to be read and counts how often it is.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { home } from "../../support/machine.js";
import { summarize } from "../../support/samples.js";
import type { LoadQuestion, Storm, StormAnswer, StormResult } from "./client.js";

/** The result of one storm. */
export type StormReport = {
  readonly clients: number;
  readonly requests: number;
  /** How often the database was read. */
  readonly loads: number;
  readonly errors: number;
  /** Callers that asked after the row had changed, and got its old value. */
  readonly stale: number;
  readonly p99Ms: number;
};

/** How long the database takes to read the row. */
const loadMs = 250;

/** Processes that all use one cache. */
export class Fleet implements AsyncDisposable {
  readonly #children: ChildProcess[] = [];
  #row = 1;
  #loads = 0;
  #onLoad: () => void = () => {};

  /**
   * Starts the processes and waits until each has its client.
   * @param apart whether each caller asks the cluster by himself
   */
  static async start(
    kind: "holdfast" | "redis",
    address: string,
    clients: number,
    apart = false,
  ): Promise<Fleet> {
    const fleet = new Fleet();
    process.once("exit", () => fleet.#kill());
    for (let at = 0; at < clients; at++) {
      const child = fork(
        join(home, "test/demo/stampede/client.ts"),
        [kind, address, apart ? "apart" : ""],
        {
          execArgv: ["--import", "tsx"],
        },
      );
      fleet.#children.push(child);
      child.on("message", (message: LoadQuestion | StormResult) => {
        if (message.kind === "load") fleet.#read(child, message.id);
      });
    }
    await Promise.all(fleet.#children.map((child) => once(child, "message")));
    return fleet;
  }

  /** Changes the row; reads of it that are under way bring what it was. */
  change(): number {
    return ++this.#row;
  }

  /** Resolves when somebody begins to read the row. */
  loading(): Promise<void> {
    return new Promise((resolve) => {
      this.#onLoad = resolve;
    });
  }

  /** Lets all processes ask for the key at once; `oldest` is the row that nobody may see behind. */
  async storm(key: string, requests: number, oldest = () => 0): Promise<StormReport> {
    const before = this.#loads;
    const clients = this.#children.length;
    const each: Storm = { kind: "storm", key, requests: Math.ceil(requests / clients) };
    const results = await Promise.all(
      this.#children.map((child) => {
        const result = resultOf(child);
        child.send(each);
        return result;
      }),
    );
    const answers: StormAnswer[] = results.flatMap((result) => result.answers);
    const errors = results.flatMap((result) => result.errors);
    if (errors[0] !== undefined) process.stderr.write(`  ${errors.length} × ${errors[0]}\n`);
    return {
      clients,
      requests: answers.length + errors.length,
      loads: this.#loads - before,
      errors: errors.length,
      stale: answers.filter(({ row }) => row < oldest()).length,
      p99Ms: summarize(answers.map(({ ms }) => ms)).p99Ms,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ends = this.#children.map((child) => once(child, "exit"));
    this.#kill();
    await Promise.all(ends);
  }

  #kill(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }

  #read(child: ChildProcess, id: number): void {
    const row = this.#row;
    this.#loads++;
    this.#onLoad();
    setTimeout(() => {
      if (child.connected) child.send({ kind: "row", id, row });
    }, loadMs);
  }
}

function resultOf(child: ChildProcess): Promise<StormResult> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error("an application process ended in the storm"));
    const onMessage = (message: LoadQuestion | StormResult): void => {
      if (message.kind !== "result") return;
      child.off("message", onMessage);
      child.off("exit", onExit);
      resolve(message);
    };
    child.once("exit", onExit);
    child.on("message", onMessage);
  });
}
