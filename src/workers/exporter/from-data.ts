// Exports the data directories of a cluster's stopped nodes, with the newest replica of each slot.

import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { createCacheEngine } from "../../core/cache/cache-engine.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { isUnevictable, newNamespaceConfig } from "../../model/namespace-config.js";
import { namespaceSlotOf } from "../../model/one-slot.js";
import { slotCount } from "../../model/slot.js";
import { includes } from "../../model/slot-ranges.js";
import { chooseNewest, countSlots, isKnownCurrent, type ReplicaPart } from "./newest-replicas.js";
import { inferOneSlot, type RdbExport, type ShardImage } from "./rdb-export.js";
import { type StoredReplica, StoredReplicas } from "./stored-replicas.js";

export class DataExport {
  readonly #sources: readonly StoredReplicas[];
  readonly #target: RdbExport;
  /** From the most up-to-date Raft log, if any directory has one. */
  #state: ControlState | undefined;

  /** @throws {CacheError} if a directory does not exist */
  constructor(directories: readonly string[], target: RdbExport, allowsDamage: boolean) {
    const options = { target, engine: createCacheEngine(), allowsDamage };
    const given = new Set(directories.map((directory) => resolve(directory)));
    const nested = directories
      .flatMap(processDirectories)
      .filter((one) => !given.has(resolve(one)));
    this.#sources = [...directories, ...nested].map(
      (directory) => new StoredReplicas(directory, options),
    );
    this.#target = target;
  }

  /** @throws {CacheError} if a directory is in use, damaged or foreign, or none has items */
  async run(): Promise<void> {
    const target = this.#target;
    for (const source of this.#sources) await source.survey();
    this.#requireOneCluster();
    const logs = this.#sources.flatMap(({ log }) => log ?? []);
    logs.sort((a, b) => b.lastTerm - a.lastTerm || b.state.appliedIndex - a.state.appliedIndex);
    this.#state = logs[0]?.state;
    target.declare([...(this.#state?.namespaces.values() ?? [])]);
    const replicas = this.#sources.flatMap((source) => source.replicas);
    this.#checkCoverage(replicas);
    const chosen = chooseNewest(replicas);
    const exported: ReplicaPart[] = [];
    let done = 0;
    for (const source of this.#sources) {
      const wanted = source.replicas.filter((replica) => chosen.has(replica));
      for await (const { replica, image } of source.load(wanted)) {
        if (replica.isPartial) target.warnings.add("the checkpoint lacks some evictable items");
        if (this.#state === undefined) this.#declareFrom(image);
        const parts = this.#selected(chosen.get(replica) ?? []);
        for (const { slots, namespace } of parts) await target.add({ ...image, slots }, namespace);
        exported.push(...parts);
        target.options.onProgress((++done / chosen.size) * slotCount, target.keys);
      }
    }
    this.#warnIfOutdated(exported, replicas);
    this.#findGaps(replicas);
    target.requireAllDeclared();
  }

  /** The sequences of different clusters cannot be compared. */
  #requireOneCluster(): void {
    if (this.#sources.length === 1) return;
    const first = this.#sources.find(({ clusterId }) => clusterId !== undefined);
    const nodes = this.#sources.flatMap(({ log }) => [...(log?.state.nodes.values() ?? [])]);
    for (const { directory, clusterId, storeId } of this.#sources) {
      if (clusterId === undefined) {
        if (nodes.some((node) => node.storeId === storeId)) continue;
        throw invalid(`cannot tell which cluster ${directory} belongs to; export it separately`);
      }
      if (clusterId === first?.clusterId) continue;
      throw invalid(
        `${first?.directory} and ${directory} belong to different clusters ` +
          `(${first?.clusterId} and ${clusterId}); export them separately`,
      );
    }
  }

  #checkCoverage(replicas: readonly StoredReplica[]): void {
    const names = this.#sources.map(({ directory }) => directory);
    const subject = `${names.join(", ")} ${names.length === 1 ? "has" : "have"}`;
    const found = countSlots(replicas);
    if (found === 0)
      throw new CacheError("NOT_FOUND", `${subject} no usable checkpoint or journal`);
    const { warnings } = this.#target;
    const checkpointed = countSlots(replicas.filter((one) => one.journalFile === undefined));
    if (found > checkpointed) warnings.add("a journal has only the durable namespaces");
    if (found < slotCount) warnings.add(`${subject} data of ${found} of ${slotCount} slots`);
    if (this.#state?.shards.some(({ recovery }) => recovery !== undefined)) {
      warnings.add("some shards were recovering, so another node's journal may have newer data");
    }
  }

  /** A journal has no caches, which only counts if one was asked for by name. */
  #findGaps(replicas: readonly StoredReplica[]): void {
    const target = this.#target;
    const incomplete = target.names.filter((name) => {
      const namespace = this.#state?.namespaces.get(name);
      if (namespace === undefined) return countSlots(replicas) < slotCount;
      const { id, config } = namespace;
      const isNeeded = target.options.namespaces !== undefined || isUnevictable(config);
      const usable = replicas.filter((one) => !isNeeded || one.namespaces.includes(id));
      const ranges = usable.map(({ slots }) => slots);
      return config.oneSlot
        ? !includes(ranges, namespaceSlotOf(id))
        : countSlots(usable) < slotCount;
    });
    if (incomplete.length === 0) return;
    const remedy = "add the directories of other nodes, choose others with --namespace";
    target.gaps.push(`slots of ${incomplete.join(", ")}; ${remedy}`);
  }

  /** An old replica may have a deleted namespace, whose name another one has taken. */
  #selected(parts: readonly ReplicaPart[]): readonly ReplicaPart[] {
    const namespaces = this.#state?.namespaces;
    if (namespaces === undefined) return parts;
    const ids = new Set(this.#target.names.map((name) => namespaces.get(name)?.id));
    return parts.filter(({ namespace }) => ids.has(namespace));
  }

  #warnIfOutdated(exported: readonly ReplicaPart[], replicas: readonly StoredReplica[]): void {
    const state = this.#state;
    const nodes = new Set(this.#sources.flatMap(({ node }) => node?.id ?? []));
    const doubtful = exported.filter(
      (part) => state === undefined || !isKnownCurrent(part, state, { nodes, replicas }),
    );
    if (doubtful.length === 0) return;
    const ids = new Set(doubtful.map(({ namespace }) => namespace));
    const names = this.#target.names.filter((name) => {
      const id = state?.namespaces.get(name)?.id;
      return id === undefined || ids.has(id);
    });
    const others = [...(state?.nodes.values() ?? [])]
      .filter((node) => node.state !== "GONE" && !nodes.has(node.id))
      .map(({ id }) => id);
    const advice = `; repeat --from-data for any stopped node of ${others.join(", ")}`;
    this.#target.warnings.add(
      `${countSlots(doubtful)} slots of ${names.join(", ")} may be outdated, with old values and ` +
        `deleted keys${others.length === 0 ? "" : advice}`,
    );
  }

  /** Without the Raft log, only the settings that a shard needs are known. */
  #declareFrom(image: ShardImage): void {
    const target = this.#target;
    for (const namespace of image.store.namespaces()) {
      const { name, id } = namespace;
      if (target.names.includes(name)) continue;
      // Unflushed deletes have no keys.
      const oneSlot =
        inferOneSlot(image, namespace) ?? (image.store.dirtyCount(id) > 0 ? false : undefined);
      if (oneSlot === undefined) continue;
      const durable = image.store.durable.includes(id);
      const config = { ...newNamespaceConfig, ...namespace.config, oneSlot, durable };
      target.declare([{ name, config }]);
      target.warnings.add("without a Raft log, database numbers are new and one_slot is inferred");
    }
  }
}

/** The data directories that `--processes` creates inside that of a machine's first node. */
function processDirectories(directory: string): string[] {
  if (!existsSync(join(directory, "raft"))) return [];
  return readdirSync(directory)
    .filter((name) => /-\d+$/.test(name) && !name.startsWith("replaced-"))
    .map((name) => join(directory, name))
    .filter((path) => existsSync(join(path, "raft")));
}
