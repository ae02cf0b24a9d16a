// Runs with every test file. Files share their worker's process, so global state is reset for each.
import fc from "fast-check";
import { afterAll, afterEach, vi } from "vitest";
import "./support/byte-equality.js";
import "./support/worker-coverage.js";

// Every run draws the same samples, in any order of files. `SEED=n npx vitest run …` draws others.
fc.configureGlobal({ seed: Number(process.env["SEED"] ?? 1) });

// The JSON report has only each error's stack, but scripts/summarize.mjs needs its code.
afterEach(({ task }) => {
  const errorCodes = task.result?.errors?.map((error) => error["code"]);
  if (errorCodes !== undefined) Object.assign(task.meta, { errorCodes });
});

// Fake timers left by one file would hang a later one.
afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
