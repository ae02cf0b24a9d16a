// Lists the data in a shutdown checkpoint that may exist nowhere else, without loading its items.

import { concatBytes } from "../../../base/bytes.js";
import { createCacheEngine } from "../../../core/cache/cache-engine.js";
import { checkpointPart } from "../../../core/replication/sealed-replica.js";
import type { NamespaceId, ShardId } from "../../../model/ids.js";
import { openCheckpoints } from "../../../platform/checkpoint-file.js";

export type ReplicaInventory = {
  /** The last epoch whose records it has. */
  readonly epoch: number;
  /** The namespaces with items in the unevictable section. */
  readonly namespaces: Set<NamespaceId>;
  hasUnflushed: boolean;
};

export type Inventory = ReadonlyMap<ShardId, ReplicaInventory>;

/** Undefined if the file is unreadable, in which case it may hold anything. */
export async function readInventory(folder: string): Promise<Inventory | undefined> {
  const checkpoint = await openCheckpoints(folder);
  if (checkpoint.summary === undefined) return undefined;
  const inventory = new Map<ShardId, ReplicaInventory>();
  const engine = createCacheEngine();
  const tables: Uint8Array[] = [];
  let current: ReplicaInventory | undefined;
  const onPart = (bytes: Uint8Array): boolean => {
    const part = checkpointPart.decode(bytes);
    if (part.kind === "copy") {
      const epoch = part.lineage.at(-1)?.epoch ?? 0;
      current = { epoch, namespaces: new Set(), hasUnflushed: false };
      inventory.set(part.shard, current);
    } else if (part.kind === "tables") tables.push(part.bytes.slice());
    else if (part.kind === "items") {
      for (const { namespace } of part.items) current?.namespaces.add(namespace);
    } else if (current !== undefined && tables.length > 0) {
      // An unflushed delete has no item.
      const store = engine.open(0 as ShardId);
      store.importTables(concatBytes(tables.splice(0)));
      current.hasUnflushed = store.hasDirty();
      engine.drop(store.shard);
      while (engine.maintain());
    }
    return part.kind !== "resume";
  };
  return new Promise((resolve) => {
    checkpoint.read(onPart, (error) => resolve(error ? undefined : inventory), onePerTurn);
  });
}

function onePerTurn(step: () => boolean): void {
  if (step()) setImmediate(onePerTurn, step);
}
