// Records which cluster version is needed to read a data directory. In version 1, the sync counter
// (sync-counter.ts) is a plain file. In later versions, it is a folder of the same name, which the
// first release cannot open. So that release stops at once instead of misreading the data.

import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ClusterVersion, supportedVersions } from "../model/cluster-version.js";
import { DataDirectoryError } from "./data-directory-error.js";
import { renameDurably } from "./sync-path.js";

const notice = "Only a release that speaks this version, or a later one, reads this directory.";

/** The current path of the durable mark. */
export function markPath(directory: string): string {
  const path = join(directory, "durable-mark");
  return isFolder(path) ? join(path, "batch") : path;
}

/**
 * The cluster version needed to read a data directory.
 * @throws {DataDirectoryError} when a later release wrote it, or the version is missing
 */
export function readFormat(directory: string): ClusterVersion {
  const folder = join(directory, "durable-mark");
  if (!isFolder(folder)) return 1;
  const path = join(folder, "format");
  const version = Number(/^cluster version (\d+)$/m.exec(readOrEmpty(path))?.[1]);
  if (!Number.isSafeInteger(version)) {
    throw new DataDirectoryError(
      "unusable",
      `${path} does not contain a valid format version for ${directory}`,
    );
  }
  if (version <= supportedVersions.newest) return version;
  throw new DataDirectoryError(
    "newer",
    `${directory} has cluster version ${version}, but this release reads up to version ` +
      `${supportedVersions.newest}: start a newer release; nothing was changed`,
  );
}

/**
 * Records a new version and resets the durable mark, which may lag but never lead. The directory
 * stays readable if a crash or a full disk interrupts any step.
 */
export function changeFormat(directory: string, version: ClusterVersion): void {
  const folder = join(directory, "durable-mark");
  const temporary = `${folder}.new`;
  rmSync(temporary, { recursive: true, force: true });
  if (version === 1) {
    if (isFolder(folder)) renameDurably(folder, temporary);
    rmSync(temporary, { recursive: true, force: true });
    return;
  }
  const isNew = !isFolder(folder);
  const path = join(isNew ? temporary : folder, "format");
  if (isNew) mkdirSync(temporary);
  writeFileSync(`${path}.new`, `cluster version ${version}\n${notice}\n`, { flush: true });
  renameDurably(`${path}.new`, path);
  if (!isNew) return;
  // A directory cannot replace a file atomically. If neither exists, the version is 1.
  rmSync(folder, { force: true });
  renameDurably(temporary, folder);
}

/** Also false if the path cannot be a directory. Creating it will report the reason. */
function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
