// The entry point of the simulator's bundle, for tests that run many scenarios in-process.

export { directedScenarios } from "../scenarios/directed/all.js";
export { runDirected } from "../scenarios/directed/directed.js";
export { runPlan } from "../scenarios/run-seed.js";
