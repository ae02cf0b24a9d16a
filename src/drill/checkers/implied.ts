// Adds operations to an exported history that may have happened unrequested, such as a shard that
// restarts empty or a write that is applied twice. External checkers then need no special rules.

import { utf8 } from "../../base/bytes.js";
import { slotOf } from "../../model/slot.js";
import type { History } from "../history/history.js";
import type { ImpliedOperation } from "../history/history-file.js";
import { coldStartsIn, type RunEvent } from "../history/run-events.js";
import { impliedBy } from "./object-models.js";

/** Changes that may have happened to the keys of linearizable namespaces. */
export function impliedIn(
  history: History,
  events: readonly RunEvent[],
  namespaces: readonly string[],
): ImpliedOperation[] {
  return namespaces.flatMap((namespace) =>
    [...history.byKey(namespace)].flatMap(([key, operations]) => {
      const first = operations[0]?.invokedAt ?? 0;
      const last = operations.reduce((most, { invokedAt }) => Math.max(most, invokedAt), 0);
      const cold = coldStartsIn(events, slotOf(utf8(key))).filter((at) => at > first && at < last);
      const implied = impliedBy(operations, cold, Number.POSITIVE_INFINITY);
      return implied.map((one) => ({ ...one, namespace, key }));
    }),
  );
}
