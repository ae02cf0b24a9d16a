// `node bundle.mjs webpack|esbuild|rollup ENTRY…`: bundles each application into one file beside
// it, as modules (.mjs) or CommonJS (.cjs), with the settings that the tool's manual gives for
// Node.js. Any warning is an error.
import { createRequire } from "node:module";
import { basename, dirname, extname } from "node:path";

const bundlers = {
  async esbuild(entry, out, isModule) {
    const { build } = await import("esbuild");
    const format = isModule ? "esm" : "cjs";
    const settings = { entryPoints: [entry], bundle: true, platform: "node", format };
    const { warnings } = await build({ ...settings, outfile: out });
    return warnings;
  },

  async webpack(entry, out, isModule) {
    const webpack = createRequire(entry)("webpack");
    const library = isModule ? { library: { type: "module" } } : {};
    const settings = {
      mode: "production",
      target: "node20",
      entry,
      experiments: { outputModule: isModule },
      output: { path: dirname(out), filename: basename(out), ...library },
    };
    const stats = await new Promise((resolve, reject) => {
      webpack(settings, (error, made) => (error ? reject(error) : resolve(made)));
    });
    return [...stats.compilation.errors, ...stats.compilation.warnings];
  },

  async rollup(entry, out, isModule) {
    const { rollup } = await import("rollup");
    const { default: nodeResolve } = await import("@rollup/plugin-node-resolve");
    const { default: commonjs } = await import("@rollup/plugin-commonjs");
    const warnings = [];
    const bundle = await rollup({
      input: entry,
      plugins: [nodeResolve({ preferBuiltins: true }), commonjs()],
      onwarn: (warning) => warnings.push(warning),
    });
    await bundle.write({ file: out, format: isModule ? "es" : "cjs" });
    return warnings;
  },
};

const [tool, ...entries] = process.argv.slice(2);
for (const entry of entries) {
  const type = extname(entry);
  const out = `${entry.slice(0, -type.length)}.${tool}${type}`;
  const warnings = await bundlers[tool](entry, out, type === ".mjs");
  if (warnings.length > 0) throw new Error(warnings.map(({ message }) => message).join("\n"));
}
