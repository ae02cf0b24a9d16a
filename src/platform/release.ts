// Reads this release's version number from package.json.

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export function releaseVersion(): string {
  const file = fileURLToPath(import.meta.resolve("holdfast/package.json"));
  const { version: text } = JSON.parse(readFileSync(file, "utf8")) as { version: string };
  return text;
}
