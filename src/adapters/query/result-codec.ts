// Serializes query results. V8's format preserves Dates, bigints, Buffers and undefined. Instances
// of other classes, such as decimals, are stored as text if the ORM adapter supports them.

import { deserialize, serialize } from "node:v8";
import { hasV8Format } from "../any-value.js";

/** A class whose instances can be reconstructed from text. */
export type ValueClass = {
  readonly is: (value: object) => boolean;
  readonly write: (value: object) => string;
  readonly read: (text: string) => unknown;
};

/** The first stored byte indicates whether the value contains instances of such classes. */
const plainMark = 0;
const classesMark = 1;
/** The only field of an instance's placeholder. No column can have this name. */
const placeholderField = "\0class";

/** The result contains a value that would not survive serialization. */
export class UncacheableError extends Error {
  override readonly name = "Unkeepable";
}

export class ResultCodec {
  readonly #classes: readonly ValueClass[];
  #hasInstances = false;

  constructor(classes: readonly ValueClass[]) {
    this.#classes = classes;
  }

  /** @throws {UncacheableError} */
  encode(result: unknown): Uint8Array {
    this.#hasInstances = false;
    const bytes = this.#write(this.#pack(result));
    return Buffer.concat([Buffer.from([this.#hasInstances ? classesMark : plainMark]), bytes]);
  }

  /**
   * Returns a canonical string that uniquely identifies a value. V8's format cannot serve as a key:
   * it shows how arrays, numbers and strings are laid out, which changes when code is optimized.
   * @throws {UncacheableError}
   */
  keyOf(parts: unknown): string {
    const key = canonical(this.#pack(parts));
    // Runtimes that cannot read each other's results would keep replacing them.
    return hasV8Format ? key : `foreign ${key}`;
  }

  /** Always returns new objects, since the caller may modify them. */
  decode(stored: Uint8Array): unknown {
    // Copy the input, since nested Buffers would otherwise share its memory.
    const value = deserialize(Buffer.from(stored.subarray(1)));
    return stored[0] === classesMark ? this.#unpack(value) : value;
  }

  #write(packed: unknown): Uint8Array {
    try {
      return serialize(packed);
    } catch (error) {
      throw new UncacheableError(error instanceof Error ? error.message : String(error));
    }
  }

  #pack(value: unknown): unknown {
    if (typeof value === "function" || typeof value === "symbol") {
      throw new UncacheableError(`it contains a ${typeof value}`);
    }
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return mapIfChanged(value, (one) => this.#pack(one));
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Object.prototype) return this.#packFields(value as Fields);
    if (value instanceof Date || value instanceof Uint8Array) return value;
    const at = this.#classes.findIndex((one) => one.is(value));
    const valueClass = this.#classes[at];
    if (valueClass === undefined) {
      throw new UncacheableError(`it contains an object of class ${prototype?.constructor?.name}`);
    }
    this.#hasInstances = true;
    return { [placeholderField]: at, text: valueClass.write(value) };
  }

  /** Copies the object only if a field needs conversion. */
  #packFields(value: Fields): Fields {
    let copy: Fields | undefined;
    for (const name of Object.keys(value)) {
      const packed = this.#pack(value[name]);
      if (packed === value[name] || Object.is(packed, value[name])) continue;
      copy ??= { ...value };
      copy[name] = packed;
    }
    return copy ?? value;
  }

  #unpack(value: unknown): unknown {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return mapIfChanged(value, (one) => this.#unpack(one));
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    const fields = value as Fields;
    if (placeholderField in fields)
      return this.#classes[Number(fields[placeholderField])]?.read(`${fields["text"]}`);
    for (const name of Object.keys(fields)) fields[name] = this.#unpack(fields[name]);
    return fields;
  }
}

type Fields = Record<string, unknown>;

function canonical(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return Object.is(value, -0) ? "-0" : `${value}`;
  if (value instanceof Date) return `Date(${value.getTime()})`;
  if (value instanceof Uint8Array) {
    return `${value.constructor.name}(${Buffer.from(value).toString("base64")})`;
  }
  if (!Array.isArray(value)) return `Object${canonical(Object.entries(value))}`;
  let text = "[";
  for (const one of value) text += `${canonical(one)},`;
  return `${text}]`;
}

/** Returns the original list if no element changes. */
function mapIfChanged(list: unknown[], map: (one: unknown) => unknown): unknown[] {
  let copy: unknown[] | undefined;
  for (let at = 0; at < list.length; at++) {
    const one = map(list[at]);
    if (!Object.is(one, list[at])) copy ??= [...list];
    if (copy !== undefined) copy[at] = one;
  }
  return copy ?? list;
}
