// Inspects and damages the journal in a node's data directory.

import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

/** The contents of all files below a directory, by path. */
export function readFiles(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  if (!existsSync(directory)) return files;
  for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" })) {
    const path = join(directory, name);
    try {
      if (statSync(path).isFile()) files.set(path, readFileSync(path));
    } catch (error) {
      // A running node deletes files at any time.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
  return files;
}

export function journalOf(directory: string): string {
  return join(directory, "journal");
}

/** Rewrites the largest journal file of a stopped node, and describes the change. */
export function damageJournal(directory: string, change: (bytes: Buffer) => Buffer): string {
  const [largest] = [...readFiles(journalOf(directory))].sort((a, b) => b[1].length - a[1].length);
  if (largest === undefined) throw new Error(`${directory} has no journal`);
  const [path, before] = largest;
  const after = change(before);
  writeFileSync(path, after);
  const at = before.findIndex((byte, index) => byte !== after[index]);
  return `${basename(path)} at byte ${at} of ${before.length}`;
}
