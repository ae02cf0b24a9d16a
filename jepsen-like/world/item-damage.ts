// Makes one replica differ from the others without a record, as a replication bug would.

import { utf8 } from "../../src/base/bytes.js";
import type { ShardStore } from "../../src/model/shard-store.js";

export const damageKinds = ["missing", "extra", "altered"] as const;
export type DamageKind = (typeof damageKinds)[number];

/**
 * An altered item keeps its version and length. An extra one is a copy in the same slot.
 * @returns false if the store lacks the item
 */
export function damageItem(
  store: ShardStore,
  kind: DamageKind,
  name: string,
  key: string,
): boolean {
  const namespace = store.resolve(name)?.id;
  const item = namespace === undefined ? undefined : store.copyOf({ namespace, key: utf8(key) });
  if (item === undefined) return false;
  if (kind === "missing") store.remove(item);
  else if (kind === "extra") store.install({ ...item, key: utf8(`{${key}}extra`) });
  else store.install({ ...item, value: item.value.map((byte) => byte ^ 1) });
  return true;
}
