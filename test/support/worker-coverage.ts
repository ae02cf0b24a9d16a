// Vitest kills its workers, so they would never write their coverage. Each writes it when it is
// told to stop. Doing so after every file would repeat megabytes of source maps each time.
import { takeCoverage } from "node:v8";

if (process.env["NODE_V8_COVERAGE"]) {
  process.prependListener("message", (message) => {
    if ((message as { type?: string }).type === "stop") takeCoverage();
  });
}
