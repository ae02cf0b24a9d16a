// The sequential models for the linearizability checker: a register and a counter, each under one
// key. Also converts a key's operations to the checker's input.

import type { Action, Operation, Result } from "../history/history.js";
import type { Model, Timed } from "./linearizability.js";

/** The relevant fields of an operation, or of an event caused by a fault. */
export type KeyEvent = Pick<Operation, "action" | "answer" | "ending">;

/** The value as text; empty if absent. Written values are unique and never empty. */
type RegisterState = string;

const absent = "";

/**
 * A register: get, set, add, cas, delete. An operation of unknown outcome took effect if it is
 * used.
 */
export const registerModel: Model<RegisterState, KeyEvent> = {
  initial: absent,
  text: (state) => state,
  isRead,
  isBlind,
  name: ({ action }) => JSON.stringify(action),
  step(state, event) {
    const { action, answer, ending } = event;
    switch (action.f) {
      case "get":
        return ending !== "ok" || (answer?.value ?? absent) === state ? state : undefined;
      case "set":
        return action.value;
      case "add":
        return conditional(event, { holds: state === absent, state, value: action.value });
      case "cas":
        if (sawOtherVersion(action, answer)) return state;
        return conditional(event, { holds: state === action.from, state, value: action.value });
      case "delete":
      case "invalidate":
        return absent;
      case "increment":
      case "flush":
        return undefined;
    }
  },
};

/** A counter: increment and get; absent counts from 0. */
export const counterModel: Model<RegisterState, KeyEvent> = {
  initial: absent,
  text: (state) => state,
  isRead,
  isBlind,
  name: ({ action }) => JSON.stringify(action),
  step(state, { action, answer, ending }) {
    switch (action.f) {
      case "get":
        return ending !== "ok" || (answer?.value ?? absent) === state ? state : undefined;
      case "increment": {
        const sum = String(Number(state === absent ? 0 : state) + action.delta);
        return ending !== "ok" || answer?.value === sum ? sum : undefined;
      }
      case "delete":
        return absent;
      default:
        return undefined;
    }
  },
};

function isRead({ action, answer }: KeyEvent): boolean {
  return action.f === "get" || answer?.stored === false;
}

function isBlind({ action: { f } }: KeyEvent): boolean {
  return f === "set" || f === "delete";
}

/** Whether the CAS may have found its expected value under a different version. */
function sawOtherVersion(
  { fromVersion }: Extract<Action, { f: "cas" }>,
  answer: Result | undefined,
): boolean {
  if (fromVersion === undefined || answer?.stored !== false) return false;
  return Number.isFinite(answer.version) && answer.version !== fromVersion;
}

function conditional(
  { answer, ending }: KeyEvent,
  at: { readonly holds: boolean; readonly state: RegisterState; readonly value: string },
): RegisterState | undefined {
  const { holds, state, value } = at;
  if (ending !== "ok") return holds ? value : undefined;
  if (answer?.stored === true) return holds ? value : undefined;
  return holds ? undefined : state;
}

/** After this time an operation may have been sent twice without the client's knowledge. */
const repeatedAfterMs = 550;
const repeatsMax = 2;

/** A client abandons an operation after this time; its last attempt may last as long. */
const operationMsMax = 4000;

/**
 * When the last attempt of an operation may still arrive. The response does not end other attempts,
 * only their deadline does, and that stops while they wait at a process that is paused.
 */
export function lastAttemptAt({ invokedAt, endedAt, attempts }: Operation, pausedMs: number) {
  return attempts > 1 ? invokedAt + operationMsMax + pausedMs : endedAt;
}

/** An effect on a key that no client's response shows; possible at any time from `since` on. */
export type Implied = { readonly action: Action; readonly since: number };

/**
 * Effects that the operations on a key and cold starts of its shard leave possible. A delete may
 * take effect again; see {@link mayRepeat}. After a cold start, a later attempt may repeat what an
 * earlier one did.
 *
 * @param coldStarts when the key's shard started empty
 * @param pausedMs how long an attempt may have waited at a process that paused
 */
export function impliedBy(
  operations: readonly Operation[],
  coldStarts: readonly number[] = [],
  pausedMs = 0,
): Implied[] {
  const implied: Implied[] = coldStarts.map((since) => ({ action: { f: "delete" }, since }));
  for (const operation of operations) {
    const { action, ending, invokedAt: since, attempts } = operation;
    if (ending === "fail" || action.f === "get") continue;
    const until = lastAttemptAt(operation, pausedMs);
    const undone = coldStarts.some((at) => at > since && at < until);
    if (undone && attempts > 1) implied.push({ action, since });
    // This includes one of unknown outcome: all of its attempts may have arrived.
    for (let repeat = 0; repeat < repeatsOf(operation); repeat++) implied.push({ action, since });
  }
  return implied;
}

/**
 * Prepares a key's operations for the search, with their {@link impliedBy} events. Reads without a
 * response are left out.
 */
export function timedEvents(
  operations: readonly Operation[],
  coldStarts: readonly number[] = [],
  pausedMs = 0,
): Timed<KeyEvent>[] {
  const events: Timed<KeyEvent>[] = [];
  for (const operation of operations) {
    const { action, ending, invokedAt, endedAt } = operation;
    if (ending === "fail" || (ending === "info" && action.f === "get")) continue;
    events.push({ operation, invokedAt, endedAt });
  }
  for (const { action, since: invokedAt } of impliedBy(operations, coldStarts, pausedMs)) {
    const operation: KeyEvent = { action, answer: undefined, ending: "info" };
    events.push({ operation, invokedAt, endedAt: Number.POSITIVE_INFINITY });
  }
  return events;
}

/**
 * Whether a delete may take effect again after its response: it may have been sent twice, and is
 * exempt from at-most-once because it only removes a copy (PROTOCOL §5).
 */
export function mayRepeat(operation: Operation): boolean {
  const { action, deduplicated, attempts, invokedAt, endedAt } = operation;
  if (action.f !== "delete" || deduplicated) return false;
  return attempts > 1 || endedAt - invokedAt > repeatedAfterMs;
}

/** How often a delete may take effect again. The limit keeps the search for a legal order small. */
function repeatsOf(operation: Operation): number {
  return mayRepeat(operation) ? Math.min(Math.max(operation.attempts - 1, 1), repeatsMax) : 0;
}
