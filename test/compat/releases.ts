// The releases whose stored data must still open, and their fixtures. scripts/record-release.mjs
// adds one.
import { readdirSync, readFileSync } from "node:fs";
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

/** The packed data directories of a cluster. */
export type Archive = {
  readonly release: Release;
  readonly name: string;
  readonly path: string;
  /** Its cluster version, which a release with `--auto-upgrade off` has not raised. */
  readonly version: number;
};

/** All archives, oldest release first. */
export const archives: readonly Archive[] = releases.flatMap((release) => {
  const { clusterVersion } = release;
  const held: Record<string, number> = { "held.br": clusterVersion - 1, "held-at-1.br": 1 };
  return readdirSync(folderOf(release))
    .filter((name) => name.endsWith(".br"))
    .map((name) => {
      const path = join(folderOf(release), name);
      return { release, name, path, version: held[name] ?? clusterVersion };
    });
});
