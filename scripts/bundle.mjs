// Adds to dist/client/ what only a published package needs: ES modules for bundlers, the
// standalone entry points, and type declarations. bundle-client.js has built the part for Node.js.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { common, entryPointsIn } from "./bundle-client.js";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const target = join(root, "dist/client");

/**
 * Replaces a file atomically, since a concurrent run may have finished and be packing it. After a
 * kill, prepare.mjs removes the temporary file by its name.
 */
function replaceFile(path, text) {
  const temporary = join(root, `dist.tmp-${process.pid}-0`);
  writeFileSync(temporary, text);
  renameSync(temporary, path);
}

/** Bundles the client as ES modules, for bundlers. */
async function bundleModules(entries) {
  const { outputFiles } = await build({
    ...common,
    entryPoints: Object.fromEntries(entries.map(({ name, code }) => [name, code])),
    outdir: target,
    format: "esm",
    splitting: true,
    write: false,
  });
  for (const { path, text } of outputFiles) replaceFile(path, importing(text));
}

/**
 * Properties that never cross the boundary of `holdfast/fetch`, and so may be shortened. None may
 * be the name of an option, an export, a result's field or a member of a built-in object.
 */
const internalProperties = `outage writes loads until callers calls options fields loaded startedAt
  isSilent isDown reporter wasRecovering record recordAll recordResponse recordFailure recordReport
  recordAttempt findValue beginLoad removeValue clearValues undisputed confirm probe hasFallback
  onUnused waitMs inNamespace everywhere number messages texts clientId running permits enqueue
  mayBegin ttlMs requiredFor`.split(/\s+/);

/** Bundles a standalone entry point, which depends on neither the others nor Node.js. */
async function bundleAlone({ name, code }) {
  const mangleProps = new RegExp(`^(?:${internalProperties.join("|")})$`);
  const small = { platform: "neutral", target: "es2022", minify: true, bundle: true, mangleProps };
  const quiet = { legalComments: "none", logLevel: "warning" };
  // Shared modules create objects on load, which are dropped only if they are known to be pure.
  const pure = ["TextEncoder", "TextDecoder", "ArrayBuffer", "DataView", "Uint8Array"];
  const plain = { ...small, ...quiet, pure, entryPoints: [code] };
  for (const [extension, format] of Object.entries({ js: "esm", cjs: "cjs" })) {
    const { outputFiles } = await build({ ...plain, format, write: false });
    replaceFile(join(target, `${name}.${extension}`), outputFiles[0].text);
  }
}

/** Rewrites each `require` of a Node.js built-in as an import, so that it survives rebundling. */
function importing(text) {
  const names = new Map();
  const code = text.replace(/\b__require\("([a-z0-9:/_]+)"\)/g, (_, module) => {
    const name = `node_${module.replace(/\W/g, "_")}`;
    names.set(name, module);
    return name;
  });
  const imports = [...names].map(([name, module]) => `import ${name} from "${module}";\n`);
  return imports.join("") + code;
}

/** Bundles the public type declarations of all entry points, for both module systems. */
async function bundleTypes(entries) {
  // Imported here, since loading TypeScript takes longer than finding that nothing has changed.
  const [{ rollup }, { dts }] = await Promise.all([import("rollup"), import("rollup-plugin-dts")]);
  const bundle = await rollup({
    input: Object.fromEntries(entries.map(({ name, types }) => [name, types])),
    plugins: [dts()],
    external: (id) => !/^[./\\]|^[A-Za-z]:/.test(id),
  });
  const { output } = await bundle.generate({ format: "es", chunkFileNames: "shared.d.ts" });
  await bundle.close();
  for (const { fileName, code } of output) {
    replaceFile(join(target, fileName), code);
    const forRequire = code.replace(/((?:from|import) '\.\/[a-z0-9]+)\.js'/g, "$1.cjs'");
    replaceFile(join(target, fileName.replace(/\.ts$/, ".cts")), forRequire);
  }
}

const stamp = readFileSync(join(root, "dist/.stamp"), "utf8");
const stampFile = join(target, ".stamp");
if (!existsSync(stampFile) || readFileSync(stampFile, "utf8") !== stamp) {
  const all = entryPointsIn(join(root, "dist"));
  const entries = all.filter(({ isAlone }) => !isAlone);
  const work = [bundleModules(entries), bundleTypes(all)];
  for (const one of all) if (one.isAlone) work.push(bundleAlone(one));
  await Promise.all(work);
  replaceFile(stampFile, stamp);
}
