// The state file of a worker that follows invalidations, from which it resumes after a restart. No
// entry point of the client package imports this file, because it needs zod.

import { readFileSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import * as z from "zod";
import { slotCount } from "../model/slot.js";
import type { SavedPositions } from "../protocol/near/shard-positions.js";

const counter = z.int().min(0);
const slot = counter.lt(slotCount);

/** Files of release 0.3 have no `slots`. */
export const positionsSchema: z.ZodType<SavedPositions> = z.record(
  z.string().refine((id) => /^\d+$/.test(id) && Number(id) < slotCount),
  z.object({
    epoch: counter,
    sequence: counter,
    slots: z.object({ lo: slot, hi: slot }).optional(),
  }),
);

export class StateFile<State> {
  readonly #path: string;
  readonly #schema: z.ZodType<State>;
  #saved = "";
  #writing: Promise<unknown> = Promise.resolve();

  constructor(path: string, schema: z.ZodType<State>) {
    this.#path = path;
    this.#schema = schema;
  }

  /** Returns undefined if the file is missing or damaged. */
  read(): State | undefined {
    try {
      return this.#schema.parse(JSON.parse(readFileSync(this.#path, "utf8")));
    } catch {
      return undefined;
    }
  }

  /** Replaces the file atomically, after earlier writes, unless the state is unchanged. */
  write(state: () => State): Promise<void> {
    const written = this.#writing.then(async () => {
      const text = JSON.stringify(state());
      if (text === this.#saved) return;
      // Two workers may share the file.
      const temporary = `${this.#path}.${process.pid}.new`;
      await writeFile(temporary, text);
      await rename(temporary, this.#path);
      this.#saved = text;
    });
    this.#writing = written.catch(() => undefined);
    return written;
  }
}
