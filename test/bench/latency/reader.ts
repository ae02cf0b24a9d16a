// Controls the process that measures read latency.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { rounded } from "../../support/samples.js";
import type { ThreadTimes } from "./thread-times.js";

/** `empty` sends nothing: it shows the delay of the load generator, which all paths include. */
export type PathName = "empty" | "near" | "sdk" | "proxy" | "grpc" | "redis";

export type ReaderOptions = {
  readonly build: string;
  readonly endpoint: string;
  readonly proxyPort: number;
  readonly redisPort: number;
  readonly items: number;
  readonly paths: readonly PathName[];
};

/** Percentiles are in milliseconds. */
export type Latency = Readonly<
  Record<"p50" | "p99" | "p999" | "reads" | "failed" | "missed", number>
>;
export type Phase = {
  readonly seconds: number;
  readonly threads?: ThreadTimes;
  readonly paths: Partial<Record<PathName, Latency>>;
};
export type Phases = Partial<
  Record<"rest" | "verify" | "invalidation" | "move" | "restart" | "rebuild", Phase>
>;

/** The compiled SDK of a checkout or release. */
export function sdkOf(build: string): Promise<typeof import("../../../src/sdk/index.js")> {
  return import(pathToFileURL(join(build, "dist/src/sdk/index.js")).href);
}

const responseMsMax = 180_000;

export class Reader implements Disposable {
  readonly #child: ChildProcess;

  private constructor(options: ReaderOptions) {
    this.#child = fork(new URL("reader-process.ts", import.meta.url), [JSON.stringify(options)]);
  }

  /** Resolves once all paths are warmed up. */
  static async start(options: ReaderOptions): Promise<Reader> {
    const reader = new Reader(options);
    await reader.#response();
    return reader;
  }

  /** Reads through the paths in turn while `work` runs. */
  async during(turns: readonly PathName[], work: () => Promise<unknown>): Promise<Phase> {
    const startedAt = performance.now();
    this.#child.send(turns);
    await work();
    const seconds = rounded((performance.now() - startedAt) / 1000);
    this.#child.send("stop");
    return { seconds, paths: await this.#response() };
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }

  async #response(): Promise<Phase["paths"]> {
    return (await once(this.#child, "message", { signal: AbortSignal.timeout(responseMsMax) }))[0];
  }
}
