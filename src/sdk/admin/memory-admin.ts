// What fills the memory, what more of it would bring, and moves of it between namespaces.

import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import type {
  ItemGroup,
  MemoryContents,
  MemoryReport,
  NamespaceMemory,
} from "../../model/memory-report.js";
import type { AdminOptions } from "./admin-options.js";
import type { ChangeView } from "./admin-view.js";
import type { AdminCalls } from "./user-admin.js";

export type MemoryOptions = AdminOptions & {
  /** Only this namespace, with a larger sample of it. */
  readonly namespace?: string | undefined;
  /** With a namespace: only the contents of the keys that begin so. */
  readonly prefix?: string | Uint8Array | undefined;
};

/** Milliseconds for a report by default. Nodes take their samples between requests. */
const reportMs = 20_000;
/** Milliseconds of silence after which another node is asked as well, and does the work again. */
const hedgeMs = 3000;

export class MemoryAdmin {
  readonly #calls: AdminCalls;

  /** @internal */
  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * The contents and the curve of each namespace, and the moves that would save loads.
   * @throws {CacheError} OVERLOADED after many different questions within minutes
   */
  async report(options: MemoryOptions = {}): Promise<MemoryReport> {
    const { namespace: name = "", prefix = "", timeoutMs = reportMs } = options;
    const request = { name, ...(prefix.length > 0 && { prefix: Buffer.from(prefix) }) };
    const how = { ...options, timeoutMs };
    const reply = await this.#calls.ask(admin.getMemory, request, how, hedgeMs);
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
   * Lowers `max_bytes` of one namespace and raises that of another, in one step.
   * @throws {CacheError} INVALID_ARGUMENT when `from` has too little, or items that may be the only
   * copy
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
