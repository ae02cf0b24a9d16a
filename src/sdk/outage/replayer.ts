// Delivers failed invalidations once the cache is available again (PROTOCOL §14).
//
// Invariant: a replay removes only what eviction could remove. It is never a delete or an ordinary
// invalidation, so the node checks every item.

import { CacheError, invalid } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { allSlots, intersection, type Range } from "../../model/slot-ranges.js";
import { neverReplayed } from "../call-options.js";
import type { ClientEvents } from "../events.js";
import {
  copyOnly,
  type InvalidateOptions,
  type InvalidateTargets,
  onlySlots,
  type SharedRound,
  sharedRound,
  unconfirmedSlots,
} from "../invalidator.js";
import { byteName } from "../item-fields.js";
import { decodeKey } from "../key-scanner.js";
import type { NamespaceRules } from "../map/namespace-rules.js";
import type { Router } from "../map/router.js";
import type { Receipt } from "../receipt.js";
import { type Entry, type Group, ReplayQueue, type Terms } from "./replay-queue.js";

type Dropped = ClientEvents["invalidationDropped"];

export type ReplayerDeps = {
  readonly router: Pick<Router, "map" | "shardOf" | "storedSlot">;
  readonly now: () => number;
  readonly send: (
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
  ) => Promise<Receipt>;
  /** Makes the key's shard reject this client's writes up to a number. False if it cannot yet. */
  readonly fence: (namespace: string, key: Uint8Array, requestSeq: number) => Promise<boolean>;
  /** Whether a request for these slots is known to fail. */
  readonly isFutile: (slots: readonly Range[]) => boolean;
  /** Called after entries may have been removed. */
  readonly onChange: () => void;
  readonly onDropped: (event: Dropped) => void;
};

/** Stands for all namespaces until the client knows their names. */
export const everyNamespace = "";

const retryMs = 250;
const requestMs = 3000;
const requestsMax = 16;
const requestBytesMax = 64 * 1024;

export class Replayer {
  readonly queue: ReplayQueue;
  readonly #deps: ReplayerDeps;
  #running = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Increases whenever a replay removes tags from their group. */
  #tagReplays = 0;
  /** By slot, the number of the last failed write that may still take effect. */
  readonly #abandoned = new Map<number, number>();

  constructor(deps: ReplayerDeps) {
    this.#deps = deps;
    this.queue = new ReplayQueue((terms, entries, reason) => this.#report(terms, entries, reason));
  }

  add(terms: Terms, names: readonly string[]): void {
    const queuedAt = this.#deps.now();
    this.#enqueue(
      terms,
      names.map((name) => ({ name, queuedAt })),
    );
    this.#schedule();
  }

  /** Records a write with an unknown outcome, which must not take effect after a replay. */
  recordAbandoned(slot: number, requestSeq: number): void {
    this.#abandoned.set(slot, Math.max(requestSeq, this.#abandoned.get(slot) ?? 0));
  }

