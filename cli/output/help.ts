// Formats extra sections of `--help`, such as lists of settings, like the list of options.

import { Help } from "commander";

/** A titled list whose descriptions are aligned after the longest name, and wrapped. */
export function helpSection(
  title: string,
  rows: readonly (readonly [name: string, description: string])[],
): string {
  const help = new Help();
  const width = Math.max(...rows.map(([name]) => name.length));
  const items = rows.map(([name, description]) => help.formatItem(name, width, description, help));
  return ["", title, ...items].join("\n");
}
