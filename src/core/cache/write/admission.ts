// The checks that a write must pass before evictions are planned for it. The fast and the general
// path both use them, so a new rule belongs here. Hot path: `npm run bench -- mix`.

import type { Evaluation } from "../../../model/shard-store.js";
import { marginBytesOf } from "../budget/budget.js";
import { awaitsDeferred } from "../large-groups.js";
import type { Namespace } from "../namespace.js";
import type { ShardState } from "../shard-state.js";
import { refuse } from "./request-check.js";

export type Refusal = Extract<Evaluation, { kind: "refuse" }>;

const diskFull = "the disk of this shard's journal is nearly full; free space or delete data";
const writePending = "an earlier large write is pending; retry";

/**
 * Checks that the namespace can hold an item of this footprint.
 * @param isPaged exempts the item from `max_item_bytes`, since no change writes all of it
 */
export function checkItem(
  namespace: Namespace,
  bytes: number,
  isPaged = false,
  mayExceedLimit = false,
): Refusal | undefined {
  if (!namespace.admits(bytes)) {
    const max = namespace.itemBytesMax(isPaged);
    // A full namespace may consist of a single stream.
    const hasMargin = mayExceedLimit && namespace.mayRefuse && max.limit === "max_bytes";
    if (bytes > max.bytes + (hasMargin ? marginBytesOf(max.bytes) : 0)) {
      const text = `the item's footprint of ${bytes} bytes exceeds ${max.limit}`;
      return refuse("ITEM_TOO_LARGE", `${text}, ${max.bytes} bytes`);
    }
  }
  const { maxItems } = namespace.config;
  if (maxItems === 0 || namespace.budget.itemsMax >= 1) return undefined;
  return refuse("ITEM_TOO_LARGE", `max_items=${maxItems} allows no items in this shard; raise it`);
}

/** Checks that the shard currently accepts a write that adds at most this many bytes. */
export function checkShard(
  state: ShardState,
  namespace: Namespace,
  bytes: number,
  mayExceedLimit = false,
): Refusal | undefined {
  if (state.isDiskFull && !mayExceedLimit && state.durable.includes(namespace.id)) {
    return { ...refuse("OUT_OF_MEMORY", diskFull), isDiskFull: true };
  }
  if (!awaitsDeferred(state, namespace, bytes)) return undefined;
  return { ...refuse("OVERLOADED", writePending), awaitsEviction: true };
}
