// Builds src and cli into dist/. It runs after an install, and before tests, demos and benchmarks.
// So it must be fast when nothing has changed, and safe to run twice at once or to be killed at any
// moment: it builds into its own directory beside dist/ and renames that into place.
// A stamp inside dist/ holds a hash of everything the build read.
import { execFileSync, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const dist = join(root, "dist");
const own = `${process.pid}-${randomBytes(4).toString("hex")}`;
/** Coverage is measured on separate modules: see coverage.mjs. */
const isBundled = !process.env.NODE_V8_COVERAGE;

/** Matches the temporary directories of this run, and of concurrent or killed runs. */
const leftOver = /^dist\.(?:tmp|old)-(\d+)-[0-9a-f]+$/;

function filesBelow(directory) {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
}

/** Returns the native compiler's path and version, or undefined if it is not installed. */
function findCompiler() {
  try {
    const file = createRequire(join(root, "package.json")).resolve(
      "typescript-native/package.json",
    );
    const { bin, version } = JSON.parse(readFileSync(file, "utf8"));
    return { program: join(dirname(file), bin.tsc), version };
  } catch {
    return undefined;
  }
}

/** Hashes the name and content of every build input. */
function hashInputs(compilerVersion) {
  const hash = createHash("sha256").update(`typescript ${compilerVersion} ${isBundled}\n`);
  const single = ["package.json", "tsconfig.json", "tsconfig.build.json"];
  const inputs = [
    ...single.map((name) => join(root, name)).filter((path) => existsSync(path)),
    ...["src", "cli", "proto", "scripts"].flatMap((name) => filesBelow(join(root, name))),
  ];
  for (const path of inputs) {
    const content = readFileSync(path);
    hash.update(`${relative(root, path).split(sep).join("/")} ${content.length}\n`).update(content);
  }
  return hash.digest("hex");
}

function readStamp(directory) {
  try {
    return readFileSync(join(directory, ".stamp"), "utf8");
  } catch {
    return undefined;
  }
}

function isRunning(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === "EPERM";
  }
}

/** Removes the temporary directories of runs whose process has exited. */
function removeLeftOvers() {
  for (const name of readdirSync(root)) {
    const pid = leftOver.exec(name)?.[1];
    if (pid === undefined || isRunning(Number(pid))) continue;
    rmSync(join(root, name), { recursive: true, force: true });
  }
}

/**
 * Compiles into `target`. A syntax error stops the build. Type checking is left to `npm run check`:
 * it takes three times as long, and a work in progress must still install.
 */
function compile(compiler, target) {
  const config = join(root, "tsconfig.build.json");
  const options = ["--outDir", target, "--noCheck", "--pretty", "false"];
  const cliArgs = [compiler.program, "-p", config, ...options];
  const run = spawnSync(process.execPath, cliArgs, {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 1 << 28,
  });
  if (run.status === 0) return;
  const lines = `${run.stdout}${run.stderr}`.trim().split("\n").filter(Boolean);
  const errors = lines.filter((line) => /error TS\d+:/.test(line));
  // Having no inputs is not an error: a tree may contain only assets.
  if (errors.length === 1 && errors[0].includes("error TS18003:")) return;
  const syntactic = errors.filter((line) => /error TS1\d{3}:/.test(line));
  if (syntactic.length > 0) throw new Error(`syntax errors\n${syntactic.join("\n")}`);
  if (errors.length === 0) throw new Error(lines.join("\n") || `the compiler failed: ${run.error}`);
  console.error(errors.slice(0, 5).join("\n"));
  console.error(`prepare: ${errors.length} declarations may be wrong; see npm run check`);
}

/** Bundles the web console into three static files, and adds Preact's licence. */
function bundlePage(target) {
  const source = join(root, "src/console");
  if (!existsSync(source)) return;
  const require = createRequire(join(root, "package.json"));
  const folder = join(target, "console");
  require("esbuild").buildSync({
    entryPoints: [join(source, "app.tsx"), join(source, "app.css")],
    absWorkingDir: root,
    outdir: folder,
    bundle: true,
    minify: true,
    format: "esm",
    target: "es2023",
    logLevel: "warning",
  });
  cpSync(join(source, "index.html"), join(folder, "index.html"));
  const licence = join(dirname(require.resolve("preact/package.json")), "LICENSE");
  cpSync(licence, join(folder, "PREACT-LICENSE.txt"));
}

const isPackage = (id) => !id.startsWith(".") && !isAbsolute(id);

/**
 * Bundles the server into one script. V8 folds a `const` of the same file, but loads and checks
 * an import at every use. esbuild is unsuitable because it turns each into a `var`.
 */
