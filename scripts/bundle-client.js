// Bundles the client library for Node.js: client.cjs, and stubs for each entry point, so that
// `import` and `require` return the same classes. The entry points are the exports of package.json.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { withoutUnused, writeLicences } from "./bundled-packages.js";

const root = fileURLToPath(new URL("..", import.meta.url));
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/**
 * Lists each entry point's name, compiled file and declarations. One without a `module` condition
 * is standalone: it runs outside Node.js, and all runtimes use the same code.
 */
export function entryPointsIn(dist) {
  const paths = Object.values(manifest.exports).filter(({ require }) => require !== undefined);
  return paths.map(({ import: source, require, module }) => {
    const name = /^\.\/dist\/client\/([a-z]+)\.cjs$/.exec(require.default)?.[1];
    if (name === undefined) throw new Error(`not a module of dist/client: ${require.default}`);
    const types = join(dist, relative("dist", source.types));
    return { name, types, code: types.replace(/\.d\.ts$/, ".js"), isAlone: module === undefined };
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

/**
 * Bundling renames a class that refers to itself, but loggers report an error by its class name.
 * The option `keepNames` would slow down the creation of every closure.
 */
const restoreClassNames = `for (const [name, value] of Object.entries(module.exports.index)) {
  if (value.name === "_" + name) Object.defineProperty(value, "name", { value: name });
}`;

export const common = {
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

export async function bundleClient(dist) {
  const target = join(dist, "client");
  const entries = entryPointsIn(dist).filter(({ isAlone }) => !isAlone);
  const lines = entries.map(
    ({ name, code }) => `export * as ${name} from ${JSON.stringify(code)};`,
  );
  lines.push(`export { watchPinning, watchPools } from "./src/adapters/query/kysely-pools.js";`);
  const stdin = { contents: lines.join("\n"), resolveDir: dist };
  const outfile = join(target, "client.cjs");
  const plugins = [...common.plugins, withoutKysely];
  // Node.js prints the whole source line of an uncaught error.
  const output = { outfile, format: "cjs", lineLimit: 100, footer: { js: restoreClassNames } };
  const { metafile } = await build({ ...common, plugins, stdin, ...output });
  const client = createRequire(import.meta.url)(outfile);
  mkdirSync(join(target, "node"));
  for (const { name } of entries) writeStubs(target, name, Object.keys(client[name]).sort());
  writeLicences(root, Object.keys(metafile.inputs), target);
}

/**
 * Writes the CommonJS and ESM stubs of an entry point. Exports are listed explicitly, since Node.js
 * detects them by static analysis.
 */
function writeStubs(target, name, names) {
  const lines = names.map((each) => `exports.${each} = ${name}.${each};`);
  const required = `"use strict";\nconst { ${name} } = require("./client.cjs");\n`;
  const { cjs = "", esm = "" } = name === "kysely" ? watching : {};
  writeFileSync(join(target, `${name}.cjs`), `${required}${lines.join("\n")}\n${cjs}`);
  const exported = `export { ${names.join(", ")} } from "../${name}.cjs";\n`;
  writeFileSync(join(target, "node", `${name}.js`), exported + esm);
}
