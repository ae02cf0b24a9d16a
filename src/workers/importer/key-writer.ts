// Writes a key's content to a Redis server, in several transactions if it is large.

import { type ParsedReply, ServerError } from "../../protocol/resp/reply-parser.js";
import {
  batchArgsMax,
  batchBytesMax,
  type KeyCommand,
  type KeyContent,
  NotCopyable,
  sizeOf,
  ttlUntil,
} from "../../redis/rdb/key-content.js";
import { type Command, Unreachable, unwrapReply } from "./connection.js";
import { TornRead } from "./key-reader.js";
import type { RedisServer } from "./redis-server.js";
import { leaseMs, renewalMs, tempKeyOf } from "./temporary-keys.js";

type KeyTarget = Pick<RedisServer, "run">;

/**
 * `in-place` is for a copy without readers, which may be left incomplete. The other modes build a
 * collection under a temporary name; `if-absent` preserves an existing key, and `whole` needs no
 * such name for a collection that one transaction can replace.
 */
export type WriteMode = "in-place" | "whole" | "replace" | "if-absent";

/** The size of one transaction of a large key, and of those before it. */
export type PartSize = {
  readonly bytes: number;
  readonly args: number;
  readonly earlierArgs: number;
};

/** Each check throws to leave the existing key as it is. */
export type WriteChecks = {
  /** Wraps each write to a temporary key. */
  readonly withRoom?: (part: PartSize, write: () => Promise<unknown>) => Promise<unknown>;
  /**
   * Runs once all parts are read, before the key itself changes.
   * @param isStaged whether the value was built in earlier transactions
   */
  readonly beforeCommit?: (isStaged: boolean) => Promise<void>;
};

/** `empty`: the key has expired or has no elements. `kept`: an existing value was preserved. */
export type WriteOutcome = "written" | "empty" | "kept";

/** The TTL of a collection that is being written in place, in case its importer dies. */
const inPlaceTtlMs = 10 * 60_000;

/** Commands that cannot fail once a transaction has begun, which would leave a partial key. */
const infallibleCommands: ReadonlySet<unknown> = new Set(["HSET", "SADD", "ZADD", "RPUSH"]);

/** Transient errors that are unrelated to the key. */
const transientErrors = [
  ...["BUSY", "CLUSTERDOWN", "INDETERMINATE", "LOADING", "MASTERDOWN", "MOVED", "ASK", "MISCONF"],
  ...["NOREPLICAS", "READONLY", "TIMEOUT", "TRYAGAIN", "NOAUTH", "WRONGPASS", "ERR max number"],
  ...["WRONGTYPE", "NOGROUP", "ERR no such key"],
];

/** Whether a retry may succeed, as when the key changed while it was being read. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof ServerError))
    return error instanceof Unreachable || error instanceof TornRead;
  return transientErrors.some((prefix) => error.message.startsWith(prefix));
}

/** @throws {NotCopyable} @throws {ServerError} @throws {Unreachable} */
export async function writeKey(
  server: KeyTarget,
  key: Uint8Array,
  { expiresAt, parts, tags = [], isPersistent = false }: KeyContent,
  mode: WriteMode,
  checks: WriteChecks = {},
): Promise<WriteOutcome> {
  const remainingMs = () => (expiresAt === undefined ? undefined : ttlUntil(expiresAt, Date.now()));
  if ((remainingMs() ?? 1) <= 0) return "empty";
  using temp = new TempCollection(server, key, mode, checks);
  try {
    for await (const part of parts) {
      // SET has no option for "no expiry", and an interruption could prevent a separate PERSIST.
      if (part[0] === "SET" && isPersistent) {
        await temp.add(
          tags.length === 0 ? part : ["HOLDFAST.SET", ...part.slice(1), "TAGS", ...tags],
        );
        break;
      }
      if (part[0] === "SET") {
        await checks.beforeCommit?.(false);
        const reply = await call(
          server,
          key,
          ...setCommand(key, part, { ms: remainingMs(), mode, tags }),
        );
        return reply === null ? "kept" : "written";
      }
      if (tags.length > 0) throw new NotCopyable("only strings can be imported with tags");
      await temp.add(part);
    }
    return await temp.finish(remainingMs, isPersistent);
  } catch (error) {
    await temp.discard();
    throw error;
  }
}

export function setCommand(
  key: Uint8Array,
  [, ...value]: KeyCommand,
  { ms, mode, tags }: { ms: number | undefined; mode: WriteMode; tags: readonly string[] },
): Command {
  const ttl = ms === undefined ? [] : ["PX", Math.max(1, ms)];
  const args = [key, ...value, ...ttl, ...(mode === "if-absent" ? ["NX"] : [])];
  return tags.length === 0 ? ["SET", ...args] : ["HOLDFAST.SET", ...args, "TAGS", ...tags];
}

