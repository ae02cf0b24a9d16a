// `npm run pack:client`: builds holdfast-client-VERSION.tgz, the client library without the server.
// It accepts the flags of `npm pack`, such as `--pack-destination DIR`.

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { runNpm } from "./npm.js";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

const readme = `# holdfast-client

The TypeScript client of Holdfast, a distributed cache cluster. It depends on no other package.

\`\`\`ts
import { connect, json } from "holdfast-client";

const cache = await connect({ endpoints: ["cache-1:7401", "cache-2:7401"] });
const users = cache.namespace("default", { codec: json<User>() });
const user = await users.getOrLoad("43", () => db.user("43"), { ttl: "10m" });
await cache.close();
\`\`\`

The package \`holdfast\` has the same client, the server, and the command line.
`;

/** The bundled exports of the main package, with paths relative to the client package. */
function exportsOf() {
  const paths = Object.entries(manifest.exports).filter(([, { require }]) => require !== undefined);
  return Object.fromEntries(
    paths.map(([path, { require, module }]) => {
      const file = require.default.replace("./dist/client/", "./").replace(/\.cjs$/, "");
      if (module === undefined) {
        // The same file for Node.js, bundlers and edge runtimes.
        return [
          path,
          {
            import: { types: `${file}.d.ts`, default: `${file}.js` },
            require: { types: `${file}.d.cts`, default: `${file}.cjs` },
          },
        ];
      }
      const both = {
        module: `${file}.js`,
        import: { types: `${file}.d.ts`, default: file.replace("./", "./node/").concat(".js") },
        require: { types: `${file}.d.cts`, default: `${file}.cjs` },
      };
      return [path, both];
    }),
  );
}

/** The types of each path, for compilers that do not read `exports`. */
function typesByPath() {
  const { "*": paths } = manifest.typesVersions;
  const here = (file) => file.replace("./dist/client/", "./");
  return Object.fromEntries(Object.entries(paths).map(([path, files]) => [path, files.map(here)]));
}

const built = runNpm(["run", "--silent", "build"], { cwd: root });
if (built !== 0) process.exit(built);
const folder = mkdtempSync(join(tmpdir(), "holdfast-client-"));
try {
  cpSync(join(root, "dist/client"), folder, { recursive: true });
  cpSync(join(root, "LICENSE"), join(folder, "LICENSE"));
  rmSync(join(folder, ".stamp"));
  writeFileSync(join(folder, "README.md"), readme);
  const { version, license, engines, peerDependencies, peerDependenciesMeta } = manifest;
  const light = {
    name: "holdfast-client",
    version,
    description: "The client of Holdfast, a distributed cache cluster.",
    license,
    engines,
    type: "module",
    // For resolvers that do not read `exports`.
    main: "./index.cjs",
    types: "./index.d.cts",
    typesVersions: { "*": typesByPath() },
    exports: { ...exportsOf(), "./package.json": "./package.json" },
    peerDependencies,
    peerDependenciesMeta,
  };
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(light, undefined, 2)}\n`);
  process.exitCode = runNpm(["pack", folder, ...process.argv.slice(2)]);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
