// Which commands and keys a script may use. The executor enforces these rules, and an import
// applies them to the calls that a script has made on the source server.

import type { Slot } from "../model/ids.js";
import { slotOf } from "../model/slot.js";
import type { ItemCommand } from "./commands/command.js";
import { type Args, textOf } from "./types/args.js";

const keylessCommands = new Set(["time", "ping", "echo", "publish", "spublish"]);

/** Whether a script may call this command, which uses no items. @param name in lower case */
export function isKeyless(name: string): boolean {
  return keylessCommands.has(name);
}

/** Whether the command lists keys, which scripts may do only in a single-slot namespace. */
export function isListing(name: string): name is "scan" | "keys" {
  return name === "scan" || name === "keys";
}

/** A snapshot of a string in another slot, which the script may GET. */
export type ForeignValue = { readonly key: Uint8Array; readonly value: Uint8Array | undefined };

type ScriptPlacement = {
  /** A key in the script's slot; empty if it declares no keys. */
  readonly home: Uint8Array;
  /** Whether `home` is only a guess, which the first command with keys may correct. */
  readonly mayLeave?: boolean;
  readonly borrowed?: readonly ForeignValue[] | undefined;
};

/** Keeps the calls of one script within one slot. */
export class ScriptSlot {
  /** While false, the first command with keys determines the script's slot. */
  hasSlot: boolean;
  #slot: Slot;
  readonly #borrowed: ScriptPlacement["borrowed"];
  readonly #isOneSlot: boolean;

  /** @param isOneSlot whether the namespace has all its keys in one slot */
  constructor({ home, mayLeave, borrowed }: ScriptPlacement, isOneSlot: boolean) {
    this.hasSlot = home.length > 0 && mayLeave !== true;
    this.#slot = slotOf(home);
    this.#borrowed = borrowed;
    this.#isOneSlot = isOneSlot;
  }

  /** The first of a call's keys that is in another slot; undefined if there is none. */
  foreignKey(keys: Args): Uint8Array | undefined {
    if (this.#isOneSlot) return undefined;
    for (const key of keys) if (slotOf(key) !== this.#slot) return key;
    this.hasSlot ||= keys.length > 0;
    return undefined;
  }

  /** Returns the prefetched value for a call on this key of another slot, if any. */
  foreignValue({ name }: ItemCommand, key: Uint8Array): ForeignValue | undefined {
    if (name !== "get") return undefined;
    return this.#borrowed?.find((one) => textOf(one.key) === textOf(key));
  }

  /** Moves a script that is not placed yet to the slot of a key. */
  moveTo(key: Uint8Array): void {
    this.#slot = slotOf(key);
    this.hasSlot = true;
  }
}
