#!/usr/bin/env node
// The `cachectl` executable: runs the command line against the real terminal and sets the exit
// code.

import { runCachectl } from "./program.js";
import { processTerminal } from "./terminal.js";

// No top-level await: the build turns this file into a plain script (scripts/bundle-cachectl.js).
void runCachectl(process.argv.slice(2), processTerminal()).then((code) => {
  process.exitCode = code;
  // A failed write emits its error, which may change the exit code, only after its callbacks.
  const exit = (): void => void setImmediate(() => process.exit(code));
  // Open channels to an unresponsive node must not keep a finished command alive.
  process.stdout.write("", () => process.stderr.write("", exit));
});
