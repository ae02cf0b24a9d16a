// Evaluates vitest's JSON results. `--failed FILE` prints the test files that may run a second time,
// one per line. `STEPS NAME…` prints "N passed, N failed" for the named runs and that number of
// failed steps, and exits with 1 if anything failed.
import { readFileSync } from "node:fs";
import { relative } from "node:path";

/** With more than this, something is broken, and a second run only takes time. */
const maxFilesAgain = 8;

function readFiles(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8")).testResults;
  } catch {
    return undefined;
  }
}

/**
 * How many tests of a file failed. One that could not be loaded has no failed tests, but counts as
 * one.
 */
const failuresOf = (file) =>
  file.status === "failed"
    ? Math.max(1, file.assertionResults.filter(({ status }) => status === "failed").length)
    : 0;

const passesOf = (file) => file.assertionResults.filter(({ status }) => status === "passed").length;

/** Failures that a busy machine causes: a taken port, a slow start, a request that timed out. */
const environmental = /EADDRINUSE|address already in use|did not start|^CacheError\b/i;
/** Failures that may concern data. One that does not happen every time is worse, not better. */
const finding = /AssertionError|Violation|\b(?:lost|stale)\b/;

/** A test fails with its own messages, and a file that fails in a hook or on import with one. */
function messagesOf(file) {
  const messages = file.assertionResults.flatMap(({ failureMessages }) => failureMessages ?? []);
  return file.message ? [...messages, file.message] : messages;
}

function mayRunAgain(file) {
  // Stack frames hold file names, which say nothing about the failure.
  const messages = messagesOf(file).map((message) => message.replace(/\n\s+at .*/g, ""));
  return (
    messages.length > 0 &&
    messages.every((message) => environmental.test(message) && !finding.test(message))
  );
}

const sumOf = (files, count) => files.reduce((sum, file) => sum + count(file), 0);

/** The files of NAME.json, corrected by those of NAME-again.json; undefined without results. */
function filesOfRun(name) {
  const again = readFiles(`${name}-again.json`) ?? [];
  for (const file of again.filter((file) => failuresOf(file) === 0)) {
    console.log(`needed a second run: ${relative(process.cwd(), file.name)}`);
  }
  const secondOf = new Map(again.map((file) => [file.name, file]));
  return readFiles(`${name}.json`)?.map((file) => secondOf.get(file.name) ?? file);
}

if (process.argv[2] === "--failed") {
  const failed = (readFiles(process.argv[3]) ?? []).filter((file) => failuresOf(file) > 0);
  if (failed.length <= maxFilesAgain && failed.every(mayRunAgain)) {
    for (const { name } of failed) console.log(relative(process.cwd(), name));
  }
} else {
  const [failedSteps, ...names] = process.argv.slice(2);
  const runs = names.map(filesOfRun);
  const files = runs.flatMap((run) => run ?? []);
  const passed = sumOf(files, passesOf);
  // A run in which a test failed is one of the failed steps; do not count it twice.
  const failedRuns = runs.filter((run) => run !== undefined && sumOf(run, failuresOf) > 0).length;
  const otherSteps = Math.max(0, Number(failedSteps) - failedRuns);
  const missingRuns = runs.filter((run) => run === undefined).length;
  const failed = sumOf(files, failuresOf) + otherSteps + missingRuns;
  console.log(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
}