/** A partially written collection. */
class TempCollection implements Disposable {
  readonly #server: KeyTarget;
  readonly #key: Uint8Array;
  readonly #mode: WriteMode;
  readonly #checks: WriteChecks;
  #name: Uint8Array | undefined;
  #parts: KeyCommand[] = [];
  #argCount = 0;
  #sentArgCount = 0;
  #bytes = 0;
  #isStarted = false;
  /** Whether the key exists and is preserved, so that the remaining parts are ignored. */
  #isKept = false;
  #renewal: NodeJS.Timeout | undefined;

  constructor(server: KeyTarget, key: Uint8Array, mode: WriteMode, checks: WriteChecks) {
    this.#checks = checks;
    this.#server = server;
    this.#key = key;
    this.#mode = mode;
  }

  async add([name, ...args]: KeyCommand): Promise<void> {
    const bytes = sizeOf(args);
    const isFull = this.#argCount >= batchArgsMax || this.#bytes + bytes > batchBytesMax;
    if (isFull && this.#name !== undefined && !this.#isKept) await this.#sendPart(this.#name);
    if (this.#isKept) return;
    this.#name ??= this.#mode === "in-place" ? this.#key : tempKeyOf(this.#key);
    this.#parts.push([name, ...args]);
    this.#argCount += args.length;
    this.#bytes += bytes;
  }

  /** @param ttlOf returns the key's remaining TTL */
  async finish(ttlOf: () => number | undefined, isPersistent: boolean): Promise<WriteOutcome> {
    if (this.#name === undefined) return "empty";
    if (this.#isKept) return "kept";
    const isSafe = !this.#isStarted && this.#parts.every(([one]) => infallibleCommands.has(one));
    // ⚑ large-key-is-renamed
    if (this.#mode === "whole" && isSafe) this.#name = this.#key;
    const name = this.#name;
    const isStaged = name !== this.#key && (this.#isStarted || this.#mode === "whole");
    // A failing command does not abort its transaction, so the rename must wait for the replies.
    // And if the key has expired, the last part creates it again.
    // ⚑ rename-follows-replies
    if (isStaged || (name !== this.#key && this.#parts.length > 1)) await this.#sendPart(name);
    if (this.#isKept) return "kept";
    await this.#checks.beforeCommit?.(isStaged);
    const remainingMs = ttlOf();
    const finalCommands: Command[] = [];
    if (remainingMs !== undefined) finalCommands.push(["PEXPIRE", name, Math.max(1, remainingMs)]);
    else if (this.#isStarted || isPersistent) finalCommands.push(["PERSIST", name]);
    if (this.#mode === "if-absent")
      finalCommands.push(["RENAMENX", name, this.#key], ["UNLINK", name]);
    else if (name !== this.#key) finalCommands.push(["RENAME", name, this.#key]);
    const replies = await this.#send(finalCommands);
    return this.#mode === "if-absent" && replies.at(-2) === 0 ? "kept" : "written";
  }

  /** Removes what was written, if the server can be reached. */
  async discard(): Promise<void> {
    const name = this.#name;
    const isOriginal = this.#mode === "whole" && name === this.#key;
    if (name === undefined || !this.#isStarted || isOriginal) return;
    await call(this.#server, name, "UNLINK", name).catch(() => undefined);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#renewal);
  }

  async #sendPart(name: Uint8Array): Promise<void> {
    if (this.#mode === "in-place") {
      await this.#send([["PEXPIRE", name, inPlaceTtlMs]]);
      return;
    }
    // A repeated import must not need the memory for a second copy of each collection.
    if (this.#mode === "if-absent" && !this.#isStarted) {
      this.#isKept = (await call(this.#server, this.#key, "EXISTS", this.#key)) === 1;
      if (this.#isKept) return;
    }
    const renew: Command = ["PEXPIRE", name, leaseMs];
    const send = (): Promise<unknown> => this.#send([renew]);
    const size = { bytes: this.#bytes, args: this.#argCount, earlierArgs: this.#sentArgCount };
    await (this.#checks.withRoom?.(size, send) ?? send());
    // The next part detects a lease that has run out.
    const tryRenewal = (): unknown => this.#server.run(name, [renew]).catch(() => undefined);
    this.#renewal ??= setInterval(tryRenewal, renewalMs).unref();
  }

  async #send(finalCommands: readonly Command[]): Promise<readonly ParsedReply[]> {
    const name = this.#name ?? this.#key;
    const isFirst = !this.#isStarted;
    const parts = this.#parts.map(([one, ...args]) => [...one.split(" "), name, ...args]);
    const commands = [[isFirst ? "UNLINK" : "EXISTS", name], ...parts, ...finalCommands];
    this.#isStarted = true;
    this.#parts = [];
    this.#sentArgCount += this.#argCount;
    this.#argCount = 0;
    this.#bytes = 0;
    const replies = (await this.#server.run(name, commands, { isAtomic: true })).map(unwrapReply);
    // If the temporary key is gone, the remaining parts would look like the whole collection.
    if (!isFirst && replies[0] === 0)
      throw new NotCopyable("the key was evicted while it was being copied, or the import stalled");
    return replies;
  }
}

async function call(server: KeyTarget, key: Uint8Array, ...command: Command): Promise<ParsedReply> {
  const [reply = new Uint8Array()] = await server.run(key, [command]);
  return unwrapReply(reply);
}
