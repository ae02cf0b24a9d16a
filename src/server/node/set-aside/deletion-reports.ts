// Records in the cluster that a checkpoint with irreplaceable data was deleted for space. That
// happens during a start or a stop, often without a quorum, so a marker file waits in its folder.

import { readFileSync, writeFileSync } from "node:fs";
import { after, type Duration } from "../../../base/time.js";
import type { Command } from "../../../core/control/commands/command.js";
import type { ControlState } from "../../../core/control/state/control-state.js";
import type { NodeDriver } from "../../../driver/node.js";
import type { NamespaceId, ShardId } from "../../../model/ids.js";
import { mayHaveUnflushed } from "../../../model/item-loss.js";
import { isUnevictable } from "../../../model/namespace-config.js";
import type { Inventory } from "./inventory.js";

/** The shards that had irreplaceable data, each with the namespaces of its items. */
type Contents = readonly (readonly [ShardId, readonly NamespaceId[]])[];

const recordVersion = 11;
const submitMs: Duration = 5000;

export function writeMarker(path: string, inventory: Inventory | undefined): void {
  const contents: Contents = [...(inventory ?? [])]
    .filter(([, { namespaces, hasUnflushed }]) => namespaces.size > 0 || hasUnflushed)
    .map(([shard, { namespaces }]) => [shard, [...namespaces]]);
  writeFileSync(path, JSON.stringify(contents));
}

/** Returns false if the loss could not be recorded yet. */
export async function reportDeletion(marker: string, node: NodeDriver): Promise<boolean> {
  const { state, self, options } = node;
  if (state.clusterVersion < recordVersion || node.leader === undefined) return false;
  const { clock, identity } = options.ports;
  for (const report of reportsOf(readMarker(marker), state)) {
    const command: Command = { kind: "report-stale", items: 0, deletedOn: self, ...report };
    const submission = { requestId: identity.unique(), deadline: after(clock.now(), submitMs) };
    const isRecorded = await new Promise<boolean>((resolve) => {
      node.submit(command, submission, ({ ok }) => resolve(ok));
    });
    if (!isRecorded) return false;
  }
  return true;
}

function readMarker(path: string): Contents {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as Contents;
  } catch {
    // A crash has interrupted the deletion.
    return [];
  }
}

function reportsOf(contents: Contents, { namespaces, shards }: ControlState) {
  const valuable = [...namespaces.values()].filter(
    (one) => isUnevictable(one.config) || mayHaveUnflushed(one),
  );
  // A file that was unreadable may have held anything.
  const known: Contents = contents.length > 0 ? contents : shards.map(({ id }) => [id, []]);
  return known.flatMap(([shard, ids]) => {
    const named = valuable.filter(({ id }) => ids.length === 0 || ids.includes(id));
    const epoch = (shards[shard] ?? shards[0])?.epoch;
    if (named.length === 0 || epoch === undefined) return [];
    return { shard, epoch, namespaces: named.map(({ name }) => name) };
  });
}
