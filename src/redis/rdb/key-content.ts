// Represents a key's content as the Redis commands that recreate it. Servers and RDB files are read
// into this form in chunks, so that no key has to fit in the importer's memory.

export type Arg = Uint8Array | string | number;

/** A command without its key: the name, and the arguments after the key. */
export type KeyCommand = readonly [name: string, ...words: Arg[]];

export type KeyContent = {
  /** Unix time in milliseconds on this machine's clock; undefined means that it does not expire. */
  readonly expiresAt: number | undefined;
  /** Only strings in a Holdfast export have tags. */
  readonly tags?: readonly string[] | undefined;
  /** Whether the absence of an expiry must override the target's default TTL. */
  readonly isPersistent?: boolean | undefined;
  readonly parts: AsyncIterable<KeyCommand> | Iterable<KeyCommand>;
};

/** A permanent failure to copy a key. */
export class NotCopyable extends Error {
  override readonly name = "NotCopyable";
}

/** The argument count and size at which a command or transaction is split. */
export const batchArgsMax = 2000;
export const batchBytesMax = 1024 * 1024;

/** Batches elements into commands. Each element has one or more arguments. */
export function* batchCommands(
  name: string,
  elements: Iterable<readonly Arg[]>,
): Iterable<KeyCommand> {
  let args: Arg[] = [];
  let bytes = 0;
  for (const element of elements) {
    const size = sizeOf(element);
    if (args.length >= batchArgsMax || (args.length > 0 && bytes + size > batchBytesMax)) {
      yield [name, ...args];
      args = [];
      bytes = 0;
    }
    args.push(...element);
    bytes += size;
  }
  if (args.length > 0) yield [name, ...args];
}

export function sizeOf(args: readonly Arg[]): number {
  return args.reduce<number>((sum, arg) => sum + (typeof arg === "number" ? 8 : arg.length), 0);
}

/** A year before the latest expiry of a hash field, which allows for the target's clock. */
const expiresAtMax = 2 ** 46 - 365 * 24 * 3_600_000;

/** The TTL in milliseconds, limited to what every server accepts. */
export function ttlUntil(expiresAt: number, now: number): number {
  return Math.min(expiresAt, expiresAtMax) - now;
}

/** A field of a hash; `expiresAt` as above. */
export type Field = {
  readonly name: Arg;
  readonly value: Arg;
  readonly expiresAt: number | undefined;
};

/** Commands that add the fields that have not expired. */
export function* fieldCommands(fields: readonly Field[], now: number): Iterable<KeyCommand> {
  const live = fields.filter(({ expiresAt = Number.POSITIVE_INFINITY }) => expiresAt > now);
  yield* batchCommands(
    "HSET",
    live.map(({ name, value }) => [name, value]),
  );
  for (const { name, expiresAt } of live) {
    if (expiresAt !== undefined) yield ["HPEXPIRE", ttlUntil(expiresAt, now), "FIELDS", 1, name];
  }
}
