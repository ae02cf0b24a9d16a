// Sends one request to several nodes in parallel and handles each response as it arrives.

import type { Instant } from "../../base/time.js";
import type { CallMethod, PeerCalls } from "../../driver/peer-calls.js";
import type { NodeId } from "../../model/ids.js";

/** If `decode` throws a DecodeError, the answer counts as missing. */
export type QuestionToAll<Answer> = {
  readonly method: CallMethod;
  readonly payload: Uint8Array;
  readonly deadline: Instant;
  readonly decode: (payload: Uint8Array) => Answer;
};

/**
 * Asks every node of `nodes`.
 * @param take called with each answer
 * @param done called once, at the deadline at the latest, with the nodes that did not answer
 */
export function askNodes<Answer>(
  calls: PeerCalls,
  nodes: readonly NodeId[],
  question: QuestionToAll<Answer>,
  hear: {
    readonly take: (from: NodeId, answer: Answer) => void;
    readonly done: (silent: readonly NodeId[]) => void;
  },
): void {
  let open = nodes.length;
  const silent: NodeId[] = [];
  if (open === 0) hear.done(silent);
  for (const to of nodes) {
    calls.call({ ...question, to }, (outcome) => {
      if (outcome.kind === "answered") hear.take(to, outcome.answer);
      else silent.push(to);
      open--;
      if (open === 0) hear.done(silent);
    });
  }
}
