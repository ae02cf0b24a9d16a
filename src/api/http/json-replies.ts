// Converts RESP2 replies to JSON for the REST API.

const minus = 0x2d;
const plus = 0x2b;
const colon = 0x3a;
const dollar = 0x24;
const star = 0x2a;
const zero = 0x30;

export type JsonReply = {
  /** Whether it is an error, whose text is the JSON. */
  readonly isError: boolean;
  readonly json: string;
};

/** Reads whole replies from bytes that a connection wrote. */
export class JsonReplies {
  readonly #bytes: Buffer;
  readonly #isBase64: boolean;
  /** Where the next reply begins. */
  at = 0;

  /** @param isBase64 whether strings are returned in base64, except for OK */
  constructor(bytes: Uint8Array, isBase64: boolean) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#isBase64 = isBase64;
  }

  get isOver(): boolean {
    return this.at >= this.#bytes.length;
  }

  next(): JsonReply {
    const kind = this.#bytes[this.at];
    if (kind === minus) return { isError: true, json: JSON.stringify(this.#line()) };
    if (kind === star) {
      const items = this.list();
      return { isError: false, json: items === undefined ? "null" : `[${items.join(",")}]` };
    }
    return { isError: false, json: this.#single(kind) };
  }

  /** The items of a list, if the next reply is one. @param each makes the JSON of an item */
  list(each: (reply: JsonReply) => string = ({ json }) => json): string[] | undefined {
    if (this.#bytes[this.at] !== star) return undefined;
    const count = this.#length();
    if (count < 0) return undefined;
    const items: string[] = [];
    for (let i = 0; i < count; i++) items.push(each(this.next()));
    return items;
  }

  #single(kind: number | undefined): string {
    if (kind === colon) return this.#line();
    if (kind === plus) {
      const text = this.#line();
      return JSON.stringify(
        text === "OK" || !this.#isBase64 ? text : Buffer.from(text).toString("base64"),
      );
    }
    if (kind !== dollar) throw new Error(`unexpected RESP type byte ${kind}`);
    const length = this.#length();
    if (length < 0) return "null";
    const start = this.at;
    this.at += length + 2;
    if (this.#isBase64) return `"${this.#bytes.toString("base64", start, start + length)}"`;
    return JSON.stringify(this.#bytes.toString("utf8", start, start + length));
  }

  /** The rest of the present line, without its first sign. */
  #line(): string {
    const start = this.at + 1;
    const end = this.#bytes.indexOf("\r\n", start, "latin1");
    this.at = end + 2;
    return this.#bytes.toString("utf8", start, end);
  }

  /** The number on the present line; −1 = there is no value. */
  #length(): number {
    const bytes = this.#bytes;
    let at = this.at + 1;
    if (bytes[at] === minus) {
      this.at = at + 4;
      return -1;
    }
    let length = 0;
    for (let digit = bytes[at] ?? 0; digit >= zero; digit = bytes[++at] ?? 0) {
      length = 10 * length + digit - zero;
    }
    this.at = at + 2;
    return length;
  }
}
