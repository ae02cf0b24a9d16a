// Explains why shards without a reachable replica stay unavailable instead of starting empty
// (PROTOCOL §6.7), so that an operator can decide whether their items are worth the wait.

import type { ControlState } from "../../core/control/state/control-state.js";
import { awaitedReplicas } from "../../core/control/state/planned-stops.js";
import { holdsItems, isCurrent, isEligible } from "../../core/control/state/registry.js";
import { mayHoldDirtyItems } from "../../core/control/state/standby-rules.js";
import { unevictableNamespacesIn } from "../../core/control/state/unevictable-wait.js";
import { rangesText } from "../../model/id-ranges.js";
import type { NodeId } from "../../model/ids.js";
import type { NodeReport } from "./node-report.js";
import { irreplaceableText, listText } from "./removal-loss.js";

/**
 * Describes the waits for stopped nodes, unevictable items and checkpoints.
 * @param coldStarts the leader's report, without which the time left is unknown
 */
export function shardWaits(state: ControlState, coldStarts: NodeReport["coldStarts"]): string[] {
  return [...absenceWaits(state, coldStarts), ...tailWaits(state, coldStarts), ...loadWaits(state)];
}

/** Shards whose running replicas may be older than the checkpoint of a stopped node. */
function tailWaits({ shards, nodes }: ControlState, reported: NodeReport["coldStarts"]): string[] {
  const waits = (reported ?? []).flatMap(({ shard, inMs }) => {
    const inSync = shards[shard]?.inSync ?? [];
    const absent = inSync.filter((one) => !isEligible(nodes, one)).map(({ node }) => node);
    return absent.length > 0 && absent.length < inSync.length ? { shard, inMs, absent } : [];
  });
  if (waits.length === 0) return [];
  const subject = subjectOf(waits.map(({ shard }) => shard));
  const seconds = Math.ceil(Math.max(...waits.map(({ inMs }) => inMs)) / 1000);
  const awaited = listText(distinct(waits.flatMap(({ absent }) => absent)));
  return [
    `${subject} up to ${seconds} s more for ${awaited} to return with the last async writes: ` +
      "afterwards, or if you lower return_wait, the other replicas take over without them",
  ];
}

function loadWaits({ shards, nodes }: ControlState): string[] {
  const waits = shards.flatMap(({ id, inSync }) => {
    const live = inSync.filter((one) => isEligible(nodes, one)).map(({ node }) => node);
    return live.length > 0 && live.every((node) => nodes.get(node)?.checkpoint) ? { id, live } : [];
  });
  if (waits.length === 0) return [];
  const loading = listText(distinct(waits.flatMap(({ live }) => live)));
  return [
    `${subjectOf(waits.map(({ id }) => id))} for ${loading} to load a checkpoint: ` +
      "if /readyz there reports too little --memory, restart with more within return_wait, " +
      "or the items that do not fit are lost",
  ];
}

function subjectOf(ids: readonly number[]): string {
  return ids.length === 1 ? `shard ${ids[0]} waits` : `shards ${rangesText(ids)} wait`;
}

function absenceWaits(state: ControlState, coldStarts: NodeReport["coldStarts"]): string[] {
  const hasUnflushed = mayHoldDirtyItems(state);
  const waits = state.shards.flatMap((shard) => {
    if (shard.inSync.some((member) => isEligible(state.nodes, member))) return [];
    const nodes = shard.inSync.filter((one) => isCurrent(state.nodes, one)).map(({ node }) => node);
    const namespaces = nodes.length === 0 ? [] : unevictableNamespacesIn(state, shard);
    const hasStopped = awaitedReplicas(state.nodes, shard).length > 0;
    const isWaiting = namespaces.length > 0 || hasUnflushed || hasStopped;
    return isWaiting && nodes.length > 0 ? { id: shard.id, nodes, namespaces } : [];
  });
  if (waits.length === 0) return [];
  const ids = waits.map(({ id }) => id);
  const nodes = distinct(waits.flatMap((one) => one.nodes));
  const namespaces = distinct(waits.flatMap((one) => one.namespaces));
  const msLeft = new Map(coldStarts?.map(({ shard, inMs }) => [shard, inMs]));
  const seconds = Math.ceil(Math.max(...ids.map((id) => msLeft.get(id) ?? Number.NaN)) / 1000);
  const subject = subjectOf(ids);
  const time = Number.isNaN(seconds) ? "" : ` up to ${seconds} s more`;
  const owners = `namespace${namespaces.length === 1 ? "" : "s"} ${listText(namespaces)}`;
  const items = namespaces.length === 0 ? "items" : `unevictable items of ${owners}`;
  const removal =
    nodes.length === 1 ? `\`cachectl node remove ${nodes[0]}\`` : "`cachectl node remove` for each";
  const failover = coldStarts === undefined ? undefined : failoverCommand(state, nodes);
  const shards = ids.flatMap((id) => state.shards[id] ?? []);
  const effect = failover === undefined ? "discards all" : "can lose the";
  const hasStandbys = shards.every(
    ({ standby }) => standby && isEligible(state.nodes, standby.member),
  );
  const loss = hasStandbys
    ? "promotes a standby, which lacks the recently changed items, all locks and all queues"
    : `${effect} items there${irreplaceableText(state, shards)}`;
  const advice =
    `start ${nodes.length === 1 ? "it" : "them"} to keep the data, since ending the wait with ` +
    `${failover ?? removal} ${loss}`;
  return [`${subject}${time} for ${listText(nodes)} to return with the ${items}: ${advice}`];
}

/**
 * The remedy if the awaited nodes were lost with the whole home region. Unlike their removal, it
 * promotes the read replicas, and lets the nodes return.
 */
function failoverCommand(
  { nodes, settings: { home } }: ControlState,
  awaited: readonly NodeId[],
): string | undefined {
  if (home === "" || awaited.some((id) => nodes.get(id)?.region !== home)) return undefined;
  const live = [...nodes.values()].filter(({ state }) => state !== "GONE" && state !== "FENCED");
  const regions = distinct(live.filter(holdsItems).map(({ region }) => region));
  if (regions.length === 0 || regions.includes(home)) return undefined;
  const target = regions.length === 1 ? regions[0] : `<${regions.join("|")}>`;
  return `\`cachectl region home ${target} --lost\``;
}

function distinct<Name extends string>(names: readonly Name[]): Name[] {
  return [...new Set(names)].sort();
}
