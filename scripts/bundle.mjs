// Builds dist/client/: the client library, bundled with its dependencies. Node.js always loads
// client.cjs, so that `import` and `require` return the same classes. Bundlers get ES modules
// (.js). The entry points are derived from the exports of package.json.
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build } from "esbuild";
import { withoutUnused, writeLicences } from "./bundled-packages.js";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const target = join(root, "dist/client");
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/**
 * Lists each entry point's name, compiled file and declarations. One without a `module` condition
 * is standalone: it runs outside Node.js, and all runtimes use the same code.
 */
function modules() {
  const paths = Object.values(manifest.exports).filter(({ require }) => require !== undefined);
  return paths.map(({ import: source, require, module }) => {
    const name = /^\.\/dist\/client\/([a-z]+)\.cjs$/.exec(require.default)?.[1];
    if (name === undefined) throw new Error(`not a module of dist/client: ${require.default}`);
    const files = { code: join(root, source.default), types: join(root, source.types) };
    return { name, ...files, isAlone: module === undefined };
  });
}

/**
 * The Kysely adapter instruments the application's Kysely, and `import` and `require` load
 * different instances of it. So client.cjs omits Kysely, and each entry stub loads its own.
 */
const withoutKysely = {
  name: "without-kysely",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^kysely$/ }, ({ path }) => ({ path, namespace: "absent" }));
    const contents = "export let DefaultConnectionProvider, SingleConnectionProvider;";
    onLoad({ filter: /./, namespace: "absent" }, () => ({ contents }));
  },
};
const watching = {
  cjs: `require("./client.cjs").watchPools(require("kysely").DefaultConnectionProvider);
require("./client.cjs").watchPinning(require("kysely").SingleConnectionProvider);\n`,
  esm: `import { DefaultConnectionProvider, SingleConnectionProvider } from "kysely";
import client from "../client.cjs";
client.watchPools(DefaultConnectionProvider);
client.watchPinning(SingleConnectionProvider);\n`,
};

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: "node",
  target: "node20",
  minifyWhitespace: true,
  legalComments: "none",
  external: Object.keys(manifest.peerDependencies ?? {}),
  plugins: [withoutUnused],
  // Webpack provides an AMD `define`, with which `long` would register instead of exporting.
  define: { define: "undefined" },
  metafile: true,
  logLevel: "warning",
};

/** Bundles the client into one CommonJS file. Returns the input files. */
async function bundleCode(entries) {
  const lines = entries.map(
    ({ name, code }) => `export * as ${name} from ${JSON.stringify(code)};`,
  );
  lines.push(
    `export { watchPinning, watchPools } from "./dist/src/adapters/query/kysely-pools.js";`,
  );
  const stdin = { contents: lines.join("\n"), resolveDir: root };
  const outfile = join(target, "client.cjs");
  const plugins = [...common.plugins, withoutKysely];
  const { metafile } = await build({ ...common, plugins, stdin, outfile, format: "cjs" });
  return Object.keys(metafile.inputs);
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
  for (const { path, text } of outputFiles) writeFileSync(path, importing(text));
}

/** Bundles a standalone entry point, which depends on neither the others nor Node.js. */
async function bundleAlone({ name, code }) {
  const small = { platform: "neutral", target: "es2022", minify: true, bundle: true };
  const plain = { ...small, entryPoints: [code], legalComments: "none", logLevel: "warning" };
  await build({ ...plain, format: "esm", outfile: join(target, `${name}.js`) });
  await build({ ...plain, format: "cjs", outfile: join(target, `${name}.cjs`) });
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

/**
 * Writes the CommonJS and ESM stubs of an entry point. Exports are listed explicitly, since Node.js
 * detects them by static analysis.
 */
async function writeModule({ name, code }) {
  const names = Object.keys(await import(pathToFileURL(code).href)).sort();
  const lines = names.map((each) => `exports.${each} = ${name}.${each};`);
  const required = `"use strict";\nconst { ${name} } = require("./client.cjs");\n`;
  const { cjs = "", esm = "" } = name === "kysely" ? watching : {};
  writeFileSync(join(target, `${name}.cjs`), `${required}${lines.join("\n")}\n${cjs}`);
  const exported = `export { ${names.join(", ")} } from "../${name}.cjs";\n`;
  writeFileSync(join(target, "node", `${name}.js`), exported + esm);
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
    writeFileSync(join(target, fileName), code);
    const forRequire = code.replace(/((?:from|import) '\.\/[a-z0-9]+)\.js'/g, "$1.cjs'");
    writeFileSync(join(target, fileName.replace(/\.ts$/, ".cts")), forRequire);
  }
}

const stamp = readFileSync(join(root, "dist/.stamp"), "utf8");
const stampFile = join(target, ".stamp");
if (!existsSync(stampFile) || readFileSync(stampFile, "utf8") !== stamp) {
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  const all = modules();
  const entries = all.filter(({ isAlone }) => !isAlone);
  const work = [bundleCode(entries), bundleModules(entries), bundleTypes(all)];
  for (const one of all) if (one.isAlone) work.push(bundleAlone(one));
  const [inputs] = await Promise.all(work);
  mkdirSync(join(target, "node"));
  for (const entry of entries) await writeModule(entry);
  writeLicences(root, inputs, target);
  cpSync(join(root, "dist/.stamp"), stampFile);
}
