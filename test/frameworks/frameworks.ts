// Gives tests the packages of this folder, which `npm ci` leaves out because of their size.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

/** The `node_modules` folder that has the frameworks; undefined if they are not installed. */
export const frameworkModules: string | undefined = createRequire(import.meta.url)
  .resolve.paths("next")
  ?.find((folder) => existsSync(join(folder, "next")));

export const noFrameworksMessage = "test/frameworks is not installed (npm run install:frameworks)";

/** The path of a file in one of the packages. */
export function frameworkPath(path: string): string {
  if (frameworkModules === undefined) throw new Error(noFrameworksMessage);
  return join(frameworkModules, path);
}

/** Node.js resolves a package from the importing file, so the import must be in this folder. */
export function importFramework<Module>(name: string): Promise<Module> {
  return import(name);
}

/** The `node_modules` folder of the version that tests import, which depends on PEERS. */
export function peerModules(name: string): string {
  let folder = dirname(fileURLToPath(import.meta.resolve(name)));
  while (!folder.endsWith("node_modules")) folder = dirname(folder);
  return folder;
}

export function nextMajor(): number {
  const { version } = JSON.parse(
    readFileSync(join(peerModules("next"), "next/package.json"), "utf8"),
  );
  return Number.parseInt(version, 10);
}
