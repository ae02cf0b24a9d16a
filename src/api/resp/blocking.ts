// The client's side of blocking commands such as BLPOP and XREAD. The shard's primary keeps the
// order of waiters; this node renews the request periodically, because every request has a
// deadline.

import { emptyBytes } from "../../base/bytes.js";
import { type ClientId, clientId } from "../../model/ids.js";
import {
  type ErrorReply,
  encodedBytes,
  errorReply,
  isError,
  type Reply,
} from "../../protocol/resp/reply.js";
import type { ItemCommand } from "../../redis/commands/command.js";
import { itemCommand } from "../../redis/commands/item-commands.js";
import { lastIdIndexes } from "../../redis/commands/stream-reads.js";
import { type Args, bytesOf, textOf } from "../../redis/types/args.js";
import { DisconnectSignal } from "../../service/request-context.js";
import type { BlockingAttempt, CommandDispatcher, DispatchClient } from "./command-dispatch.js";

/** The interval at which a blocked request is resent to the primary. */
const renewalMs = 30_000;
const timedOut: Reply = { kind: "null-array" };
/** The replies to an unblocked client, unless its command has just produced a result. */
const unblockReplies = {
  timeout: timedOut,
  error: errorReply("UNBLOCKED client unblocked via CLIENT UNBLOCK"),
  // The client will retry on another node, and would mistake an early reply for a timeout.
  silence: { kind: "encoded", bytes: emptyBytes },
} satisfies Record<string, Reply>;

type Wait = { readonly caller: Pick<DisconnectSignal, "disconnect">; reply: Reply | undefined };

/** Runs one client's blocking requests. Only pipelined loads can wait at the same time. */
export class BlockingState {
  readonly #id: ClientId;
  #lastSeq = 0;
  #waits: readonly Wait[] = [];

  /** The command that is currently blocked. */
  awaited: { readonly command: ItemCommand; readonly args: Args } | undefined;

  /** @param name the client's name, unique in the cluster */
  constructor(name: string) {
    this.#id = clientId(name);
  }

  /** Whether a request is currently blocked. */
  get isWaiting(): boolean {
    return this.#waits.length > 0;
  }

  /** Unblocks the current requests, normally or with an error. Returns false if there is none. */
  end(reason: keyof typeof unblockReplies | ErrorReply): boolean {
    const waits = this.#waits;
    for (const wait of waits) {
      wait.reply = typeof reason === "string" ? unblockReplies[reason] : reason;
      wait.caller.disconnect();
    }
    return waits.length > 0;
  }

  /** Returns the function that removes the wait. */
  #add(wait: Wait): () => void {
    this.#waits = [...this.#waits, wait];
    return () => {
      this.#waits = this.#waits.filter((other) => other !== wait);
    };
  }

  /** Starts a generic wait. The signal aborts after `ms` milliseconds; 0 means no timeout. */
  begin(ms: number): { readonly signal: AbortSignal; readonly done: () => void } {
    const abort = new AbortController();
    const timer = ms === 0 ? undefined : setTimeout(() => abort.abort(), ms);
    const remove = this.#add({ caller: { disconnect: () => abort.abort() }, reply: undefined });
    const done = (): void => {
      clearTimeout(timer);
      remove();
    };
    return { signal: abort.signal, done };
  }

  /** Runs a command until it has a result or times out. A timeout of 0 blocks indefinitely. */
  async run(
    dispatcher: CommandDispatcher,
    client: DispatchClient,
    requested: { readonly command: ItemCommand; readonly args: Args; readonly ms: number },
  ): Promise<Reply> {
    const { command, ms } = requested;
    const caller = new DisconnectSignal();
    let abort: ((reply: null) => void) | undefined;
    const cancel = (): void => {
      // A read consumes nothing, so it need not wait for a remote primary to cancel it.
      if (command.writes !== true) abort?.(null);
      caller.disconnect();
    };
    const current = { caller: { disconnect: cancel }, reply: undefined as Reply | undefined };
    const remove = this.#add(current);
    this.awaited = requested;
    const startedAt = performance.now();
    try {
      const args = await withLastIds(dispatcher, client, requested);
      if ("kind" in args) return args;
      // The first attempt always counts as not having waited, so it rejects keys of the wrong type.
      for (let waitedMs = 0; ; waitedMs = Math.ceil(performance.now() - startedAt)) {
        const left = ms === 0 ? renewalMs : Math.min(renewalMs, ms - waitedMs);
        if (left <= 0) return timedOut;
        if (current.reply !== undefined) return current.reply;
        const turn = { ...this.#nextAttempt(), waitMs: left, waitedMs, caller };
        const reply = await new Promise<Reply>((resolve, reject) => {
          abort = resolve;
          Promise.resolve(dispatcher.run(client, command, args, { turn })).then(resolve, reject);
        });
        // An element popped at the same moment must still be delivered to the client.
        if (current.reply !== undefined) return hasResult(reply) ? reply : current.reply;
        if (!isNull(reply)) return reply;
      }
    } finally {
      this.awaited = undefined;
      remove();
    }
  }

  /** Each attempt takes effect once, even if its response is lost in a failover. */
  #nextAttempt(): Pick<BlockingAttempt, "identity"> {
    const requestSeq = ++this.#lastSeq;
    return { identity: { clientId: this.#id, requestSeq, ackedUpTo: requestSeq - 1 } };
  }
}

/** XREAD waits for entries added after it starts, so `$` must be resolved to an id up front. */
async function withLastIds(
  dispatcher: CommandDispatcher,
  client: DispatchClient,
  { command, args }: { readonly command: ItemCommand; readonly args: Args },
): Promise<Args | ErrorReply> {
  const indexes = command.name === "xread" ? lastIdIndexes(args) : new Map<number, number>();
  const xrevrange = itemCommand(bytesOf("xrevrange"));
  if (indexes.size === 0 || xrevrange === undefined) return args;
  const resolved = [...args];
  for (const [key, from] of indexes) {
    const requested = [xrevrange.name, args[key] ?? emptyBytes, "+", "-", "COUNT", "1"];
    const request = requested.map((arg) => (typeof arg === "string" ? bytesOf(arg) : arg));
    const response = await dispatcher.run(client, xrevrange, request);
    // Treating the stream as empty would return all its old entries to the client.
    if (isError(response)) return response;
    const reply = encodedBytes(response);
    // The entry is a list that begins with its id.
    const match = /^\*1\r\n\*2\r\n\$\d+\r\n(\d+-\d+)\r/.exec(textOf(reply.subarray(0, 64)));
    resolved[from] = bytesOf(match?.[1] ?? "0-0");
  }
  return resolved;
}

const minus = 0x2d;

/** Whether the reply is null, in either version of the protocol. */
function isNull(reply: Reply): boolean {
  const bytes = encodedBytes(reply);
  return reply === null || bytes[0] === 0x5f || bytes[1] === minus;
}

function hasResult(reply: Reply): boolean {
  const bytes = encodedBytes(reply);
  return bytes.length > 0 && bytes[0] !== minus && !isNull(reply);
}
