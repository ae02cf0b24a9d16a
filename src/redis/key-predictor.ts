// Predicts and prefetches the keys of a Lua script that runs in the background thread, where each
// unexpected key costs a round trip between threads. Long scripts typically read a list of ids, and
// then use `prefix .. id .. suffix` for each. A wrong guess only reads and locks a few keys
// needlessly.

import type { Reply } from "../protocol/resp/reply.js";
import { bytesOf, textOf } from "./types/args.js";

const idsMin = 16;
/** A script may skip some ids, so a pattern is sought among this many. */
const idsTried = 32;
const patternsMax = 16;
const idLengthMax = 512;

export class KeyPredictor {
  #ids: ReadonlySet<string> = new Set();
  /** Sorted longest first, since a short id may be a substring of another. */
  #firstIds: readonly string[] = [];
  #patterns: (readonly [prefix: string, suffix: string])[] = [];

  /** Records the arguments of the script, or a reply that it receives. */
  observe(reply: Reply): void {
    const ids = idsIn(reply);
    if (ids.length < idsMin) return;
    this.#ids = new Set(ids);
    this.#firstIds = ids.slice(0, idsTried).sort((a, b) => b.length - a.length);
    this.#patterns = [];
  }

  /** Predicts the keys for all ids, if this key is the first of a new pattern. */
  predict(key: Uint8Array): Uint8Array[] {
    const name = textOf(key);
    const isKnown = this.#patterns.some(
      ([prefix, suffix]) =>
        name.startsWith(prefix) &&
        name.endsWith(suffix) &&
        this.#ids.has(name.slice(prefix.length, name.length - suffix.length)),
    );
    if (isKnown || this.#patterns.length === patternsMax) return [];
    const id = this.#firstIds.find((one) => name.includes(one));
    if (id === undefined) return [];
    const at = name.lastIndexOf(id);
    const [prefix, suffix] = [name.slice(0, at), name.slice(at + id.length)];
    this.#patterns.push([prefix, suffix]);
    return Array.from(this.#ids, (one) => bytesOf(prefix + one + suffix));
  }
}

function idsIn(reply: Reply): string[] {
  if (reply instanceof Uint8Array) {
    return reply.length > 0 && reply.length <= idLengthMax ? [textOf(reply)] : [];
  }
  if (Array.isArray(reply)) return reply.flatMap(idsIn);
  return typeof reply === "object" && reply !== null && "items" in reply ? idsIn(reply.items) : [];
}
