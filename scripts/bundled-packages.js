// How the bundles of the client and of cachectl treat the packages inside them.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Leaves out a package that only parts of grpc-js ask for which the client does not use. Whoever
 * bundles the client would have to have it.
 */
export const withoutUnused = {
  name: "without-unused",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path }) => ({ path, namespace: "unused" }));
    onLoad({ filter: /./, namespace: "unused" }, () => ({ contents: "" }));
  },
};

/** Writes the licences of all packages among esbuild's `inputs` into the folder `target`. */
export function writeLicences(root, inputs, target) {
  const folders = new Set(
    inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
  );
  const licences = [...folders].sort().map((folder) => {
    const { name, version, license } = JSON.parse(
      readFileSync(join(root, folder, "package.json"), "utf8"),
    );
    const file = readdirSync(join(root, folder)).find((each) => /^licen[cs]e/i.test(each));
    const text =
      file === undefined ? "" : `\n${readFileSync(join(root, folder, file), "utf8").trim()}\n`;
    return `${name} ${version}, licence ${license}\n${text}`;
  });
  const rule = `\n${"-".repeat(80)}\n\n`;
  writeFileSync(join(target, "THIRD-PARTY-LICENSES.txt"), licences.join(rule));
}
