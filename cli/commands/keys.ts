// `cachectl keys`: lists the keys of a namespace, filtered by glob pattern or prefix.

import type { Command } from "commander";
import { namedKey } from "../../src/model/key-name.js";
import { CacheError, type Key, type KeysOptions } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { exitCodes, UsageError } from "../exit-code.js";
import { type KeyFormat, keyFormats, keyLine, keyRecord, nameOf } from "../key-list.js";
import { choiceOption, integerOption, type RegisterVerb } from "../verb.js";

type Flags = { readonly prefix?: string; readonly limit: number; readonly keyFormat?: KeyFormat };

const limitDefault = 1000;
const chunkLength = 65_536;

export function addKeys(program: Command, register: RegisterVerb): void {
  const command = program
    .command("keys")
    .description("list keys, optionally matching a glob pattern (*, ?, [a-c])")
    .argument("[pattern]")
    .option("--prefix <text>", "list only keys with this prefix")
    .option(
      "--limit <n>",
      "maximum number of keys; unless given, pipes and files get all",
      integerOption(1, 1_000_000),
      limitDefault,
    )
    .option(
      "--key-format <format>",
      "write a list for --keys-from, without the default limit: lines, or json for any key",
      choiceOption(keyFormats),
    );
  register<Flags>(
    command,
    async (context, call) => {
      const { prefix, limit, keyFormat } = call.options;
      if (keyFormat !== undefined && context.options.output !== "table") {
        throw new UsageError("--key-format cannot be combined with --output");
      }
      const items = await context.items();
      const options: KeysOptions = { pattern: call.args[0], prefix: prefix && namedKey(prefix) };
      const isShown = keyFormat === undefined && context.terminal.outIsTerminal;
      // The next program would take a truncated list for the whole.
      const max =
        isShown || command.getOptionValueSource("limit") !== "default" ? limit : undefined;
      const noteEmpty = (): void => {
        const what = (options.pattern ?? prefix) === undefined ? "keys" : "matching keys";
        context.note(`cachectl: no ${what} in namespace ${context.namespace}`);
      };
      const isPlain = context.options.output === "table";
      if (isPlain && !isShown) {
        const lineOf = (key: Key): string => keyLine(key, keyFormat);
        const count = await writeList(context, items.keys(options), lineOf, max).catch(
          throwAsRefused,
        );
        if (count === 0 && keyFormat === undefined) noteEmpty();
        return exitCodes.ok;
      }
      const list = async () => {
        const keys: (string | Uint8Array)[] = [];
        for await (const key of items.keys(options)) {
          if (keys.length === max) return { keys, isTruncated: true };
          keys.push(key);
        }
        return { keys, isTruncated: false };
      };
      const { keys, isTruncated } = await context.withProgress(
        `listing the keys of namespace ${context.namespace}`,
        list().catch(throwAsRefused),
      );
      if (isTruncated) context.note(`cachectl: output truncated at ${limit} keys; raise --limit`);
      if (keys.length === 0 && isPlain) noteEmpty();
      const record = { keys: keys.map(keyRecord), complete: !isTruncated };
      context.emit(record, () => keys.map(nameOf).join("\n"));
      return exitCodes.ok;
    },
    { namespace: true },
  );
}

/** Streams the list in whole lines, at the pace of its reader. Returns the number of keys seen. */
async function writeList(
  context: Context,
  keys: AsyncIterable<Key>,
  lineOf: (key: Key) => string,
  limit: number | undefined,
): Promise<number> {
  const { out, drained } = context.terminal;
  let [count, chunk] = [0, ""];
  for await (const key of keys) {
    if (count++ === limit) {
      context.note(`cachectl: output truncated at ${limit} keys; raise --limit`);
      break;
    }
    chunk += `${lineOf(key)}\n`;
    if (chunk.length < chunkLength) continue;
    out(chunk);
    chunk = "";
    // A pager may pause for any time, and Ctrl-C ends the process.
    await drained?.(new AbortController().signal);
  }
  out(chunk);
  return count;
}

/** Listing changes nothing, so its outcome is known even after a timeout. */
function throwAsRefused(error: unknown): never {
  if (!(error instanceof CacheError) || error.outcome === "refused") throw error;
  const { code, message, details } = error;
  throw new CacheError(code, message, { outcome: "refused", details, cause: error });
}
