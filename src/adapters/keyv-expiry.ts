// Keeps Keyv's reads from deleting rows. Keyv calls `delete` for each entry that has expired by the
// time it is decoded, so the store hides expired entries, and remembers the live ones that it
// returns. Removing their expiry instead would break `getRaw`, on which cache-manager relies.

/** The expiry of the entries that Keyv may be decoding, by key. */
export class ReturnedEntries {
  /** Keyv's own decoder ends within the turn of the event loop, however long it takes. */
  readonly #inThisTurn = new Map<string, number>();

  add(key: string, expires: number): void {
    if (this.#inThisTurn.size === 0) setImmediate(() => this.#inThisTurn.clear());
    this.#inThisTurn.set(key, Math.min(expires, this.#inThisTurn.get(key) ?? expires));
  }

  hasExpired(key: string): boolean {
    return (this.#inThisTurn.get(key) ?? Number.POSITIVE_INFINITY) < Date.now();
  }
}

/** The frames must be adjacent, since an application's hook may delete during a read. */
const deleteInRead =
  / Keyv\.delete(?:Many)? .*\n.* Keyv\.(?:get|getMany|getRaw|getManyRaw|iterator|function_) /;

/**
 * Whether one of Keyv's reads made the call. After a decoder has waited for I/O, only the stack
 * distinguishes its delete from the application's. An unknown stack counts as the application's.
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
