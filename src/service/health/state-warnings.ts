// The warnings that follow from the control state alone.

import type { Duration } from "../../base/time.js";
import type {
  ControlState,
  LossRecord,
  NamespaceRecord,
} from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { Warning } from "../../driver/node-warnings.js";
import { rangesText } from "../../model/id-ranges.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { isColdStart, mayHaveUnflushed } from "../admin/removal-loss.js";
import { namespacesText } from "./job-texts.js";

/** Nothing undoes a loss, so it is reported for a fixed time. */
const lossReportedMs: Duration = 3_600_000;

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

/** Reports shards that have restarted empty, unless they held only copies. */
export function lostData(
  state: Pick<ControlState, "losses" | "history" | "namespaces" | "shards">,
  wallMs: number,
): Warning[] {
  const total = state.losses.filter(isColdStart);
  if (total.length === 0) return [];
  const firstIndex = state.history.find(({ time }) => wallMs - time < lossReportedMs)?.index;
  const recent = total.filter(({ toEpoch }) => firstIndex !== undefined && toEpoch >= firstIndex);
  if (recent.length === 0) return [];
  const valuable = [...state.namespaces.values()].filter(
    (one) => one.config.durable || isUnevictable(one.config) || mayHaveUnflushed(one),
  );
  const [names, shards] = [new Set<string>(), new Set<number>()];
  for (const loss of recent) {
    const slots = state.shards[loss.shard]?.slots;
    for (const namespace of valuable) {
      if (!isLostIn(namespace, loss) || (slots && !hasItemsIn(namespace, slots))) continue;
      names.add(namespace.name);
      shards.add(loss.shard);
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

function isLostIn({ id, config }: NamespaceRecord, loss: LossRecord): boolean {
  // A namespace's id is about the log index of its creation, as an epoch is that of its start.
  if (id > loss.toEpoch) return false;
  if (config.durable) return loss.durable === "lost";
  return loss.standby === undefined && (loss.durable === undefined || loss.durable === "closed");
}
