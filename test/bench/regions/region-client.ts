// An application's process in one region, as the benchmark and the demo direct it.

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Answers, Location, Wishes } from "./client-program.js";

type Waiting = {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
};

export class RegionClient {
  readonly region: string;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  #questions = 0;

  private constructor(region: string, child: ChildProcess) {
    this.region = region;
    this.#child = child;
    child.on("message", (message: { id: number; answer?: never; error?: string }) => {
      const { id, answer, error } = message;
      const waiting = this.#waiting.get(id);
      this.#waiting.delete(id);
      if (error === undefined) waiting?.resolve(answer as never);
      else waiting?.reject(new Error(`in ${region}: ${error}`));
    });
    child.once("exit", () => {
      for (const { reject } of this.#waiting.values()) reject(new Error(`${region} has ended`));
    });
  }

  /** Starts the process, and waits until it is connected. */
  static async start(location: Location): Promise<RegionClient> {
    const program = fileURLToPath(new URL("client-program.ts", import.meta.url));
    const child = fork(program, [], { execArgv: ["--import", "tsx"] });
    const client = new RegionClient(location.region, child);
    await client.ask("begin", location);
    return client;
  }

  /** Lets the process do something. */
  ask<Name extends keyof Wishes>(name: Name, wish: Wishes[Name]): Promise<Answers[Name]> {
    const id = ++this.#questions;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve: resolve as Waiting["resolve"], reject });
      this.#child.send({ id, name, wish });
    });
  }

  end(): void {
    this.#child.kill("SIGKILL");
  }
}
