// `npm run release [-- TAG]`: builds a release's packages, chart, SBOM and checksums into release/.
// It needs `helm` in PATH or HELM_BIN, and publishes nothing.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parse } from "yaml";
import { runNpm } from "./npm.js";

const root = fileURLToPath(new URL("..", import.meta.url));
const target = join(root, "release");
const read = (path) => readFileSync(join(root, path), "utf8");
const { name, version } = JSON.parse(read("package.json"));
const lock = JSON.parse(read("package-lock.json"));

/** Development dependencies whose code is shipped in a bundle. */
const bundled = ["preact"];

function checkVersions(tag = `v${version}`) {
  const chart = parse(read("ops/helm/Chart.yaml"));
  const rows = [
    ["the tag", tag, `v${version}`],
    ["version in package-lock.json", lock.version, version],
    ["version in ops/helm/Chart.yaml", chart.version, version],
    ["appVersion in ops/helm/Chart.yaml", chart.appVersion, version],
  ];
  for (const [what, actual, expected] of rows) {
    if (actual !== expected) {
      throw new Error(`${what} is ${actual}, but package.json requires ${expected}`);
    }
  }
}

function npm(args, stdout = "ignore") {
  const stdio = ["ignore", stdout, "inherit"];
  const status = runNpm(["--loglevel=error", ...args], { cwd: root, stdio });
  if (status !== 0) throw new Error(`npm ${args.join(" ")} failed`);
}

function helm(args) {
  const program = process.env.HELM_BIN ?? "helm";
  try {
    execFileSync(program, args, { cwd: root });
  } catch (error) {
    if (error.code !== "ENOENT") throw error;
    throw new Error(`cannot find ${program}; install Helm, or set HELM_BIN to its path`);
  }
}

function writeArchives() {
  // Helm and npm would give their archives the same name.
  helm(["package", "ops/helm", "--destination", target]);
  renameSync(join(target, `${name}-${version}.tgz`), join(target, `${name}-chart-${version}.tgz`));
  npm(["run", "pack:client", "--", "--pack-destination", target]);
  npm(["pack", "--pack-destination", target]);
}

/** The `name@version` of this package, and of each locked package that users get with it. */
function shippedPackages() {
  const shipped = new Set();
  for (const [path, locked] of Object.entries(lock.packages)) {
    const packageName = locked.name ?? path.replace(/.*node_modules\//, "");
    if (locked.dev && !bundled.includes(packageName)) continue;
    shipped.add(`${packageName}@${locked.version}`);
  }
  return shipped;
}

/** Filters npm's full SBOM, since `--omit dev` also drops packages that tools share with us. */
function writeSbom() {
  const path = join(target, `${name}-${version}.cdx.json`);
  const file = openSync(path, "w");
  npm(["sbom", "--sbom-format=cyclonedx", "--package-lock-only", "--include=dev"], file);
  closeSync(file);
  const sbom = JSON.parse(readFileSync(path, "utf8"));
  const shipped = shippedPackages();
  // npm uses the name of the checkout's directory.
  sbom.metadata.component.name = name;
  // The properties would mark the bundled packages as development-only.
  sbom.components = sbom.components
    .filter((one) => shipped.has(one["bom-ref"]))
    .map((one) => ({ ...one, properties: undefined }));
  sbom.dependencies = sbom.dependencies
    .filter(({ ref }) => shipped.has(ref))
    .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((id) => shipped.has(id)) }));
  writeFileSync(path, `${JSON.stringify(sbom, undefined, 2)}\n`);
}

function writeChecksums() {
  const files = readdirSync(target).sort();
  const lines = files.map((file) => {
    const content = readFileSync(join(target, file));
    return `${createHash("sha256").update(content).digest("hex")}  ${file}\n`;
  });
  writeFileSync(join(target, "SHA256SUMS"), lines.join(""));
}

try {
  checkVersions(process.argv[2]);
  helm(["version"]);
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  writeArchives();
  writeSbom();
  writeChecksums();
  for (const file of readdirSync(target)) console.log(join("release", file));
} catch (error) {
  console.error(`release: ${error.message}`);
  process.exitCode = 1;
}
