// Runs the release script for a prerelease, with the real manifest, lockfile and chart but without
// compiling the sources.
import { createHash } from "node:crypto";
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { hasHelm, helm } from "../deployment/chart.js";
import { makeScratch, repoRoot, type Scratch } from "./scratch.js";

const version = "9.0.0-rc.1";
const read = (...path: string[]): string => readFileSync(join(...path), "utf8");
const manifest = JSON.parse(read(repoRoot, "package.json"));

function prerelease(chartVersion = version): Scratch {
  const tree = makeScratch();
  const lock = { ...JSON.parse(read(repoRoot, "package-lock.json")), version };
  lock.packages[""].version = version;
  cpSync(join(repoRoot, "ops/helm"), join(tree.root, "ops/helm"), { recursive: true });
  const chart = read(repoRoot, "ops/helm/Chart.yaml");
  tree.write({
    "package.json": JSON.stringify({ ...manifest, version }),
    "package-lock.json": JSON.stringify(lock),
    "ops/helm/Chart.yaml": chart.replace(/^(version|appVersion): .*/gm, `$1: ${chartVersion}`),
    "scripts/build.mjs": "",
    "dist/client/.stamp": "",
    LICENSE: "",
  });
  return tree;
}

it.each([
  ["v9.0.0", version, "the tag is v9.0.0,"],
  [`v${version}`, "9.0.0", "Chart.yaml is 9.0.0,"],
])("rejects the tag %s with the chart %s", (tag, chartVersion, message) => {
  using tree = prerelease(chartVersion);
  const { status, stderr } = tree.node("scripts/release.mjs", tag);
  expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
  expect(existsSync(join(tree.root, "release"))).toBe(false);
});

it.skipIf(!hasHelm)("builds the packages, chart, SBOM and checksums (needs helm)", () => {
  using tree = prerelease();
  tree.write({ "release/outdated.tgz": "" });
  const { status, stderr } = tree.node("scripts/release.mjs", `v${version}`);
  expect(status, stderr).toBe(0);

  const folder = join(tree.root, "release");
  const [sbom, chart] = [`holdfast-${version}.cdx.json`, `holdfast-chart-${version}.tgz`];
  const files = [sbom, `holdfast-${version}.tgz`, chart, `holdfast-client-${version}.tgz`];
  const sums = files.map((file) => {
    const content = readFileSync(join(folder, file));
    return `${createHash("sha256").update(content).digest("hex")}  ${file}\n`;
  });
  expect(read(folder, "SHA256SUMS")).toBe(sums.join(""));
  expect(helm(["show", "chart", join(folder, chart)])).toContain(`\nversion: ${version}\n`);

  const { metadata, components } = JSON.parse(read(folder, sbom));
  expect(metadata.component).toMatchObject({ name: "holdfast", version });
  const names = components.map(({ name }: { name: string }) => name);
  const direct = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
  expect(names).toEqual(expect.arrayContaining([...direct, "preact", "classic-level"]));
  expect(names).not.toContain("vitest");
});
