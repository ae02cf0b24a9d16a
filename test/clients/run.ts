// npm run acceptance -- clients: third-party clients in six languages, through restarts and
// crashes. README.md describes its parts, and lists the packages that it needs.

import { type BenchOptions, type BenchResult, runBench } from "../support/command-line.js";
import { checkAppends } from "./appends.js";
import { checkCases } from "./case-runner.js";
import { checkLoads } from "./loads.js";
import type { Row } from "./restarts.js";

const parts = { cases: checkCases, loads: checkLoads, appends: checkAppends };

async function check({ basePort, only }: BenchOptions): Promise<BenchResult> {
  const rows: Row[] = [];
  for (const [name, run] of Object.entries(parts)) {
    if (only?.has(name) ?? true) rows.push(...(await run(basePort)));
  }
  const cells = rows.map((row) => Object.entries(row).map((cell) => cell.join("=")));
  return { versions: {}, text: cells.map((row) => row.join(" ")).join("\n"), record: { rows } };
}

runBench("acceptance clients", check, Object.keys(parts));
