// A map whose keys are glob patterns. It finds those that may match a name by their literal prefix,
// so that a message costs little even if there are thousands.

import { literalPrefix } from "../../../model/glob.js";
import { bytesOf } from "../../../redis/types/args.js";

/** Longer prefixes are truncated, which bounds the lookups for one name. */
const prefixMax = 128;

type Entry<Value> = { readonly glob: Uint8Array; readonly value: Value };

const prefixOf = (pattern: string): string =>
  pattern.slice(0, literalPrefix(bytesOf(pattern.slice(0, prefixMax))).length);

/** Patterns and names are latin1 strings. */
export class PatternIndex<Value> extends Map<string, Value> {
  /** Nested by prefix length, prefix and pattern. */
  readonly #lengths = new Map<number, Map<string, Map<string, Entry<Value>>>>();

  override set(pattern: string, value: Value): this {
    const prefix = prefixOf(pattern);
    const prefixes = this.#lengths.get(prefix.length) ?? new Map();
    const patterns = prefixes.get(prefix) ?? new Map();
    patterns.set(pattern, { glob: bytesOf(pattern).slice(), value });
    this.#lengths.set(prefix.length, prefixes.set(prefix, patterns));
    return super.set(pattern, value);
  }

  override delete(pattern: string): boolean {
    const prefix = prefixOf(pattern);
    const prefixes = this.#lengths.get(prefix.length);
    const patterns = prefixes?.get(prefix);
    patterns?.delete(pattern);
    if (patterns?.size === 0) prefixes?.delete(prefix);
    if (prefixes?.size === 0) this.#lengths.delete(prefix.length);
    return super.delete(pattern);
  }

  /** Yields the patterns whose literal prefix matches the name. */
  *candidates(name: string): Generator<Entry<Value>> {
    for (const [length, prefixes] of this.#lengths) {
      const patterns = prefixes.get(name.slice(0, length));
      if (patterns !== undefined) yield* patterns.values();
    }
  }
}
