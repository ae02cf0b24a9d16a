// Decides whether an old shutdown checkpoint, which will not be loaded again, must be kept for an
// operator because it has data that the cluster has lost or may yet lose. No I/O.

import type { SealedReplicas } from "../../../core/control/commands/command.js";
import type { ControlState, NamespaceRecord } from "../../../core/control/state/control-state.js";
import { isUnjournaled } from "../../../core/control/state/durable-namespaces.js";
import { isEligible } from "../../../core/control/state/registry.js";
import { overlapOf } from "../../../driver/journal/slot-ranges.js";
import { mayHaveUnflushed } from "../../../model/item-loss.js";
import { hasMember, type Member, type Shard, type SlotRange } from "../../../model/shard-map.js";
import { isColdStart } from "../../../service/admin/removal-loss.js";
import type { Inventory } from "./inventory.js";

/** Whether any namespace has data that neither an origin nor a journal can supply. */
export function dependsOnCheckpoints(state: ControlState): boolean {
  return [...state.namespaces.values()].some(
    (namespace) => mayHaveUnflushed(namespace) || isUnjournaled(namespace, state),
  );
}

/** A necessary condition for {@link hasLostData}, which spares most restarts reading the file. */
export function mayHaveLostData({ incarnation }: SealedReplicas, state: ControlState): boolean {
  return state.losses.some(({ toEpoch }) => toEpoch > incarnation);
}

export function hasLostData(
  { copies, incarnation }: SealedReplicas,
  inventory: Inventory | undefined,
  state: ControlState,
): boolean {
  const namespaces = [...state.namespaces.values()];
  const unjournaled = namespaces.filter((one) => isUnjournaled(one, state));
  const durable = namespaces.filter(({ config }) => config.durable);
  return copies.some((sealed) => {
    const replica = inventory?.get(sealed.shard);
    const has = (some: readonly NamespaceRecord[]): boolean =>
      replica === undefined || some.some(({ id }) => replica.namespaces.has(id));
    const epoch = replica?.epoch ?? incarnation;
    const shards = shardsOf(sealed, state);
    const losses = state.losses.filter(
      ({ shard, toEpoch }) => toEpoch > epoch && shards.some(({ id }) => id === shard),
    );
    if (has(durable) && losses.some((one) => one.durable === "lossy" || one.durable === "lost"))
      return true;
    // A backup took over without the last writes of the primary that wrote this file.
    const isAhead = losses.some(
      ({ from, keptThrough }) => from?.incarnation === incarnation && keptThrough < sealed.last,
    );
    const isValuable = replica?.hasUnflushed === true || has(unjournaled);
    return isValuable && (isAhead || shards.some((shard) => wasReset(shard, epoch, state)));
  });
}

/** Whether durable items of these replicas depend on a journal that may turn out damaged. */
export function awaitsRecovery({ copies }: SealedReplicas, state: ControlState): boolean {
  return copies.some((sealed) => shardsOf(sealed, state).some(({ recovery }) => recovery));
}

/** Who has the current data of all these replicas. */
export function holderOf(
  replicas: SealedReplicas,
  state: ControlState,
  self: Member,
): "self" | "primaries" | "unknown" {
  if (awaitsRecovery(replicas, state)) return "unknown";
  const others = replicas.copies
    .flatMap((sealed) => shardsOf(sealed, state))
    .filter(({ inSync }) => !hasMember(inSync, self));
  if (others.length === 0) return "self";
  const areServed = others.every(({ primary }) => primary && isEligible(state.nodes, primary));
  return areServed ? "primaries" : "unknown";
}

/** Whether the shard has started empty, or from a read replica or standby, after this epoch. */
function wasReset(shard: Shard, epoch: number, { losses }: ControlState): boolean {
  if ((shard.staleEpoch ?? 0) > epoch) return true;
  if (shard.coldEpoch <= epoch) return false;
  if (shard.coldEpoch !== shard.merge?.epoch) return true;
  // A merge overwrites both epochs and renumbers shards, so any shard's reset counts.
  return losses.some(
    (loss) => loss.toEpoch > epoch && (loss.isPromotion || loss.standby || isColdStart(loss)),
  );
}

function shardsOf(range: SlotRange, { shards }: ControlState): Shard[] {
  return shards.filter(({ slots }) => overlapOf(slots, range) !== undefined);
}
