#!/usr/bin/env node
// The `holdfast` executable: sets V8 flags, then loads the subcommand. By default it runs one node.

import "./engine-flags.js";

const [, , word] = process.argv;
/** A file may say `processes`, too. */
const maySaySeveral = (flag: string): boolean => /^--(?:processes|config)(?:=|$)/.test(flag);
if (word === "dev") await import("./local-cluster.js");
else if (word === "cert") await import("./cert-program.js");
else if (word === "origin") await import("./origin-program.js");
else if (word === "purge") await import("./purge-program.js");
else if (word === "link") await import("./link-program.js");
else if (word === "controller") await import("./controller-program.js");
else if (process.argv.some(maySaySeveral)) await import("./processes/program.js");
else await import("./program.js");
