// The releases whose clusters, clients and data directories must stay compatible, and their
// fixtures. scripts/record-release.mjs adds one.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export type Release = {
  readonly commit: string;
  /** The newest cluster version that it supports. */
  readonly clusterVersion: number;
};

const folder = import.meta.dirname;

/** All releases, oldest first. */
export const releases: readonly Release[] = JSON.parse(
  readFileSync(join(folder, "releases.json"), "utf8"),
);

/** The only release whose programs run beside the current ones. */
export const latestRelease = releases.at(-1) as Release;

/** The directory of a release's recorded files. */
export function folderOf(release: Release): string {
  return join(folder, release.commit.slice(0, 7));
}

/** Reads a text file recorded for a release. */
export function readFixture(release: Release, name: string): string {
  return readFileSync(join(folderOf(release), name), "utf8");
}
