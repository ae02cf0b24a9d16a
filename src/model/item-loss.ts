// Which admin requests can lose data that exists only in the cache, and how a refusal says so. Such
// a request needs `accept_loss`. Nodes decide from cluster version 11 on, and `cachectl` before.

import { CacheError } from "./cache-error.js";
import type { ClusterVersion } from "./cluster-version.js";
import { isUnevictable, isVolatile, type NamespaceConfig } from "./namespace-config.js";

/** The cluster version from which every node refuses a loss that a request has not accepted. */
export const lossChecksSince: ClusterVersion = 11;

/** Selects items by whether they have a TTL. */
export const itemScopes = ["none", "permanent", "expiring", "all"] as const;
export type ItemScope = (typeof itemScopes)[number];

/** What a request would lose of one namespace, if that has such data. */
export type Risk = {
  readonly namespace: string;
  readonly isDurable: boolean;
  readonly items: ItemScope;
  readonly includesUnflushed: boolean;
  /** Set if only the items of unavailable shards are at risk. */
  readonly sparesServed?: boolean | undefined;
  /** The start of a sentence whose object is the data. */
  readonly effect: string;
  /** How to keep the items. */
  readonly alternative: string;
};

/** How much of the data at risk exists. */
export type Holdings = {
  /** An upper bound. */
  readonly items: number;
  readonly unflushed: number;
  /** Whether some shards could not be examined. */
  readonly isPartial: boolean;
};

type Subject = {
  readonly name: string;
  readonly config: NamespaceConfig;
  /** Whether changes from an earlier `write_behind` may still be unflushed. */
  readonly mayHaveBacklog?: boolean | undefined;
};

const saveFirst = "`cachectl export rdb` saves the items";

export function mayHaveUnflushed({ config, mayHaveBacklog }: Subject): boolean {
  return config.writePolicy === "write_behind" || mayHaveBacklog === true;
}

/** Undefined for a pure cache. */
export function deletionRisk(subject: Subject): Risk | undefined {
  const effect = `deleting namespace ${subject.name} would discard`;
  return riskOf(subject, { effect, includesUnflushed: mayHaveUnflushed(subject) });
}

/** A flush spares unflushed changes. */
export function flushRisk(subject: Subject): Risk | undefined {
  return riskOf(subject, { effect: `flushing namespace ${subject.name} would discard` });
}

/** A change of `one_slot` is no risk, since it is always refused while the namespace has keys. */
export function settingsRisk(subject: Subject, next: NamespaceConfig): Risk | undefined {
  const { name, config } = subject;
  if (next.writePolicy === "write_behind" && config.writePolicy !== "write_behind") {
    return riskOf(subject, {
      effect: `write_policy=write_behind would empty namespace ${name}, and so discard`,
      alternative:
        "use a new namespace, or run `cachectl export rdb` first: `cachectl import " +
        "--include-origins` then restores strings, without their tags, but no collections",
    });
  }
  const isImporting = ["following", "switched", "returning"].includes(config.import);
  if (!isImporting && (next.import === "following" || next.import === "returning")) {
    const effect = `import=${next.import} would let an import into namespace ${name} replace`;
    return riskOf(subject, { effect, alternative: "import into another namespace instead" });
  }
  const items = newlyEvictable(config, next);
  if (items === "none" && config.durable && !next.durable) {
    return riskOf(subject, {
      effect: `durable=false would end the recovery of namespace ${name}, and so discard`,
      alternative: "wait until its shards are available",
      sparesServed: true,
    });
  }
  const isShorter = survivedOutageMs(next) < survivedOutageMs(config);
  if (items === "none" && isShorter && next.writePolicy === "cache") {
    return riskOf(subject, {
      effect: `a shorter trusted_outage would let a stop of namespace ${name} discard`,
      alternative: "trusted_outage=auto keeps them",
    });
  }
  return riskOf(subject, {
    effect: `eviction=${next.eviction} would let namespace ${name} evict`,
    alternative: "to make room instead, raise max_bytes",
    items,
  });
}

