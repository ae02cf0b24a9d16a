// Reads a file or stdin.

import { readFile } from "node:fs/promises";
import { decodeTextFile } from "../src/base/text-files.js";
import { UsageError } from "./exit-code.js";
import type { Terminal } from "./terminal.js";

/** @param path `-` means stdin. @throws {UsageError} naming the file when it cannot be read */
export function readText(terminal: Terminal, path: string): Promise<string> {
  return readDecoded(terminal, path, decodeTextFile);
}

/** Like {@link readText}, for any format. `decode` throws if the content is invalid. */
export async function readDecoded<T>(
  terminal: Terminal,
  path: string,
  decode: (bytes: Uint8Array) => T,
): Promise<T> {
  try {
    return decode(path === "-" ? await terminal.input() : await readFile(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new UsageError(`cannot read ${path}: ${code ?? message}`);
  }
}
