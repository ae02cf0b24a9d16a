#!/usr/bin/env node
// The `holdfast` executable: sets V8 flags, then loads the subcommand. By default it runs one node.

import "./engine-flags.js";
import { exitOnUnhandledSignal } from "../platform/end-signals.js";

const [, , arg] = process.argv;
// A server has nothing to hand over yet, and as PID 1 it would lose a signal while it loads.
if (arg !== "cert") exitOnUnhandledSignal();
if (arg === "dev") await import("./local-cluster.js");
else if (arg === "cert") await import("./cert-program.js");
else if (arg === "origin") await import("./origin-program.js");
else if (arg === "purge") await import("./purge-program.js");
else if (arg === "link") await import("./link-program.js");
else if (arg === "controller") await import("./controller-program.js");
else await import("./processes/program.js");
