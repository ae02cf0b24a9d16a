// scripts/prepare.mjs builds dist/ atomically: it skips an up-to-date build, tolerates concurrent
// runs, and recovers from being killed at any point.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  watch,
} from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { makeScratch, type Scratch } from "./scratch.js";

const value = (number: number): string => `export const value: number = ${number};\n`;

function makeTree(): Scratch {
  const tree = makeScratch();
  tree.write({
    "src/base/value.ts": value(1),
    "src/gen/made.js": "export const made = 2;\n",
    "src/gen/made.d.ts": "export declare const made: number;\n",
    "src/server/main.ts":
      "#!/usr/bin/env node\n" +
      'import { value } from "../base/value.js";\nimport { made } from "../gen/made.js";\n' +
      'process.stdout.write([value, made].join(" "));\n',
    "proto/a.proto": 'syntax = "proto3";\n',
  });
  return tree;
}

const prepare = (tree: Scratch): ReturnType<Scratch["node"]> => tree.node("scripts/prepare.mjs");
const output = (tree: Scratch): string => tree.node("dist/src/server/main.js").stdout;
const temporaryDirectories = (tree: Scratch): string[] =>
  readdirSync(tree.root).filter((name) => name.startsWith("dist."));

function start(tree: Scratch): ChildProcess {
  return spawn(process.execPath, ["scripts/prepare.mjs"], { cwd: tree.root, stdio: "ignore" });
}

async function exitOf(child: ChildProcess): Promise<number | null> {
  const [code] = await once(child, "exit");
  return code as number | null;
}

it("compiles, copies what tsc does not, and makes the programs executable", () => {
  using tree = makeTree();
  expect(prepare(tree)).toMatchObject({ status: 0, stderr: "" });
  expect(output(tree)).toBe("1 2");
  expect(existsSync(join(tree.root, "dist/proto/a.proto"))).toBe(true);
  expect(existsSync(join(tree.root, "dist/src/gen/made.d.ts"))).toBe(true);
  expect(statSync(join(tree.root, "dist/src/server/main.js")).mode & 0o111).toBe(0o111);
  expect(temporaryDirectories(tree)).toEqual([]);
});

it("does nothing when dist is fresh, and builds again when a source, or dist, changed", () => {
  using tree = makeTree();
  prepare(tree);
  const inode = (): number => statSync(join(tree.root, "dist")).ino;
  const first = inode();
  expect(prepare(tree).status).toBe(0);
  expect(inode()).toBe(first);
  tree.write({ "src/base/value.ts": value(7) });
  prepare(tree);
  expect(output(tree)).toBe("7 2");
  rmSync(join(tree.root, "src/gen/made.d.ts"));
  rmSync(join(tree.root, "dist"), { recursive: true });
  prepare(tree);
  expect(output(tree)).toBe("7 2");
});

it("survives being run four times at once", async () => {
  using tree = makeTree();
  prepare(tree);
  tree.write({ "src/base/value.ts": value(3) });
  const codes = await Promise.all([1, 2, 3, 4].map(() => exitOf(start(tree))));
  expect(codes).toEqual([0, 0, 0, 0]);
  expect(output(tree)).toBe("3 2");
  expect(temporaryDirectories(tree)).toEqual([]);
});

it("keeps the dist of a run that finished first, with the files added to it since", () => {
  using tree = makeTree();
  // This step of the build puts the other run's result in place, which makes the race repeatable.
  tree.write({
    "src/sdk/index.ts": value(1),
    "scripts/bundle-client.js":
      'import { existsSync, renameSync } from "node:fs";\n' +
      'export const bundleClient = () => existsSync("winner") && renameSync("winner", "dist");\n',
  });
  prepare(tree);
  tree.write({ "dist/client/fetch.js": "" });
  renameSync(join(tree.root, "dist"), join(tree.root, "winner"));
  expect(prepare(tree)).toMatchObject({ status: 0, stderr: "" });
  expect(existsSync(join(tree.root, "dist/client/fetch.js"))).toBe(true);
  expect(temporaryDirectories(tree)).toEqual([]);
});

/** Kills a build as soon as its temporary directory appears. Returns false if it finished first. */
async function killInTheMiddle(tree: Scratch): Promise<boolean> {
  const child = start(tree);
  const exited = exitOf(child);
  const watcher = watch(tree.root, () => {
    if (temporaryDirectories(tree).length > 0) child.kill("SIGKILL");
  });
  const code = await exited;
  watcher.close();
  return code === null && temporaryDirectories(tree).length > 0;
}

it("keeps the old dist when it is killed in the middle, and cleans up on the next run", async () => {
  using tree = makeTree();
  prepare(tree);
  // On a busy machine the build may finish first. Retry with a changed source file.
  let before = 1;
  let killed = false;
  for (let next = 2; !killed && next < 12; next++) {
    before = Number(output(tree).split(" ")[0]);
    tree.write({ "src/base/value.ts": value(next) });
    killed = await killInTheMiddle(tree);
  }
  expect(killed).toBe(true);
  expect(output(tree)).toBe(`${before} 2`);
  expect(prepare(tree).status).toBe(0);
  expect(output(tree)).toBe(`${before + 1} 2`);
  expect(temporaryDirectories(tree)).toEqual([]);
});

it("restores dist and cleans up after a kill between the two renames", () => {
  using tree = makeTree();
  // No kernel assigns this process id, so the build that it identifies counts as dead.
  tree.write({ "dist.old-99999999-00ff/a.js": "", "dist.tmp-99999999-00ff/a.js": "" });
  expect(prepare(tree).status).toBe(0);
  expect(output(tree)).toBe("1 2");
  expect(temporaryDirectories(tree)).toEqual([]);
});

it("builds in spite of a type error but refuses a syntax error, keeping the old dist", () => {
  using tree = makeTree();
  tree.write({ "src/base/value.ts": 'export const value: number = "4";\n' });
  const lenient = prepare(tree);
  expect(lenient.status).toBe(0);
  expect(output(tree)).toBe("4 2");
  tree.write({ "src/base/value.ts": "export const value = ;\n" });
  const strict = prepare(tree);
  expect(strict.status).toBe(1);
  expect(strict.stderr).toContain("src/base/value.ts");
  expect(output(tree)).toBe("4 2");
  expect(temporaryDirectories(tree)).toEqual([]);
});

it("reports the cause when typescript is not installed and there is no dist", () => {
  using tree = makeTree();
  rmSync(join(tree.root, "node_modules"));
  const run = prepare(tree);
  expect(run.status).toBe(1);
  expect(run.stderr.trim().split("\n")).toHaveLength(1);
  expect(run.stderr).toContain("typescript is not installed");
  expect(readFileSync(join(tree.root, "package.json"), "utf8")).toContain("prepare");
});
