// The child process of a mutation test: reads the scenarios to run from standard input, and writes
// the verdict to standard output.

import { readFileSync, writeFileSync } from "node:fs";
import { runTrials, type Trial } from "./judge.js";

const trials = JSON.parse(readFileSync(0, "utf8")) as readonly Trial[];
writeFileSync(1, JSON.stringify(await runTrials(trials)));
