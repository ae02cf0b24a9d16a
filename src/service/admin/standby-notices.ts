// Explains for `status` which namespaces prevent standbys, and which splits wait for one to end
// (PROTOCOL §6.10). Neither is a fault, so neither is part of the cluster's health.

import type { ControlState } from "../../core/control/state/control-state.js";
import { durableNamespaces } from "../../core/control/state/durable-namespaces.js";
import { splitsByShard } from "../../core/control/state/operation.js";
import { mayBeDirty, usesStandbys } from "../../core/control/state/standby-rules.js";
import { rangesText } from "../../model/id-ranges.js";
import { listText } from "./removal-loss.js";

export function standbyNotices(state: ControlState): string[] {
  return [...splitWaits(state), ...preventedStandbys(state)];
}

function splitWaits({ inProgress, shards }: ControlState): string[] {
  const ids = [...splitsByShard(inProgress).keys()]
    .filter((id) => shards[id]?.standby !== undefined && shards[id].pendingOp === undefined)
    .sort((a, b) => a - b);
  if (ids.length === 0) return [];
  return [`splitting ${shardsText(ids)} waits until a backup has caught up`];
}

function preventedStandbys(state: ControlState): string[] {
  const members = [...state.nodes.values()].filter((node) => node.state !== "GONE");
  // A smaller cluster has no node that could keep the notes.
  if (!usesStandbys(state) || members.length < 3) return [];
  const dirty = [...state.namespaces.values()].filter(mayBeDirty);
  const journaled = state.shards.flatMap(({ id, recoverySet }) => (recoverySet ? id : []));
  const notices: string[] = [];
  if (dirty.length > 0) {
    notices.push(`none for any shard, because of write-behind in ${namespacesText(dirty)}`);
  }
  if (journaled.length > 0) {
    const cause = `durable ${namespacesText(durableNamespaces(state))}`;
    notices.push(`none for ${shardsText(journaled)}, because of ${cause}`);
  }
  return notices;
}

function shardsText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "shard" : "shards"} ${rangesText(ids)}`;
}

function namespacesText(namespaces: readonly { readonly name: string }[]): string {
  const names = listText(namespaces.map(({ name }) => name));
  return `${namespaces.length === 1 ? "namespace" : "namespaces"} ${names}`;
}
