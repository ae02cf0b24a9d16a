// Evaluates the JSON results of CI.
//
//   STEPS NAME…       lists the failed steps in the file STEPS, all retries and all failed tests,
//                     prints "N passed, N failed" for the named runs, and exits with 1 if anything
//                     failed. A test that ran nowhere counts as failed unless it is listed below.
//   --partial STEPS NAME…   the same for only some jobs, so skips do not count
//   --failed FILE     prints the test files that may be retried, one per line
//   --upgrade FILE    exits with 0 if the upgrade check may be retried
//   --slowest FILE…   prints the slowest test files of each run
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { areEnvironmental } from "./retry-causes.js";

/** More failed files than this indicate a real fault, so none is retried. */
const maxFilesAgain = 8;
const slowestShown = 15;

/** The tests that may be skipped, as "file > name". */
const permittedSkips = [
  // It needs a Node.js without zstd.
  /^test\/sdk\/compression\.test\.ts > says that this Node\.js has no zstd/,
  // Public traces are not part of the repository.
  ...(existsSync("../shared/traces")
    ? []
    : [/^test\/core\/cache\/(?:(?:order-)?hit-ratio|curve)\./]),
];

function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return undefined;
  }
}

const readFiles = (path) => readJson(path)?.testResults;

/** The failed tests of a file. If it failed in a hook or on import, that counts as one. */
function failuresOf(file) {
  if (file.status !== "failed") return [];
  const path = relative(process.cwd(), file.name);
  const tests = file.assertionResults.filter(({ status }) => status === "failed");
  return tests.length === 0 ? [path] : tests.map(({ fullName }) => `${path} > ${fullName}`);
}

const passesOf = (file) => file.assertionResults.filter(({ status }) => status === "passed").length;

/** The failure messages of a file's tests after their codes, and that of a failed hook or import. */
function messagesOf(file) {
  const messages = file.assertionResults.flatMap(({ failureMessages, meta }) =>
    (failureMessages ?? []).map((text, at) => `${meta?.errorCodes?.[at] ?? ""} ${text}`.trim()),
  );
  return file.message ? [...messages, file.message] : messages;
}

const mayRunAgain = (file) => areEnvironmental(messagesOf(file));

/**
 * The files of NAME.json, overridden by the retries in NAME-again.json; undefined without results.
 */
function filesOfRun(name) {
  const again = readFiles(`${name}-again.json`) ?? [];
  const secondOf = new Map(again.map((file) => [file.name, file]));
  return readFiles(`${name}.json`)?.map((file) => secondOf.get(file.name) ?? file);
}

/** Prints each retry of any job in a folder with its causes, whether or not it passed. */
function printRetries(folder) {
  const print = (what, messages) => {
    console.log(`RETRIED ${what}`);
    for (const line of new Set(messages.map((one) => one.split("\n")[0]))) console.log(`  ${line}`);
  };
  for (const name of readdirSync(folder)) {
    const job = /^(.+)-again\.json$/.exec(name)?.[1];
    if (job === undefined) continue;
    const { testResults = [], messages } = readJson(join(folder, `${job}.json`)) ?? {};
    if (messages !== undefined) print(job, messages);
    for (const file of testResults.filter(({ status }) => status === "failed")) {
      print(`${job}: ${relative(process.cwd(), file.name)}`, messagesOf(file));
    }
  }
}

function printSlowest(path) {
  const secondsOf = ({ startTime, endTime }) => Math.round((endTime - startTime) / 1000);
  const files = (readFiles(path) ?? []).sort((a, b) => secondsOf(b) - secondsOf(a));
  if (files.length < 2) return;
  console.log(`== slowest files of ${basename(path, ".json")}`);
  for (const file of files.slice(0, slowestShown)) {
    console.log(`${String(secondsOf(file)).padStart(5)} s  ${relative(process.cwd(), file.name)}`);
  }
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
} else if (process.argv[2] === "--upgrade") {
  const { lost, messages = [] } = readJson(process.argv[3]) ?? {};
  process.exitCode = lost === 0 && areEnvironmental(messages) ? 0 : 1;
} else if (process.argv[2] === "--slowest") {
  for (const path of process.argv.slice(3)) printSlowest(path);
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
  printRetries(dirname(stepsFile));
  for (const failure of failures) console.log(`FAILED ${failure}`);
  const files = [...runs.values()].flatMap((run) => run ?? []);
  const passed = files.reduce((sum, file) => sum + passesOf(file), 0);
  const failed = failures.length;
  console.log(`${passed} passed, ${failed} failed`);
  const hasRun = passed > 0 || (isPartial && names.length === 0);
  process.exitCode = failed === 0 && hasRun ? 0 : 1;
}
