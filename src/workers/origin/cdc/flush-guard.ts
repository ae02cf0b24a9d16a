// Keeps an origin worker from flushing a namespace whose items may exist nowhere else. CDC cannot
// work without flushes, since they stand in for the changes that the WAL lacks. So the worker does
// not follow the tables of such a namespace at all.

import { setTimeout as delay } from "node:timers/promises";
import { isUnevictable } from "../../../model/namespace-config.js";
import type { CacheClient } from "../../../sdk/cache-client.js";
import type { NamespaceRules } from "../../../sdk/map/namespace-rules.js";
import { followedNamespaces, type OriginSettings } from "../origin-options.js";

type CallOptions = { readonly signal: AbortSignal; readonly timeoutMs?: number };

const pollMs = 1000;

/** A namespace must not be flushed. */
export class FlushRefused extends Error {
  override readonly name = "FlushRefused";
}

function refusalText(namespace: string, eviction: string): string {
  return (
    `namespace ${namespace} has eviction=${eviction}, so its items may exist nowhere else, and ` +
    "CDC would have to flush them; map the tables to a namespace of their own, or add " +
    "`only_copies: true` to the mapping if every item can be loaded again"
  );
}

export class FlushGuard {
  readonly #cache: Pick<CacheClient, "map" | "admin">;
  readonly #settings: OriginSettings;
  readonly #declared: ReadonlySet<string>;

  constructor(cache: Pick<CacheClient, "map" | "admin">, settings: OriginSettings) {
    this.#cache = cache;
    this.#settings = settings;
    const mappings = settings.tables.flatMap((table) => table.mappings);
    this.#declared = new Set(mappings.flatMap((one) => (one.hasOnlyCopies ? one.namespace : [])));
  }

  /** The followed namespaces that must not be flushed, each with the reason. */
  refusals(): ReadonlyMap<string, string> {
    const { rules } = this.#cache.map;
    const undeclared = followedNamespaces(this.#settings).filter((one) => !this.#declared.has(one));
    return new Map(
      undeclared.flatMap((name) => {
        const eviction = protectingPolicy(rules.get(name));
        return eviction === undefined ? [] : [[name, refusalText(name, eviction)] as const];
      }),
    );
  }

  /** Resolves once one of these namespaces may be flushed, or the signal is aborted. */
  async untilAnyAllowed(namespaces: readonly string[], signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await delay(pollMs, undefined, { signal }).catch(() => undefined);
      if (namespaces.some((name) => !this.refusals().has(name))) return;
    }
  }

  /**
   * Call directly before each flush. It asks the cluster, since the client's map may be behind.
   * @throws {FlushRefused}
   * @throws {CacheError} when the namespace's settings cannot be read
   */
  async requireFlushable(namespace: string, options: CallOptions): Promise<void> {
    if (this.#declared.has(namespace)) return;
    const { config } = await this.#cache.admin.namespace(namespace, options);
    // ⚑ cdc-spares-unevictable
    if (config.writePolicy !== "cache" || !isUnevictable(config)) return;
    throw new FlushRefused(refusalText(namespace, config.eviction));
  }
}

/** Under a write policy, the database has every item, or gets it before it is removed. */
function protectingPolicy(rules: NamespaceRules | undefined): string | undefined {
  return (rules?.origin?.writePolicy ?? "cache") === "cache" ? rules?.eviction : undefined;
}

/** The settings for a stream that leaves out these namespaces. */
export function withoutNamespaces(
  settings: OriginSettings,
  names: readonly string[],
): OriginSettings {
  if (names.length === 0) return settings;
  const tables = settings.tables.map(({ mappings, ...table }) => {
    return { ...table, mappings: mappings.filter(({ namespace }) => !names.includes(namespace)) };
  });
  // This stream skips their changes, so no worker that follows them may continue from its slot.
  // ⚑ refusal-has-own-slot
  const suffix = ` without ${names.toSorted().join(" ")}`;
  return { ...settings, tables, mappingTexts: settings.mappingTexts.map((text) => text + suffix) };
}
