// The entry point of the background thread that runs a node's long operations.

import { runDetached } from "../cache/write/detached-view.js";
import { serveSteps } from "../platform/step-thread.js";
import { stepProgramFor } from "./step-world.js";

const program = stepProgramFor("background");
serveSteps((job, fetch) => runDetached(program, job, fetch));
