// Reads a shard's invalidation log for the worker that forwards it to other regions' clusters
// (PROTOCOL §20). Only replicated records are read, so a worker's position is valid at every later
// primary unless the shard has lost data.

import { linkedIn } from "../../driver/shard/link-records.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { LinkedNames } from "../../model/data-record.js";
import type { Epoch, Sequence } from "../../model/ids.js";
import { isReplaced } from "../../model/shard-map.js";
import type { DataNode } from "../data-node.js";
import type { Forget } from "../invalidation/shard-news.js";

export type LinkPosition = { readonly epoch: Epoch; readonly sequence: Sequence };

export type LinkNews = {
  /** The subscriber's new position. */
  readonly sequence: Sequence;
  readonly events: readonly Forget[];
  /** Whether invalidations were missed. The events then cover all linked namespaces. */
  readonly gap: boolean;
};

/** One read ends after about this many bytes. */
const bytesPerReadMax = 64 * 1024;
const eventOverheadBytes = 32;

/** Whether a position refers to this shard's present history. Epoch 0 refers to none. */
export function isInHistory(driver: ShardDriver, { epoch, sequence }: LinkPosition): boolean {
  // ⚑ link-first-start-is-gap
  if (epoch === 0) return false;
  // A shard that is split off may get an id that a merge freed, but has its parent's history.
  // ⚑ link-split-keeps-history
  const isInherited = driver.replica.sharedWith(epoch, sequence) !== undefined;
  if (isReplaced(epoch, driver.record) && !isInherited) return false;
  // ⚑ link-lost-history-is-gap
  return sequence <= driver.replica.last() && !driver.replica.lost(sequence);
}

/** The next invalidations after a position. */
export function linkNews(
  driver: ShardDriver,
  position: LinkPosition,
  { namespaces }: DataNode["state"],
): LinkNews {
  const { replica, store } = driver;
  if (!isInHistory(driver, position) || position.sequence < store.links.floor) {
    const sequence = replica.last();
    const linked = [...linkedIn(namespaces).values()];
    // ⚑ link-gap-is-whole
    const events = linked.map(({ name }) => ({ kind: "namespace", namespace: name, sequence }));
    return { sequence, events: events as Forget[], gap: true };
  }
  // ⚑ link-reads-acknowledged
  const end = replica.acked();
  const events: Forget[] = [];
  let bytes = 0;
  for (const { sequence, names } of store.links.after(position.sequence)) {
    if (sequence > end) break;
    for (const event of eventsOf(names, sequence)) {
      events.push(event);
      bytes += eventOverheadBytes + (event.kind === "key" ? event.key.length : 0);
    }
    if (bytes >= bytesPerReadMax) return { sequence, events, gap: false };
  }
  return { sequence: Math.max(end, position.sequence) as Sequence, events, gap: false };
}

function eventsOf({ name, soft, keys, tags }: LinkedNames, sequence: Sequence): Forget[] {
  const common = { namespace: name, sequence, soft };
  if (keys.length + tags.length === 0) return [{ kind: "namespace", ...common }];
  return [
    ...keys.map((key): Forget => ({ kind: "key", key, ...common })),
    ...tags.map((tag): Forget => ({ kind: "tag", tag, ...common })),
  ];
}
