// `npm ci` needs only the npm registry, whether or not npm runs install scripts.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repoRoot } from "./scratch.js";

type Flag = "hasInstallScript" | "link" | "peer" | "dev" | "devOptional" | "optional";
type Locked = Partial<Record<Flag, boolean>> & { resolved?: string };

/** These scripts only check a version, or locate a binary that came from the registry. */
const permittedScripts: Record<string, string> = {
  "classic-level": "node-gyp-build",
  esbuild: "node install.js",
  "msgpackr-extract": "node-gyp-build-optional-packages",
  protobufjs: "node scripts/postinstall",
};

const readJson = (path: string) => JSON.parse(readFileSync(join(repoRoot, path), "utf8"));
const locked = Object.entries<Locked>(readJson("package-lock.json").packages).filter(
  ([path]) => path !== "",
);

it("has only permitted install scripts", () => {
  for (const [path] of locked.filter(([, one]) => one.hasInstallScript)) {
    const name = path.replace(/.*node_modules\//, "");
    expect(Object.keys(permittedScripts)).toContain(name);
    const {
      preinstall = "",
      install = "",
      postinstall = "",
    } = readJson(`${path}/package.json`).scripts;
    expect(preinstall + install + postinstall, name).toBe(permittedScripts[name]);
  }
});

// Yarn and `--legacy-peer-deps` install no peers.
it("declares the peers that its dependencies require", () => {
  const implied = locked.filter(
    ([, one]) => one.peer && !(one.dev || one.devOptional || one.optional),
  );
  expect(implied.map(([path]) => path)).toEqual([]);
});

it("leaves the large frameworks to their own package", () => {
  const names = Object.keys(readJson("test/frameworks/package.json").dependencies);
  expect(locked.filter(([path]) => names.includes(path.replace("node_modules/", "")))).toEqual([]);
});

it("takes every package from the registry", () => {
  const frameworks = Object.entries<Locked>(readJson("test/frameworks/package-lock.json").packages);
  const foreign = [...locked, ...frameworks].filter(
    ([, { resolved, link }]) =>
      !link && resolved !== undefined && !/^https:.*\/-\/[^/]+\.tgz$/.test(resolved),
  );
  expect(foreign).toEqual([]);
});

it.each(["@esbuild/linux-x64", "@msgpackr-extract/msgpackr-extract-linux-x64"])(
  "locks %s, without which an install script would fetch or compile it",
  (name) => {
    expect(locked.map(([path]) => path)).toContain(`node_modules/${name}`);
  },
);
