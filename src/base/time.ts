// Time as plain values: instants of a node's own monotonic clock, and durations in milliseconds.

import type { Brand } from "./brand.js";

/** A point of one node's monotonic clock, in milliseconds (may be fractional). */
export type Instant = Brand<number, "Instant">;

/** A length of time in milliseconds. */
export type Duration = number;

/** An instant before every other. */
export const distantPast = Number.NEGATIVE_INFINITY as Instant;

/** An instant after every other. */
export const distantFuture = Number.POSITIVE_INFINITY as Instant;

export function instant(milliseconds: number): Instant {
  return milliseconds as Instant;
}

export function after(start: Instant, duration: Duration): Instant {
  return (start + duration) as Instant;
}

export function later(a: Instant, b: Instant): Instant {
  return a > b ? a : b;
}

export function earlier(a: Instant, b: Instant): Instant {
  return a < b ? a : b;
}

/**
 * Whether two instants are in the same interval of a node's clock. This aligns periodic tasks
 * without coordination.
 */
export function isSameInterval(a: Instant, b: Instant, interval: Duration): boolean {
  return Math.floor(a / interval) === Math.floor(b / interval);
}