/** The longest stop after which unevictable items remain. */
function survivedOutageMs({ trustedOutageAuto, trustedOutageMs }: NamespaceConfig): number {
  return trustedOutageAuto || trustedOutageMs === 0 ? Number.POSITIVE_INFINITY : trustedOutageMs;
}

function newlyEvictable(before: NamespaceConfig, next: NamespaceConfig): ItemScope {
  if (!isUnevictable(next)) return unevictableScope(before);
  return before.eviction === "none" && isVolatile(next.eviction) ? "expiring" : "none";
}

function unevictableScope({ eviction }: NamespaceConfig): ItemScope {
  if (eviction === "none") return "all";
  return isVolatile(eviction) ? "permanent" : "none";
}

function riskOf(
  { name, config }: Subject,
  details: Pick<Risk, "effect"> & Partial<Risk>,
): Risk | undefined {
  const { effect, alternative = saveFirst, includesUnflushed = false } = details;
  // Until the cutover of an import, its source has every item.
  const items =
    config.import === "following" ? "none" : (details.items ?? unevictableScope(config));
  if (items === "none" && !includesUnflushed) return undefined;
  const isDurable = config.durable;
  const { sparesServed } = details;
  return {
    namespace: name,
    isDurable,
    items,
    includesUnflushed,
    sparesServed,
    effect,
    alternative,
  };
}

/** Describes the loss and how to avoid it; undefined if there is certainly none. */
export function lossText(risk: Risk, holdings: Holdings): string | undefined {
  const { isPartial } = holdings;
  const describe = (total: number, noun: string, bound = ""): string | undefined => {
    if (total > 0) return `${bound}${total} ${noun}${total === 1 ? "" : "s"}`;
    return isPartial ? `any ${noun}s` : undefined;
  };
  const noun = risk.isDurable ? "durable item" : "unevictable item";
  const bound = risk.items === "all" ? "" : "up to ";
  const count = risk.sparesServed ? 0 : holdings.items;
  const items = risk.items === "none" ? undefined : describe(count, noun, bound);
  const unflushed = risk.includesUnflushed
    ? describe(holdings.unflushed, "unflushed database write")
    : undefined;
  if (items === undefined && unflushed === undefined) return undefined;
  const lost = [items, unflushed].filter(Boolean).join(" and ");
  const caveat = isPartial ? " (unavailable shards were not counted)" : "";
  const alternatives = [
    items && risk.alternative,
    unflushed && "an origin worker can flush the writes first",
  ];
  return [`${risk.effect} ${lost}${caveat}`, ...alternatives].filter(Boolean).join("; ");
}

/** Describes the loss of a region that is given up although these nodes respond. */
export function liveRegionText(region: string, responding: readonly string[]): string {
  const verb = responding.length === 1 ? "still responds" : "still respond";
  return (
    `region ${region} is not lost: ${responding.join(", ")} ${verb}. Giving it up would discard ` +
    "the data that exists only there; without --lost, the home region moves with its data"
  );
}

/**
 * @param acceptLoss undefined if the caller does not know that field. Callers that do know it add
 *   their own way to accept the loss.
 */
export function lossRefusal(loss: string, acceptLoss: boolean | undefined): CacheError {
  const advice = "To accept the loss, set accept_loss, or upgrade cachectl and add --yes";
  return new CacheError("LOSS_NOT_ACCEPTED", acceptLoss === false ? loss : `${loss}. ${advice}`);
}

/** Whether a request goes ahead unchecked. Below version 11, that of an older client does. */
export function waivesLoss(
  { acceptLoss }: { readonly acceptLoss?: boolean | undefined },
  { clusterVersion }: { readonly clusterVersion: ClusterVersion },
): boolean {
  return acceptLoss ?? clusterVersion < lossChecksSince;
}
