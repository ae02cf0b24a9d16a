// The releases whose clusters, clients and data directories must stay compatible, and their
// fixtures. scripts/record-release.mjs adds one.
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** A release. */
export type Release = {
  readonly commit: string;
  /** The versions that its clusters speak. */
  readonly clusterVersion: number;
};

const folder = import.meta.dirname;

/** All of them, the oldest first. */
export const releases: readonly Release[] = JSON.parse(
  readFileSync(join(folder, "releases.json"), "utf8"),
);

/** Where a release left its files. */
export function folderOf(release: Release): string {
  return join(folder, release.commit.slice(0, 7));
}

/** A text file that a release left. */
export function leftBy(release: Release, name: string): string {
  return readFileSync(join(folderOf(release), name), "utf8");
}
