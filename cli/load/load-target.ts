// Chooses the namespace that `bench`, `replay` and `drill` write to. Their values are made up, so
// they must neither replace an application's items nor reach its database.

import { randomUUID } from "node:crypto";
import {
  defaultNamespaceName,
  isUnevictable,
  type NamespaceConfig,
} from "../../src/model/namespace-config.js";
import { CacheError, type NamespaceView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { UsageError } from "../exit-code.js";
import { sizeText } from "../output/table.js";

/** Disposing of a scratch namespace deletes it. */
export type LoadTarget = AsyncDisposable & { readonly name: string };

export type WriteOriginFlag = { readonly writeOrigin?: boolean };
export const writeOriginHelp = "allow a namespace whose writes reach a database or a Redis server";

type ScratchTarget = LoadTarget & {
  /** Whether disposal has failed to delete it. */
  isLeft: boolean;
};

type ScratchPlan = {
  /** The start of its name. */
  readonly verb: "bench" | "replay" | "drill";
  /** The namespace whose consistency and eviction policy it takes. Default: `default`. */
  readonly model?: NamespaceConfig | undefined;
  readonly settings?: Readonly<Record<string, string>>;
  /** It gets this size even if other namespaces must evict for it. */
  readonly neededBytes: number;
  /** It gets this size if the memory is unused. Default: the size of `default`. */
  readonly wantedBytes?: number | undefined;
};

/** An upper limit on the bytes of an item besides its value. */
const itemOverheadBytes = 256;
/** Headroom for an uneven distribution of items over shards. */
const skewFactor = 2;
const scratchBytesMin = 2 * 1024 * 1024;

/** A `max_bytes` at which none of these items is evicted. */
export function bytesFor(items: number, valueBytes: number): number {
  // A value may also be rounded up to a size class, by at most a quarter.
  return items * (Math.ceil(valueBytes * 1.25) + itemOverheadBytes) * skewFactor;
}

/**
 * The namespace of `--namespace`, or else `default`.
 * @throws {UsageError} if its writes would leave the cluster, and the user has not allowed that
 */
export async function existingTarget(
  context: Context,
  flags: WriteOriginFlag,
): Promise<LoadTarget> {
  const { name, config } = await context.client.admin.namespace(context.namespace);
  const destination = flags.writeOrigin ? undefined : destinationOf(config);
  if (destination === undefined) return namedTarget(name);
  throw new UsageError(
    `namespace ${name} would write the test data to ${destination}; ` +
      "choose another namespace, or allow that with --write-origin",
  );
}

export function namedTarget(name: string): LoadTarget {
  return { name, [Symbol.asyncDispose]: () => Promise.resolve() };
}

function destinationOf({ writePolicy, import: phase }: NamespaceConfig): string | undefined {
  if (writePolicy !== "cache") return `its origin database (write_policy=${writePolicy})`;
  return phase === "none" || phase === "finished" ? undefined : "the source of its migration";
}

/** Whether {@link scratchTarget} failed for lack of a role or of unreserved memory. */
export function isScratchRefusal(error: unknown): error is CacheError {
  return hasCode(error, "PERMISSION_DENIED") || hasCode(error, "BUDGET_EXCEEDED");
}

/** Creates a namespace with a unique name, and waits until every shard has it. */
export async function scratchTarget(context: Context, plan: ScratchPlan): Promise<ScratchTarget> {
  const { admin } = context.client;
  const name = `${plan.verb}-${randomUUID().slice(0, 8)}`;
  const views = await admin.namespaces();
  const model = plan.model ?? views.find((view) => view.name === defaultNamespaceName)?.config;
  const settings = { ...(model && inheritedSettings(model)), ...plan.settings };
  const create = (bytes: number, dryRun: boolean) =>
    admin.createNamespace(name, { ...settings, max_bytes: bytes }, { dryRun });
  const unused = await unusedPoolBytes(context, views);
  const least = Math.max(scratchBytesMin, plan.neededBytes);
  let bytes = Math.max(least, Math.min(plan.wantedBytes ?? model?.maxBytes ?? 0, unused));
  for (; ; bytes = Math.max(least, Math.floor(bytes / 2))) {
    try {
      await create(bytes, true);
      break;
    } catch (error) {
      if (bytes === least || !hasCode(error, "BUDGET_EXCEEDED")) throw error;
    }
  }
  if (bytes > unused) {
    context.note(`warning: other namespaces may evict up to ${sizeText(bytes)} for this run`);
    await context.confirm("Continue?");
  }
  const target: ScratchTarget = {
    name,
    isLeft: false,
    [Symbol.asyncDispose]: async () => {
      target.isLeft = !(await deleteScratch(context, name));
    },
  };
  try {
    const { index } = await create(bytes, false);
    await admin.waitEffective(name, index, { timeoutMs: context.waitMs });
    // The role that creates namespaces does not allow writes. The load reports any other error.
    await context.client
      .namespace(name)
      .delete("probe")
      .catch((error: unknown) => {
        if (isScratchRefusal(error)) throw error;
      });
    context.note(`cachectl: using scratch namespace ${name} (${sizeText(bytes)})`);
    return target;
  } catch (error) {
    // After a timeout, it may exist nevertheless.
    if (!hasCode(error, "NAMESPACE_EXISTS")) await deleteScratch(context, name);
    throw error;
  }
}

/** With these settings, the results are comparable to those in the given namespace. */
function inheritedSettings(config: NamespaceConfig): Record<string, string> {
  const consistency = { write_concern: config.writeConcern, read_mode: config.readMode };
  return isUnevictable(config) ? consistency : { eviction: config.eviction, ...consistency };
}

/** How much can be reserved before a namespace that shares the unreserved memory has to evict. */
async function unusedPoolBytes(context: Context, views: readonly NamespaceView[]): Promise<number> {
  const pooled = views.filter(({ config }) => config.maxBytesPct > 0);
  if (pooled.length === 0) return Number.POSITIVE_INFINITY;
  const { stats } = await context.client.admin.namespaceStats();
  const usage = new Map(stats.map(({ namespace, bytes }) => [namespace, bytes]));
  let [pool, used, largestNeed] = [0, 0, 0];
  for (const { name, config } of pooled) {
    const bytes = usage.get(name) ?? 0;
    pool = Math.max(pool, (config.maxBytes * 100) / config.maxBytesPct);
    largestNeed = Math.max(largestNeed, (bytes * 100) / config.maxBytesPct);
    used += bytes;
  }
  return Math.floor((pool - Math.max(used, largestNeed)) / skewFactor);
}

/** Returns whether it is gone. A failure must not hide the run's results or its own error. */
async function deleteScratch(context: Context, name: string): Promise<boolean> {
  try {
    await context.client.admin.deleteNamespace(name, { acceptLoss: true });
    return true;
  } catch (error) {
    if (hasCode(error, "UNKNOWN_NAMESPACE")) return true;
    const advice = `run \`cachectl namespace delete ${name}\``;
    const { message } = error as Error;
    context.note(`warning: cannot delete the scratch namespace: ${message}; ${advice}`);
    return false;
  }
}

function hasCode(error: unknown, code: CacheError["code"]): boolean {
  return error instanceof CacheError && error.code === code;
}
