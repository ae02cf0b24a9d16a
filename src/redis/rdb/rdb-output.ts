// Buffered sequential writer for RDB data: lengths, strings and times.

const bufferBytes = 256 * 1024;

export class RdbOutput {
  /** Whether to write listpacks for servers such as Redis 7.2 and Valkey 9.0. */
  usesLegacyListpacks = false;
  /** Whether an element was written whose encoding depends on that choice. */
  hasVersionedElement = false;
  readonly #sink: (bytes: Uint8Array) => void;
  readonly #buffer = Buffer.allocUnsafe(bufferBytes);
  readonly #view = new DataView(this.#buffer.buffer, this.#buffer.byteOffset, bufferBytes);
  #at = 0;

  /** @param sink must not retain the bytes */
  constructor(sink: (bytes: Uint8Array) => void) {
    this.#sink = sink;
  }

  byte(value: number): this {
    this.#buffer[this.#reserve(1)] = value;
    return this;
  }

  raw(bytes: Uint8Array): this {
    if (bytes.length <= bufferBytes) this.#buffer.set(bytes, this.#reserve(bytes.length));
    else {
      this.flush();
      this.#sink(bytes);
    }
    return this;
  }

  length(value: number | bigint): this {
    const number = Number(value);
    if (number < 0x40) return this.byte(number);
    if (number < 0x4000) return this.byte(0x40 | (number >> 8)).byte(number & 0xff);
    if (number < 2 ** 32) this.#buffer.writeUInt32BE(number, this.byte(0x80).#reserve(4));
    else this.#buffer.writeBigUInt64BE(BigInt(value), this.byte(0x81).#reserve(8));
    return this;
  }

  string(bytes: Uint8Array): this {
    return this.length(bytes.length).raw(bytes);
  }

  /** Unix time in milliseconds. */
  time(ms: number): this {
    this.#view.setBigInt64(this.#reserve(8), BigInt(Math.round(ms)), true);
    return this;
  }

  double(value: number): this {
    this.#buffer.writeDoubleLE(value, this.#reserve(8));
    return this;
  }

  flush(): void {
    this.#sink(this.#buffer.subarray(0, this.#at));
    this.#at = 0;
  }

  #reserve(count: number): number {
    if (this.#at + count > bufferBytes) this.flush();
    this.#at += count;
    return this.#at - count;
  }
}
