#!/usr/bin/env node
// The `cachectl` executable: runs the command line against the real terminal and sets the exit
// code.

import { runCachectl } from "./program.js";
import { processTerminal } from "./terminal.js";

const code = await runCachectl(process.argv.slice(2), processTerminal());
// Open channels to a silent node must not keep a finished command alive.
process.stdout.write("", () => process.stderr.write("", () => process.exit(code)));
