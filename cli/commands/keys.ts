// `cachectl keys`: lists the keys of a namespace, filtered by glob pattern or prefix.

import type { Command } from "commander";
import { CacheError, type KeysOptions } from "../../src/sdk/index.js";
import { exitCodes } from "../exit-code.js";
import { jsonBytes } from "../output/json.js";
import { integerOption, type RegisterVerb } from "../verb.js";

type Flags = { readonly prefix?: string; readonly limit: number };

const limitDefault = 1000;

export function addKeys(program: Command, register: RegisterVerb): void {
  const keys = program
    .command("keys")
    .description("list keys, optionally matching a glob pattern (*, ?, [a-c])")
    .argument("[pattern]")
    .option("--prefix <text>", "list only keys with this prefix")
    .option("--limit <n>", "maximum number of keys", integerOption(1, 1_000_000), limitDefault);
  register<Flags>(
    keys,
    async (context, call) => {
      const { prefix, limit } = call.options;
      const items = await context.items();
      const options: KeysOptions = { pattern: call.args[0], prefix };
      const list = async () => {
        const keys: (string | Uint8Array)[] = [];
        for await (const key of items.keys(options)) {
          if (keys.length === limit) return { keys, isTruncated: true };
          keys.push(key);
        }
        return { keys, isTruncated: false };
      };
      const { keys, isTruncated } = await context.withProgress(
        `listing the keys of namespace ${context.namespace}`,
        list().catch(throwAsRefused),
      );
      if (isTruncated) context.note(`cachectl: output truncated at ${limit} keys; raise --limit`);
      if (keys.length === 0 && context.options.output === "table") {
        const what = (options.pattern ?? prefix) === undefined ? "keys" : "matching keys";
        context.note(`cachectl: no ${what} in namespace ${context.namespace}`);
      }
      const rows = keys.map((key) => {
        const { value, encoding } = jsonBytes(typeof key === "string" ? Buffer.from(key) : key);
        return { key: value, encoding };
      });
      context.emit({ keys: rows, complete: !isTruncated }, () =>
        // Control characters could manipulate the terminal.
        rows
          .map(({ key, encoding }) => {
            return encoding === "utf8" ? JSON.stringify(key).slice(1, -1) : `base64:${key}`;
          })
          .join("\n"),
      );
      return exitCodes.ok;
    },
    { namespace: true },
  );
}

/** Listing changes nothing, so its outcome is known even after a timeout. */
function throwAsRefused(error: unknown): never {
  if (!(error instanceof CacheError) || error.outcome === "refused") throw error;
  const { code, message, details } = error;
  throw new CacheError(code, message, { outcome: "refused", details, cause: error });
}
