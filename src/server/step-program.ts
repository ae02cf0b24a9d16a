// The entry point of the background thread that runs a node's long Redis scripts and commands.

import { runDetached } from "../core/cache/write/detached-view.js";
import { serveSteps } from "../platform/step-thread.js";
import { backgroundProgram, runCheck } from "./step-engine.js";

serveSteps((query) => {
  const program = backgroundProgram(query);
  return (job, fetch) => runCheck(job) ?? runDetached(program, job, fetch);
});
