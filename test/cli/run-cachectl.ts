// Runs one command line in this process with a fake terminal, and returns its output.

import { runCachectl } from "../../cli/program.js";
import type { Terminal, TerminationSignal } from "../../cli/terminal.js";

/** The output and exit code of a run. */
export type Run = { readonly code: number; readonly out: string; readonly err: string };

/** Options for a fake terminal that captures output. */
export type TerminalOptions = {
  readonly isTerminal?: boolean;
  readonly env?: Record<string, string>;
  readonly input?: string;
  /** The command receives this signal when the promise resolves. */
  readonly interruption?: Promise<TerminationSignal>;
  /** Receives stdout while the command runs. */
  readonly onOutput?: (text: string) => void;
  readonly commandLine?: Buffer;
  /** The user's response to any prompt; undefined if not interactive. */
  readonly confirms?: boolean;
};

/** Runs `cachectl` with these arguments. */
export async function cachectl(
  args: readonly string[],
  options: TerminalOptions = {},
): Promise<Run> {
  const { isTerminal = false, env = {}, input = "", commandLine } = options;
  const out: Buffer[] = [];
  let err = "";
  const terminal: Terminal = {
    out: (text) => {
      out.push(Buffer.from(text as string));
      options.onOutput?.(String(text));
    },
    err: (text) => {
      err += text;
    },
    outIsTerminal: isTerminal,
    errIsTerminal: isTerminal,
    env,
    ask:
      options.confirms === undefined
        ? undefined
        : (request) => {
            err += request;
            return Promise.resolve(options.confirms === true);
          },
    input: () => Promise.resolve(Buffer.from(input)),
    onInterrupt: (interrupted) => {
      void options.interruption?.then(interrupted);
      return () => {};
    },
    commandLine: () => commandLine,
  };
  const code = await runCachectl(args, terminal);
  return { code, out: Buffer.concat(out).toString(), err };
}

/** Runs `cachectl` with `-o json` and parses its output. */
export async function cachectlJson(
  args: readonly string[],
  options: TerminalOptions = {},
): Promise<Run & { readonly json: unknown }> {
  const run = await cachectl([...args, "-o", "json"], options);
  return { ...run, json: JSON.parse(run.out) };
}
