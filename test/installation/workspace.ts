// A temporary folder and an environment in which one platform's commands run.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repoRoot } from "../support/machine.js";

export type Command = readonly [program: string, ...args: string[]];

export const commandMsMax = 360_000;

export class Workspace {
  /** The name has a space, as many home directories do. */
  readonly folder: string = mkdtempSync(join(tmpdir(), "holdfast platform-"));
  readonly env: NodeJS.ProcessEnv = {
    ...process.env,
    NO_COLOR: "1",
    DENO_NO_UPDATE_CHECK: "1",
    npm_config_update_notifier: "false",
  };
  #commands = 0;

  /** Output goes to a file, because Node.js under Wine cannot write to a Unix pipe. */
  start([program, ...args]: Command, detached = false): { child: ChildProcess; output(): string } {
    const log = join(this.folder, `command-${++this.#commands}.log`);
    const file = openSync(log, "a");
    const options = { cwd: repoRoot, env: this.env, timeout: commandMsMax, detached };
    const child = spawn(program, args, { ...options, stdio: ["ignore", file, file] });
    closeSync(file);
    return { child, output: () => readFileSync(log, "utf8") };
  }

  /** Returns the output. @throws unless the command succeeds */
  async run(command: Command): Promise<string> {
    const { child, output } = this.start(command);
    const [code, signal] = await once(child, "exit");
    if (code !== 0)
      throw new Error(`${command.join(" ")} ended with ${code ?? signal}\n${output()}`);
    return output();
  }
}
