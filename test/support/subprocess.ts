// The child processes of benchmarks and demos. Parent and child call each other's functions over
// the IPC channel, and a child exits with its parent.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { repoRoot } from "./machine.js";

/** The functions that one side offers. Arguments and results are sent as JSON. */
export type Handlers = Readonly<Record<string, (...args: never[]) => unknown>>;

type Request = { readonly id: number; readonly name: string; readonly args: never[] };
type Response = { readonly id: number; readonly value?: unknown; readonly error?: string };

const timeoutMs = 5 * 60_000;
/** The child announces that it is ready as a response with this id. */
const readyId = 0;

class Channel<Remote extends Handlers> {
  readonly #pending = new Map<number, (response: Response) => void>();
  readonly #peer: ChildProcess | NodeJS.Process;
  readonly #label: string;
  #lastId = readyId;

  constructor(peer: ChildProcess | NodeJS.Process, label: string, handlers: Handlers) {
    this.#peer = peer;
    this.#label = label;
    peer.on("message", (message: Request | Response) => {
      if ("name" in message) void this.#respond(handlers, message);
      else this.#pending.get(message.id)?.(message);
    });
    peer.once("disconnect", () => {
      for (const [id, settle] of this.#pending) settle({ id, error: "the process exited" });
    });
  }

  async call<Name extends keyof Remote & string>(
    name: Name,
    ...args: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    if (!this.#peer.connected) throw new Error(`${this.#label}: the process exited`);
    const id = ++this.#lastId;
    this.#send({ id, name, args });
    return (await this.response(id)) as Awaited<ReturnType<Remote[Name]>>;
  }

  protected response(id: number): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const settle = ({ value, error }: Response): void => {
        clearTimeout(timer);
        this.#pending.delete(id);
        if (error === undefined) resolve(value);
        else reject(new Error(`${this.#label}: ${error}`));
      };
      const timer = setTimeout(settle, timeoutMs, { id, error: "the call timed out" });
      this.#pending.set(id, settle);
    });
  }

  async #respond(handlers: Handlers, { id, name, args }: Request): Promise<void> {
    try {
      const handler = handlers[name];
      if (handler === undefined) throw new Error(`unknown function ${name}`);
      this.#send({ id, value: await handler(...args) });
    } catch (error) {
      this.#send({ id, error: (error as Error).stack ?? String(error) });
    }
  }

  /** Sending fails only on a closed channel, which rejects the pending calls. */
  #send(message: Request | Response): void {
    (this.#peer as ChildProcess).send(message, () => undefined);
  }
}

type SubprocessOptions = {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly execArgv?: readonly string[];
  /** A command that replaces itself with Node.js, such as `unshare --net`. */
  readonly launcher?: readonly string[];
  /** The functions that the child may call. */
  readonly handlers?: Handlers;
};

export class Subprocess<Remote extends Handlers> extends Channel<Remote> {
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, label: string, handlers: Handlers) {
    super(child, label, handlers);
    this.#child = child;
  }

  /** Runs a program in the repository's root, and waits until it calls {@link serve}. */
  static async start<Remote extends Handlers>(
    program: string,
    { args = [], env, execArgv = [], launcher = [], handlers = {} }: SubprocessOptions = {},
  ): Promise<Subprocess<Remote>> {
    const [execPath, ...before] = [...launcher, process.execPath, ...execArgv];
    const child = fork(program, args, {
      cwd: repoRoot,
      env: { ...process.env, ...env },
      execPath,
      execArgv: [...before, ...(program.endsWith(".ts") ? ["--import", "tsx"] : [])],
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    // A child that is starting or computing would not notice the disconnect.
    if (children.length === 0) process.once("exit", killChildren);
    children.push(child);
    const subprocess = new Subprocess<Remote>(child, [program, ...args].join(" "), handlers);
    await subprocess.response(readyId);
    return subprocess;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.kill("SIGKILL")) await once(this.#child, "exit");
  }
}

const children: ChildProcess[] = [];

function killChildren(): void {
  for (const child of children) child.kill("SIGKILL");
}

/** In the child: reports that it is ready, and serves calls. Returns the parent. */
export function serve<Parent extends Handlers>(handlers: Handlers): Channel<Parent> {
  process.once("disconnect", () => process.exit(0));
  process.send?.({ id: readyId });
  return new Channel(process, "the parent process", handlers);
}
