// Keeps reads through the Keyv adapter from deleting database rows. Keyv calls `delete` for each
// entry that has expired by the time it is decoded, so the store hides expired entries, and
// remembers the live ones that it returns. Removing their expiry instead would break `getRaw`, on
// which cache-manager relies.

/** How long a decoder that waits for I/O is assumed to take at most. */
const decodeMsMax = 5000;
const generationKeysMax = 100_000;

/** The expiry of the entries that Keyv may be decoding, by key. */
export class ReturnedEntries {
  /** Keyv's own decoder ends within the turn of the event loop, however long it takes. */
  readonly #inThisTurn = new Map<string, number>();
  /** The entries returned shortly before their expiry, in two generations that need no timers. */
  #expiring = new Map<string, number>();
  #expiringBefore = new Map<string, number>();
  #rotatesAt = 0;

  add(key: string, expires: number): void {
    if (this.#inThisTurn.size === 0) setImmediate(() => this.#inThisTurn.clear());
    this.#inThisTurn.set(key, Math.min(expires, this.#inThisTurn.get(key) ?? expires));
    const now = Date.now();
    if (now > this.#rotatesAt || this.#expiring.size >= generationKeysMax) {
      this.#expiringBefore = this.#expiring;
      this.#expiring = new Map();
      this.#rotatesAt = now + 2 * decodeMsMax;
    }
    if (expires - now <= decodeMsMax) this.#expiring.set(key, expires);
  }

  /** Whether an asynchronous decoder may just have found the entry expired. */
  hasExpiredRecently(key: string): boolean {
    const expires = this.#expiring.get(key) ?? this.#expiringBefore.get(key);
    const now = Date.now();
    return expires !== undefined && expires <= now && now <= expires + decodeMsMax;
  }

  hasExpiredInThisTurn(key: string): boolean {
    return (this.#inThisTurn.get(key) ?? Number.POSITIVE_INFINITY) < Date.now();
  }
}

/** The frames must be adjacent, since an application's hook may delete during a read. */
const deleteInRead =
  / Keyv\.delete(?:Many)? .*\n.* Keyv\.(?:get|getMany|getRaw|getManyRaw|iterator|function_) /;

/**
 * Whether one of Keyv's reads made the call. This is the last guard, for an unreadable expiry, a
 * very slow decoder or a concurrent rewrite. An unknown stack counts as the application's.
 */
export function isCalledByRead(call: Error): boolean {
  const stack = String(call.stack);
  return deleteInRead.test(stack) || stack.includes(".decodeWithExpire ");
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
    return match ? Number(match[1]) : undefined;
  }
  if (typeof stored !== "object" || stored === null || !("value" in stored)) return unreadable;
  if (!("expires" in stored)) return undefined;
  return Object.keys(stored).length === 2 ? stored.expires : unreadable;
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
