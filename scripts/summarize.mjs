// Evaluates vitest's JSON results. `--failed FILE` prints the test files that may be retried, one
// per line. `STEPS NAME…` lists the failed steps in the file STEPS and all failed tests, prints "N
// passed, N failed" for the named runs, and exits with 1 if anything failed. A test that was
// skipped, and ran nowhere else, counts as failed unless it is listed below. After `--partial`, the
// results are those of only some jobs, so skips do not count.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";

/** More failed files than this indicate a real fault, so none is retried. */
const maxFilesAgain = 8;

/** The tests that may be skipped, as "file > name". */
const permittedSkips = [
  // It needs a Node.js without zstd.
  /^test\/sdk\/compression\.test\.ts > says that this Node\.js has no zstd/,
  // Public traces are not part of the repository.
  ...(existsSync("../shared/traces")
    ? []
    : [/^test\/core\/cache\/(?:(?:order-)?hit-ratio|curve)\./]),
];

function readFiles(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8")).testResults;
  } catch {
    return undefined;
  }
}

/** The failed tests of a file. If it failed in a hook or on import, that counts as one. */
function failuresOf(file) {
  if (file.status !== "failed") return [];
  const path = relative(process.cwd(), file.name);
  const tests = file.assertionResults.filter(({ status }) => status === "failed");
  return tests.length === 0 ? [path] : tests.map(({ fullName }) => `${path} > ${fullName}`);
}

const passesOf = (file) => file.assertionResults.filter(({ status }) => status === "passed").length;

/** Failures caused by a busy machine: a port in use, a slow start, or a request timeout. */
const environmental = /EADDRINUSE|address already in use|did not start|^CacheError\b/i;
/**
 * Possible correctness failures. They are never retried, since that would hide intermittent bugs.
 */
const finding = /AssertionError|Violation|\b(?:lost|stale)\b/;

/** The failure messages of a file's tests, plus that of a failed hook or import. */
function messagesOf(file) {
  const messages = file.assertionResults.flatMap(({ failureMessages }) => failureMessages ?? []);
  return file.message ? [...messages, file.message] : messages;
}

function mayRunAgain(file) {
  // Strip stack frames, whose file names could match the patterns.
  const messages = messagesOf(file).map((message) => message.replace(/\n\s+at .*/g, ""));
  return (
    messages.length > 0 &&
    messages.every((message) => environmental.test(message) && !finding.test(message))
  );
}

/**
 * The files of NAME.json, overridden by the retries in NAME-again.json; undefined without results.
 */
function filesOfRun(name) {
  const again = readFiles(`${name}-again.json`) ?? [];
  for (const file of again.filter((file) => failuresOf(file).length === 0)) {
    console.log(`needed a second run: ${relative(process.cwd(), file.name)}`);
  }
  const secondOf = new Map(again.map((file) => [file.name, file]));
  return readFiles(`${name}.json`)?.map((file) => secondOf.get(file.name) ?? file);
}

/** Considers all results in a folder: some tests run only with the newer PostgreSQL. */
function unexpectedSkips(folder) {
  const files = readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .flatMap((name) => readFiles(join(folder, name)) ?? []);
  const [skipped, ran] = [new Set(), new Set()];
  for (const file of files) {
    for (const { status, fullName } of file.assertionResults) {
      const test = `${relative(process.cwd(), file.name)} > ${fullName}`;
      if (status === "passed" || status === "failed") ran.add(test);
      // A failed hook skips its tests, and is reported already.
      else if (file.status !== "failed") skipped.add(test);
    }
  }
  return [...skipped].filter(
    (test) => !ran.has(test) && !permittedSkips.some((one) => one.test(test)),
  );
}

if (process.argv[2] === "--failed") {
  const failed = (readFiles(process.argv[3]) ?? []).filter((file) => failuresOf(file).length > 0);
  if (failed.length <= maxFilesAgain && failed.every(mayRunAgain)) {
    for (const { name } of failed) console.log(relative(process.cwd(), name));
  }
} else {
  const isPartial = process.argv[2] === "--partial";
  const [stepsFile, ...names] = process.argv.slice(isPartial ? 3 : 2);
  const steps = readFileSync(stepsFile, "utf8").split("\n").filter(Boolean);
  const runs = new Map(names.map((name) => [basename(name), filesOfRun(name)]));
  // Other failed steps may have results too. They repeat tests, so their passes are not counted.
  const failures = [...new Set([...steps, ...runs.keys()])].flatMap((name) => {
    const files = runs.has(name) ? runs.get(name) : filesOfRun(join(dirname(stepsFile), name));
    const tests = files?.flatMap(failuresOf) ?? [];
    if (tests.length > 0) return tests.map((test) => `${name}: ${test}`);
    if (files === undefined) return runs.has(name) ? `${name}: no results` : name;
    return steps.includes(name) ? `${name}: an error outside of any test` : [];
  });
  const skips = isPartial ? [] : unexpectedSkips(dirname(stepsFile));
  failures.push(...skips.map((test) => `skipped: ${test}`));
  for (const failure of failures) console.log(`FAILED ${failure}`);
  const files = [...runs.values()].flatMap((run) => run ?? []);
  const passed = files.reduce((sum, file) => sum + passesOf(file), 0);
  const failed = failures.length;
  console.log(`${passed} passed, ${failed} failed`);
  const hasRun = passed > 0 || (isPartial && names.length === 0);
  process.exitCode = failed === 0 && hasRun ? 0 : 1;
}
