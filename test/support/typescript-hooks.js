// Module hooks that let Node.js import this repository's TypeScript at full speed. Vite turns every
// use of an import into a getter call, and tsx redefines the name of every closure when it is
// created; neither can be turned off.
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const { transformSync, version } = createRequire(import.meta.url)("esbuild");
const cache = fileURLToPath(new URL("../../node_modules/.cache/typescript/", import.meta.url));
mkdirSync(cache, { recursive: true });

// Mutation testing loads one source file from another path.
const { MUTANT_TARGET: mutantTarget, MUTANT_SOURCE: mutantSource } = process.env;

// PEERS=older or PEERS=newer takes the packages that this folder of test/frameworks lists from there.
const { PEERS: peers } = process.env;
const peersUrl = peers && new URL(`../frameworks/${peers}/package.json`, import.meta.url);
const peerNames = peers ? Object.keys(JSON.parse(readFileSync(peersUrl, "utf8")).dependencies) : [];

export function resolve(specifier, context, next) {
  const { parentURL = "" } = context;
  if (/^\..*\.js$/.test(specifier) && isTypeScript(parentURL)) {
    const url = new URL(specifier.replace(/js$/, "ts"), parentURL);
    if (existsSync(url)) return { url: url.href, format: "module", shortCircuit: true };
  }
  if (isTypeScript(parentURL) && peerNames.includes(specifier.split("/")[0])) {
    return next(specifier, { ...context, parentURL: peersUrl.href });
  }
  return next(specifier, context);
}

export function load(url, context, next) {
  if (!isTypeScript(url)) return next(url, context);
  return { source: compile(fileURLToPath(url)), format: "module", shortCircuit: true };
}

function isTypeScript(url) {
  return /^file:[^?]*\.ts(?:\?|$)/.test(url);
}

function compile(path) {
  const source = readFileSync(path === mutantTarget ? mutantSource : path, "utf8");
  const options = {
    loader: "ts",
    target: "node20",
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    sourcefile: path,
    sourcemap: "inline",
    sourcesContent: false,
  };
  const hash = createHash("sha256").update(JSON.stringify([version, options]));
  const cached = cache + hash.update(source).digest("hex");
  if (existsSync(cached)) return readFileSync(cached, "utf8");
  const { code } = transformSync(source, options);
  // Other workers must never read a partial file.
  const partial = cache + randomUUID();
  writeFileSync(partial, code);
  renameSync(partial, cached);
  return code;
}