async function bundleNode(target) {
  const program = join(target, "src/server/program.js");
  if (!existsSync(program)) return;
  // A node uses a small part of zod, whose modules would add a tenth of a second to every start.
  const fields = join(target, "src/server/config/node-fields.js");
  await bundle(fields, (id, importer) => importer === fields && id.startsWith("."));
  const zod = createRequire(join(root, "package.json")).resolve("zod/package.json");
  cpSync(join(dirname(zod), "LICENSE"), join(dirname(program), "ZOD-LICENSE.txt"));
  const script = { file: join(dirname(program), "program.cjs"), format: "cjs", strict: true };
  await bundle(program, isPackage, script);
  execFileSync(process.execPath, [join(root, "scripts/cache-program.mjs"), dirname(program)]);
  await bundle(join(dirname(program), "step-program.js"), isPackage);
}

async function bundle(file, external, output = { file }) {
  const { build } = await import("rolldown");
  const load = (id) => {
    if (!existsSync(`${id}.map`)) return null;
    return { code: readFileSync(id, "utf8"), map: readFileSync(`${id}.map`, "utf8") };
  };
  await build({
    input: file,
    platform: "node",
    tsconfig: false,
    external,
    plugins: [{ name: "maps-of-tsc", load }],
    output: { ...output, sourcemap: true, sourcemapExcludeSources: true, comments: false },
  });
}

/**
 * tsc emits only what it compiled; generated JavaScript and other assets are copied as they are.
 */
function copyAssets(target) {
  for (const folder of ["src", "cli"]) {
    for (const path of filesBelow(join(root, folder))) {
      if (path.startsWith(join(root, "src/console") + sep)) continue;
      const compiled = path.endsWith(".ts") && !path.endsWith(".d.ts");
      if (compiled || path.endsWith(".md") || path.endsWith("core-globals.d.ts")) continue;
      const copy = join(target, relative(root, path));
      mkdirSync(dirname(copy), { recursive: true });
      cpSync(path, copy);
    }
  }
  if (existsSync(join(root, "proto"))) {
    cpSync(join(root, "proto"), join(target, "proto"), { recursive: true });
  }
}

function makeExecutable(target) {
  const { bin = {} } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  for (const path of Object.values(bin)) {
    const file = join(target, relative("dist", path));
    if (existsSync(file)) chmodSync(file, 0o755);
  }
}

/**
 * Renames `built` to dist/. A run that loses a race keeps the winner's dist/, to which bundle.mjs
 * may already have added files.
 */
function publish(built, stamp) {
  const old = join(root, `dist.old-${own}`);
  for (let attempt = 0; attempt < 100; attempt++) {
    if (readStamp(dist) === stamp) return;
    try {
      renameSync(dist, old);
    } catch (error) {
      if (error.code !== "ENOENT") throw error;
    }
    try {
      renameSync(built, dist);
      rmSync(old, { recursive: true, force: true });
      return;
    } catch (error) {
      if (error.code !== "ENOTEMPTY" && error.code !== "EEXIST") throw error;
      rmSync(old, { recursive: true, force: true });
    }
  }
  throw new Error("dist/ was replaced by others a hundred times");
}

async function main() {
  const compiler = findCompiler();
  if (compiler === undefined) {
    if (existsSync(dist)) return;
    throw new Error("dist/ is missing and typescript is not installed: run npm ci without --omit");
  }
  removeLeftOvers();
  const stamp = hashInputs(compiler.version);
  if (readStamp(dist) === stamp) return;
  const built = join(root, `dist.tmp-${own}`);
  try {
    mkdirSync(built);
    compile(compiler, built);
    copyAssets(built);
    bundlePage(built);
    if (isBundled) await bundleNode(built);
    if (isBundled && existsSync(join(built, "cli/program.js"))) {
      const { bundleCachectl } = await import("./bundle-cachectl.js");
      await bundleCachectl(root, join(built, "cli"));
    }
    if (existsSync(join(built, "src/sdk/index.js"))) {
      const { bundleClient } = await import("./bundle-client.js");
      await bundleClient(built);
    }
    makeExecutable(built);
    writeFileSync(join(built, ".stamp"), stamp);
    publish(built, stamp);
  } finally {
    rmSync(built, { recursive: true, force: true });
    // The compiler of a killed run may have written more files in the meantime.
    removeLeftOvers();
  }
}

try {
  await main();
} catch (error) {
  console.error(`prepare: ${error.message}`);
  process.exitCode = 1;
}
