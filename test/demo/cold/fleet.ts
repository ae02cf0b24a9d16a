// The applications of bench:origin and demo:cold, and the database that they share. It takes its
// time for each row, and counts the loads that run at once.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { home } from "../../support/machine.js";
import type { Crowd, CrowdResult, RowQuestion } from "./client.js";

/** Loads that ran at a time, milliseconds after the beginning. */
export type Sample = { readonly at: number; readonly running: number };

/** The result of a crowd. */
export type CrowdReport = {
  readonly failed: number;
  readonly failures: Readonly<Record<string, number>>;
  readonly loads: number;
  /** The most loads at once. */
  readonly most: number;
  readonly tookMs: number;
  readonly samples: readonly Sample[];
};

const sampleMs = 20;

export class ColdFleet implements AsyncDisposable {
  readonly #children: ChildProcess[] = [];
  /** How long the database takes for a row. */
  loadMs = 20;
  /** Whether it answers at all. */
  isDown = false;
  #running = 0;
  #most = 0;
  #loads = 0;
  readonly #watchers = new Set<() => void>();

  /** Starts the processes and waits until each has its client. */
  static async start(
    kind: "holdfast" | "redis",
    address: string,
    { processes = 4, namespace = "" } = {},
  ): Promise<ColdFleet> {
    const fleet = new ColdFleet();
    process.once("exit", () => fleet.#kill());
    for (let at = 0; at < processes; at++) {
      const program = join(home, "test/demo/cold/client.ts");
      const execArgv = ["--import", "tsx"];
      const child = fork(program, [kind, address, namespace], { execArgv });
      fleet.#children.push(child);
      child.on("message", (message: RowQuestion | CrowdResult) => {
        if (message.kind === "load") fleet.#read(child, message.id);
      });
    }
    await Promise.all(fleet.#children.map((child) => once(child, "message")));
    return fleet;
  }

  /** Resolves when the database has read so many more rows. */
  loaded(rows: number): Promise<void> {
    const goal = this.#loads + rows;
    return new Promise((resolve) => {
      const look = (): void => {
        if (this.#loads < goal) return;
        this.#watchers.delete(look);
        resolve();
      };
      this.#watchers.add(look);
    });
  }

  /** Lets all callers ask at once. */
  async ask(crowd: Omit<Crowd, "kind">): Promise<CrowdReport> {
    const before = this.#loads;
    this.#most = this.#running;
    const startedAt = performance.now();
    const samples: Sample[] = [];
    const sampling = setInterval(() => {
      samples.push({ at: performance.now() - startedAt, running: this.#running });
    }, sampleMs);
    const callers = Math.ceil(crowd.callers / this.#children.length);
    const results = await Promise.all(
      this.#children.map((child) => {
        const result = resultOf(child);
        child.send({ ...crowd, kind: "crowd", callers } satisfies Crowd);
        return result;
      }),
    );
    clearInterval(sampling);
    const failures: Record<string, number> = {};
    for (const [code, count] of results.flatMap((one) => Object.entries(one.failures))) {
      failures[code] = (failures[code] ?? 0) + count;
    }
    return {
      failures,
      failed: Object.values(failures).reduce((sum, count) => sum + count, 0),
      loads: this.#loads - before,
      most: this.#most,
      tookMs: Math.round(performance.now() - startedAt),
      samples,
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
    this.#running++;
    this.#loads++;
    this.#most = Math.max(this.#most, this.#running);
    for (const look of [...this.#watchers]) look();
    const { isDown } = this;
    setTimeout(() => {
      this.#running--;
      const answer = isDown ? { kind: "row", id } : { kind: "row", id, row: "row" };
      if (child.connected) child.send(answer);
    }, this.loadMs);
  }
}

function resultOf(child: ChildProcess): Promise<CrowdResult> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error("an application process has ended"));
    const onMessage = (message: RowQuestion | CrowdResult): void => {
      if (message.kind !== "result") return;
      child.off("message", onMessage);
      child.off("exit", onExit);
      resolve(message);
    };
    child.once("exit", onExit);
    child.on("message", onMessage);
  });
}