  /**
   * Call this before a write that replaces the keys' values, and the result once it has succeeded.
   * @param reachesLinks whether linked clusters learn of that write
   */
  supersede(namespace: string, names: readonly string[], reachesLinks: boolean): () => void {
    const superseded = names.flatMap((name) =>
      this.queue
        .groupsWithKey(namespace, name)
        .filter(({ terms }) => reachesLinks || this.#isLocal(terms))
        // An abandoned write could overtake this one too.
        .filter(() => !this.#abandoned.has(this.#slotOf(namespace, name)))
        .map((group) => ({ group, entry: group.entries.get(name) as Entry })),
    );
    return () => {
      for (const { group, entry } of superseded) this.queue.remove(group, [entry]);
      if (superseded.length > 0) this.#deps.onChange();
    };
  }

  /** Whether all linked clusters, if there are any, learn of the namespace's sets. */
  setsReachLinks(namespace: string): boolean {
    const link = this.#deps.router.map.rules.get(namespace)?.link;
    return link === undefined || link === "writes";
  }

  /**
   * A replay reaches linked clusters only if its call would have. That is decided late, because a
   * lazy client queues calls before it knows the namespace's settings.
   */
  #isLocal({ namespace, kind, local }: Terms): boolean {
    return local || (kind === "sets" && !this.setsReachLinks(namespace));
  }

  /**
   * For a read that begins now: tells from an item's tags whether a replay may remove it. Undefined
   * if no tags are queued, or they cannot be checked.
   */
  tagCheck(namespace: string): ((tags: readonly string[]) => boolean) | undefined {
    if (this.queue.isEmpty) return undefined;
    const groups = this.queue.tagGroups(namespace);
    const rules = this.#deps.router.map.rules.get(namespace);
    // Nodes return no tags in a single-slot namespace, so its reads wait for the replay.
    if (groups.length === 0 || rules === undefined || rules.homeSlot !== undefined)
      return undefined;
    const before = this.#tagReplays;
    // The read may have overtaken a replay whose tags have left the queue since.
    return (tags) =>
      tags.some(
        (tag) => this.#tagReplays !== before || groups.some(({ entries }) => entries.has(tag)),
      );
  }

  /** Sends what is due. Shards have separate requests, so an unavailable one delays no other. */
  flush(): void {
    const { now, isFutile, router } = this.#deps;
    const isMapKnown = router.map.clusterId !== "";
    for (const group of isMapKnown ? this.queue.tagGroups(everyNamespace) : []) {
      this.#enqueue(group.terms, this.queue.remove(group, [...group.entries.values()]));
    }
    const due = this.queue.groups
      .filter(({ notBefore, terms }) => notBefore <= now() && !isFutile(terms.slots))
      .sort((a, b) => a.notBefore - b.notBefore);
    for (const group of due.slice(0, requestsMax - this.#running)) void this.#replay(group);
  }

  /** Drops and reports what is left. Returns the number of keys and tags. */
  close(): number {
    clearTimeout(this.#timer);
    let count = 0;
    for (const group of this.queue.groups) {
      count += group.entries.size;
      this.#report(group.terms, this.queue.remove(group, [...group.entries.values()]), "closed");
    }
    return count;
  }

  #enqueue(terms: Terms, entries: readonly Entry[]): void {
    const { router } = this.#deps;
    if (terms.kind === "tags") {
      const isExpanded = terms.namespace === everyNamespace && router.map.clusterId !== "";
      const namespaces = isExpanded ? [...router.map.rules.keys()] : terms.namespaces;
      for (const namespace of isExpanded ? router.map.rules.keys() : [terms.namespace])
        this.queue.add({ ...terms, namespace, namespaces }, entries);
      return;
    }
    for (const entry of entries) {
      const shard = router.shardOf(router.storedSlot(terms.namespace, keyOf(entry)));
      this.queue.add({ ...terms, slots: shard ? [shard.slots] : allSlots }, [entry]);
    }
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.queue.isEmpty) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.queue.expire(this.#deps.now());
      this.flush();
      this.#schedule();
      this.#deps.onChange();
    }, retryMs);
    this.#timer.unref();
  }

  async #replay(group: Group): Promise<void> {
    const entries = nextBatch(group);
    let pauseMs = 0;
    group.notBefore = Number.POSITIVE_INFINITY;
    this.#running++;
    try {
      if (this.#abandoned.size > 0 && group.terms.kind !== "tags") {
        const fenced = await Promise.all(entries.map((entry) => this.#fence(group, entry)));
        if (fenced.includes(false)) pauseMs = retryMs;
      }
      await this.#deliver(group, entries);
    } catch (error) {
      pauseMs = retryMs;
      this.#narrow(group, entries, error);
    }
    this.#running--;
    group.notBefore = this.#deps.now() + pauseMs;
    this.flush();
    this.#deps.onChange();
  }

  /** Expires abandoned writes of the entry's key. If that fails, the key is replayed once more. */
  async #fence({ terms, entries }: Group, entry: Entry): Promise<boolean> {
    const slot = this.#slotOf(terms.namespace, entry.name);
    const requestSeq = this.#abandoned.get(slot);
    if (requestSeq === undefined) return true;
    const isFenced = await this.#deps.fence(terms.namespace, keyOf(entry), requestSeq);
    if (isFenced && this.#abandoned.get(slot) === requestSeq) this.#abandoned.delete(slot);
    if (!isFenced && entries.get(entry.name) === entry) this.#enqueue(terms, [{ ...entry }]);
    return isFenced;
  }

  #slotOf(namespace: string, name: string): number {
    return this.#deps.router.storedSlot(namespace, keyOf({ name }));
  }

  /** Removes the entries once a node has applied or refused them. @throws a temporary error */
  async #deliver(group: Group, entries: readonly Entry[]): Promise<void> {
    const { terms } = group;
    const { namespace, kind, slots, soft } = terms;
    const round: SharedRound | undefined =
      terms.isRepeat && terms.namespaces ? { namespaces: terms.namespaces } : undefined;
    const scope = kind === "tags" ? { [onlySlots]: slots, [sharedRound]: round } : {};
    const options = {
      // ⚑ replay-drops-only-copies
      [copyOnly]: true,
      [neverReplayed]: true,
      timeoutMs: requestMs,
      soft,
      local: this.#isLocal(terms),
      ...scope,
    };
    try {
      const { kept = [] } = await this.#deps.send(namespace, targetsOf(terms, entries), options);
      const names = new Set(kept.map(byteName));
      const delivered = this.#remove(group, entries);
      if (kind === "tags") this.#repeat(terms, delivered, round?.confirmed);
      const refused = delivered.filter(({ name }) => names.has(name));
      const text = "the items were kept, since they are unevictable or unflushed";
      if (refused.length > 0) this.#report(terms, refused, "refused", invalid(text));
    } catch (error) {
      if (!(error instanceof CacheError) || error.retryable) throw error;
      const removed = this.#remove(group, entries);
      if (round === undefined) this.#report(terms, removed, "refused", error);
      // One namespace may have refused the round. The others must still be invalidated.
      else this.#repeat({ ...terms, slots: allSlots }, removed, new Set());
    }
  }

