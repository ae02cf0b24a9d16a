// Formats configuration changes for `diff`, `apply` and `--dry-run`. Lines begin with + for a
// creation, ~ for an update and - for a deletion.

import type { PolicyChange } from "../../src/model/policy.js";
import type { Colours } from "./colour.js";

export function changesText(colours: Colours, changes: readonly PolicyChange[]): string {
  if (changes.length === 0) return "no changes";
  const styles = {
    create: { sign: "+", colour: colours.green },
    update: { sign: "~", colour: colours.yellow },
    delete: { sign: "-", colour: colours.red },
  };
  const lines = changes.flatMap(({ kind, name, action, fields }) => {
    const { sign, colour } = styles[action];
    return [colour(`${sign} ${kind} ${name}`.trimEnd()), ...fieldLines({ action, fields })];
  });
  return lines.join("\n");
}

export function dryRunText(colours: Colours, changes: readonly PolicyChange[]): string {
  return `dry run; nothing was changed\n${changesText(colours, changes)}`;
}

/** A committed change, such as "updated namespace users", followed by its settings. */
export function committedText(change: PolicyChange): string {
  const { kind, name, action, fields } = change;
  if (action === "update" && fields.length === 0) return "no changes";
  return [`${action}d ${kind} ${name || "settings"}`, ...fieldLines(change)].join("\n");
}

function fieldLines({ action, fields }: Pick<PolicyChange, "action" | "fields">): string[] {
  return fields.map(({ name, from, to }) => {
    const value = action === "update" ? `${from || "(unset)"} → ${to || "(unset)"}` : from || to;
    return `    ${name}: ${value}`;
  });
}
