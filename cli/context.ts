// The context passed to every `cachectl` command: global options, the cluster client, progress
// display, Ctrl-C handling, and output as text, JSON or YAML.

import {
  type AdminClient,
  type AdminOptions,
  type AsOf,
  CacheClient,
  CacheError,
  type ConnectOptions,
  type NamespaceClient,
} from "../src/sdk/index.js";
import {
  type ExitCode,
  exitCodeOfSignal,
  exitCodes,
  InterruptedError,
  UsageError,
} from "./exit-code.js";
import { type Colours, coloursFor } from "./output/colour.js";
import { stalenessWarning } from "./output/health.js";
import { type OutputFormat, structuredText } from "./output/json.js";
import { ProgressBar, type ProgressOptions } from "./output/progress.js";
import { escapingTerminal } from "./output/terminal-text.js";
import { getProfile } from "./profiles.js";
import type { Terminal, TerminationSignal } from "./terminal.js";

/** Options that every command accepts. */
export type GlobalOptions = {
  readonly endpoints: readonly string[] | undefined;
  /** If undefined, the profile or the environment applies. */
  readonly endpointsOnly: true | undefined;
  readonly output: OutputFormat;
  /** In milliseconds. Undefined means the command's own default. */
  readonly timeout: number | undefined;
  readonly namespace: string | undefined;
  /** All values of `--namespace`, for the commands that take several. */
  readonly namespaces?: readonly string[] | undefined;
  /** Whether to connect through the environment's proxy. */
  readonly proxy: boolean;
  /** The name of a connection profile. */
  readonly profile: string | undefined;
};

/** The default limit on waiting for a change to become effective, in milliseconds. */
const waitTimeoutMs = 30_000;

export class Context implements AsyncDisposable {
  readonly terminal: Terminal;
  readonly options: GlobalOptions;
  /** Colours for stdout. */
  readonly colours: Colours;
  /** Accepts control codes, which progress indicators need. */
  readonly #screen: Terminal;
  #client: CacheClient | undefined;
  /** The active progress indicators, innermost last. */
  readonly #progressBars = new Set<ProgressBar>();
  /** Interrupts the running command, so that it exits cleanly. */
  #stop: (() => void) | undefined;
  #signal: TerminationSignal | undefined;
  /** The freshness of the last response about the cluster. */
  #freshness: AsOf | undefined;
  #resultStream: "out" | "err" = "out";

  constructor(terminal: Terminal, options: GlobalOptions) {
    this.terminal = escapingTerminal(terminal);
    this.#screen = terminal;
    this.options = options;
    this.colours = coloursFor(terminal.outIsTerminal, terminal.env);
  }

  /** The namespace that item commands use. */
  get namespace(): string {
    return this.options.namespace ?? "default";
  }

  /** Milliseconds to wait for a change to become effective. */
  get waitMs(): number {
    return this.options.timeout ?? waitTimeoutMs;
  }

  /** The client. It has not fetched the topology yet. */
  get client(): CacheClient {
    this.#client ??= new CacheClient(this.clientOptions);
    return this.#client;
  }

  /** How to reach the cluster, and with which credentials. */
  get clientOptions(): ConnectOptions {
    const { endpoints, endpointsOnly, timeout, proxy } = this.options;
    const { env } = this.terminal;
    const base = {
      endpoints,
      endpointsOnly,
      timeoutMs: timeout,
      proxy,
      replayInvalidations: false,
    };
    const name = this.options.profile ?? (env["HOLDFAST_PROFILE"] || undefined);
    // Without a profile, the client looks for credentials in the environment.
    if (name === undefined) return base;
    const profile = getProfile(env, name);
    const { ca, cert, key, token } = profile;
    const hasTls = ca !== undefined || cert !== undefined || token !== undefined;
    return {
      ...base,
      endpoints: endpoints ?? profile.endpoints,
      endpointsOnly: endpointsOnly ?? profile.endpointsOnly,
      tls: hasTls ? { ca, cert, key } : false,
      token,
    };
  }

  /** The client, after it has fetched the topology. */
  async connected(): Promise<CacheClient> {
    const { client } = this;
    // No retry: the user should see at once that no node responds.
    if (client.map.mapVersion === 0) {
      await this.withProgress("connecting", client.start({ retry: false }));
    }
    return client;
  }

  /**
   * Runs an admin query with a progress message. {@link emit} warns if no Raft leader confirmed the
   * response.
   * @param query must pass the options on
   */
  query<Reply>(
    what: string,
    query: (admin: AdminClient, options: AdminOptions) => Promise<Reply>,
  ): Promise<Reply> {
    const onAnswer = (asOf: AsOf): void => {
      this.#freshness = asOf;
    };
    return this.withProgress(`fetching ${what}`, query(this.client.admin, { onAnswer }));
  }

