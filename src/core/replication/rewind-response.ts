// Sends current values to a replica that is rolling back diverged records (PROTOCOL §6.6). If a
// failover lost a write to a key, the primary's older value is stale, so it is deleted instead.

import type { DataRecord } from "../../model/data-record.js";
import type { Sequence } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { TransferredItem } from "../../model/shard-store.js";
import type { RewindFetch } from "./message.js";
import type { CatchUpContext } from "./tables-transfer.js";

export type FetchContext = CatchUpContext & {
  readonly member: Member;
  /** The last record that the replica discards: an item of a lower version may be older than it. */
  readonly abandoned: Sequence;
  /** Logs invalidations; undefined while nothing may be logged. */
  readonly invalidate: ((records: readonly DataRecord[]) => void) | undefined;
};

/**
 * Returns as many of the requested items as fit. Returns false, without responding, if nothing may
 * be logged now.
 */
export function serveFetch(fetch: RewindFetch, context: FetchContext): boolean {
  const { data, outbox, head, member, abandoned, chunkBytes, invalidate } = context;
  const answers: (TransferredItem | undefined)[] = [];
  const outdated: DataRecord[] = [];
  let bytes = 0;
  for (const { name, lost } of fetch.names) {
    if (bytes > chunkBytes) break;
    const item = data.store.copyOf(name);
    // ⚑ outdated-dies
    const isStale = lost && item !== undefined && item.version < abandoned;
    if (isStale) outdated.push({ kind: "delete", ...name });
    answers.push(isStale ? undefined : item);
    if (item !== undefined && !isStale) bytes += item.key.length + item.value.length;
  }
  if (outdated.length > 0) {
    if (invalidate === undefined) return false;
    invalidate(outdated);
    outbox.record({ kind: "lost-keys-invalidated", by: member, records: outdated });
  }
  const at = data.last;
  outbox.send(member, { kind: "rewind-answer", ...head, offset: fetch.offset, at, answers });
  return true;
}
