// `cachectl invalidate`: invalidates items by key, tag or namespace, and prints a receipt.
// `cachectl invalidation trace` shows which replicas and near caches have applied it.

import type { Command } from "commander";
import { rangesText } from "../../src/model/id-ranges.js";
import type { InvalidationTrace, ReachedView, Receipt } from "../../src/sdk/index.js";
import { confirmRemoval } from "../confirm-removal.js";
import type { Context } from "../context.js";
import { UsageError } from "../exit-code.js";
import { hasPattern } from "../hints.js";
import { type KeyFileFlag, keyFileHelp, readKeys } from "../key-file.js";
import { namesText } from "../output/key-text.js";
import { countText, durationText, propertyTable, table } from "../output/table.js";
import { argument, choiceOption, collect, type RegisterVerb } from "../verb.js";

const waitLevels = ["primary", "in-sync", "region", "all"] as const;

type Flags = KeyFileFlag & {
  tag?: readonly string[];
  all?: boolean;
  allNamespaces?: boolean;
  soft?: boolean;
  wait?: (typeof waitLevels)[number];
};

export function addInvalidate(program: Command, register: RegisterVerb): void {
  const invalidate = program
    .command("invalidate")
    .description("invalidate items by key, tag or namespace")
    .argument("[key...]", "exact keys; patterns are not expanded")
    .option("--tag <tag>", "invalidate all items with this tag (repeatable)", collect)
    .option("--all", "invalidate the whole namespace")
    .option("--all-namespaces", "apply --tag to every namespace")
    .option("--soft", "mark as stale; items can still be served during their grace period")
    .option(
      "--wait <for>",
      "primary (a failover can undo it), in-sync (default), region, or all (with near caches)",
      choiceOption(waitLevels),
    )
    .option("--key-file", keyFileHelp);
  register<Flags>(
    invalidate,
    async (context, call) => {
      const { tag = [], all = false, soft = false, wait } = call.options;
      const kinds = [call.args.length > 0, tag.length > 0, all].filter(Boolean).length;
      if (kinds !== 1) throw new UsageError("specify exactly one of: keys, --tag, --all");
      const allNamespaces = call.options.allNamespaces ?? false;
      if (allNamespaces) checkAllNamespaces(context, tag);
      const keys = await readKeys(context, call.args, call.options);
      const client = await context.connected();
      if (all) await confirmRemoval(context, "Flush", context.namespace);
      const items = client.namespace(context.namespace);
      const options = { wait, soft };
      const requested = all
        ? items.invalidateAll(options)
        : tag.length > 0
          ? (allNamespaces ? client : items).invalidateTags(tag, options)
          : items.invalidateKeys(keys, options);
      const receipt = await context.change("invalidating", requested);
      const namespace = allNamespaces ? null : context.namespace;
      const record = { ...receiptRecord(receipt), namespace };
      return context.emit(
        record,
        () => `${resultText(keys, call.options, namespace)}; ${receiptText(receipt)}`,
      );
    },
    { namespace: true },
  );
  const trace = program
    .command("invalidation")
    .description("inspect past invalidations")
    .command("trace")
    .description("show which replicas and near caches have applied an invalidation")
    .argument("<receipt>", "receipt ID printed by `invalidate`");
  register(trace, async (context, call) => {
    const pending = context.client.admin.traceInvalidation(argument(call, 0));
    const trace = await context.withProgress("tracing the invalidation", pending);
    return context.emit(trace, () => traceText(trace));
  });
}

function checkAllNamespaces(context: Context, tags: readonly string[]): void {
  if (tags.length === 0) throw new UsageError("--all-namespaces requires --tag");
  if (context.options.namespace === undefined) return;
  throw new UsageError("--namespace cannot be combined with --all-namespaces");
}

function traceText({ namespace, ageMs, shards, nearCaches }: InvalidationTrace): string {
  const appliedText = ({ name, ms }: ReachedView): string =>
    ms === null ? `${name || "unnamed"} pending` : `${name || "unnamed"} ${ms} ms`;
  const head = propertyTable([
    ["namespace", namespace],
    ["started", `${durationText(ageMs)} ago`],
    ["near caches", nearCaches.map(appliedText).join(", ") || "none"],
  ]);
  const columns = [
    { head: "SHARD", align: "right" },
    { head: "SEQUENCE" },
    { head: "REPLICAS" },
  ] as const;
  const rows = shards.map((part) => [
    part.shard,
    part.sequence,
    part.copies.map(appliedText).join(", ") || "unknown",
  ]);
  return `${head}\n\n${table(columns, rows)}`;
}

function receiptRecord(receipt: Receipt) {
  return {
    id: receipt.id,
    shards: receipt.shards.map((part) => ({ ...part, slots: [part.slots.lo, part.slots.hi] })),
    appliedMs: receipt.appliedMs,
    regionsMs: receipt.regionsMs ?? {},
    mapVersion: receipt.mapVersion,
  };
}

/** @param namespace null means all namespaces */
function resultText(keys: readonly string[], flags: Flags, namespace: string | null): string {
  const { tag: tags = [], all, soft, keyFile } = flags;
  const named = tags.length > 0 ? namesText("tag", tags) : namesText("key", keys, keyFile);
  const what = all ? "all items" : named;
  const where = namespace === null ? "all namespaces" : `namespace ${namespace}`;
  const result = soft ? `marked ${what} as stale in ${where}` : `invalidated ${what} in ${where}`;
  if (hasPattern(tags)) return `${result} (patterns are not expanded; repeat --tag for each tag)`;
  return hasPattern(keys) ? `${result} (patterns are not expanded; use --tag or --all)` : result;
}

function receiptText(receipt: Receipt): string {
  const shards = [...new Set(receipt.shards.map((part) => part.shard))];
  const copies = Math.min(...receipt.shards.map((part) => part.achieved));
  const what = shards.length === 1 ? "shard" : "shards";
  const replicas = `at least ${countText(copies, "replica")} of ${what} ${rangesText(shards)}`;
  const regions = Object.entries(receipt.regionsMs ?? {});
  const regionTimes = regions.map(([region, ms]) => `${region} after ${ms} ms`).join(", ");
  const line = `applied on ${replicas}; receipt ${receipt.id}`;
  return regions.length < 2 ? line : `${line}\napplied in ${regionTimes}`;
}
