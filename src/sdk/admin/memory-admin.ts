// The admin client for memory: usage reports, estimated hit ratios at other sizes, and moving
// memory between namespaces.

import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import type {
  ItemGroup,
  MemoryContents,
  MemoryReport,
  NamespaceMemory,
} from "../../model/statistics/memory-report.js";
import { checkArguments, memorySignatures } from "./admin-arguments.js";
import type { AdminCalls } from "./admin-calls.js";
import type { AdminOptions } from "./admin-options.js";
import type { ChangeView } from "./admin-view.js";

/** Options of `admin.memory.report`. */
export type MemoryOptions = AdminOptions & {
  /** Reports only this namespace, from a larger sample. Default: all namespaces. */
  readonly namespace?: string | undefined;
  /** With `namespace`: analyzes only the keys with this prefix (at most 128 bytes). */
  readonly prefix?: string | Uint8Array | undefined;
};

/** The default timeout of a report in milliseconds. Nodes sample between other requests. */
const reportMs = 20_000;
/** Milliseconds without a response after which the request is hedged to another node. */
const hedgeMs = 3000;

/** Memory reports and budgets, available as `client.admin.memory`. */
export class MemoryAdmin {
  static {
    checkArguments(MemoryAdmin.prototype, memorySignatures);
  }

  readonly #calls: AdminCalls;

  /** @internal */
  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Reports each namespace's contents and hit ratio curve, and recommends memory moves that would
   * reduce misses. The default timeout is 20 seconds.
   * @throws {CacheError} OVERLOADED after many different reports within a few minutes
   */
  async report(options: MemoryOptions = {}): Promise<MemoryReport> {
    const { namespace: name = "", prefix = "", timeoutMs = reportMs } = options;
    const request = { name, ...(prefix.length > 0 && { prefix: Buffer.from(prefix) }) };
    const queryOptions = { ...options, timeoutMs };
    const reply = await this.#calls.query(admin.getMemory, request, queryOptions, hedgeMs);
    return {
      namespaces: (reply.namespaces as cache.v1.NamespaceMemory[]).map(namespaceOf),
      advice: (reply.advice as cache.v1.MemoryAdvice[]).map((one) => {
        const { from, to, bytes, missesPerSecond, missesPerSecondAfter } = one;
        return { from, to, bytes, missesPerSecond, missesPerSecondAfter };
      }),
      nodes: (reply.nodes as cache.v1.NodeMemoryUse[]).map((one) => {
        const { node, memoryBytes, usedBytes, heldBytes } = one;
        return { node, memoryBytes, usedBytes, heldBytes };
      }),
      silentNodes: reply.silentNodes,
    };
  }

  /**
   * Atomically moves `bytes` of `max_bytes` from one namespace to another.
   * @throws {CacheError} INVALID_ARGUMENT if `from` is too small, or may hold data that exists only
   * in the cache
   */
  move(
    { from, to, bytes }: { readonly from: string; readonly to: string; readonly bytes: number },
    options: AdminOptions & { readonly dryRun?: boolean | undefined } = {},
  ): Promise<ChangeView> {
    const request = { from, to, bytes, dryRun: options.dryRun ?? false };
    return this.#calls.change(admin.moveMemory, request, options);
  }
}

function namespaceOf(message: cache.v1.NamespaceMemory): NamespaceMemory {
  const { namespace, maxBytes, items, bytes, observedMs, sampledReads } = message;
  const curve = (message.curve as cache.v1.CurvePoint[]).map((point) => {
    const { maxBytes, hitRatio, missesPerSecond } = point;
    return { maxBytes, hitRatio, missesPerSecond };
  });
  const sampled = message.contents as cache.v1.MemoryContents | null;
  const contents = sampled ? contentsOf(sampled) : undefined;
  return { namespace, maxBytes, items, bytes, contents, curve, observedMs, sampledReads };
}

function contentsOf(message: cache.v1.MemoryContents): MemoryContents {
  const groups = (field: "ages" | "prefixes" | "tags") => message[field] as cache.v1.ItemGroup[];
  const withPattern = (one: cache.v1.ItemGroup) => ({ pattern: one.pattern, ...groupOf(one) });
  return {
    sampledItems: message.sampledItems,
    live: groupOf(message.live as cache.v1.ItemGroup),
    deadBytes: message.deadBytes,
    ages: groups("ages").map((one) => ({ belowMs: one.belowMs, ...groupOf(one) })),
    prefixes: groups("prefixes").map(withPattern),
    tags: groups("tags").map(withPattern),
    largest: (message.largest as cache.v1.LargeItem[]).map((one) => {
      const { key, keyLength, bytes, ageMs, ttlMs, unread } = one;
      return { key, keyLength, bytes, ageMs, ttlMs, unread };
    }),
  };
}

function groupOf(message: cache.v1.ItemGroup): ItemGroup {
  const { items, bytes, unreadBytes, unobservedBytes, lastingBytes } = message;
  return { items, bytes, unreadBytes, unobservedBytes, lastingBytes };
}
