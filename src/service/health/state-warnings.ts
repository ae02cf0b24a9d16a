// The health warnings that follow from the cluster's replicated state alone, such as that a shard
// has lost its data.

import type { Duration } from "../../base/time.js";
import type {
  ControlState,
  HistoryRow,
  NamespaceRecord,
} from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { HistoryKind } from "../../core/control/state/history.js";
import type { Warning } from "../../driver/node-warnings.js";
import { rangesText } from "../../model/id-ranges.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { mayHaveUnflushed } from "../admin/removal-loss.js";
import { namespacesText } from "./job-texts.js";

/** Nothing undoes a loss, so it is reported for a fixed time. */
const lossReportedMs: Duration = 3_600_000;
const lossKinds: ReadonlySet<string> = new Set<HistoryKind>(["cold-start", "durable-loss"]);

export function starvedNodes({ nodes }: Pick<ControlState, "nodes">): Warning[] {
  const starved = [...nodes.values()].filter((node) => node.resting && node.state === "DRAINING");
  return starved.map(({ id }) => {
    const text =
      `${id} is draining because it lost its lease twice within a minute, so other nodes serve ` +
      "its shards: check its machine for CPU starvation, swapping and network pauses; it " +
      "returns by itself after a minute without such a loss";
    return { kind: "node_starved", text };
  });
}

/** Reports shards that have restarted empty, unless they held only reloadable items. */
export function lostData(
  state: Pick<ControlState, "history" | "namespaces" | "shards">,
  wallMs: number,
): Warning[] {
  const losses = state.history.filter(
    ({ kind, time }) => lossKinds.has(kind) && wallMs - time < lossReportedMs,
  );
  if (losses.length === 0) return [];
  const valuable = [...state.namespaces.values()].filter(
    (one) => one.config.durable || isUnevictable(one.config) || mayHaveUnflushed(one),
  );
  const [names, shards] = [new Set<string>(), new Set<number>()];
  for (const loss of losses) {
    const affected = valuable.filter((namespace) => isLostIn(namespace, loss));
    for (const { id, slots } of loss.shards.flatMap((id) => state.shards[id] ?? [])) {
      for (const namespace of affected) {
        if (!hasItemsIn(namespace, slots)) continue;
        names.add(namespace.name);
        shards.add(id);
      }
    }
  }
  if (names.size === 0) return [];
  const ids = [...shards].sort((a, b) => a - b);
  const text =
    `shard${ids.length === 1 ? "" : "s"} ${rangesText(ids)} lost all replicas within the last ` +
    `hour, and with them any durable, unevictable or unflushed items of ` +
    `${namespacesText([...names].sort())}: see \`cachectl losses\`, and restore what is needed`;
  return [{ kind: "data_lost", text, subject: "shards" }];
}

function isLostIn({ id, config }: NamespaceRecord, { kind, index }: HistoryRow): boolean {
  // A namespace's id is about the log index of its creation. A durable one may yet be recovered.
  return id <= index && config.durable === (kind === "durable-loss");
}
