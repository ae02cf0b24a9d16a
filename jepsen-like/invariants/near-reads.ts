// Checks reads from client-side (near) caches. They must not return a value that was replaced,
// deleted or invalidated more than a second ago, or whose invalidation waited for near caches
// (invariant I23).

import { isInvalidated } from "../../src/drill/checkers/invalidations.js";
import { demand } from "../../src/drill/checkers/violation.js";
import { type History, type Operation, operationText } from "../../src/drill/history/history.js";

/** A read that a near cache served without contacting a node. */
export type NearHit = {
  readonly client: number;
  readonly namespace: string;
  readonly key: string;
  readonly value: string;
  readonly version: number;
  readonly tags: readonly string[];
  /** Simulator time in milliseconds, without clock drift. */
  readonly at: number;
};

/** Facts that the checker needs besides the history. */
export type NearFacts = {
  /** The maximum age of a response, in true milliseconds. */
  readonly stalenessMs: number;
  readonly shardOf: (key: string) => number;
};

/** Checks every near cache hit against the acknowledgements of the clients' writes. */
export function checkNearHits(
  hits: readonly NearHit[],
  history: History,
  { stalenessMs, shardOf }: NearFacts,
): void {
  const byItem = new Map<string, Operation[]>();
  const invalidations: Operation[] = [];
  const writes = new Map<string, Operation>();
  for (const operation of history.operations) {
    const { namespace, key, action, ending, insync } = operation;
    if ("value" in action) writes.set(`${namespace}/${action.value}`, operation);
    if (ending !== "ok" || action.f === "get") continue;
    if (action.f === "invalidate" || action.f === "flush") invalidations.push(operation);
    else if (insync && operation.answer?.stored !== false) {
      const itemName = `${namespace}/${key}`;
      const existing = byItem.get(itemName);
      if (existing === undefined) byItem.set(itemName, [operation]);
      else existing.push(operation);
    }
  }
  for (const answer of hits) {
    const { namespace, key, version, value, at } = answer;
    const what = `${value} (v${version}) of ${namespace}/${key}`;
    const seen = `near-${answer.client} said ${what} at ${at.toFixed(2)}`;
    const changed = byItem.get(`${namespace}/${key}`)?.find((change) => {
      return change.endedAt < at - stalenessMs && sequenceOf(change) > version;
    });
    demand(changed === undefined, "I19", () => `${seen}, after ${operationText(changed as never)}`);
    const result = { value, version, sequence: version, shard: shardOf(key), epoch: 0 };
    const write = writes.get(`${namespace}/${value}`);
    for (const invalidation of invalidations) {
      if (invalidation.namespace !== namespace) continue;
      const { action } = invalidation;
      const isEverywhere = action.f === "invalidate" && action.everywhere === true;
      if (invalidation.endedAt >= at - (isEverywhere ? 0 : stalenessMs)) continue;
      demand(
        !isInvalidated(key, result, write, invalidation),
        "I23",
        () => `${seen}, after ${operationText(invalidation)}`,
      );
    }
  }
}

function sequenceOf({ answer }: Operation): number {
  return Math.max(answer?.version ?? 0, answer?.sequence ?? 0);
}
