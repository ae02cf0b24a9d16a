// Checks that items expire on time: expired data is never returned, and acknowledged `insync`
// writes stay until their TTL ends. TTLs run on the shard's clock, so some drift from true time is
// allowed.

import { type Operation, operationText } from "../history/history.js";
import { demand } from "./violation.js";

/** Clocks differ by at most this factor, in either direction. */
const drift = 1.03;
/** How long replication messages and outages may delay shard time. */
const slackMs = 2500;
/** Tolerance for reading and rounding. */
const graceMs = 10;

type Write = { readonly operation: Operation; readonly ttlMs: number };

/**
 * Checks the operations on one key that is only set (with TTLs) and read.
 * @param coldStarts when its shard started empty
 * @param clockSlackMs how long nodes paused: shard time may be behind by as much
 * @param shiftedMs how far it may have jumped, in either direction
 */
export function checkExpiry(
  operations: readonly Operation[],
  coldStarts: readonly number[],
  clockSlackMs: number,
  shiftedMs = 0,
): void {
  const writes: Write[] = [];
  for (const operation of operations) {
    const { action } = operation;
    if (action.f !== "set" || action.ttlMs === undefined) continue;
    writes.push({ operation, ttlMs: action.ttlMs });
  }
  const byValue = new Map(writes.map((write) => [textOf(write), write]));
  for (const read of operations) {
    if (read.action.f !== "get" || read.ending !== "ok" || !read.linearizable) continue;
    const value = read.answer?.value;
    if (value === undefined) checkMiss(read, writes, coldStarts, shiftedMs);
    else checkHit(read, byValue.get(value), clockSlackMs + shiftedMs);
  }
}

function textOf({ operation }: Write): string {
  return "value" in operation.action ? operation.action.value : "";
}

function checkHit(read: Operation, write: Write | undefined, clockSlackMs: number): void {
  if (write === undefined || write.operation.ending !== "ok") return;
  const expiresAt = write.operation.endedAt + write.ttlMs * drift + slackMs + clockSlackMs;
  demand(read.invokedAt <= expiresAt, "expiry", () => {
    return `${operationText(read)} shows an item that is dead since ${expiresAt.toFixed(0)}`;
  });
}

/** A miss is wrong if every write that could be the last one is definitely still alive. */
function checkMiss(
  read: Operation,
  writes: readonly Write[],
  coldStarts: readonly number[],
  shiftedMs: number,
): void {
  const lastAcked = writes.findLast(
    ({ operation }) => operation.ending === "ok" && operation.endedAt < read.invokedAt,
  );
  if (lastAcked === undefined) return;
  const since = lastAcked.operation.invokedAt;
  if (coldStarts.some((at) => at >= since && at <= read.endedAt)) return;
  const candidates = writes.filter(
    ({ operation }) => operation.endedAt >= since && operation.invokedAt <= read.endedAt,
  );
  const allAlive = candidates.every(
    ({ operation, ttlMs }) =>
      read.endedAt + shiftedMs < operation.invokedAt + ttlMs / drift - graceMs,
  );
  demand(!allAlive, "expiry", () => {
    return `${operationText(read)} misses what lives: ${operationText(lastAcked.operation)}`;
  });
}
