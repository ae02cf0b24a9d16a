// The `--key-file` option: reads keys from files or stdin, so that sensitive keys do not appear in
// the process list or shell history.

import { namedKey } from "../src/model/key-name.js";
import type { Key } from "../src/sdk/index.js";
import type { Context } from "./context.js";
import { UsageError } from "./exit-code.js";
import { readText } from "./saved-file.js";

export type KeyFileFlag = { readonly keyFile?: boolean };

/** The help text of `--key-file`. Command lines are visible to all users of the machine. */
export const keyFileHelp = "treat each <key> as a file containing the key; `-` reads stdin";

/**
 * The keys that the arguments name, or with `--key-file` the contents of those files, without
 * trailing whitespace.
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
  return Promise.all(
    args.map(async (path) => {
      const key = withoutTrailingBlanks(await readText(context.terminal, path));
      if (/[\r\n]/.test(key)) {
        context.note(
          `cachectl: ${path === "-" ? "stdin" : path} has several lines, which --key-file reads ` +
            "as one key; for a list, use --keys-from of `invalidate` or `delete`",
        );
      }
      return namedKey(key);
    }),
  );
}

/** Unlike `trimEnd`, this keeps U+00A0, which in a trace is the last byte of a letter like "à". */
export function withoutTrailingBlanks(text: string): string {
  let end = text.length;
  while (end > 0 && " \t\r\n".includes(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}
