// Decodes the Redis requests that the fast path may run in a batch: a data command, or a script or
// complete transaction on one key. GET and simple SET are decoded in place, without allocation.
// Hot path: `npm run bench -- mix`.

import { bytesEqual, emptyBytes } from "../../../base/bytes.js";
import type { FastPathItem } from "../../../model/fast-path-item.js";
import { Lookahead } from "../../../protocol/resp/lookahead.js";
import { PlainCommands } from "../../../protocol/resp/plain-commands.js";
import { keysOf, syntaxProblem } from "../../../redis/commands/command.js";
import { CommandIndex } from "../../../redis/commands/command-index.js";
import { type Args, bytesOf } from "../../../redis/types/args.js";
import { allCommands } from "../all-commands.js";
import { type Command, isClientCommand } from "../client.js";
import { isScript } from "../commands/scripting.js";
import type { Tally } from "../completion.js";

const queuedMax = 16;
const backoffMax = 255;

/** A declined attempt is wasted, so the next calls of its command skip the batch. */
export class Backoff {
  #length = 0;
  #skips = 0;

  admits(): boolean {
    if (this.#skips === 0) return true;
    this.#skips--;
    return false;
  }

  record(hasSucceeded: boolean): void {
    if (!hasSucceeded) this.#skips = this.#length;
    this.#length = hasSucceeded ? this.#length >> 1 : Math.min(backoffMax, 2 * this.#length + 1);
  }
}

/** A command with its batch statistics. */
export class BatchCommand implements Tally {
  readonly name: string;
  readonly command: Command;
  /** How a batch runs the command. */
  readonly form: "data" | "script" | "transaction" | "none";
  readonly spread: "list" | "sum" | "ok" | undefined;
  readonly local = new Backoff();
  readonly remote = new Backoff();
  calls = 0;
  queued = 0;

  constructor(command: Command) {
    this.name = command.name;
    this.command = command;
    if (!isClientCommand(command)) this.form = command.waitMs || command.parts ? "none" : "data";
    else if (command.name === "multi") this.form = "transaction";
    else this.form = isScript(command) ? "script" : "none";
    this.spread = isClientCommand(command) ? undefined : command.spread;
  }
}

type Call = { readonly candidate: BatchCommand; readonly args: Args };

/** Reused: its fields describe the operation that was decoded last. */
export class Operation {
  /** The command, or MULTI. */
  candidate: BatchCommand;
  /** Whether it was decoded into the batch's item. Then `calls` and `keys` are not set. */
  isPlain = false;
  isRead = false;
  calls: readonly Call[] = [];
  keys: Args = [];
  /** Its cost for rate limiting. */
  cost = 1;
  /** Its end in the input. */
  end = 0;
  readonly #input = new Lookahead();
  readonly #plain = new PlainCommands();
  readonly #index = new CommandIndex(allCommands.map((command) => new BatchCommand(command)));
  readonly #get = this.lookup(bytesOf("get"));
  readonly #set = this.lookup(bytesOf("set"));

  constructor() {
    this.candidate = this.#get;
  }

  /** Looks up a command that is known to exist. */
  lookup(name: Uint8Array = emptyBytes): BatchCommand {
    return this.#index.find(name, 0, name.length) as BatchCommand;
  }

  /**
   * Returns false if no complete operation starts there.
   * @param item undefined if keys cannot be used in place
   */
  decode(view: DataView, at: number, limit: number, item: FastPathItem | undefined): boolean {
    const plain = this.#plain;
    if (item === undefined || !plain.find(view, at, limit, item)) {
      return at < limit && this.#decodeArgs(view, at, limit);
    }
    this.candidate = plain.isSet ? this.#set : this.#get;
    this.isPlain = true;
    this.isRead = !plain.isSet;
    this.cost = 1;
    this.end = plain.end;
    return true;
  }

  /** Takes a command that is already decoded. Returns false if it cannot run in a batch. */
  assign(candidate: BatchCommand, args: Args): boolean {
    const { command, form, spread } = candidate;
    if (form === "none" || syntaxProblem(command, args) !== undefined) return false;
    const keys = keysOf(command, args);
    this.candidate = candidate;
    this.isPlain = false;
    this.isRead = command.writes !== true;
    this.calls = [{ candidate, args }];
    this.keys = keys;
    this.cost = keys.length;
    // Commands that may span slots use one key after the other, as the view requires.
    return keys.length === 1 || (keys.length > 1 && this.isRead && spread !== undefined);
  }

  #decodeArgs(view: DataView, at: number, limit: number): boolean {
    const input = this.#input;
    input.open(view, at, limit);
    const candidate = this.#nextCandidate();
    if (candidate === undefined || candidate.form === "none") return false;
    const isOperation =
      candidate.form === "transaction"
        ? this.#decodeTransaction(candidate)
        : this.#decodeCommand(candidate);
    this.end = input.at;
    return isOperation;
  }

  #decodeCommand(candidate: BatchCommand): boolean {
    const args = this.#input.args();
    return args !== undefined && this.assign(candidate, args);
  }

  #decodeTransaction(multi: BatchCommand): boolean {
    if (!this.#input.hasNoArgs) return false;
    const calls: Call[] = [];
    let key: Uint8Array | undefined;
    let isRead = true;
    for (let next = this.#nextCandidate(); next?.name !== "exec"; next = this.#nextCandidate()) {
      if (next?.form !== "data" || next.command.precheck || calls.length === queuedMax)
        return false;
      if (!this.#decodeCommand(next) || this.keys.length > 1) return false;
      const own = this.keys[0] as Uint8Array;
      if (key !== undefined && !bytesEqual(own, key)) return false;
      key ??= own;
      isRead &&= this.isRead;
      calls.push(this.calls[0] as Call);
    }
    this.candidate = multi;
    this.calls = calls;
    this.isRead = isRead;
    this.cost = calls.length + 1;
    return key !== undefined && this.#input.hasNoArgs;
  }

  #nextCandidate(): BatchCommand | undefined {
    const input = this.#input;
    return input.readName()
      ? this.#index.find(input.bytes, input.argStart, input.argEnd)
      : undefined;
  }
}
