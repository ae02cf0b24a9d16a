// Checks the store's responses against the specification. Evictions are checked only by their
// effect, since eviction order has its own tests.

import type { DataRecord, SetRecord } from "../../../src/model/data-record.js";
import type { Evaluation, MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import type { NamespaceStats } from "../../../src/model/statistics/namespace-stats.js";
import { type Expected, type NaiveItem, naiveFootprint } from "../../core/cache/naive-shard.js";
import { check, checkEqual } from "./check.js";
import type { FuzzModel, FuzzNamespace } from "./fuzz-model.js";
import type { Replicas } from "./replicas.js";

type Put = Omit<NaiveItem, "version">;

/**
 * A write checks only 256 items, to keep pauses short. It may take two passes, and every third
 * record takes the fast path, which does not sweep. Even a small shard may need a second write,
 * since a scan for expired items that resumes within a segment can stop at its end.
 */
function writesToSweep({ alive, dead }: FuzzModel): number {
  // A store's statistics would omit the items of deleted namespaces, which a pass visits too.
  const items = alive.size + dead.size;
  return Math.ceil(1.5 * Math.ceil((2 * items) / 256));
}

/** Checks the effect of a set on a namespace's budget. */
export class BudgetChecker {
  readonly #model: FuzzModel;
  readonly #replicas: Replicas;
  /** Each replica's namespace statistics before the last set. */
  readonly #before = new Map<ShardStore, NamespaceStats>();

  constructor(model: FuzzModel, replicas: Replicas) {
    this.#model = model;
    this.#replicas = replicas;
  }

  /** A store's size is at least that of the live items, and at most that of live and dead ones. */
  checkBytes({ namespace, name, bytes }: NamespaceStats): void {
    const modelBytes = this.#model.bytesOf(namespace);
    check(`${name} counts all live items`, bytes >= modelBytes.alive);
    check(`${name} counts only live and dead items`, bytes <= modelBytes.alive + modelBytes.dead);
  }

  /** Without eviction, dead items that are not yet freed may cause a rejection. */
  checkRefusal(put: Put | undefined): void {
    if (put === undefined) throw new Error("out of memory without an allocation");
    if (this.#replicas.isOutOfMemory) return;
    const namespace = this.#model.byId(put.namespace);
    checkEqual("the policy of a full namespace", namespace.config.eviction, "none");
    const { items, bytes } = this.#statsOf(put.namespace);
    const isFull =
      bytes + naiveFootprint(put) > namespace.shareBytes || items >= itemsMax(namespace);
    check("a namespace that refuses is full", isFull);
  }

  /** Checks that victims exist, exclude the item being replaced, and are all necessary. */
  checkVictims(put: Put, victims: readonly DataRecord[]): void {
    const model = this.#model;
    const namespace = model.byId(put.namespace);
    const before = this.#statsOf(put.namespace);
    for (const store of [this.#replicas.primary, this.#replicas.backup]) {
      const stats = store.stats().find((one) => one.namespace === put.namespace);
      if (stats !== undefined) this.#before.set(store, stats);
    }
    const nameOf = (key: string) => `${put.namespace}/${key}`;
    let bytes = before.bytes + naiveFootprint(put);
    let items = before.items + 1;
    const replaced = model.find(put.namespace, put.key);
    if (replaced !== undefined) {
      bytes -= naiveFootprint(replaced);
      items--;
    }
    // The model cannot know whether the replaced dead item was already freed.
    const isExact = replaced !== undefined || !model.dead.has(nameOf(put.key));
    for (const record of victims) {
      if (record.kind !== "evict") throw new Error(`a ${record.kind} record before a set`);
      const isFull = bytes > namespace.shareBytes || items > itemsMax(namespace);
      check("every eviction is necessary", isFull || !isExact);
      const name = nameOf(decodeLatin1(record.key));
      const victim = model.alive.get(name) ?? model.dead.get(name);
      if (victim === undefined) throw new Error(`a victim does not exist: ${name}`);
      check("the replaced item is not evicted", victim.key !== put.key);
      if (namespace.config.eviction === "none") {
        const live = model.live(put.namespace, victim.key, this.#replicas.now);
        check("eviction=none evicts only dead items", live === undefined);
      }
      bytes -= naiveFootprint(victim);
      items--;
    }
  }

  /**
   * A set leaves the namespace within its share, or no further above it than it was. A backup may
   * need further writes to find the dead items that its primary has freed, but no background sweep.
   * @param rewrite logs the same item again
   */
  checkWithinBudget(id: number, rewrite: () => void): void {
    const { primary, backup, acksImmediately } = this.#replicas;
    checkEqual("the primary's excess", this.#excess(primary, id), undefined);
    if (!acksImmediately) return;
    for (let left = writesToSweep(this.#model); left > 0; left--) {
      if (this.#excess(backup, id) === undefined) return;
      rewrite();
    }
    checkEqual("the backup's excess", this.#excess(backup, id), undefined);
  }

  #excess(store: ShardStore, id: number): string | undefined {
    const namespace = this.#model.byId(id);
    const stats = store.stats().find((one) => one.namespace === id);
    if (stats === undefined) throw new Error("a namespace that takes items has stats");
    // After a budget shrinks, one write need not evict the whole surplus.
    const before = this.#before.get(store);
    const bytes = stats.bytes - Math.max(namespace.shareBytes, before?.bytes ?? 0);
    const items = stats.items - Math.max(itemsMax(namespace), before?.items ?? 0);
    if (bytes > 0) return `${bytes} bytes`;
    return items > 0 ? `${items} items` : undefined;
  }

  #statsOf(id: number): NamespaceStats {
    const stats = this.#replicas.primary.stats().find((one) => one.namespace === id);
    if (stats === undefined) throw new Error(`namespace ${id} has no stats`);
    return stats;
  }
}

/** Compares an evaluation with the model, except for eviction victims. */
export function checkEvaluation(
  request: MutationRequest,
  evaluation: Evaluation,
  expected: Expected,
): void {
  const isIdentified = "identity" in request && request.identity !== undefined;
  if (expected.kind === "answer" && expected.status !== "REPEATED" && isIdentified) {
    // The result is logged in its own record, to deduplicate retries.
    checkEqual("what is done", evaluation.kind, "apply");
    if (evaluation.kind !== "apply") return;
    checkEqual(
      "the record's kind",
      evaluation.records.map((record) => record.kind).join(),
      "outcome",
    );
    checkEqual("the status", evaluation.outcome.status, expected.status);
    checkEqual("the version", evaluation.outcome.value, expected.version);
    return;
  }
  checkEqual("what is done", evaluation.kind, expected.kind);
  if (evaluation.kind === "refuse" && expected.kind === "refuse") {
    checkEqual("the code", evaluation.code, expected.code);
  } else if (evaluation.kind === "answer" && expected.kind === "answer") {
    checkEqual("the status", evaluation.status, expected.status);
    checkEqual("the version", evaluation.version, expected.version);
  } else if (evaluation.kind === "apply" && expected.kind === "apply") {
    // The model cannot know whether a namespace contains only dead items.
    if (request.kind !== "invalidate") checkEqual("existed", evaluation.existed, expected.existed);
    checkEqual("insync", evaluation.insync, expected.insync);
    checkEqual("the status", evaluation.outcome.status, expected.outcome.status);
    checkEqual("the result", evaluation.outcome.value, expected.outcome.value);
    checkEqual("the expiry", evaluation.outcome.expiresAt, expected.outcome.expiresAt);
  }
}

/** Converts a set record to a model item. */
export function itemOf(record: SetRecord): Put {
  const { namespace, expiresAt, stamp, tags, graceMs, sourceVersion, insync } = record;
  const names = { namespace, key: decodeLatin1(record.key), value: decodeLatin1(record.value) };
  const isLoaded = record.isLoaded ? true : undefined;
  return { ...names, expiresAt, stamp, tags, graceMs, sourceVersion, isLoaded, insync };
}

/** Decodes bytes as Latin-1. */
export function decodeLatin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}

/** A namespace's item limit per shard. */
function itemsMax({ config, shareItems }: FuzzNamespace): number {
  return config.maxItems === 0 ? Number.POSITIVE_INFINITY : shareItems;
}
