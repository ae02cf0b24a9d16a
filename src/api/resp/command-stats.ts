// Per-command call counts and latency for INFO, and the slow log for SLOWLOG. A command is timed
// from its start on this node until its reply is available there. Hot path: `npm run bench -- mix`.

import { performance } from "node:perf_hooks";
import type { ErrorReply, Reply } from "../../protocol/resp/reply.js";
import type { CommandInfo } from "../../redis/commands/command.js";
import { type Args, textOf } from "../../redis/types/args.js";
import type { SlowRequest } from "../admission/connected-clients.js";
import type { Database } from "./databases.js";
import { isSecret, Monitors } from "./monitors.js";
import type { Rejections } from "./rejections.js";

export type CommandCounts = { calls: number; us: number; rejected: number; failed: number };

/** A running command. */
export type Call = {
  readonly command: CommandInfo;
  readonly args: Args;
  readonly client: {
    readonly kind: "cluster" | "proxy";
    readonly address: string;
    readonly name: string;
    may(action: "read", namespace: string): boolean;
  };
  /** The namespace at the start of the command. The client may select another before it ends. */
  readonly namespace: string;
  readonly database: number;
  /** A `performance.now` timestamp. */
  readonly startedAt: number;
  /** Whether it was only added to a transaction. */
  readonly isQueued: boolean;
  /** Whether it may wait for a key. XREAD does so only with BLOCK. */
  isBlocking?: true;
};

/** A call in the client's current database that began `ms` milliseconds ago. */
export function callOf(
  client: Call["client"] & Database,
  command: CommandInfo,
  args: Args,
  ms = 0,
): Call {
  const { namespace, database } = client;
  const startedAt = performance.now() - ms;
  return { command, args, client, namespace, database, startedAt, isQueued: false };
}

export type SlowEntry = {
  readonly id: number;
  /** Seconds since 1970. */
  readonly time: number;
  readonly us: number;
  /** One character per byte. Under overload most commands are logged, and strings are cheap. */
  readonly args: readonly string[];
  readonly address: string;
  readonly name: string;
  /** Only readers of this namespace see the entry; if undefined, only readers of all namespaces. */
  readonly namespace: string | undefined;
};

/** Limits on the arguments stored in an entry, as in Redis. */
const [argsMax, argBytesMax] = [32, 128];
/** The hard limit on entries, regardless of `slowlog-max-len`. */
const entriesMax = 4096;
/** Scripts can return arbitrary error prefixes, so the number of counters is limited. */
const errorKindsMax = 128;
const minus = 0x2d;

export class CommandStats {
  readonly monitors = new Monitors();
  commands = 0;
  errors = 0;
  /** The slow log threshold in microseconds. A negative value disables the log. */
  slowUs = 10_000;
  slowLength = 128;
  /** Keyed by command name, or by `command|subcommand`. */
  readonly byCommand = new Map<string, CommandCounts>();
  /** Keyed by error prefix. */
  readonly byError = new Map<string, number>();
  /** Newest first. */
  slowLog: SlowEntry[] = [];
  #nextId = 0;
  readonly #rejections: Pick<Rejections, "record">;

  constructor(rejections: Pick<Rejections, "record">) {
    this.#rejections = rejections;
  }

  /** Whether every command must pass {@link observe}, however quick it is. */
  get observesAll(): boolean {
    return (this.slowUs >= 0 && this.slowUs < 100) || !this.monitors.isEmpty;
  }

  /** Whether the slow log records commands that take this long. */
  isSlow(ms: number): boolean {
    return this.slowUs >= 0 && 1000 * ms >= this.slowUs;
  }

