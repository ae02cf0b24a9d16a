// Keeps reads through the Keyv adapter from deleting database rows. Keyv calls `delete` for each
// entry that has expired by the time it is decoded, so the store hides expired entries, and
// remembers the live ones that it returns. Removing their expiry instead would break `getRaw`, on
// which cache-manager relies.

import { CacheError } from "../sdk/index.js";

/** How many seconds a decoder that waits for I/O is assumed to take at most. */
export const decodeSecondsMax = 5;

/**
 * The expiry of the entries that Keyv may be decoding. A timer measures their age, since a process
 * that is blocked or suspended makes no progress with decoding either.
 */
export class ReturnedEntries {
  /** The earliest expiry by key, for each second, newest first. */
  #seconds: Map<string, number>[] = [];

  add(key: string, expires: number): void {
    const [newest = this.#beginSecond()] = this.#seconds;
    newest.set(key, Math.min(expires, newest.get(key) ?? expires));
  }

  /** Whether Keyv may just have found the entry expired. */
  hasExpired(key: string): boolean {
    const now = Date.now();
    return this.#seconds.some((entries) => (entries.get(key) ?? Number.POSITIVE_INFINITY) <= now);
  }

  /** The application has replaced the entry. Only a read just before that may still be running. */
  onWritten(key: string): void {
    for (const entries of this.#seconds.slice(2)) entries.delete(key);
  }

  #beginSecond(): Map<string, number> {
    const newest = new Map<string, number>();
    this.#seconds = [newest, ...this.#seconds.slice(0, decodeSecondsMax)];
    setTimeout(() => {
      if (this.#seconds.some(({ size }) => size > 0)) this.#beginSecond();
      else this.#seconds = [];
    }, 1000).unref();
    return newest;
  }
}

/** Keyv checks the expiry a moment after the store has. */
const expiryMarginMs = 5;

/** Hides an entry whose own expiry has passed, as happens after an origin has reloaded it. */
export function unlessExpired<Value>(stored: unknown, expires: unknown): Value | undefined {
  const isExpired = typeof expires === "number" && expires < Date.now() + expiryMarginMs;
  // ⚑ keyv-sees-no-expired
  return isExpired ? undefined : (stored as Value | undefined);
}

/** Stands for the expiry of an entry in an unknown format. */
export const unreadable: unique symbol = Symbol("unreadable");

/** Reads Keyv's envelope `{ value, expires }`, without parsing the value. */
export function expiryOf(stored: unknown): unknown {
  if (stored === undefined) return undefined;
  if (typeof stored === "string") {
    // JSON omits an undefined value.
    if (!/^{(?:"value":|(?:"expires":[\w.]+)?}$)/.test(stored)) return unreadable;
    const match = /"expires": ?([\d.]+)}$/.exec(stored.slice(-40));
    if (match) return Number(match[1]);
    // A custom serializer may add fields or white space.
    return stored.includes('"expires"') ? parsedExpiryOf(stored) : undefined;
  }
  if (typeof stored !== "object" || stored === null || !("value" in stored)) return unreadable;
  if (!("expires" in stored)) return undefined;
  return Object.keys(stored).length === 2 ? stored.expires : unreadable;
}

function parsedExpiryOf(stored: string): unknown {
  try {
    return JSON.parse(stored).expires;
  } catch {
    return unreadable;
  }
}

export async function customExpiryOf(
  stored: unknown,
  deserialize: (stored: string) => unknown,
): Promise<unknown> {
  if (stored === undefined) return undefined;
  try {
    const entry = await deserialize(stored as string);
    if (typeof entry !== "object" || entry === null) return unreadable;
    if ("expires" in entry) return entry.expires;
    return "value" in entry || Object.keys(entry).length === 0 ? undefined : unreadable;
  } catch {
    // Keyv reports an unreadable entry itself.
    return expiryOf(stored);
  }
}

export function unreadableError(namespace: string): CacheError {
  return new CacheError(
    "INVALID_ARGUMENT",
    `cannot read the expiry of a Keyv entry in namespace ${namespace}, where Keyv would delete ` +
      "the database row of an expired one; give KeyvHoldfast the option `deserialize`, which " +
      "must undo Keyv's serializer, compression and encryption, and return { value, expires }",
  );
}
