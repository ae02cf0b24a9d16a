// Node.js options for the processes of tests. Benchmarks do not use them.

/** Runs TypeScript with typescript-hooks.js. */
export const importTypeScript: readonly string[] = [
  "--import",
  new URL("./typescript.mjs", import.meta.url).href,
];

/**
 * Makes V8 wait ten times as long before it fully optimizes a function. A test process runs much
 * code briefly, and would spend a quarter of its CPU time on compilation that never pays off.
 */
export const optimizeLate: string =
  Number.parseInt(process.versions.node, 10) <= 20
    ? "--interrupt-budget=700000"
    : "--invocation-count-for-turbofan=30000";
