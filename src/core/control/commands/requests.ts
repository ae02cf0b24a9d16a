// Exactly-once admin requests (PROTOCOL §2): a bounded table keeps results by request id. A request
// whose result may have been evicted is rejected, not applied again.

import { limits } from "../../../model/limits.js";
import type { ControlState } from "../state/control-state.js";
import { type RequestRow, RequestTable } from "../state/request-table.js";
import type { CommandResult, LoggedCommand } from "./command.js";

/** Returns the response to a duplicate or invalid request, or undefined if it should be applied. */
export function respondWithoutApplying(
  state: ControlState,
  index: number,
  logged: LoggedCommand,
): CommandResult | undefined {
  const { requestId, basisIndex } = logged;
  if (requestId === undefined) return undefined;
  // ⚑ request-once
  const stored = state.requests.get(requestId);
  if (stored !== undefined) return stored.result;
  if (requestId === "" || basisIndex >= index) {
    const message = "a request needs an id and a basisIndex below its own index";
    return { ok: false, index, code: "INVALID_ARGUMENT", message };
  }
  if (basisIndex < state.requestFloor) {
    const indexes = `log index ${basisIndex}, oldest retained ${state.requestFloor}`;
    const message = `the request is too old to retry safely (${indexes})`;
    return { ok: false, index, code: "REQUEST_EXPIRED", message };
  }
  return undefined;
}

/**
 * Stores a result. When the table is full, the oldest row is evicted and the floor rises to that
 * row's index. The evicted request's basis is below that index and stays the same on a retry, so
 * the retry is refused.
 */
export function withRequestResult(
  state: ControlState,
  requestId: string,
  row: RequestRow,
): ControlState {
  let requests = RequestTable.of(state.requests).with(requestId, row);
  let { requestFloor } = state;
  while (requests.size > limits.adminRequestsMax) {
    const { first, rest } = requests.withoutFirst();
    requests = rest;
    // Rows from before a recovery are below the floor that it set.
    // ⚑ request-floor-stays
    requestFloor = Math.max(requestFloor, first[1].index);
  }
  return { ...state, requests, requestFloor };
}
