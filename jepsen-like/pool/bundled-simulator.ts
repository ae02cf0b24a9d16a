// The simulator as one module, which runs faster than its source files. Test spies cannot intercept
// its functions.

import { fileURLToPath, pathToFileURL } from "node:url";
import { optimizedProgram } from "./worker-program.js";

const bundle = await optimizedProgram(fileURLToPath(new URL("./simulator.ts", import.meta.url)));

export const simulator: typeof import("./simulator.js") = await import(pathToFileURL(bundle).href);
