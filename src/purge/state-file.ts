// The purge worker's state file, from which it resumes after a restart without a full purge.

import { readFileSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import * as z from "zod";
import { slotCount } from "../model/slot.js";

const counter = z.int().min(0);
const slot = counter.lt(slotCount);

/** Files of release 0.3 have no `slots` and no `pending`. */
const stateSchema = z.object({
  clusterId: z.string(),
  /** The last event received from each shard. */
  shards: z.record(
    z.string().refine((id) => /^\d+$/.test(id) && Number(id) < slotCount),
    z.object({
      epoch: counter,
      sequence: counter,
      slots: z.object({ lo: slot, hi: slot }).optional(),
    }),
  ),
  /** The keys of those events that each target has yet to purge. */
  pending: z.array(z.object({ target: z.string(), keys: z.array(z.string()) })).default([]),
});

export type PurgeState = z.output<typeof stateSchema>;

export class StateFile {
  readonly #path: string;
  #saved = "";
  #writing: Promise<unknown> = Promise.resolve();

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns undefined if the file is missing or damaged. */
  read(): PurgeState | undefined {
    try {
      return stateSchema.parse(JSON.parse(readFileSync(this.#path, "utf8")));
    } catch {
      return undefined;
    }
  }

  /** Replaces the file atomically, after earlier writes, unless the state is unchanged. */
  write(state: () => PurgeState): Promise<void> {
    const written = this.#writing.then(async () => {
      const text = JSON.stringify(state());
      if (text === this.#saved) return;
      await writeFile(`${this.#path}.new`, text);
      await rename(`${this.#path}.new`, this.#path);
      this.#saved = text;
    });
    this.#writing = written.catch(() => undefined);
    return written;
  }
}
