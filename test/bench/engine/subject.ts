// Starts each measured cache in its own process, so that none pays for another's heap.

import { fileURLToPath } from "node:url";
import { builtProgram } from "../../../jepsen-like/pool/worker-program.js";
import { Subprocess } from "../../support/subprocess.js";

export type SubjectApi<Result = unknown> = Readonly<Record<string, (argument: number) => Result>>;

/** Node's default heap is too small for some subjects. */
const execArgv = ["--expose-gc", "--max-old-space-size=12288"];
const source = fileURLToPath(new URL("./subject-program.ts", import.meta.url));
let program: Promise<string> | undefined;

export async function startSubject<Result = number>(
  ...args: readonly string[]
): Promise<Subprocess<SubjectApi<Result>>> {
  program ??= builtProgram(source);
  return Subprocess.start(await program, { args, execArgv });
}
