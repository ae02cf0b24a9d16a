// Chooses the keys of a drill, so that every shard has keys of every use.

import { utf8 } from "../base/bytes.js";
import { slotOf } from "../model/slot.js";
import type { ClusterMap } from "../sdk/map/shard-view.js";
import { type KeyUse, keyUses } from "./history/drill-facts.js";

/** With fewer keys, most requests would find their key busy. */
const changedKeysMin = 32;
/** Enough to show a loss of one percent. */
const unchangedKeysMin = 256;

export function drillKeys({ shards, slotTable }: Pick<ClusterMap, "shards" | "slotTable">) {
  return keyUses.flatMap((use: KeyUse): string[] => {
    const least = use === "unchanged" ? unchangedKeysMin : changedKeysMin;
    const perShard = Math.ceil(least / shards.length);
    const counts = new Array<number>(shards.length).fill(0);
    const keys: string[] = [];
    for (let number = 0; keys.length < perShard * shards.length; number++) {
      const key = `${use}:${number}`;
      const shard = slotTable[slotOf(utf8(key))] ?? 0;
      const count = counts[shard] ?? perShard;
      if (count === perShard) continue;
      counts[shard] = count + 1;
      keys.push(key);
    }
    return keys;
  });
}
