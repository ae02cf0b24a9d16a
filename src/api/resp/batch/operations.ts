// Finds the operations in a connection's input that may run in a batch: a data command, or a script
// or complete transaction on one key. Hot path: bench:mix.

import { bytesEqual } from "../../../base/bytes.js";
import type { OperationLabel } from "../../../model/step.js";
import { keysOf, malformed } from "../../../redis/commands/command.js";
import { CommandIndex } from "../../../redis/commands/command-index.js";
import type { Args } from "../../../redis/types/args.js";
import { Lookahead } from "../../../resp/lookahead.js";
import type { RequestParser } from "../../../resp/request-parser.js";
import { allCommands } from "../all-commands.js";
import { type Command, isClientCommand } from "../client.js";
import { isScript } from "../commands/scripting.js";

const queuedMax = 16;
const backoffMax = 255;

/** A command, and how it has fared in batches. A declined attempt is wasted, so it backs off. */
export class Candidate {
  readonly name: string;
  /** undefined = it never runs in a batch by itself. */
  readonly command: Command | undefined;
  /** The operation label of its metrics, which must not depend on the path that it takes. */
  readonly kind: OperationLabel;
  readonly spansSlots: boolean;
  #backoff = 0;
  #skips = 0;

  constructor(command: Command) {
    this.name = command.name;
    const isOther = isClientCommand(command) ? !isScript(command) : command.waitMs || command.parts;
    this.command = isOther ? undefined : command;
    this.spansSlots = !isClientCommand(command) && command.spread !== undefined;
    this.kind = isClientCommand(command) ? "step" : command.operation;
  }

  /** Whether to try this call in a batch. */
  admits(): boolean {
    if (this.#skips === 0) return true;
    this.#skips--;
    return false;
  }

  succeeded(): void {
    this.#backoff >>= 1;
  }

  declined(): void {
    this.#skips = this.#backoff;
    this.#backoff = Math.min(backoffMax, 2 * this.#backoff + 1);
  }
}

type Call = { readonly command: Command; readonly words: Args };

export type Operation = {
  /** The command, or MULTI. */
  readonly candidate: Candidate;
  readonly calls: readonly Call[];
  readonly isTransaction: boolean;
  readonly isRead: boolean;
  readonly key: Uint8Array;
  /** What it counts against a rate limit. */
  readonly cost: number;
  /** Its end in the input. */
  readonly end: number;
};

export class Operations {
  readonly #input = new Lookahead();
  readonly #index = new CommandIndex(allCommands.map((command) => new Candidate(command)));

  /** The operation at the start of the unread input, which stays unread. */
  next({ view, unreadAt, unreadEnd }: RequestParser): Operation | undefined {
    const input = this.#input;
    input.open(view, unreadAt, unreadEnd);
    const candidate = this.#candidate();
    if (!candidate?.admits()) return undefined;
    if (candidate.name === "multi") return this.#transaction(candidate);
    const call = this.#call(candidate);
    if (call === undefined) return undefined;
    const keys = keysOf(call.command, call.words);
    const key = keys[0];
    const isRead = call.command.writes !== true;
    // Commands that may span slots use one key after the other, as the view requires.
    if (key === undefined || (keys.length > 1 && !(isRead && candidate.spansSlots))) {
      candidate.declined();
      return undefined;
    }
    const cost = keys.length;
    return { candidate, calls: [call], isTransaction: false, isRead, key, cost, end: input.at };
  }

  #transaction(candidate: Candidate): Operation | undefined {
    const input = this.#input;
    if (input.words()?.length !== 1) return undefined;
    const calls: Call[] = [];
    let key: Uint8Array | undefined;
    let isRead = true;
    for (let next = this.#candidate(); next?.name !== "exec"; next = this.#candidate()) {
      const call = next && calls.length < queuedMax ? this.#call(next) : undefined;
      if (call === undefined || isClientCommand(call.command) || call.command.precheck)
        return undefined;
      const keys = keysOf(call.command, call.words);
      const own = keys[0];
      if (own === undefined || keys.length > 1 || (key && !bytesEqual(own, key))) return undefined;
      key ??= own;
      isRead &&= call.command.writes !== true;
      calls.push(call);
    }
    if (key === undefined || input.words()?.length !== 1) return undefined;
    const cost = calls.length + 1;
    return { candidate, calls, isTransaction: true, isRead, key, cost, end: input.at };
  }

  #candidate(): Candidate | undefined {
    const input = this.#input;
    return input.name() ? this.#index.find(input.bytes, input.wordAt, input.wordEnd) : undefined;
  }

  #call({ command }: Candidate): Call | undefined {
    if (command === undefined) return undefined;
    const words = this.#input.words();
    return words && malformed(command, words) === undefined ? { command, words } : undefined;
  }
}
