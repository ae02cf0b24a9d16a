// Reads a text file or stdin.

import { readFile } from "node:fs/promises";
import { decodeTextFile } from "../src/base/text-files.js";
import { UsageError } from "./exit-code.js";
import type { Terminal } from "./terminal.js";

/** @param path `-` means stdin. @throws {UsageError} naming the file when it cannot be read */
export async function readText(terminal: Terminal, path: string): Promise<string> {
  try {
    return decodeTextFile(path === "-" ? await terminal.input() : await readFile(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new UsageError(`cannot read ${path}: ${code ?? message}`);
  }
}
