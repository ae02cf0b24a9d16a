// Converts RESP2 replies to JSON for the REST API, one value at a time, so that a large reply is
// never fully buffered.

const minus = 0x2d;
const plus = 0x2b;
const colon = 0x3a;
const dollar = 0x24;
const star = 0x2a;
const newline = 0x0a;

/** A value, or the start or end of a list. */
export type JsonToken = {
  /** The JSON of an error is its text. */
  readonly kind: "value" | "error" | "open" | "close";
  readonly json: string;
  /** The nesting depth. */
  readonly depth: number;
};

export class JsonReplies {
  readonly #isBase64: boolean;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** The number of elements still expected in each open list. */
  readonly #missing: number[] = [];

  /** @param isBase64 whether strings are returned in base64, except for OK */
  constructor(isBase64: boolean) {
    this.#isBase64 = isBase64;
  }

  /** Adds input, which may end in the middle of a value. */
  push(bytes: Uint8Array): void {
    this.#bytes =
      this.#at < this.#bytes.length
        ? Buffer.concat([this.#bytes.subarray(this.#at), bytes])
        : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#at = 0;
  }

  /** Undefined means more bytes are needed. */
  next(): JsonToken | undefined {
    const missing = this.#missing;
    const depth = missing.length;
    if (missing.at(-1) === 0) {
      missing.pop();
      return { kind: "close", json: "]", depth: depth - 1 };
    }
    const bytes = this.#bytes;
    const type = bytes[this.#at];
    const start = bytes.indexOf(newline, this.#at) + 1;
    if (start === 0) return undefined;
    const line = bytes.toString("utf8", this.#at + 1, start - 2);
    const length = type === dollar || type === star ? Number(line) : 0;
    const end = type === dollar && length >= 0 ? start + length + 2 : start;
    if (end > bytes.length) return undefined;
    this.#at = end;
    if (depth > 0) missing[depth - 1] = (missing[depth - 1] ?? 0) - 1;
    if (length < 0) return { kind: "value", json: "null", depth };
    switch (type) {
      case star:
        missing.push(length);
        return { kind: "open", json: "[", depth };
      case minus:
        return { kind: "error", json: JSON.stringify(line), depth };
      case colon:
        return { kind: "value", json: line, depth };
      case plus:
        return {
          kind: "value",
          json: line === "OK" ? '"OK"' : this.#string(Buffer.from(line)),
          depth,
        };
      case dollar:
        return { kind: "value", json: this.#string(bytes.subarray(start, end - 2)), depth };
      default:
        throw new Error(`unexpected RESP type byte ${type}`);
    }
  }

  #string(bytes: Buffer): string {
    return this.#isBase64 ? `"${bytes.toString("base64")}"` : JSON.stringify(bytes.toString());
  }
}
