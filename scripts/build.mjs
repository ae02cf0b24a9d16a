// `npm run build`, which npm also runs after an install: builds the programs, then the client.
import { existsSync } from "node:fs";

// In a checkout, npx installs this package again for every `npx cachectl`. Like `npm start`, that
// command runs what was last built, without reading the sources.
const isNpx = process.env.npm_command === "exec";
if (!isNpx || !existsSync(new URL("../dist/.stamp", import.meta.url))) {
  for (const step of ["./prepare.mjs", "./bundle.mjs"]) {
    if (!process.exitCode) await import(step);
  }
}
