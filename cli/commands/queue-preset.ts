// The namespace settings for job queues, which `cachectl namespace create --queue` expands to.

import { newNamespaceConfig } from "../../src/model/namespace-config.js";
import { canonicalName, parseNamespaceAssignments } from "../../src/model/namespace-schema.js";
import type { Context } from "../context.js";

const durable = "durable=true";

/** Job queues must lose nothing, and their scripts may use any key. */
export const queueSettings: readonly string[] = [
  "one_slot=true",
  "eviction=none",
  "write_concern=insync",
  "trusted_outage=none",
  "max_step_elements=1000000",
  durable,
];

/** Adds the preset to the given settings, which take precedence. */
export function withQueueSettings(context: Context, given: readonly string[]): readonly string[] {
  const nameOf = (assignment: string): string => canonicalName(assignment.split("=")[0] ?? "");
  const overridden = new Set(given.map(nameOf));
  const all = [...queueSettings.filter((one) => !overridden.has(nameOf(one))), ...given];
  const others = all.filter((one) => one !== durable);
  // Other invalid settings are reported by the caller.
  if (overridden.has("durable") || !parseNamespaceAssignments(others, newNamespaceConfig).ok)
    return all;
  const parsed = parseNamespaceAssignments(all, newNamespaceConfig);
  if (parsed.ok) {
    context.note(`--queue sets ${durable}: nodes journal this namespace to disk`);
    return all;
  }
  const blocker = parsed.problems.join("; ");
  context.note(
    `warning: --queue cannot set ${durable} (${blocker}), so a crash of all replicas loses jobs`,
  );
  return others;
}
