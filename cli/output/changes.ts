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
    const details = fields.map(({ name, from, to }) => {
      const value = action === "update" ? `${from || "(unset)"} → ${to || "(unset)"}` : from || to;
      return `    ${name}: ${value}`;
    });
    return [colour(`${sign} ${kind} ${name}`.trimEnd()), ...details];
  });
  return lines.join("\n");
}

export function dryRunText(colours: Colours, changes: readonly PolicyChange[]): string {
  return `${changesText(colours, changes)}\ndry run; nothing was changed`;
}
