// Hashes the control state, to check that all nodes agree at the same index (invariant I4). Records
// and collections are immutable, so their hashes are memoized.

import { Writer } from "../../../base/binary.js";
import { hash32, mix32 } from "../../../base/hash.js";
import { getOrCreate } from "../../../base/maps.js";
import { counter, type Shape, since, struct } from "../../../base/schema.js";
import { type MapPart, memoizeByPart, SortedMap } from "../../../base/sorted-map.js";
import type { ClusterVersion } from "../../../model/cluster-version.js";
import { introducedIn } from "../../../model/feature-versions.js";
import { type ControlState, recordShapes, storedState } from "./control-state.js";
import { RequestTable } from "./request-table.js";

const { appliedIndex, mapVersion, clusterId, settings, operationsBegun, requestFloor } =
  storedState.fields;
/** The parts of the state that are not records. */
const scalarFields = struct({
  clusterVersion: since(2, counter(), 1),
  appliedIndex,
  mapVersion,
  clusterId,
  settings,
  operationsBegun,
  requestFloor,
  namespaceIdFloor: storedState.fields.namespaceIdFloor,
});

type HashOfMap<K, T> = (map: ReadonlyMap<K, T>) => number;

/**
 * Memoized hashes, separate for each cluster version ⚑: a record's encoding differs between
 * versions, and a node restored from a snapshot has no hashes from the older one.
 */
const hashers = new Map<ClusterVersion, StateHasher>();

/**
 * A 32-bit hash of the whole state. The cost depends on what changed since the last call, plus a
 * few nanoseconds for every record of a changed list, and for every part of a changed map.
 */
export function stateHash(state: ControlState): number {
  const hasher = getOrCreate(
    hashers,
    state.clusterVersion,
    () => new StateHasher(state.clusterVersion),
  );
  return hasher.hash(state);
}

/** The state's hashes in one cluster version. */
class StateHasher {
  readonly #version: ClusterVersion;
  readonly #hashes = new WeakMap<object, number>();
  /** The latest list of each kind, with the hashes of its records. */
  readonly #lists = new Map<unknown, { list: readonly unknown[]; hashes: Uint32Array }>();

  readonly #nodes = this.#hasherOf(recordShapes.node);
  readonly #namespaces = this.#hasherOf(recordShapes.namespace);
  readonly #operations = this.#hasherOf(recordShapes.operation);
  readonly #requests = this.#hasherOf(recordShapes.request);
  readonly #users = this.#hasherOf(recordShapes.user);

  constructor(version: ClusterVersion) {
    this.#version = version;
  }

  hash(state: ControlState): number {
    return this.#memoized(state, () => this.#hashOfState(state));
  }

  #hashOfState(state: ControlState): number {
    const writer = new Writer(128).withVersion(this.#version);
    scalarFields.write(writer, state);
    const { nodes, shards, namespaces, operations, losses, history, requests, users } = state;
    const parts = [
      this.#nodes(nodes),
      this.#hashOfList(shards, recordShapes.shard),
      this.#namespaces(namespaces),
      this.#operations(operations),
      this.#hashOfList(losses, recordShapes.loss),
      this.#hashOfList(history, recordShapes.historyRow),
      this.#requests(RequestTable.of(requests).inOrder),
    ];
    if (this.#version >= introducedIn.users) parts.push(this.#users(users));
    if (this.#version >= introducedIn.deletedUsers)
      parts.push(this.#hashOfList(state.deletedUsers, recordShapes.deletedUser));
    for (const part of parts) writer.u32(part);
    return hash32(writer.finish());
  }

  /**
   * The hash of a list. Most records were in the previous list too, shifted by a constant offset.
   */
  #hashOfList<T extends object>(list: readonly T[], shape: Shape<T>): number {
    return this.#memoized(list, () => {
      const before = this.#lists.get(shape) ?? { list: [], hashes: new Uint32Array() };
      // Records are appended at the end and dropped from the start.
      const dropped = Math.max(0, before.list.indexOf(list[0]));
      const hashes = new Uint32Array(list.length);
      for (let at = 0; at < list.length; at++) {
        const record = list[at] as T;
        const isKnown = before.list[at + dropped] === record;
        const cached = isKnown ? before.hashes[at + dropped] : undefined;
        hashes[at] = cached ?? this.#hashOf(record, shape);
      }
      this.#lists.set(shape, { list, hashes });
      return combineHashes([hashes]);
    });
  }

  /**
   * Returns a hash function for maps of these records. Successive maps share most of their parts.
   * Maps on other nodes may be partitioned differently, so the hashes are added: that avoids
   * rehashing a part that was seen before. Version 1 chains them.
   */
  #hasherOf<K extends string | number, T extends object>(shape: Shape<T>): HashOfMap<K, T> {
    const hashesOf = memoizeByPart(({ values }: MapPart<K, T>) => {
      return Uint32Array.from(values, (record) => this.#hashOf(record, shape));
    });
    const sumOf = memoizeByPart((part: MapPart<K, T>) => hashesOf(part).reduce(sum32, 0));
    return (map) =>
      this.#memoized(map, () => {
        const { parts } = SortedMap.of(map);
        if (this.#version < introducedIn.secondStateHash) return combineHashes(parts.map(hashesOf));
        return parts.map(sumOf).reduce(sum32, 0);
      });
  }

  #hashOf<T extends object>(record: T, shape: Shape<T>): number {
    return this.#memoized(record, () => {
      const writer = new Writer(128).withVersion(this.#version);
      shape.write(writer, record);
      return hash32(writer.finish());
    });
  }

  #memoized(key: object, compute: () => number): number {
    const before = this.#hashes.get(key);
    if (before !== undefined) return before;
    const hash = compute();
    this.#hashes.set(key, hash);
    return hash;
  }
}

function sum32(a: number, b: number): number {
  return (a + b) >>> 0;
}

function combineHashes(hashes: readonly Uint32Array[]): number {
  let hash = 0;
  for (const partHashes of hashes) for (const one of partHashes) hash = mix32(hash ^ one);
  return hash;
}
