// Describes a shard's primary and backups in one sentence for the console.

import type { ShardView } from "../api/console/view.js";
import { plural } from "./format.js";

/** Describes a shard, as a phrase that follows its name. @param silent unresponsive nodes */
export function shardText(
  { primary, copies, joining, serves }: ShardView,
  silent: ReadonlySet<string>,
): string {
  const responsive = (nodes: readonly string[]) => nodes.filter((node) => !silent.has(node));
  const [backups, syncing] = [responsive(copies), responsive(joining)];
  const unresponsive = [...copies, ...joining].filter((node) => silent.has(node));
  const served = serves ? `is served by ${primary}` : `is waiting for its primary ${primary}`;
  const parts = [primary === null ? "has no primary" : served];
  if (backups.length > 0) {
    parts.push(`, with ${plural(backups.length, "backup")} on ${backups.join(", ")}`);
  }
  if (syncing.length > 0) parts.push(`; ${syncing.join(", ")} ${areOrIs(syncing)} catching up`);
  if (unresponsive.length > 0) {
    parts.push(`; ${unresponsive.join(", ")} ${areOrIs(unresponsive)} unreachable`);
  }
  return parts.join("");
}

function areOrIs({ length }: readonly string[]): string {
  return length === 1 ? "is" : "are";
}
