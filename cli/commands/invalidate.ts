// `cachectl invalidate`: invalidates items by key, tag or namespace, and prints a receipt.
// `cachectl invalidation trace` shows which replicas and near caches have applied it.

import type { Command } from "commander";
import { rangesText } from "../../src/model/id-ranges.js";
import { flushRisk } from "../../src/model/item-loss.js";
import { limits } from "../../src/model/limits.js";
import type { InvalidationTrace, Key, ReachedView, Receipt } from "../../src/sdk/index.js";
import { totalExisted } from "../../src/sdk/receipt.js";
import { estimateLoss, withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { hasPattern, noteTagList } from "../hints.js";
import { keyFileHelp } from "../key-file.js";
import {
  changeInBatches,
  type KeyListFlags,
  nameOf,
  readKeyList,
  withKeyListOptions,
} from "../key-list.js";
import { namesText } from "../output/key-text.js";
import { countText, durationText, propertyTable, table } from "../output/table.js";
import { argument, type Call, choiceOption, collect, type RegisterVerb } from "../verb.js";

const waitLevels = ["primary", "in-sync", "region", "all"] as const;

type Flags = KeyListFlags &
  YesOption & {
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
    .option("--all-namespaces", "apply --tag to every namespace that you may invalidate")
    .option("--soft", "mark as stale; items can still be served during their grace period")
    .option(
      "--wait <for>",
      "primary (a failover can undo it), in-sync (default), region, or all (with near caches)",
      choiceOption(waitLevels),
    )
    .option("--key-file", keyFileHelp);
  register<Flags>(withYesOption(withKeyListOptions(invalidate)), runInvalidate, {
    namespace: true,
  });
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

async function runInvalidate(context: Context, call: Call<Flags>): Promise<ExitCode> {
  const { tag = [], all = false, allNamespaces = false, soft = false, wait } = call.options;
  const isList = call.options.keysFrom !== undefined;
  const kinds = [call.args.length > 0 || isList, tag.length > 0, all].filter(Boolean).length;
  if (kinds !== 1) throw new UsageError("specify exactly one of: keys, --tag, --all, --keys-from");
  if (allNamespaces) checkAllNamespaces(context, tag);
  const keys = await readKeyList(context, call);
  const client = await context.connected();
  if (all && !call.options.yes) await confirmFlush(context);
  noteTagList(context, tag);
  const items = client.namespace(context.namespace);
  const options = { wait, soft };
  const request = (batch: readonly Key[]): Promise<Receipt> => {
    if (all) return items.invalidateAll(options);
    if (tag.length === 0) return items.invalidateKeys(batch, options);
    return (allNamespaces ? client : items).invalidateTags(tag, options);
  };
  const list = { what: "invalidating", keys, batchKeysMax: limits.invalidateTargetsMax };
  const receipt = isList
    ? combined(await changeInBatches(context, list, request), client.map.mapVersion)
    : await context.change(list.what, request(keys));
  const namespace = allNamespaces ? null : context.namespace;
  const counts = isList ? { keyCount: keys.length, existed: receipt.existed ?? null } : undefined;
  const record = { ...receiptRecord(receipt), namespace, ...counts, ...coverageRecord(receipt) };
  return context.emit(record, () => {
    if (isList && keys.length === 0) return "the list has no keys; nothing was invalidated";
    const result = resultText(keys, call.options, receipt.namespaces ?? [context.namespace]);
    const existed = counts?.existed ?? undefined;
    const found = existed === undefined ? "" : `, of which ${existed || "none"} existed`;
    return [`${result}${found}; ${receiptText(receipt)}`, ...omissions(receipt)].join("\n");
  });
}

/** The cluster does not refuse this request, since applications send it too. */
async function confirmFlush(context: Context): Promise<void> {
  const loss = await estimateLoss(context, context.namespace, flushRisk);
  if (loss !== undefined) await context.confirmLoss(loss);
}

/** The last batch's receipt, with the shards of all batches and their fewest replicas. */
function combined(receipts: readonly Receipt[], mapVersion: number): Receipt {
  const shards = new Map<number, Receipt["shards"][number]>();
  for (const part of receipts.flatMap((receipt) => receipt.shards)) {
    const achieved = Math.min(part.achieved, (shards.get(part.shard) ?? part).achieved);
    shards.set(part.shard, { ...part, achieved });
  }
  const { existed: _, ...last } = receipts.at(-1) ?? { id: "", appliedMs: {}, mapVersion };
  return { ...last, ...totalExisted(receipts), shards: [...shards.values()] };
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

function coverageRecord({ namespaces, skipped = [], hasHidden = false }: Receipt) {
  return namespaces && { namespaces, skipped, hasHidden };
}

/** The lines on namespaces that `--all-namespaces` has left out. */
function omissions({ skipped, hasHidden }: Receipt): readonly string[] {
  return [
    ...(skipped ? [`not invalidated in ${namespacesText(skipped)}, which you may not write`] : []),
    ...(hasHidden ? ["not invalidated in other namespaces, which you may not see"] : []),
  ];
}

function namespacesText(names: readonly string[]): string {
  if (names.length === 0) return "no namespace";
  return `${names.length === 1 ? "namespace" : "namespaces"} ${names.join(", ")}`;
}

function resultText(keys: readonly Key[], flags: Flags, namespaces: readonly string[]): string {
  const { tag: tags = [], all, soft, keyFile, keysFrom } = flags;
  const isSecret = keyFile || keysFrom !== undefined;
  const named = tags.length > 0 ? namesText("tag", tags) : namesText("key", keys, isSecret);
  const what = all ? "all items" : named;
  const where = namespacesText(namespaces);
  const result = soft ? `marked ${what} as stale in ${where}` : `invalidated ${what} in ${where}`;
  if (hasPattern(tags)) return `${result} (patterns are not expanded; repeat --tag for each tag)`;
  return hasPattern(keys.map(nameOf))
    ? `${result} (patterns are not expanded; use --tag or --all)`
    : result;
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
