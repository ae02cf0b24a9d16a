// Transfers part of one namespace's memory budget to another atomically, so that the total is
// constant and no third namespace can claim it in between.

import { isUnevictable, type NamespaceConfig } from "../../../model/namespace-config.js";
import { formatSize } from "../../../model/quantity.js";
import type { NamespaceRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { automaticBytesMin, budgetRefusal } from "./budget.js";
import type { CommandResult, MoveMemory } from "./command.js";
import { hasDetailedHistory } from "./history-details.js";
import { done, refused } from "./outcome.js";

/** The minimum `max_bytes` of any namespace. */
const bytesMin = 1024;

export function applyMoveMemory(draft: Draft, command: MoveMemory): CommandResult {
  const { bytes, expectVersions, reason } = command;
  const [from, to] = [draft.namespaces.get(command.from), draft.namespaces.get(command.to)];
  if (from === undefined || to === undefined) {
    const name = from === undefined ? command.from : command.to;
    return refused(draft, "UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`);
  }
  if ([from, to].some(({ version }, at) => version !== (expectVersions[at] ?? version))) {
    return refused(
      draft,
      "CONFLICT",
      `namespace ${from.name} or ${to.name} changed concurrently; retry`,
    );
  }
  const problem =
    amountRefusal(from, to, bytes) ??
    sizeRefusal(from, draft.namespaces) ??
    sizeRefusal(to, draft.namespaces);
  if (problem !== undefined) return refused(draft, "INVALID_ARGUMENT", problem);
  for (const [namespace, delta] of [
    [from, -bytes],
    [to, bytes],
  ] as const) {
    // A size relative to node memory adjusts automatically when the other size changes.
    if (namespace.config.maxBytesPct > 0) continue;
    const config = { ...namespace.config, maxBytes: namespace.config.maxBytes + delta };
    // A transfer between fixed sizes leaves the total reservation unchanged.
    const isReserved = from.config.maxBytesPct > 0;
    const refusal = isReserved && budgetRefusal(draft, { namespace: namespace.name, config });
    if (refusal) return refused(draft, refusal.code, refusal.message);
    draft.putNamespace({ ...namespace, version: draft.index, config });
  }
  const size =
    hasDetailedHistory(draft) && bytes % 1024 === 0 ? formatSize(bytes) : `${bytes} bytes`;
  const suffix = reason === "" ? "" : `, ${reason}`;
  draft.record({
    kind: "memory-move",
    from: from.name,
    to: to.name,
    reason: `${size}${suffix}`,
  });
  return done(draft);
}

/**
 * The memory that cannot be moved out of a namespace: all of it, if its data may exist nowhere
 * else.
 */
export function retainedBytesOf(config: NamespaceConfig): number {
  if (irreplaceableSetting(config) !== undefined) return config.maxBytes;
  return Math.max(config.maxBytesPct > 0 ? automaticBytesMin : bytesMin, config.maxItemBytes);
}

/** Explains why a transfer cannot resize only this namespace; undefined if it can. */
export function sizeRefusal(
  { name, config }: NamespaceRecord,
  namespaces: ReadonlyMap<string, NamespaceRecord>,
): string | undefined {
  if (config.maxBytesPct === 0) return undefined;
  const automatics = [...namespaces.values()].filter((one) => one.config.maxBytesPct > 0);
  if (automatics.length === 1 && config.maxBytesPct === 100) return undefined;
  return `${name} is sized as a percentage of memory; change its max_bytes_pct instead`;
}

/** Returns the setting that implies that the items may exist nowhere else. */
function irreplaceableSetting(config: NamespaceConfig): string | undefined {
  if (isUnevictable(config)) return `eviction=${config.eviction}`;
  if (config.writePolicy === "write_behind") return "write_policy=write_behind";
  const hasOrigin = config.origin !== "none" || config.writePolicy !== "cache";
  return config.writeConcern === "insync" && !hasOrigin ? "write_concern=insync" : undefined;
}

function amountRefusal(
  { name, config }: NamespaceRecord,
  to: NamespaceRecord,
  bytes: number,
): string | undefined {
  if (name === to.name) return "memory moves between two different namespaces";
  if (bytes === 0) return "a move needs a size above 0";
  const setting = irreplaceableSetting(config);
  if (setting !== undefined) {
    const advice = `to shrink it all the same, set its max_bytes`;
    return `${name} has ${setting}, so its items may be the only copy; ${advice}`;
  }
  const spare = Math.max(0, config.maxBytes - retainedBytesOf(config));
  return bytes > spare ? `${name} can give at most ${spare} bytes, not ${bytes}` : undefined;
}
