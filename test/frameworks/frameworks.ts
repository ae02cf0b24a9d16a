// Gives tests the packages of this folder, which `npm ci` leaves out because of their size.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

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
