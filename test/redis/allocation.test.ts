// Limits heap allocation by pipelined collection commands, as a proxy for CPU time. V8 compiles
// synchronously here, so the figures do not depend on the machine's speed or load.

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { expect, it } from "vitest";

/** About 30% above the higher of the figures on Node.js 20 and 26. */
const bytesMax = {
  hset: 2000,
  "lpush-rpop": 4300,
  xadd: 6400,
  zadd: 8200,
  zincrby: 7300,
  zrange: 9400,
};

it("collection commands stay within their allocation budgets", () => {
  // Unlike a bundle, tsx would name every closure when it is created, which allocates.
  const { outputFiles } = buildSync({
    entryPoints: [join(import.meta.dirname, "allocated-bytes.ts")],
    ...{ bundle: true, write: false, platform: "node", format: "esm", target: "node20" },
  });
  const args = ["--single-threaded", "--input-type=module", "-", ...Object.keys(bytesMax)];
  const options = { input: outputFiles?.[0]?.text, cwd: import.meta.dirname };
  const bytes = JSON.parse(execFileSync(process.execPath, args, options).toString());
  for (const [name, max] of Object.entries(bytesMax)) {
    expect.soft(bytes[name], name).toBeGreaterThan(100);
    expect.soft(bytes[name], name).toBeLessThanOrEqual(max);
  }
});
