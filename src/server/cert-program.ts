// The entry point of `holdfast cert`. It prints the files created, or exits with 2 on a usage
// error.

import { runCertificates } from "./certificates/program.js";
import { printFailure } from "./config/failure.js";
import { startupExitCode } from "./config/flags.js";

try {
  process.stdout.write(await runCertificates(process.argv.slice(3)));
} catch (error) {
  printFailure(error);
  process.exitCode = startupExitCode(error);
}
