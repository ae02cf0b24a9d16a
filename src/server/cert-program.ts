// `holdfast cert`: prints what it has made, or one line and exits with 2 for a bad word or flag.

import { runCertificates } from "./certificates/program.js";
import { printFailure } from "./config/failure.js";
import { exitCodeOfStart } from "./config/flags.js";

try {
  process.stdout.write(await runCertificates(process.argv.slice(3)));
} catch (error) {
  printFailure(error);
  process.exitCode = exitCodeOfStart(error);
}
