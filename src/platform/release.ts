// Finds this release's files and its version number.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

/** The absolute path of a file of the package. */
export function packagePath(path: string): string {
  // The server's bundle is a script, which has no `import.meta.resolve`.
  return join(dirname(createRequire(import.meta.url).resolve("holdfast/package.json")), path);
}

export function releaseVersion(): string {
  const file = packagePath("package.json");
  const { version: text } = JSON.parse(readFileSync(file, "utf8")) as { version: string };
  return text;
}
