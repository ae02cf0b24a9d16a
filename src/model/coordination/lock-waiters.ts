// The queue of a lock, kept in its stored form: a list of owner names, each with an expiry time. A
// request concerns one entry of up to a thousand, so the others are copied as bytes and never
// decoded.

import { Reader, Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import type { Shape } from "../../base/schema.js";

/** A queued caller, and the shard time at which its entry expires. */
type Waiter = { readonly owner: string; readonly until: number };

/** An immutable queue of waiters, in arrival order. */
export class LockWaiters {
  static readonly none = new LockWaiters(new Reader(emptyBytes), 0);
  static readonly shape: Shape<LockWaiters> = {
    write: (writer, waiters) => writer.varint(waiters.length).raw(waiters.#bytes),
    read: (reader) => new LockWaiters(reader, reader.varint()),
  };

  readonly length: number;
  /** When the last entry expires; 0 if the queue is empty. */
  readonly lastExpiry: number;
  readonly #bytes: Uint8Array;
  /** The offset of each entry, followed by the end of the last one. */
  readonly #offsets = [0];
  readonly #expiries: number[] = [];

  private constructor(reader: Reader, length: number) {
    const start = reader.offset;
    let lastExpiry = 0;
    for (let index = 0; index < length; index++) {
      const ownerBytes = reader.varint();
      reader.skipTo(reader.offset + ownerBytes);
      const until = reader.varint();
      if (until > lastExpiry) lastExpiry = until;
      this.#expiries.push(until);
      this.#offsets.push(reader.offset - start);
    }
    this.length = length;
    this.lastExpiry = lastExpiry;
    this.#bytes = reader.bytesSince(start);
  }

  get(index: number): Waiter | undefined {
    if (index < 0 || index >= this.length) return undefined;
    const reader = new Reader(this.#entries(index, index + 1));
    return { owner: reader.string(), until: reader.varint() };
  }

  /** Returns -1 if the owner is not queued. */
  indexOf(owner: string): number {
    const name = new Writer().string(owner).finish();
    const bytes = this.#bytes;
    return this.#offsets.findIndex((offset) => {
      let at = 0;
      while (at < name.length && bytes[offset + at] === name[at]) at++;
      return at === name.length;
    });
  }

  /** Replaces the entry at `index`, or appends one if `index` is the length. */
  with(index: number, { owner, until }: Waiter): LockWaiters {
    const entry = new Writer().string(owner).varint(until).finish();
    const parts = [this.#entries(0, index), entry, this.#entries(index + 1)];
    return LockWaiters.#join(parts, Math.max(this.length, index + 1));
  }

  without(owner: string): LockWaiters {
    const index = this.indexOf(owner);
    if (index < 0) return this;
    return LockWaiters.#join([this.#entries(0, index), this.#entries(index + 1)], this.length - 1);
  }

  /** If an entry after the first expires before `soon`, extends all of those to `until`. */
  withExtendedExpiry({
    soon,
    until,
  }: {
    readonly soon: number;
    readonly until: number;
  }): LockWaiters {
    if (this.#expiries.every((expiry, index) => index === 0 || expiry >= soon)) return this;
    const reader = new Reader(this.#entries(1));
    const writer = new Writer(this.#bytes.length);
    while (reader.remaining > 0)
      writer.bytes(reader.bytes()).varint(Math.max(reader.varint(), until));
    return LockWaiters.#join([this.#entries(0, 1), writer.finish()], this.length);
  }

  withoutExpired(now: number): LockWaiters {
    if (this.#expiries.every((until) => until > now)) return this;
    const entries = this.#expiries.flatMap((until, index) =>
      until > now ? [this.#entries(index, index + 1)] : [],
    );
    return LockWaiters.#join(entries, entries.length);
  }

  #entries(from: number, to = this.length): Uint8Array {
    return from < to ? this.#bytes.subarray(this.#offsets[from], this.#offsets[to]) : emptyBytes;
  }

  static #join(parts: readonly Uint8Array[], length: number): LockWaiters {
    const writer = new Writer(parts.reduce((sum, part) => sum + part.length, 0));
    for (const part of parts) writer.raw(part);
    return new LockWaiters(new Reader(writer.finish()), length);
  }
}