  count(name: string, calls: number, eachMs: number, reply: Reply | undefined): void {
    const counts = this.#countsOf(name);
    counts.calls += calls;
    counts.us += 1000 * calls * eachMs;
    this.commands += calls;
    if (reply !== undefined && this.#recordError(reply)) counts.failed++;
  }

  /** Passes a call to MONITOR, the log of rejections and the slow log. */
  observe(call: Call, ms: number, error?: ErrorReply): void {
    const { command, args, client, namespace: selected } = call;
    if (!this.monitors.isEmpty) this.monitors.show(call);
    // Redis Cluster rejects cross-slot requests, too.
    if (error !== undefined && !(client.kind === "cluster" && error.text.startsWith("CROSSSLOT"))) {
      this.#rejections.record(error, { command: command.name, namespace: selected });
    }
    if (!this.isSlow(ms) || command.name === "exec") return;
    const { address, name } = client;
    // If the client has no role in the selected database, hide the entry from that database's
    // users.
    const namespace = client.may("read", selected) ? selected : undefined;
    const isHidden = (at: number): boolean => isSecret(command.name, args, at);
    this.logSlow({ args, address, name, namespace }, ms, isHidden);
  }

  /** Adds a request of any protocol to the slow log. */
  logSlow(
    { args, address, name, namespace }: SlowRequest,
    ms: number,
    isHidden?: (at: number) => boolean,
  ): void {
    this.slowLog.unshift({
      id: this.#nextId++,
      time: Math.floor(Date.now() / 1000),
      us: Math.round(1000 * ms),
      args: loggedArgs(args, isHidden),
      address,
      name,
      namespace,
    });
    while (this.slowLog.length > Math.min(this.slowLength, entriesMax)) this.slowLog.pop();
  }

  /** Records a request that was rejected before it ran. */
  rejected(command: CommandInfo | undefined, reply: ErrorReply, namespace: string): void {
    if (command !== undefined) this.#countsOf(command.name).rejected++;
    this.#recordError(reply);
    this.#rejections.record(reply, { command: command?.name, namespace });
  }

  reset(): void {
    this.commands = 0;
    this.errors = 0;
    this.byCommand.clear();
    this.byError.clear();
  }

  #countsOf(name: string): CommandCounts {
    let counts = this.byCommand.get(name);
    if (counts === undefined) {
      counts = { calls: 0, us: 0, rejected: 0, failed: 0 };
      this.byCommand.set(name, counts);
    }
    return counts;
  }

  /** Returns whether the reply is an error. */
  #recordError(reply: Reply): boolean {
    const text = errorTextOf(reply);
    if (text === undefined) return false;
    this.errors++;
    const kind = /^-?([A-Z_]{1,32})\s/.exec(text)?.[1] ?? "ERR";
    const count = this.byError.get(kind) ?? 0;
    if (count > 0 || this.byError.size < errorKindsMax) this.byError.set(kind, count + 1);
    return true;
  }
}

function errorTextOf(reply: Reply): string | undefined {
  if (typeof reply !== "object" || reply === null || !("kind" in reply)) return undefined;
  if (reply.kind === "error") return reply.text;
  const isEncodedError = reply.kind === "encoded" && reply.bytes[0] === minus;
  return isEncodedError ? textOf(reply.bytes.subarray(0, 40)) : undefined;
}

/** The name as `command|subcommand`. Unknown commands never run, so the set of names is bounded. */
export function callName({ name, parts }: CommandInfo, args: Args): string {
  const second = args[1];
  return parts === undefined || second === undefined
    ? name
    : `${name}|${textOf(second).toLowerCase()}`;
}

/** Returns truncated copies of the arguments for the log, omitting possible secrets. */
function loggedArgs(args: SlowRequest["args"], isHidden?: (at: number) => boolean): string[] {
  const count = args.length > argsMax ? argsMax - 1 : args.length;
  const retained = args.slice(0, count).map((given, at) => {
    if (isHidden?.(at)) return "(redacted)";
    const arg = typeof given === "string" ? Buffer.from(given) : given;
    const more = arg.length - argBytesMax;
    const head = textOf(more > 0 ? arg.subarray(0, argBytesMax) : arg);
    return more > 0 ? `${head}... (${more} more bytes)` : head;
  });
  return count === args.length
    ? retained
    : [...retained, `... (${args.length - count} more arguments)`];
}
