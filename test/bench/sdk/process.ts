// Starts and stops the application processes of the sdk benchmark.

import { Subprocess } from "../../support/subprocess.js";
import type { Load, LoadResult, SubjectKind } from "./subject.js";

export type SubjectProcess = Subprocess<{ run: (load: Load) => LoadResult }>;

/** Waits until the application's client is connected and the keys are written. */
export function startSubject(kind: SubjectKind, address: string): Promise<SubjectProcess> {
  return Subprocess.start("test/bench/sdk/subject.ts", { args: [kind, address] });
}

/** Resources that are disposed together, in reverse order. */
export class ResourceStack implements AsyncDisposable {
  readonly #all: AsyncDisposable[] = [];

  /** Adds a resource and returns it. */
  use<One extends AsyncDisposable>(one: One): One {
    this.#all.push(one);
    return one;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#all.reverse()) await one[Symbol.asyncDispose]();
  }
}
