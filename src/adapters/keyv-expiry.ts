// Keeps Keyv's reads from deleting rows. Keyv calls `delete` for each entry that has expired by the
// time it is decoded, so the store hides expired entries, and remembers the live ones that it
// returns. Removing their expiry instead would break `getRaw`, on which cache-manager relies.

export type Caller = "read" | "application" | "either";

/** How long a custom decoder is assumed to run. */
const decodingMsMax = 60_000;
const recentMax = 100_000;

/** The expiry of the entries that Keyv may be decoding, by key. */
export class ReturnedEntries {
  readonly #mayYield: boolean;
  /** Keyv's own decoder ends within the turn of the event loop, however long it takes. */
  readonly #inThisTurn = new Map<string, number>();
  readonly #recent = new Map<string, number>();

  /** @param mayYield whether decoding may wait for I/O, as decompression does */
  constructor(mayYield: boolean) {
    this.#mayYield = mayYield;
  }

  add(key: string, expires: number): void {
    if (this.#inThisTurn.size === 0) setImmediate(() => this.#inThisTurn.clear());
    this.#inThisTurn.set(key, Math.min(expires, this.#inThisTurn.get(key) ?? expires));
    if (!this.#mayYield || expires > Date.now() + decodingMsMax) return;
    this.#recent.delete(key);
    this.#recent.set(key, expires);
    for (const [oldest, at] of this.#recent) {
      if (this.#recent.size <= recentMax && Date.now() < at + decodingMsMax) break;
      this.#recent.delete(oldest);
    }
  }

  /** Who may be calling `delete` for this key now. */
  callerOfDelete(key: string): Caller {
    const now = Date.now();
    if ((this.#inThisTurn.get(key) ?? now) < now) return "read";
    const expiredMs = now - (this.#recent.get(key) ?? now);
    return expiredMs > 0 && expiredMs < decodingMsMax ? "either" : "application";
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

/** Reads Keyv's envelope `{ value, expires }`, without parsing the value. */
export function expiryOf(stored: unknown): unknown {
  if (typeof stored === "string") {
    const match =
      stored.startsWith('{"value":') && /"expires": ?([\d.]+)}$/.exec(stored.slice(-40));
    return match ? Number(match[1]) : undefined;
  }
  if (typeof stored !== "object" || stored === null || !("expires" in stored)) return undefined;
  return "value" in stored && Object.keys(stored).length === 2 ? stored.expires : undefined;
}

export async function customExpiryOf(
  stored: unknown,
  deserialize: (stored: string) => unknown,
): Promise<unknown> {
  if (stored === undefined) return undefined;
  try {
    return ((await deserialize(stored as string)) as { expires?: unknown } | undefined)?.expires;
  } catch {
    // Keyv reports an unreadable entry itself.
    return expiryOf(stored);
  }
}
