// Records this checkout's public interfaces. scripts/record-release.mjs runs it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandLines, configOf, configOfArgs, nodeFiles } from "./configured.js";
import { surfaces } from "./surfaces.js";

const [folder = "."] = process.argv.slice(2);

for (const [name, lines] of Object.entries(surfaces)) {
  writeFileSync(join(folder, name), `${(await lines()).join("\n")}\n`);
}

const configured = [
  ...nodeFiles.map((file) => ({ file, config: configOf(file) })),
  ...commandLines.map((words) => ({ words, config: configOfArgs(words) })),
];
writeFileSync(join(folder, "configured.json"), `${JSON.stringify(configured, undefined, 2)}\n`);
// The inspected modules may have left timers running.
process.exit(0);
