// Runs the adapters' tests again with the other versions in docs/guides/frameworks.md.
import { execFile } from "node:child_process";
import { expect, it } from "vitest";
import { repoRoot } from "../tooling/scratch.js";

it.each([
  ["newer", "test/adapters/keyv.test test/adapters/access-errors test/data-safety"],
  ["newer", "test/adapters/drizzle test/adapters/kysely test/adapters/query/"],
  ["older", "test/adapters/drizzle test/adapters/query/"],
  ["older", "test/adapters/next"],
])("passes with the %s peers: %s", async (PEERS, files) => {
  const args = ["node_modules/vitest/vitest.mjs", "run", "--maxWorkers=1", ...files.split(" ")];
  const options = { cwd: repoRoot, env: { ...process.env, PEERS }, timeout: 590_000 };
  const failure = await new Promise((resolve) =>
    execFile(process.execPath, args, options, resolve),
  );
  expect(failure).toBeNull();
});
