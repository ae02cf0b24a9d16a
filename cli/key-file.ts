// The `--key-file` option: reads keys from files or stdin, so that sensitive keys do not appear in
// the process list or shell history.

import { isUtf8 } from "node:buffer";
import { decodeTextFile } from "../src/base/text-files.js";
import { namedKey } from "../src/model/key-name.js";
import type { Key } from "../src/sdk/index.js";
import type { Context } from "./context.js";
import { UsageError } from "./exit-code.js";
import { readDecoded } from "./saved-file.js";

export type KeyFileFlag = { readonly keyFile?: boolean };

/** The help text of `--key-file`. Command lines are visible to all users of the machine. */
export const keyFileHelp = "treat each <key> as a file containing the key; `-` reads stdin";

/**
 * The keys that the arguments name, or with `--key-file` the contents of those files: text without
 * its trailing white space, and anything else byte for byte.
 */
export async function readKeys(
  context: Context,
  args: readonly string[],
  { keyFile = false }: KeyFileFlag,
): Promise<readonly Key[]> {
  if (!keyFile) return args.map(namedKey);
  if (args.filter((arg) => arg === "-").length > 1) {
    throw new UsageError("only one key can be read from stdin (`-`)");
  }
  return Promise.all(args.map((path) => readKey(context, path)));
}

async function readKey(context: Context, path: string): Promise<Key> {
  const content = await readDecoded(context.terminal, path, (bytes) =>
    isBinary(bytes) ? bytes : decodeTextFile(bytes),
  );
  const source = path === "-" ? "stdin" : path;
  if (typeof content !== "string") {
    if (content.at(-1) === 0x0a) {
      context.note(`cachectl: ${source} is binary, so its final line feed is part of the key`);
    }
    return content;
  }
  const key = withoutTrailingBlanks(content);
  if (/[\r\n]/.test(key)) {
    throw new UsageError(
      `${source} has several lines; for a list, use --keys-from of \`invalidate\` or \`delete\`, ` +
        "and for one such key, the name that `keys` shows",
    );
  }
  return namedKey(key);
}

/** UTF-16, as Windows PowerShell writes it, counts as text, so that it is refused. */
function isBinary(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes).toString("latin1");
  if (/^\xff\xfe(?:..)+$|^(?:[ -~\r\n]\0){2,}$/s.test(text)) return false;
  return !isUtf8(bytes) || /(?![\t\r\n])[^ -\xff]/.test(text);
}

/** Unlike `trimEnd`, this keeps U+00A0, which in a trace is the last byte of a letter like "à". */
export function withoutTrailingBlanks(text: string): string {
  let end = text.length;
  while (end > 0 && " \t\r\n".includes(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}
