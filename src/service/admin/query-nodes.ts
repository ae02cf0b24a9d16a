// Sends one request to several nodes in parallel and handles each response as it arrives.

import type { Instant } from "../../base/time.js";
import type { CallMethod, PeerCalls } from "../../driver/peer-calls.js";
import type { NodeId } from "../../model/ids.js";

/** If `decode` throws a DecodeError, the response counts as missing. */
export type BroadcastRequest<Reply> = {
  readonly method: CallMethod;
  readonly payload: Uint8Array;
  readonly deadline: Instant;
  readonly decode: (payload: Uint8Array) => Reply;
};

/**
 * Queries every node in `nodes`.
 * @param handlers.onResponse called with each response
 * @param handlers.done called once, by the deadline, with the nodes that did not respond
 */
export function queryNodes<Reply>(
  calls: PeerCalls,
  nodes: readonly NodeId[],
  request: BroadcastRequest<Reply>,
  handlers: {
    readonly onResponse: (from: NodeId, response: Reply) => void;
    readonly done: (silent: readonly NodeId[]) => void;
  },
): void {
  let pending = nodes.length;
  const silent: NodeId[] = [];
  if (pending === 0) handlers.done(silent);
  for (const to of nodes) {
    calls.call({ ...request, to }, (outcome) => {
      if (outcome.kind === "answered") handlers.onResponse(to, outcome.answer);
      else silent.push(to);
      pending--;
      if (pending === 0) handlers.done(silent);
    });
  }
}
