// A minimal Protocol Buffers encoder and decoder that addresses fields by number. It keeps the
// generated code out of the `holdfast/fetch` bundle.

export const utf8 = new TextEncoder();
const fromUtf8 = new TextDecoder();
const varintKind = 0;
const fixed64Kind = 1;
const bytesKind = 2;
const fixed32Kind = 5;

type Scalar = number | boolean | string | Uint8Array | undefined;

/** A field number and value. An undefined value is omitted, and an array is a repeated field. */
export type ProtoField = readonly [number: number, value: Scalar | readonly Scalar[]];

export function encodeMessage(fields: readonly ProtoField[]): Uint8Array<ArrayBuffer> {
  const head: number[] = [];
  const parts: Uint8Array[] = [];
  const varint = (value: number): void => {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) head.push((rest % 128) + 128);
    head.push(rest);
  };
  for (const [number, given] of fields) {
    for (const value of Array.isArray(given) ? (given as Scalar[]) : [given as Scalar]) {
      if (value === undefined) continue;
      const isNumber = typeof value === "number" || typeof value === "boolean";
      varint(number * 8 + (isNumber ? varintKind : bytesKind));
      if (isNumber) {
        varint(Number(value));
        continue;
      }
      const bytes = typeof value === "string" ? utf8.encode(value) : value;
      varint(bytes.length);
      parts.push(Uint8Array.from(head.splice(0)), bytes);
    }
  }
  parts.push(Uint8Array.from(head));
  const message = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    message.set(part, at);
    at += part.length;
  }
  return message;
}

/** A decoded message. */
export class ProtoMessage {
  readonly #fields = new Map<number, (number | Uint8Array)[]>();

  constructor(bytes: Uint8Array) {
    let at = 0;
    const varint = (): number => {
      let value = 0;
      for (let unit = 1; ; unit *= 128) {
        const byte = bytes[at++] ?? 0;
        value += (byte & 127) * unit;
        if (byte < 128) return value;
      }
    };
    while (at < bytes.length) {
      const tag = varint();
      const kind = tag & 7;
      const length =
        kind === bytesKind ? varint() : kind === fixed64Kind ? 8 : kind === fixed32Kind ? 4 : 0;
      const value = kind === varintKind ? varint() : bytes.subarray(at, at + length);
      at += length;
      const existing = this.#fields.get(tag >> 3);
      if (existing === undefined) this.#fields.set(tag >> 3, [value]);
      else existing.push(value);
    }
  }

  has(field: number): boolean {
    return this.#fields.has(field);
  }

  number(field: number): number {
    const value = this.#fields.get(field)?.at(-1);
    return typeof value === "number" ? value : 0;
  }

  bytes(field: number): Uint8Array {
    const value = this.#fields.get(field)?.at(-1);
    return value instanceof Uint8Array ? value : new Uint8Array(0);
  }

  text(field: number): string {
    return fromUtf8.decode(this.bytes(field));
  }

  /** All strings of a repeated field. */
  texts(field: number): string[] {
    return this.#repeatedBytes(field).map((bytes) => fromUtf8.decode(bytes));
  }

  messages(field: number): ProtoMessage[] {
    return this.#repeatedBytes(field).map((bytes) => new ProtoMessage(bytes));
  }

  #repeatedBytes(field: number): Uint8Array[] {
    return (this.#fields.get(field) ?? []).filter((one) => one instanceof Uint8Array);
  }
}
