// Checks stampede protection (PROTOCOL §C4): only one caller at a time may load a key, and a value
// loaded before an invalidation is never read after it, whichever of the two reached the primary
// last.

import { isEmpty, type LoadHistory, type LoadRead } from "../history/load-history.js";
import { demand } from "./violation.js";

export function checkLoads(history: LoadHistory): void {
  checkFreshness(history);
  checkSingleLoads(history);
}

/** I23: a read after an acknowledged invalidation returns nothing from before it. */
function checkFreshness({ reads, changes }: LoadHistory): void {
  for (const read of reads) {
    if (read.row === undefined && read.status !== "NEGATIVE") continue;
    let oldest = 1;
    let newest = 1;
    for (const { rows, changedAt, invalidatedAt } of changes) {
      const row = rows.get(read.key);
      if (row === undefined) continue;
      if (invalidatedAt < read.invokedAt) oldest = Math.max(oldest, row);
      if (changedAt <= read.endedAt) newest = Math.max(newest, row);
    }
    demand(isInRange(read, oldest, newest), "I23", () => {
      return `stale read: ${textOf(read)}, where rows ${oldest} to ${newest} may be seen`;
    });
  }
}

function isInRange({ row }: LoadRead, oldest: number, newest: number): boolean {
  if (row !== undefined) return row >= oldest && row <= newest;
  for (let empty = oldest; empty <= newest; empty++) if (isEmpty(empty)) return true;
  return false;
}

/** A load lease is revoked once another caller gets the next lease on the key. */
function checkSingleLoads({ reads, fills }: LoadHistory): void {
  const leases = reads.filter(({ lease }) => lease !== undefined);
  for (const fill of fills) {
    if (fill.status !== "STORED") continue;
    const next = leases.find(
      ({ key, lease = 0, endedAt }) =>
        key === fill.key && lease > fill.lease && endedAt < fill.invokedAt,
    );
    demand(next === undefined, "load", () => {
      const late = `the fill of ${fill.key} by lease ${fill.lease} was stored`;
      return `${late} after ${next === undefined ? "" : textOf(next)}`;
    });
  }
}

function textOf({ client, key, invokedAt, endedAt, status, row, lease }: LoadRead): string {
  const rowText = row === undefined ? "" : ` row ${row}`;
  const leaseText = lease === undefined ? "" : ` lease ${lease}`;
  const times = `${invokedAt.toFixed(2)}–${endedAt.toFixed(2)}`;
  return `c${client} ${times} ${key} got ${status}${rowText}${leaseText}`;
}
