// The processes of bench:sdk seen from the one that leads it: an application that makes load on
// demand, and the server of the bare gRPC echo.

import { type ChildProcess, fork, type Serializable } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { home } from "../../support/machine.js";
import type { NearSubjectKind } from "./near-subject.js";
import type { Load, LoadResult, SubjectKind } from "./subject.js";

/** An application process. */
export class SubjectProcess implements AsyncDisposable {
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  /** Starts it and waits until its client is connected and the keys are written. */
  static async start(
    kind: SubjectKind | NearSubjectKind,
    address: string,
    program = "test/bench/sdk/subject.ts",
    env: Readonly<Record<string, string>> = {},
  ): Promise<SubjectProcess> {
    const child = fork(join(home, program), [kind, address], {
      execArgv: ["--import", "tsx"],
      env: { ...process.env, ...env },
    });
    const kill = (): void => void child.kill("SIGKILL");
    process.once("exit", kill);
    child.once("exit", () => process.off("exit", kill));
    await answerOf(child, kind);
    return new SubjectProcess(child);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Makes load and tells what it came to. */
  async run<Wanted = Load, Result = LoadResult>(load: Wanted): Promise<Result> {
    const answer = answerOf(this.#child, "an application");
    this.#child.send(load as Serializable);
    return (await answer) as Result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}

/** Things that end together, the last one first. */
export class Together implements AsyncDisposable {
  readonly #all: AsyncDisposable[] = [];

  /** Adds one; gives it back. */
  use<One extends AsyncDisposable>(one: One): One {
    this.#all.push(one);
    return one;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#all.reverse()) await one[Symbol.asyncDispose]();
  }
}

/** The next message of a process; an error when it ends instead. */
function answerOf(child: ChildProcess, name: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error(`${name} ended without an answer`));
    child.once("exit", onExit);
    child.once("message", (message) => {
      child.off("exit", onExit);
      resolve(message);
    });
  });
}
