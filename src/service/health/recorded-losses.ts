// Interprets the cluster's loss records. The `data_lost` warning, the metric behind
// `HoldfastWritesLost` and the lists of losses all derive from them here, so a new way to lose data
// becomes visible by adding a record.

import type { Duration } from "../../base/time.js";
import type {
  ControlState,
  LossRecord,
  NamespaceRecord,
} from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { Warning } from "../../driver/node-warnings.js";
import { rangesText } from "../../model/id-ranges.js";
import { mayHaveUnflushed } from "../../model/item-loss.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { isColdStart } from "../admin/removal-loss.js";
import { namespacesText } from "./job-texts.js";

type Losses = Pick<ControlState, "losses" | "history">;

/** Nothing undoes a loss, so it is reported for a fixed time. */
const reportedMs: Duration = 3_600_000;

/** What happened to the shards, followed in a warning by the names of the namespaces. */
const causeTexts = {
  emptied:
    "lost all replicas within the last hour, and with them any durable, unevictable or " +
    "unflushed items of",
  outdated: "reopened within the last hour with older data, which may lack writes and deletes of",
  standby:
    "failed over to a standby within the last hour, which dropped recent changes and any locks " +
    "and queues of",
  stale: "discarded items within the last hour, after an outage or a promotion, in",
  deleted: "lost an old checkpoint to a full disk within the last hour, with items of",
  unreplicated: "lost unreplicated writes within the last hour, which may include some of",
} as const;
type Cause = keyof typeof causeTexts;

/** The loss records with their times. Below cluster version 11, only the history has those. */
export function timedLosses({ losses, history }: Losses): readonly LossRecord[] {
  if (losses.every(({ time }) => time !== undefined)) return losses;
  const times = new Map<number, number>(history.map(({ index, time }) => [index, time]));
  return losses.map((loss) => ({ ...loss, time: loss.time ?? times.get(loss.toEpoch) }));
}

/** The Unix time in milliseconds of the latest loss in any namespace; 0 if none is recorded. */
export function lastLossTime(state: Losses): number {
  return Math.max(0, ...timedLosses(state).filter(isKnownLoss).map(knownSince));
}

/** Reports the losses of the last hour, unless they concern only reloadable items. */
export function lostData(
  state: Losses & Pick<ControlState, "namespaces" | "shards">,
  wallMs: number,
): Warning[] {
  const recent = timedLosses(state).filter(
    (loss) => isKnownLoss(loss) && wallMs - knownSince(loss) < reportedMs,
  );
  if (recent.length === 0) return [];
  const backlogs = new Set(recent.flatMap((loss) => loss.backlogs ?? []));
  const valuable = [...state.namespaces.values()].filter(
    (one) => isUnevictable(one.config) || mayHaveUnflushed(one) || backlogs.has(one.name),
  );
  const found = new Map<Cause, { names: Set<string>; shards: Set<number> }>();
  for (const loss of recent) {
    // A merge may have freed the shard's id.
    const slots = state.shards[loss.shard]?.slots;
    for (const namespace of valuable) {
      const cause = causeIn(namespace, loss);
      if (cause === undefined || (slots && !hasItemsIn(namespace, slots))) continue;
      const { names = new Set<string>(), shards = new Set<number>() } = found.get(cause) ?? {};
      found.set(cause, { names: names.add(namespace.name), shards: shards.add(loss.shard) });
    }
  }
  return Array.from(found, ([cause, { names, shards }]) => {
    const ids = [...shards].sort((a, b) => a - b);
    const text =
      `shard${ids.length === 1 ? "" : "s"} ${rangesText(ids)} ${causeTexts[cause]} ` +
      `${namespacesText([...names].sort())}: see \`cachectl losses\`, and restore what is needed`;
    return { kind: "data_lost", text, subject: cause };
  });
}

/** Every record is one, except a failover to an in-sync replica with no lost writes counted. */
function isKnownLoss(loss: LossRecord): boolean {
  const { lostCount, standby, durable } = loss;
  if (isColdStart(loss) || standby !== undefined || durable !== undefined) return true;
  return loss.deletedOn !== undefined || (lostCount !== "unknown" && lostCount > 0);
}

function knownSince({ time = 0, countedAt = time }: LossRecord): number {
  return countedAt;
}

function causeIn({ id, name, config }: NamespaceRecord, loss: LossRecord): Cause | undefined {
  const { staleIn, durable } = loss;
  if (staleIn?.includes(name) === false) return undefined;
  if (staleIn !== undefined) return loss.deletedOn === undefined ? "stale" : "deleted";
  // A namespace's id is about the log index of its creation.
  if (id > loss.toEpoch) return undefined;
  if (durable === "lost") return config.durable ? "emptied" : undefined;
  if (durable !== undefined && config.durable) {
    if (durable !== "lossy") return undefined;
    return config.onLoss === "empty" ? "emptied" : "outdated";
  }
  if (loss.standby !== undefined) return "standby";
  if (isColdStart(loss)) return "emptied";
  return config.writeConcern === "insync" ? undefined : "unreplicated";
}
