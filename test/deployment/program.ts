// A process on a test machine, with its captured output.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Machine } from "./machine.js";

/** Killed on exit, so that a failed check leaves no process behind. */
const running = new Set<Program>();
process.on("exit", () => {
  for (const program of running) void program.kill();
});
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

export class Program {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  #output = "";

  constructor(
    machine: Machine,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ) {
    this.#child = machine.run(args, env, ["pipe", "pipe", "pipe"]);
    this.#ended = once(this.#child, "close");
    running.add(this);
    this.#child.once("exit", () => running.delete(this));
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on("data", (text) => {
        this.#output = `${this.#output}${text}`.slice(-20_000);
      });
    }
  }

  get output(): string {
    return this.#output;
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** Returns its output. @throws {Error} on a nonzero exit code */
  async end(): Promise<string> {
    await this.#ended;
    if (this.#child.exitCode === 0) return this.#output;
    throw new Error(
      `it ended with ${this.#child.exitCode ?? this.#child.signalCode}: ${this.#output}`,
    );
  }

  /** Like {@link end}, but supplies standard input, and returns the bytes of standard output. */
  async pipe(input: Buffer | undefined): Promise<Buffer> {
    const parts: Buffer[] = [];
    this.#child.stdout?.on("data", (part: Buffer) => parts.push(part));
    this.#child.stdin?.end(input);
    await this.end();
    return Buffer.concat(parts);
  }

  /** Kills the process and its children, as stopping a container does. */
  async kill(): Promise<void> {
    const { pid } = this.#child;
    if (pid === undefined || this.hasExited) return;
    process.kill(-pid, "SIGKILL");
    await this.#ended;
  }

  /** Stops it as an orchestrator would. @throws {Error} if it exceeds the grace period */
  async stop(graceMs: number): Promise<string> {
    this.#child.kill("SIGTERM");
    const killTimer = setTimeout(() => this.#child.kill("SIGKILL"), graceMs);
    try {
      return await this.end();
    } finally {
      clearTimeout(killTimer);
    }
  }
}
