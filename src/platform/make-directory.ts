// Creates a directory and its parents one by one. The recursive call of Node.js never returns where
// the file system cannot create entries, as below /proc.

import { existsSync, mkdirSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

/** Creates `path` and its missing parents. Throws the system's error for the first that fails. */
export function makeDirectory(path: string): void {
  const missing: string[] = [];
  let at = resolve(path);
  // On Windows the root itself may be missing, as in a path on an unknown drive.
  while (!existsSync(at) && dirname(at) !== at) {
    missing.push(at);
    at = dirname(at);
  }
  if (!statSync(at).isDirectory()) throw new Error(`${at} is not a directory`);
  for (const one of missing.reverse()) makeOne(one);
}

/** Another process may have created it first. */
function makeOne(path: string): void {
  try {
    mkdirSync(path);
  } catch (error) {
    if (!existsSync(path)) throw error;
  }
}
