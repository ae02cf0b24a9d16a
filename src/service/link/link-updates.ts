// Reads a shard's invalidation log for the worker that forwards it to other regions' clusters
// (PROTOCOL §20). Only replicated records are read, so a worker's position is valid at every later
// primary unless the shard has lost data.

import type { NamespaceRecord } from "../../core/control/state/control-state.js";
import { linkedNamespaces } from "../../driver/shard/link-records.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { LinkInvalidation } from "../../model/data-record.js";
import type { Epoch, Sequence } from "../../model/ids.js";
import { gapTag, positionIn, type StoredPosition } from "../../model/links.js";
import { firstSequence, ordinalOf } from "../../model/sequence.js";
import { isShardIdReused } from "../../model/shard-map.js";
import type { DataNode } from "../data-node.js";
import type { InvalidationEvent } from "../invalidation/shard-updates.js";

export type LinkPosition = { readonly epoch: Epoch; readonly sequence: Sequence };

type LinkSource = Pick<DataNode, "state" | "cdcTargets">;

/** One stream of a link worker. */
export type LinkReader = {
  readonly name: string;
  /** The cluster that its positions refer to. Workers of release 0.4 leave it empty. */
  readonly clusterId: string;
  /** Whether it knows of no earlier cluster whose invalidations the target may lack. */
  readonly isFromStart: boolean;
};

export type LinkUpdate = {
  /** The subscriber's new position. */
  readonly sequence: Sequence;
  readonly events: readonly InvalidationEvent[];
  /** Whether invalidations were missed. The events then cover the namespaces concerned. */
  readonly gap: boolean;
};

/** One read ends after about this many bytes. */
const bytesPerReadMax = 64 * 1024;
const eventOverheadBytes = 32;

/** Whether a position refers to this shard's current history. Epoch 0 refers to none. */
export function isInHistory(driver: ShardDriver, { epoch, sequence }: LinkPosition): boolean {
  if (epoch === 0) return false;
  // A shard that is split off may get an id that a merge freed, but has its parent's history.
  // ⚑ link-split-keeps-history
  const isInherited = driver.replica.lastCommonWith(epoch, sequence) !== undefined;
  if (isShardIdReused(epoch, driver.record) && !isInherited) return false;
  // ⚑ link-lost-history-is-gap
  return sequence <= driver.replica.last() && !driver.replica.isLost(sequence);
}

/**
 * The next undelivered invalidations after a position; undefined while a new primary does not know
 * yet what is acknowledged.
 */
export function linkUpdate(
  driver: ShardDriver,
  reader: LinkReader,
  position: LinkPosition,
  node: LinkSource,
): LinkUpdate | undefined {
  const { state } = node;
  const { replica } = driver;
  const { links } = driver.store;
  // ⚑ link-reads-acknowledged
  const end = replica.acked();
  if (ordinalOf(end) < ordinalOf(replica.last())) return undefined;
  const readThrough = (isInHistory(driver, position) ? position.sequence : 0) as Sequence;
  // ⚑ link-resumes-stored
  const stored = links.positions?.find(({ link }) => link === reader.name);
  const isMissed = ({ name }: { readonly name: string }): boolean => {
    const lost =
      readThrough === 0 ? lostThrough(driver, reader, position, state.namespaces.get(name)) : 0;
    return Math.max(lost, links.floorOf(name)) > Math.max(readThrough, positionIn(stored, name));
  };
  const mayHaveMissed = readThrough === 0 || readThrough < links.floor;
  // ⚑ link-gap-is-whole
  const missed = mayHaveMissed
    ? [...linkedNamespaces(state.namespaces).values()].filter(isMissed)
    : [];
  const gap = missed.length > 0;
  const events = missed.map(
    ({ name }): InvalidationEvent => ({ kind: "namespace", namespace: name, sequence: end, gap }),
  );
  let bytes = 0;
  for (const { sequence, names } of links.after(
    Math.max(readThrough, lowestSequence(stored)) as Sequence,
  )) {
    if (sequence > end) break;
    if (sequence <= positionIn(stored, names.name)) continue;
    if (names.cause === "local") continue;
    if (names.cause === "cdc" && !node.cdcTargets.isNeededBy(reader.name, names.name)) continue;
    for (const event of eventsOf(names, sequence)) {
      events.push(event);
      bytes += eventOverheadBytes + (event.kind === "key" ? event.key.length : 0);
    }
    if (bytes >= bytesPerReadMax) return { sequence, events, gap };
  }
  return { sequence: Math.max(end, readThrough, links.floor) as Sequence, events, gap };
}

function lowestSequence(stored: StoredPosition | undefined): number {
  return Math.min(stored?.sequence ?? 0, ...(stored?.held ?? []).map(({ sequence }) => sequence));
}

/**
 * For a reader without a valid position: the lowest stored position proving that another worker has
 * already handled the shard's data loss; 0 if the namespace lost nothing.
 */
function lostThrough(
  { replica, record }: ShardDriver,
  { isFromStart }: LinkReader,
  position: LinkPosition,
  namespace: NamespaceRecord | undefined,
): number {
  if (position.epoch !== 0) return position.sequence + 1;
  const wasLinked = (namespace?.linkedAt ?? 0) <= (record?.coldEpoch ?? 0);
  // ⚑ link-log-proves-completeness
  const isComplete = isFromStart && !(wasLinked && replica.isLost(firstSequence(1)));
  return isComplete ? 0 : 1;
}

function eventsOf(names: LinkInvalidation, sequence: Sequence): InvalidationEvent[] {
  const { name, soft, keys, tags, cause } = names;
  const common = { namespace: name, sequence, soft, cause };
  // ⚑ link-outage-is-gap
  if (tags[0] === gapTag) return [{ kind: "namespace", gap: true, ...common }];
  if (keys.length + tags.length === 0) return [{ kind: "namespace", ...common }];
  return [
    ...keys.map((key): InvalidationEvent => ({ kind: "key", key, ...common })),
    ...tags.map((tag): InvalidationEvent => ({ kind: "tag", tag, ...common })),
  ];
}
