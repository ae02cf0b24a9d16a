// The client package is self-contained: it needs no other package, and `import` and `require` get
// the same classes.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { repoRoot } from "./scratch.js";

let folder = "";
let installed = "";

function run(command: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: "utf8" });
  expect({ status, stderr: status === 0 ? "" : stderr }).toEqual({ status: 0, stderr: "" });
  return stdout.trim();
}

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-package-"));
  run("npm", ["run", "--silent", "pack:client", "--", "--pack-destination", folder], repoRoot);
  const [archive = ""] = readdirSync(folder);
  installed = join(folder, "node_modules/holdfast-client");
  mkdirSync(installed, { recursive: true });
  run("tar", ["xf", join(folder, archive), "--strip-components=1", "-C", installed], folder);
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

it("needs no other package", () => {
  const manifest = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
  expect(manifest.dependencies).toBeUndefined();
  expect(readFileSync(join(installed, "index.d.ts"), "utf8")).not.toMatch(/from '[^.]/);
});

it("recognizes errors from a second copy of the client", () => {
  const program = `
    import { createRequire } from "node:module";
    import { CacheError, connect } from "${repoRoot}/dist/src/sdk/index.js";
    const other = createRequire(import.meta.url)("holdfast-client");
    const endpoints = ["nowhere"];
    const errors = [await connect({ endpoints }).catch((error) => error)];
    errors.push(await other.connect({ endpoints }).catch((error) => error));
    const classes = [CacheError, other.CacheError];
    const all = classes.flatMap((one) => errors.map((error) => error instanceof one));
    console.log(CacheError !== other.CacheError, ...all, new Error("x") instanceof CacheError);`;
  writeFileSync(join(folder, "copies.mjs"), program);
  expect(run(process.execPath, ["copies.mjs"], folder)).toBe("true true true true true false");
});

it("prints an uncaught error briefly, under the name of its class", () => {
  const program = `import { connect } from "holdfast-client"; await connect({ endpoints: ["x"] });`;
  writeFileSync(join(folder, "uncaught.mjs"), program);
  const options = { cwd: folder, encoding: "utf8" } as const;
  const { stderr } = spawnSync(process.execPath, ["uncaught.mjs"], options);
  expect(stderr.length).toBeLessThan(5000);
  expect(stderr).toMatch(/^CacheError: /m);
});

it("has types for compilers that do not support package exports", () => {
  const modules = ["", "/testing", "/keyv", "/next", "/session", "/limit", "/fetch"];
  modules.push("/kysely", "/prisma");
  const lines = modules.map((path, at) => `import * as m${at} from "holdfast-client${path}";`);
  const names = ["connect", "FakeCache", "KeyvHoldfast", "createCacheHandler", "sessionStore"];
  names.push("rateLimit", "connect", "cached", "holdfastCache");
  const uses = names.map((name, at) => `export const u${at}: Function = m${at}.${name};`);
  writeFileSync(join(folder, "typed.ts"), [...lines, ...uses].join("\n"));
  const flags = "--noEmit --strict --skipLibCheck --target es2022 --module commonjs --types node";
  const old = `${flags} --moduleResolution node10 --ignoreDeprecations 6.0 --typeRoots`;
  const tsc = join(repoRoot, "node_modules/typescript/bin/tsc");
  const args = [tsc, ...old.split(" "), join(repoRoot, "node_modules/@types"), "typed.ts"];
  expect(run(process.execPath, args, folder)).toBe("");
});

it("has a small, dependency-free client for edge functions", () => {
  const code = readFileSync(join(installed, "fetch.js"), "utf8");
  expect(code.length).toBeLessThan(26_250);
  expect(code).not.toMatch(/\bimport\b|\brequire\(|\bprocess\.|\bBuffer\b/);
  const program = `
    import { CacheError, connect } from "holdfast-client/fetch";
    import { CacheError as Other } from "holdfast-client";
    const wrong = await (async () => connect({ endpoints: ["here"] }))().catch((e) => e);
    console.log(wrong.code, wrong instanceof CacheError, wrong instanceof Other);`;
  writeFileSync(join(folder, "edge.mjs"), program);
  expect(run(process.execPath, ["edge.mjs"], folder)).toBe("INVALID_ARGUMENT true true");
});

it("works for import and require, with one class of errors", () => {
  const program = `
    import { createRequire } from "node:module";
    import { CacheError, connect } from "holdfast-client";
    import { KeyvHoldfast } from "holdfast-client/keyv";
    import { createUseCacheHandler } from "holdfast-client/next";
    import { sessionStore } from "holdfast-client/session";
    import { FakeCache } from "holdfast-client/testing";
    const required = createRequire(import.meta.url)("holdfast-client");
    const fake = new FakeCache();
    const items = fake.namespace("default");
    await items.set("a", new Uint8Array([7]));
    const value = await items.get("a");
    fake.refuse("NO_PRIMARY");
    const refused = await items.get("a").catch((error) => error instanceof required.CacheError);
    const malformed = await connect({ endpoints: ["nowhere"] }).catch((error) => error.code);
    const adapters = [KeyvHoldfast, createUseCacheHandler, sessionStore].map((one) => typeof one);
    console.log(value[0], refused, malformed, required.connect === connect, new Set(adapters));`;
  writeFileSync(join(folder, "program.mjs"), program);
  expect(run(process.execPath, ["program.mjs"], folder)).toBe(
    "7 true INVALID_ARGUMENT true Set(1) { 'function' }",
  );
});