  /** A connected client for the namespace of `--namespace`. */
  async items(): Promise<NamespaceClient<Uint8Array>> {
    return (await this.connected()).namespace(this.namespace);
  }

  /**
   * Reserves stdout for a binary file, and returns its writer. {@link emit} then prints to stderr.
   * @throws {UsageError} if it is a terminal, which would alter the bytes
   */
  binaryOutput(): (bytes: Uint8Array) => void {
    if (this.terminal.outIsTerminal) {
      throw new UsageError(
        "standard output is a terminal; redirect it, and omit -t from docker or kubectl",
      );
    }
    this.#resultStream = "err";
    this.terminal.requireWholeOutput?.();
    return this.terminal.out;
  }

  /**
   * Prints the command's result: `value` as machine-readable output, or the formatted text.
   * @returns the exit code for success
   */
  emit(value: unknown, text: () => string): ExitCode {
    const warning = this.#freshness === undefined ? undefined : stalenessWarning(this.#freshness);
    const write = this.terminal[this.#resultStream];
    if (this.options.output !== "table") {
      if (warning !== undefined) this.note(`cachectl: ${warning}`);
      write(structuredText(value, this.options.output, this.terminal.outIsTerminal));
    } else {
      const output = [...(warning === undefined ? [] : [this.colours.red(warning)]), text()].join(
        "\n\n",
      );
      write(output === "" ? "" : `${output}\n`);
    }
    return exitCodes.ok;
  }

  /**
   * Asks an interactive user for confirmation. Scripts continue without a prompt, so a question
   * that protects data needs {@link confirmLoss}.
   * @throws {UsageError} when the user declines
   */
  async confirm(prompt: string): Promise<void> {
    const { ask } = this.terminal;
    if (ask === undefined || (await ask(prompt))) return;
    throw new UsageError("cancelled; nothing was changed");
  }

  /**
   * Asks an interactive user to accept a loss of data, and stops a script.
   * @param loss describes it, as in an error message
   * @throws {CacheError} LOSS_NOT_ACCEPTED if nobody can be asked
   * @throws {UsageError} when the user declines
   */
  async confirmLoss(loss: string, { mayAsk = true } = {}): Promise<void> {
    if (this.terminal.ask === undefined || !mayAsk) {
      throw new CacheError("LOSS_NOT_ACCEPTED", `${loss}. To proceed anyway, add --yes`);
    }
    await this.confirm(`warning: ${loss}.\nProceed anyway?`);
  }

  /** Writes a line to stderr. */
  note(text: string): void {
    this.terminal.err(`${text}\n`);
  }

  /** Shows the progress of a long command on stderr. */
  progress(options: ProgressOptions): ProgressBar {
    const onEnd = (): void => void this.#progressBars.delete(progress);
    const progress = new ProgressBar(this.#screen, { ...options, onEnd });
    this.#progressBars.add(progress);
    return progress;
  }

  /**
   * Awaits work of unknown duration, showing its description after a second.
   * @param backgroundWork describes the work that continues in the background after an interrupt
   */
  async withProgress<Result>(
    what: string,
    work: Promise<Result>,
    backgroundWork?: string,
  ): Promise<Result> {
    using _progress = this.progress({ what, total: undefined, backgroundWork });
    return await work;
  }

  /** Whether a signal has interrupted the command. */
  get isInterrupted(): boolean {
    return this.#signal !== undefined;
  }

  /** Waits for a change. If the user interrupts it, the outcome is unknown. */
  change<Result>(what: string, work: Promise<Result>): Promise<Result> {
    return this.withProgress(what, work, `interrupted while ${what}; the outcome is unknown`);
  }

  /** While `work` runs, Ctrl-C calls `stop`, and the command finishes with its results so far. */
  async stoppable<Result>(stop: () => void, work: Promise<Result>): Promise<Result> {
    this.#stop = stop;
    try {
      return await work;
    } finally {
      this.#stop = undefined;
    }
  }

  /**
   * Runs the command until it completes or is interrupted.
   * @throws {InterruptedError} describing the work that continues in the background
   */
  async untilInterrupted(verb: Promise<ExitCode>): Promise<ExitCode> {
    let release = (): void => {};
    const interruption = new Promise<never>((_, reject) => {
      release = this.terminal.onInterrupt((signal) => {
        this.#signal = signal;
        const exitMessage = [...this.#progressBars].at(-1)?.exitMessage ?? "interrupted";
        if (this.#stop === undefined) {
          for (const bar of this.#progressBars) bar[Symbol.dispose]();
          reject(new InterruptedError(signal, exitMessage));
        } else this.#stop();
      });
    });
    try {
      const code = await Promise.race([verb, interruption]);
      return this.#signal === undefined ? code : exitCodeOfSignal(this.#signal);
    } finally {
      release();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#client?.close() ?? Promise.resolve();
  }
}
