// Repository conventions: one test per rule, over every file that it applies to.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repoRoot } from "./tooling/scratch.js";
import {
  cheapAssertion,
  deterministicOnly,
  dialledByName,
  type Finding,
  fileLength,
  fileName,
  functionLength,
  knownFolder,
  lineLength,
  noForeignWords,
  noOwnTimeLimit,
  noPrivateAccessor,
  noPromise,
  openingComment,
  portsAreTypes,
  type RepoFile,
} from "./tooling/tidy-rules.js";

const skipped = /^(?:node_modules|dist|dist\..*|coverage|\.git|\.holdfast|\.test-results)$/;
const textual = /(?:\.(?:ts|mjs|js|json|md|proto|txt|ya?ml)|^\.[a-z]+|\/run)$/;

function filesBelow(folder: string): string[] {
  return readdirSync(join(repoRoot, folder)).flatMap((name) => {
    if (skipped.test(name)) return [];
    const path = folder === "" ? name : `${folder}/${name}`;
    return statSync(join(repoRoot, path)).isDirectory() ? filesBelow(path) : [path];
  });
}

const read = (path: string): RepoFile => ({
  path,
  text: readFileSync(join(repoRoot, path), "utf8"),
});
const paths = filesBelow("");
const handwritten = paths
  .filter((path) => /^(?:src|cli|test|jepsen-like)\/.*\.ts$/.test(path))
  .filter((path) => !path.startsWith("src/gen/"))
  .map(read);
const tests = handwritten.filter(({ path }) => /^(?:test|jepsen-like)\//.test(path));
const shipped = handwritten.filter(({ path }) => /^(?:src|cli)\//.test(path));

function findings(rule: (file: RepoFile) => Finding[], files: readonly RepoFile[]): string[] {
  return files.flatMap(rule).map(({ at, message }) => `${at} ${message}`);
}

it("opens every file with a comment that describes it", () => {
  expect(findings(openingComment, handwritten)).toEqual([]);
});

it("has no file over 700 lines", () => {
  expect(findings(fileLength, handwritten)).toEqual([]);
});

it("names no file utils, common, helpers, manager, types or handler", () => {
  expect(findings(fileName, handwritten)).toEqual([]);
});

it("has only the folders of the architecture below src", () => {
  expect(findings(knownFolder, handwritten)).toEqual([]);
});

it("keeps lines within 100 characters", () => {
  expect(findings(lineLength, handwritten)).toEqual([]);
});

it("keeps functions within 70 lines", () => {
  expect(findings(functionLength, shipped)).toEqual([]);
});

it("has no private accessors, which are slow", () => {
  expect(findings(noPrivateAccessor, shipped)).toEqual([]);
});

it("awaits nothing below driver/", () => {
  expect(findings(noPromise, shipped)).toEqual([]);
});

it("keeps the pure layers independent of clocks, randomness, GC and locale", () => {
  expect(findings(deterministicOnly, shipped)).toEqual([]);
});

it("builds an assertion's message only when it fails", () => {
  expect(findings(cheapAssertion, shipped)).toEqual([]);
});

it("dials every gRPC connection through targetOf", () => {
  expect(findings(dialledByName, shipped)).toEqual([]);
});

it("gives no test a time limit of its own", () => {
  expect(findings(noOwnTimeLimit, tests)).toEqual([]);
});

it("keeps src/ports to types", () => {
  expect(findings(portsAreTypes, shipped)).toEqual([]);
});

it("contains no machine-specific path or package registry host", () => {
  expect(findings(noForeignWords, paths.filter((path) => textual.test(path)).map(read))).toEqual(
    [],
  );
});
