// A client that records its calls. It never repeats a command that may have run, so every duplicate
// in a history was caused by the cluster. After a disconnect, the next command opens a new
// connection.

import { type Call, errorOf, succeeded } from "./call.js";
import {
  type Clock,
  type Command,
  type Connection,
  databases,
  type Network,
  type Reply,
  type Target,
} from "./ports.js";
import { abbreviate, expand } from "./values.js";

export type ClientOptions = Target & {
  /** Runs first on every connection. */
  readonly handshake?: readonly Command[];
  /** These three are called in the order of the connection's bytes. */
  readonly onReply?: (call: Call) => void;
  readonly onPush?: (message: readonly Reply[]) => void;
  readonly onClose?: () => void;
};

type ClientContext = {
  readonly clock: Clock;
  readonly network: Network;
  readonly onCall?: ((call: Call) => void) | undefined;
  nextId(): number;
};

/** Longer than a node's own deadline, so that its error arrives first. */
const replyMsMax = 8000;
/** As in ioredis. */
const redirectionsMax = 16;

/** Runs one pipeline at a time. */
export class Client {
  readonly #id: number;
  readonly #context: ClientContext;
  readonly #options: ClientOptions;
  readonly #pending: ((reply: Reply) => void)[] = [];
  #node: string;
  #connection: Connection | undefined;

  constructor(id: number, context: ClientContext, options: ClientOptions) {
    this.#id = id;
    this.#context = context;
    this.#options = options;
    this.#node = options.node;
  }

  /** Follows redirections. */
  async call(...command: Command): Promise<Call> {
    for (let redirections = 0; ; redirections++) {
      const call = await this.last([command]);
      if (!errorOf(call.reply)?.startsWith("MOVED") || redirections === redirectionsMax)
        return call;
    }
  }

  /** Runs a pipeline, and returns its last call. */
  async last(commands: readonly Command[]): Promise<Call> {
    const call = (await this.pipeline(commands)).at(-1);
    if (call === undefined) throw new Error("a pipeline needs at least one command");
    return call;
  }

  /** A redirection applies to the next pipeline. */
  async pipeline(commands: readonly Command[]): Promise<Call[]> {
    if (this.#connection === undefined) await this.#connect();
    const calls = await this.send(commands);
    const moved = calls.map(({ reply }) => errorOf(reply)).find((e) => e?.startsWith("MOVED"));
    const { network } = this.#context;
    if (moved !== undefined) {
      this.#node = network.nodeAt(moved.split(" ")[2] ?? "") ?? this.#node;
      this.close();
    } else if (this.#connection === undefined && this.#options.protocol === "cluster") {
      // Like any cluster client, ask another node for the new owner.
      const next = (network.nodes.indexOf(this.#node) + 1) % network.nodes.length;
      this.#node = network.nodes[next] ?? this.#node;
    }
    return calls;
  }

  /** Sends at once and never reconnects, for commands that rely on the connection's state. */
  async send(commands: readonly Command[]): Promise<Call[]> {
    const calls = Promise.all(commands.map((command) => this.#expectReply(command)));
    const cancel = this.#context.clock.after(replyMsMax, () => this.close("after a timeout"));
    if (this.#connection === undefined) this.#failPending("UNSENT no connection");
    else this.#connection.send(commands.map((command) => command.map(expand)));
    return calls.finally(cancel);
  }

  close(reason = "by the client"): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.close();
    this.#failPending(`CLOSED ${reason}`);
    this.#options.onClose?.();
  }

  #failPending(error: string): void {
    for (const complete of this.#pending.splice(0)) complete({ error });
  }

  #expectReply(command: Command): Promise<Call> {
    const { clock } = this.#context;
    const sent = { id: this.#context.nextId(), client: this.#id, command, sentAt: clock.now() };
    return new Promise((resolve) => {
      this.#pending.push((reply) => {
        const call = { reply: abbreviate(reply), endedAt: clock.now(), ...sent, ...this.#target() };
        this.#options.onReply?.(call);
        this.#context.onCall?.(call);
        resolve(call);
      });
    });
  }

  #target(): Target {
    const { protocol, namespace } = this.#options;
    return { protocol, namespace, node: this.#node };
  }

  async #connect(): Promise<void> {
    const { protocol, namespace, handshake = [], onPush } = this.#options;
    const isCurrent = (): boolean => this.#connection === connection;
    const connection: Connection = this.#context.network.connect(this.#target(), {
      reply: (reply) => isCurrent() && this.#pending.shift()?.(reply),
      push: (message) => isCurrent() && onPush?.(message),
      closed: () => isCurrent() && this.close("by the node"),
    });
    this.#connection = connection;
    if (protocol !== "proxy" && protocol !== "cluster") return;
    const calls = await this.send([["SELECT", databases[namespace]], ...handshake]);
    if (!calls.every(succeeded)) this.close();
  }
}