  /**
   * Queues delivered tags again unless one request has covered all their shards and namespaces.
   * Other clients may have built values on the earlier shards from old ones on the later shards.
   * @param confirmed the namespaces that a request for several has covered
   */
  #repeat(terms: Terms, entries: readonly Entry[], confirmed?: ReadonlySet<string>): void {
    const { rules } = this.#deps.router.map;
    const all = terms.namespaces?.filter((name) => !refusesReplay(rules.get(name), terms)) ?? [];
    const again = (namespace: string, namespaces?: readonly string[]): void => {
      const repeated = { ...terms, namespace, namespaces, slots: allSlots, isRepeat: true };
      this.queue.add(
        repeated,
        entries.map((entry) => ({ ...entry })),
      );
    };
    const isPartial = sizeOf(terms.slots) < sizeOf(allSlots);
    const [first] = all;
    // ⚑ replay-is-repeated-in-all-namespaces
    if (first !== undefined && all.length > 1 && (isPartial || !terms.isRepeat)) {
      again(first, all);
      return;
    }
    // ⚑ replay-is-repeated-on-all-shards
    if (isPartial) again(terms.namespace);
    else if (terms.isRepeat) for (const name of all) if (!confirmed?.has(name)) again(name);
  }

  /** After a failure, separates the shards that are available from those that are not. */
  #narrow(group: Group, entries: readonly Entry[], error: unknown): void {
    const { terms } = group;
    const first = this.#deps.router.shardOf(terms.slots[0]?.lo as Slot);
    const remaining =
      terms.kind === "tags"
        ? unconfirmedSlots(targetsOf(terms, entries), error)
        : first && [first.slots];
    const slots = intersection(terms.slots, remaining ?? allSlots);
    if (sizeOf(slots) === sizeOf(terms.slots)) return;
    this.#enqueue({ ...terms, slots }, this.#remove(group, entries));
  }

  #remove(group: Group, entries: readonly Entry[]): Entry[] {
    if (group.terms.kind === "tags") this.#tagReplays++;
    return this.queue.remove(group, entries);
  }

  #report(
    terms: Terms,
    entries: readonly Entry[],
    reason: Dropped["reason"],
    error?: CacheError,
  ): void {
    if (entries.length === 0) return;
    const { keys, tags } = targetsOf(terms, entries);
    const { namespace } = terms;
    this.#deps.onDropped({ namespace, keys: keys.map(decodeKey), tags, reason, error });
  }
}

/** Whether the eviction policy makes nodes refuse the replay, whatever the items are. */
export function refusesReplay(rules: NamespaceRules | undefined, { kind }: Terms): boolean {
  return rules?.eviction !== undefined && (rules.eviction === "none" || kind === "tags");
}

function keyOf({ name }: Pick<Entry, "name">): Uint8Array {
  return Buffer.from(name, "latin1");
}

function targetsOf({ kind }: Terms, entries: readonly Entry[]): InvalidateTargets {
  if (kind === "tags") return { keys: [], tags: entries.map(({ name }) => name) };
  return { keys: entries.map(keyOf), tags: [] };
}

/** The oldest entries that fit into one request. */
function nextBatch({ entries }: Group): Entry[] {
  const batch: Entry[] = [];
  let bytes = 0;
  for (const entry of entries.values()) {
    bytes += entry.name.length;
    if (batch.push(entry) === limits.invalidateTargetsMax || bytes >= requestBytesMax) break;
  }
  return batch;
}

function sizeOf(ranges: readonly Range[]): number {
  return ranges.reduce((sum, { lo, hi }) => sum + hi - lo + 1, 0);
}
