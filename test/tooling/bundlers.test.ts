// The client works in bundled applications: each bundler, both module systems, both packages.
// The main package also has nothing that works only in a checkout.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { releaseVersion } from "../../src/platform/release.js";
import { frameworkPath } from "../frameworks/frameworks.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { repoRoot } from "./scratch.js";

const packages = ["holdfast", "holdfast-client"];
const types = ["mjs", "cjs"];
/** Package and type of each application. */
const apps = packages.flatMap((name) => types.map((type) => [name, type] as const));

/** A folder from which Next.js and the other bundlers can be resolved. */
let folder = "";
let cluster: FakeCluster;

const run = async (args: readonly string[], cwd = folder): Promise<string> => {
  const [program = "", ...rest] = args;
  const env = { ...process.env, NEXT_TELEMETRY_DISABLED: "1", CI: "1" };
  const { stdout } = await promisify(execFile)(program, rest, { cwd, env });
  return stdout.trim();
};

const importsOf = (name: string, type: string): string => {
  const names = { [name]: "CacheError, connect, json", [`${name}/keyv`]: "KeyvHoldfast" };
  const lines = Object.entries(names).map(([from, what]) => {
    if (type === "mjs") return `import { ${what} } from "${from}";`;
    return `const { ${what} } = require("${from}");`;
  });
  return lines.join("\n");
};

/** Uses the client, an adapter and an error. */
const appSource = `
async function use(address) {
  const cache = await connect({ endpoints: [address], timeoutMs: 60_000 });
  const items = cache.namespace("default", { codec: json() });
  await new KeyvHoldfast(cache).set("a", "7");
  const refused = await items.set("b", undefined).catch((error) => error instanceof CacheError);
  const found = await items.get("a");
  await cache.close();
  return JSON.stringify([found, refused]);
}`;

beforeAll(async () => {
  mkdirSync(join(repoRoot, "test/frameworks/.test-results"), { recursive: true });
  folder = mkdtempSync(join(repoRoot, "test/frameworks/.test-results/bundlers-"));
  cluster = await FakeCluster.start({ nodes: 1 });
  const packFlags = ["--silent", "--pack-destination", folder];
  await run(["npm", "pack", ...packFlags], repoRoot);
  await run(["npm", "run", "--silent", "pack:client", "--", ...packFlags], repoRoot);
  for (const name of packages) {
    const archive = `${name}-${releaseVersion()}.tgz`;
    const installed = join(folder, "node_modules", name);
    mkdirSync(installed, { recursive: true });
    await run(["tar", "xf", join(folder, archive), "--strip-components=1", "-C", installed]);
  }
  writeFileSync(join(folder, "package.json"), "{}");
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const packed = (path = ""): string => join(folder, "node_modules/holdfast", path);
const readPacked = (path: string): string => readFileSync(packed(path), "utf8");

function packedFiles(pattern: RegExp): string[] {
  const names = readdirSync(packed(), { recursive: true, encoding: "utf8" });
  return names.filter((name) => pattern.test(name));
}

it("packs a manual whose links lead to packed files", () => {
  const links = packedFiles(/\.md$/).flatMap((page) => {
    const prose = readPacked(page).replace(/```.*?```/gs, "");
    const paths = prose.match(/(?<=\]\()[^\s:#)]+(?=[#)])/g) ?? [];
    return paths.map((path) => ({ page, path: join(dirname(page), path) }));
  });
  expect(links).toContainEqual({ page: "README.md", path: join("docs", "tutorial.md") });
  expect(links.filter(({ path }) => !existsSync(packed(path)))).toEqual([]);
});

it("packs no source map, and no reference to one", () => {
  expect(packedFiles(/\.map$/)).toEqual([]);
  const hasReference = (name: string) => /^\/\/# sourceMappingURL/m.test(readPacked(name));
  expect(packedFiles(/\.(?:c?js|d\.c?ts)$/).filter(hasReference)).toEqual([]);
});

it("packs only scripts and programs that run", async () => {
  const { scripts, bin } = JSON.parse(readPacked("package.json"));
  expect(Object.keys(scripts)).toEqual(["start"]);
  expect(await run(["npm", "start", "--", "--help"], packed())).toContain("--nodes");
  for (const path of Object.values<string>(bin)) {
    expect(await run([process.execPath, packed(path), "--version"])).toContain(releaseVersion());
  }
});

it.each(["esbuild", "webpack", "rollup"])("works in bundles of %s", async (tool) => {
  const entries = apps.map(([name, type]) => {
    const entry = join(folder, `${name}.${type}`);
    const main = "use(process.argv[2]).then(console.log);";
    writeFileSync(entry, `${importsOf(name, type)}\n${appSource}\n${main}\n`);
    return entry;
  });
  await run([
    process.execPath,
    join(repoRoot, "test/tooling/bundlers/bundle.mjs"),
    tool,
    ...entries,
  ]);
  const output: Record<string, string> = {};
  for (const [name, type] of apps) {
    const bundle = `${name}.${tool}.${type}`;
    output[bundle] = await run([process.execPath, bundle, ...cluster.endpoints]);
  }
  const expected = apps.map(([name, type]) => [`${name}.${tool}.${type}`, "[7,true]"]);
  expect(output).toEqual(Object.fromEntries(expected));
});

it("works in routes bundled by Next.js", async () => {
  const config = { turbopack: { root: repoRoot }, experimental: { cpus: 1 } };
  writeFileSync(join(folder, "next.config.mjs"), `export default ${JSON.stringify(config)};`);
  for (const [name, type] of apps) {
    const route = join(folder, "app", `${name}-${type}`);
    mkdirSync(route, { recursive: true });
    const used = `await use("${cluster.endpoints}")`;
    const answer = `export const GET = async () => new Response(${used});`;
    const lines = [
      importsOf(name, type),
      appSource,
      'export const dynamic = "force-dynamic";',
      answer,
    ];
    writeFileSync(join(route, "route.js"), lines.join("\n"));
  }
  const next = frameworkPath("next/dist/bin/next");
  await run([process.execPath, next, "build"]);
  const args = [next, "start", "--port", "0", "--hostname", "127.0.0.1"];
  const server = spawn(process.execPath, args, {
    cwd: folder,
    stdio: ["ignore", "pipe", "inherit"],
  });
  try {
    let address: string | undefined;
    for await (const line of createInterface(server.stdout)) {
      address = /http:\/\/127\.0\.0\.1:\d+/.exec(line)?.[0];
      if (address !== undefined) break;
    }
    const requests = apps.map(async ([name, type]) => {
      const answer = await fetch(`${address}/${name}-${type}`);
      return answer.text();
    });
    expect(await Promise.all(requests)).toEqual(apps.map(() => "[7,true]"));
  } finally {
    const end = once(server, "exit");
    server.kill();
    await end;
  }
});
