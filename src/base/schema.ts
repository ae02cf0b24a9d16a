// A small schema language for binary messages and records: each is described once, as a "shape".
// Its type, encoding, decoding and range checks follow from the description. Fields are encoded in
// the order of the description.
//
//   const move = struct({ shard: counter<ShardId>(), from: text(), eager: since(2, flag, false) });
//   type Move = ValueOf<typeof move>;
//
// Hot paths encode by hand, and are tested against their description. Combinators take the methods
// of their parts once: looking them up in every call would keep V8 from inlining them.

import { assert } from "./assert.js";
import { DecodeError, Reader, Writer } from "./binary.js";

/** The encoding of a type, and its allowed values. */
export type Shape<T> = {
  write(writer: Writer, value: T): void;
  /** @throws {DecodeError} when the bytes are malformed */
  read(reader: Reader): T;
  /** Why the value is invalid, as a phrase that follows its name; undefined if it is valid. */
  wrong?(value: T): string | undefined;
};

/** The type that a shape describes. */
export type ValueOf<S> = S extends Shape<infer T> ? T : never;

/** A shape of any type. */
type AnyShape = {
  write(writer: Writer, value: never): void;
  read(reader: Reader): unknown;
  wrong?(value: never): string | undefined;
};
/** A field that objects may omit. It is always encoded. */
type Omittable<T> = Shape<T> & { readonly omittable: true };
type Fields = Readonly<Record<string, AnyShape>>;
type OmittableOf<F extends Fields> = {
  [Name in keyof F]: F[Name] extends { readonly omittable: true } ? Name : never;
}[keyof F];
type StructOf<F extends Fields> = Flat<
  { readonly [Name in Exclude<keyof F, OmittableOf<F>>]: ValueOf<F[Name]> } & {
    readonly [Name in OmittableOf<F>]?: ValueOf<F[Name]> | undefined;
  }
>;
/** Flattens a type into a single object, which is easier to read in an editor. */
type Flat<T> = { [Name in keyof T]: T[Name] };

/** A non-negative integer with the field's branded type. */
export function counter<T extends number = number>(): Shape<T> {
  return unsignedInt as Shape<T>;
}

const unsignedInt: Shape<number> = {
  write: (writer, value) => writer.varint(value),
  read: (reader) => reader.varint(),
  wrong: (value) =>
    Number.isSafeInteger(value) && value >= 0 ? undefined : "is not a whole number",
};

/** An integer within inclusive bounds. */
export function intRange<T extends number = number>(min: number, max: number): Shape<T> {
  const wrong = (value: T): string | undefined =>
    Number.isSafeInteger(value) && value >= min && value <= max
      ? undefined
      : `is ${value}; expected whole numbers from ${min} to ${max}`;
  return checked({ ...counter<T>(), wrong });
}

/** An unsigned 32-bit number, such as a hash. */
export const bits32: Shape<number> = {
  write: (writer, value) => writer.u32(value),
  read: (reader) => reader.u32(),
};

/** An unsigned 8-bit number. */
export const bits8: Shape<number> = {
  write: (writer, value) => writer.u8(value),
  read: (reader) => reader.u8(),
};

/** An eight-byte float with the field's branded type. */
export function double<T extends number = number>(): Shape<T> {
  return {
    write: (writer, value) => writer.f64(value),
    read: (reader) => reader.f64() as T,
  };
}

/** Any number except infinity and NaN, in eight bytes, with the field's brand. */
export function finite<T extends number = number>(): Shape<T> {
  const wrong = (value: T) => (Number.isFinite(value) ? undefined : `is ${value}`);
  return checked({ ...double<T>(), wrong });
}

/** An unsigned 16-bit number, with the field's brand. */
export function bits16<T extends number = number>(): Shape<T> {
  return {
    write: (writer, value) => writer.u16(value),
    read: (reader) => reader.u16() as T,
  };
}

/** A safe integer that may be negative. */
export const signed: Shape<number> = {
  write: (writer, value) => writer.signed(value),
  read: (reader) => reader.signed(),
  wrong: (value) => (Number.isSafeInteger(value) ? undefined : "is not a safe integer"),
};

/** Bytes. Reading returns a view of the message. */
export const bytes: Shape<Uint8Array> = {
  write: (writer, value) => writer.bytes(value),
  read: (reader) => reader.bytes(),
};

export const flag: Shape<boolean> = {
  write: (writer, value) => writer.bool(value),
  read: (reader) => reader.bool(),
};

/** Text. With `allowed`, only text that passes its check. */
export function text<T extends string = string>(allowed?: {
  readonly what: string;
  readonly is: (value: string) => value is T;
}): Shape<T> {
  const plain: Shape<T> = {
    write: (writer, value) => writer.string(value),
    read: (reader) => reader.string() as T,
  };
  if (allowed === undefined) return plain;
  const { is, what } = allowed;
  const wrong = (value: T) => (is(value as string) ? undefined : `is not a valid ${what}`);
  return checked({ ...plain, wrong });
}

/** Text, bytes or a list whose length is within inclusive bounds. */
export function sized<T extends { readonly length: number }>(
  shape: Shape<T>,
  min: number,
  max: number,
): Shape<T> {
  const wrong = ({ length }: T) =>
    length >= min && length <= max ? undefined : `has length ${length}, not ${min} to ${max}`;
  // A list's elements are validated as they are read.
  const { read } = checked({ ...shape, wrong });
  const { wrong: checkInner } = shape;
  return { ...shape, read, wrong: (value) => wrong(value) ?? checkInner?.(value) };
}

/** A string enum, encoded as its one-byte index in the list. Add new values at the end. */
export function enumOf<const W extends string>(members: readonly W[]): Shape<W> {
  const wrong = (value: W) =>
    members.includes(value) ? undefined : `is "${value}"; expected ${members.join(", ")}`;
  return {
    write: (writer, value) => writer.u8(members.indexOf(value)),
    read(reader) {
      const code = reader.u8();
      const word = members[code];
      if (word === undefined)
        throw new DecodeError(`invalid enum code ${code}; expected that of ${members.join(", ")}`);
      return word;
    },
    wrong,
  };
}

export function optional<T>({ write, read, wrong }: Shape<T>): Shape<T | undefined> {
  return {
    write(writer, value) {
      writer.bool(value !== undefined);
      if (value !== undefined) write(writer, value);
    },
    read: (reader) => (reader.bool() ? read(reader) : undefined),
    wrong: (value) => (value === undefined ? undefined : wrong?.(value)),
  };
}

/** A field that objects may omit. It is then encoded as `absent`. */
export function omittable<T>(shape: Shape<T>, absent: T): Omittable<T> {
  const { write, wrong } = shape;
  return {
    ...shape,
    omittable: true,
    write: (writer, value) => write(writer, value ?? absent),
    wrong: (value) => wrong?.(value ?? absent),
  };
}

/** A value that is encoded as another type. */
export function encodedAs<T, Sent>(
  { write, read, wrong }: Shape<Sent>,
  { to, from }: { to(value: T): Sent; from(sent: Sent): T },
): Shape<T> {
  return {
    write: (writer, value) => write(writer, to(value)),
    read: (reader) => from(read(reader)),
    wrong: (value) => wrong?.(to(value)),
  };
}

/** A field that is not encoded, so that it never leaves the process. */
export function transient<T>(): Omittable<T | undefined> {
  return { omittable: true, write: () => undefined, read: () => undefined };
}

/** A shape of objects. Its fields can also be read into an existing object. */
export type Struct<T> = Shape<T> & { readInto(reader: Reader, value: object): T };
type AnyStruct = AnyShape & { readInto(reader: Reader, value: object): unknown };

/** A placeholder for a kind that a union does not have. */
export const unused: Struct<never> = {
  write: () => undefined,
  read: rejectKind,
  readInto: rejectKind,
};

function rejectKind(): never {
  throw new DecodeError("unexpected message kind");
}

/** A key and its value. */
export function pair<K, V>(key: Shape<K>, value: Shape<V>): Shape<readonly [K, V]> {
  return {
    write(writer, [pairKey, pairValue]) {
      key.write(writer, pairKey);
      value.write(writer, pairValue);
    },
    read: (reader) => [key.read(reader), value.read(reader)],
    wrong: ([pairKey, pairValue]) => key.wrong?.(pairKey) ?? value.wrong?.(pairValue),
  };
}

export function list<T>({ write, read, wrong }: Shape<T>): Shape<readonly T[]> {
  return {
    write(writer, values) {
      writer.varint(values.length);
      for (let at = 0; at < values.length; at++) write(writer, values[at] as T);
    },
    read(reader) {
      const values: T[] = [];
      for (let left = reader.count(); left > 0; left--) values.push(read(reader));
      return values;
    },
    wrong(values) {
      for (let at = 0; wrong !== undefined && at < values.length; at++) {
        const problem = wrong(values[at] as T);
        if (problem !== undefined) return `[${at}] ${problem}`;
      }
      return undefined;
    },
  };
}

/** A field that a cluster version introduced. For older bytes, `before` is used. */
export function since<T>(version: number, shape: Shape<T>, before: T): Shape<T> {
  const { write, read } = shape;
  return {
    ...shape,
    write(writer, value) {
      if (writer.version >= version) write(writer, value);
    },
    read: (reader) => (reader.version >= version ? read(reader) : before),
  };
}

type FieldValues = Record<string, unknown>;

/** One field of a struct. */
export type FieldRow = Pick<Shape<unknown>, "write" | "read"> & {
  readonly name: string;
  readonly wrong: Shape<unknown>["wrong"] | undefined;
};

/**
 * One field of a {@link sparse} struct. `isBit` means that it is a boolean, which needs only its
 * bit.
 */
export type SparseRow = FieldRow & {
  readonly usual: unknown;
  readonly bit: number;
  readonly isBit: boolean;
};

/** The loops over the fields of a struct. */
export type FieldCodec = {
  write(writer: Writer, values: FieldValues): void;
  read(reader: Reader): FieldValues;
  readInto(reader: Reader, values: FieldValues): FieldValues;
  wrong(values: FieldValues): string | undefined;
};

/** The loops over the fields of a sparse struct. `bits` marks those with non-default values. */
export type SparseCodec = Pick<FieldCodec, "wrong"> & {
  bitsOf(values: FieldValues): number;
  write(writer: Writer, values: FieldValues, bits: number): void;
  readInto(reader: Reader, values: FieldValues, bits: number): FieldValues;
};

/** Provides faster codecs with the same behaviour; see shape-compiler.ts. */
export type ShapeCompiler = {
  struct(rows: readonly FieldRow[]): FieldCodec | undefined;
  sparse(rows: readonly SparseRow[]): SparseCodec | undefined;
};

let compiler: ShapeCompiler | undefined;
/** Most shapes are rarely used, and compiling all of them would delay startup. */
export const usesBeforeCompiling = 64;

/** Only nodes call this: clients may run where code generation is forbidden. */
export function useShapeCompiler(source: ShapeCompiler): void {
  compiler = source;
}

/**
 * A codec that switches to the compiled one once it is used often. All have the same layout, so
 * that looking up a method stays cheap.
 */
function tiered<Codec extends object>(
  loops: Codec,
  compile: (generator: ShapeCompiler) => Codec | undefined,
): Codec {
  let left = usesBeforeCompiling;
  const counting = Object.entries(loops).map(([name, method]) => [
    name,
    (...args: unknown[]): unknown => {
      if (compiler !== undefined && --left === 0) Object.assign(codec, compile(compiler) ?? loops);
      return method(...args);
    },
  ]);
  const codec = Object.fromEntries(counting) as Codec;
  return codec;
}

function validateFields(rows: readonly FieldRow[], values: FieldValues): string | undefined {
  for (const { name, wrong: check } of rows) {
    const wrong = check?.(values[name]);
    if (wrong !== undefined) return `${name} ${wrong}`;
  }
  return undefined;
}

/** Several fields in order. */
export function struct<const F extends Fields>(
  fields: F,
): Struct<StructOf<F>> & { readonly fields: F } {
  const rows = Object.entries(fields).map(([name, shape]) => {
    const { write, read, wrong } = shape as Shape<unknown>;
    return { name, write, read, wrong };
  });
  const loops: FieldCodec = {
    write(writer, values) {
      for (const row of rows) row.write(writer, values[row.name]);
    },
    read: (reader) => loops.readInto(reader, {}),
    readInto(reader, values) {
      for (const row of rows) values[row.name] = row.read(reader);
      return values;
    },
    wrong: (values) => validateFields(rows, values),
  };
  const codec = tiered(loops, (generator) => generator.struct(rows));
  return {
    fields,
    write: (writer, value) => codec.write(writer, value),
    read: (reader) => codec.read(reader) as StructOf<F>,
    readInto: (reader, value) => codec.readInto(reader, value as FieldValues) as StructOf<F>,
    wrong: (value) => codec.wrong(value),
  };
}

/** Several booleans in one byte. Each has its own bit. */
export function flags<const F extends Readonly<Record<string, number>>>(
  bits: F,
): Struct<{ readonly [Name in keyof F]: boolean }> {
  const entries = Object.entries(bits);
  const validBits = entries.reduce((all, [, bit]) => all | bit, 0);
  type Flags = { readonly [Name in keyof F]: boolean };
  const readInto = (reader: Reader, value: object): Flags => {
    const byte = reader.u8();
    if ((byte & ~validBits) !== 0) throw new DecodeError(`invalid flags ${byte}`);
    const values = value as Record<string, boolean>;
    for (const [name, bit] of entries) values[name] = (byte & bit) !== 0;
    return value as Flags;
  };
  return {
    write: (writer, value) =>
      writer.u8(entries.reduce((byte, [name, bit]) => (value[name] ? byte | bit : byte), 0)),
    read: (reader) => readInto(reader, {}),
    readInto,
  };
}

/** A field that usually has its default value; see {@link sparse}. */
export type SparseField<T> = Shape<T> & {
  readonly usual: T;
  /** The cluster version that introduced the field. */
  readonly introducedIn: number;
};
type SparseFields = Readonly<Record<string, AnyShape & { readonly introducedIn: number }>>;

/** A {@link sparse} field whose default value takes no bytes. An empty list counts as default. */
export function sparseField<S extends AnyShape>(
  shape: S,
  defaultValue: ValueOf<S>,
  introducedIn = 1,
) {
  return { ...shape, usual: defaultValue, introducedIn };
}

/** A struct whose fields usually have their default values. */
export type Sparse<T> = Struct<T> & {
  /** All fields with their default values. */
  readonly usual: T;
  isDefault(value: T): boolean;
  /** Only the described fields of a larger object. */
  of(value: T): T;
  /** The cluster version that these values need. */
  neededVersion(value: T): number;
};

/**
 * Fields that usually have their default values. A leading bitmap byte marks the others, so there
 * can be at most eight. Add new fields at the end.
 */
export function sparse<const F extends SparseFields>(fields: F): Sparse<StructOf<F>> {
  type Values = StructOf<F>;
  // A boolean needs no more than its bit.
  const isBit = (shape: unknown): boolean => (shape as typeof flag).write === flag.write;
  const rows = Object.entries(fields).map(([name, shape], at) => {
    const { write, read, wrong, usual, introducedIn } = shape as unknown as SparseField<unknown>;
    return { name, write, read, wrong, usual, introducedIn, bit: 1 << at, isBit: isBit(shape) };
  });
  assert(rows.length <= 8, "one byte announces at most eight fields");
  const validBits = 2 ** rows.length - 1;
  const newest = Math.max(1, ...rows.map(({ introducedIn }) => introducedIn));
  const defaultValue = Object.freeze(
    Object.fromEntries(rows.map((row) => [row.name, row.usual])),
  ) as Values;
  const codec = tiered(sparseLoops(rows), (generator) => generator.sparse(rows));
  const bitsOf = (value: Values): number => codec.bitsOf(value);
  const readInto = (reader: Reader, value: object): Values => {
    const bits = reader.u8();
    if ((bits & ~validBits) !== 0) throw new DecodeError(`invalid field flags ${bits}`);
    return codec.readInto(reader, value as FieldValues, bits) as Values;
  };
  return {
    usual: defaultValue,
    read(reader) {
      if (reader.next !== 0) return readInto(reader, {});
      reader.u8();
      return defaultValue;
    },
    readInto,
    isDefault: (value) => bitsOf(value) === 0,
    of(value) {
      const values = { ...defaultValue } as Record<string, unknown>;
      const source = value as Record<string, unknown>;
      for (const { name } of rows) values[name] = source[name] ?? values[name];
      return values as Values;
    },
    neededVersion(value) {
      const bits = newest === 1 ? 0 : bitsOf(value);
      if (bits === 0) return 1;
      const needed = rows.map((row) => ((bits & row.bit) === 0 ? 1 : row.introducedIn));
      return Math.max(...needed);
    },
    write(writer, value) {
      const bits = bitsOf(value);
      writer.u8(bits);
      if (bits !== 0) codec.write(writer, value, bits);
    },
    wrong: (value) => codec.wrong(value),
  };
}

function sparseLoops(rows: readonly SparseRow[]): SparseCodec {
  return {
    bitsOf(values) {
      let bits = 0;
      for (const row of rows) if (!isDefault(values[row.name], row.usual)) bits |= row.bit;
      return bits;
    },
    write(writer, values, bits) {
      for (const row of rows) {
        if ((bits & row.bit) !== 0 && !row.isBit) row.write(writer, values[row.name]);
      }
    },
    readInto(reader, values, bits) {
      for (const row of rows) {
        values[row.name] = (bits & row.bit) === 0 ? row.usual : row.isBit || row.read(reader);
      }
      return values;
    },
    wrong: (values) => validateFields(rows, values),
  };
}

/** A description without some of its fields. */
export function without<F extends Fields, const Name extends keyof F>(
  fields: F,
  names: readonly Name[],
): Omit<F, Name> {
  const left = Object.entries(fields).filter(([name]) => !names.includes(name as Name));
  return Object.fromEntries(left) as Omit<F, Name>;
}

function isDefault(value: unknown, defaultValue: unknown): boolean {
  return (
    value === defaultValue || value === undefined || (Array.isArray(value) && value.length === 0)
  );
}

type Joined<A, B> = B extends unknown ? Flat<A & B> : never;

/** One object with the fields of two shapes, in order. */
export function joined<A extends object, B extends object>(
  head: Struct<A>,
  rest: Struct<B>,
): Struct<Joined<A, B>> {
  const { write: writeHead, readInto: readHead, wrong: checkHead } = head;
  const { write: writeRest, readInto: readRest, wrong: checkRest } = rest;
  const readInto = (reader: Reader, value: object) =>
    readRest(reader, readHead(reader, value)) as unknown as Joined<A, B>;
  return {
    write(writer, value) {
      writeHead(writer, value as unknown as A);
      writeRest(writer, value as unknown as B);
    },
    read: (reader) => readInto(reader, {}),
    readInto,
    wrong: (value) => checkHead?.(value as unknown as A) ?? checkRest?.(value as unknown as B),
  };
}

/** A success or a refusal, distinguished by `ok`. */
export function outcome<Done extends object, Refused extends object>(
  done: Struct<Done>,
  refused: Struct<Refused>,
): Shape<Flat<{ readonly ok: true } & Done> | Flat<{ readonly ok: false } & Refused>> {
  const shapeFor = (ok: boolean) => (ok ? done : refused) as Struct<object>;
  return {
    write: (writer, value) => shapeFor(value.ok).write(writer.bool(value.ok), value),
    read(reader) {
      const ok = reader.bool();
      return shapeFor(ok).readInto(reader, { ok }) as never;
    },
    wrong: (value) => shapeFor(value.ok).wrong?.(value),
  };
}

type Variants = Readonly<Record<string, AnyStruct>>;
type UnionOf<V extends Variants> = {
  [Kind in keyof V]: ValueOf<V[Kind]> extends never
    ? never
    : Flat<{ readonly kind: Kind } & ValueOf<V[Kind]>>;
}[keyof V];

/** A kind of a {@link union} that a cluster version introduced. */
export function kindSince<S extends AnyShape>(version: number, shape: S): S {
  return { ...shape, since: version };
}

/** A shape with several kinds. */
export type Union<T> = Struct<T> & {
  /** The cluster version that introduced a kind. */
  since(kind: string): number;
  /** The byte with which a value of this kind begins. */
  codeOf(kind: string): number;
};

/**
 * One of several structs, distinguished by `kind`. Each kind is one byte: its position here,
 * counted from `first`. Append new kinds.
 */
export function union<const V extends Variants>(variants: V, first = 0): Union<UnionOf<V>> {
  const kinds = Object.keys(variants);
  const shapes = (Object.values(variants) as (Struct<object> & { readonly since?: number })[]).map(
    ({ write, readInto, wrong, since }) => ({ write, readInto, wrong, since }),
  );
  const since = (at: number): number => shapes[at]?.since ?? 1;
  const readInto = (reader: Reader, value: object): UnionOf<V> => {
    const tag = reader.u8();
    const shape = shapes[tag - first];
    if (shape === undefined || reader.version < since(tag - first)) {
      throw new DecodeError(`message kind ${tag} is invalid in version ${reader.version}`);
    }
    (value as { kind?: string | undefined }).kind = kinds[tag - first];
    return shape.readInto(reader, value) as UnionOf<V>;
  };
  return {
    since: (kind) => since(kinds.indexOf(kind)),
    codeOf: (kind) => first + kinds.indexOf(kind),
    write(writer, value) {
      const at = kinds.indexOf(value.kind as string);
      writer.u8(first + at);
      shapes[at]?.write(writer, value);
    },
    read: (reader) => readInto(reader, {}),
    readInto,
    wrong: (value) => shapes[kinds.indexOf(value.kind as string)]?.wrong?.(value),
  };
}

/** A shape whose check also applies to received values. */
function checked<T>(shape: Shape<T> & { wrong(value: T): string | undefined }): Shape<T> {
  const { read, wrong } = shape;
  return {
    ...shape,
    read(reader) {
      const value = read(reader);
      const problem = wrong(value);
      if (problem !== undefined) throw new DecodeError(`a value ${problem}`);
      return value;
    },
  };
}

/** The encoding of a standalone message. */
export type Message<T> = {
  /** @param room the approximate encoded size, if it is large, or a buffer to use if it fits */
  encode(value: T, room?: number | Uint8Array): Uint8Array;
  /** Like `encode`, for bytes that are not stored for long; see byte-pool.ts. */
  encodePooled(value: T, sizeHint?: number): Uint8Array;
  /** @throws {DecodeError} when the bytes are malformed */
  decode(bytes: Uint8Array): T;
};

/**
 * A message that consists of one value of this shape, after its format number if it has one.
 * @param version the cluster version whose fields it has
 */
export function message<T>(
  { write, read }: Shape<T>,
  format?: { readonly what: string; readonly format: number },
  version = 1,
): Message<T> {
  const serialize = (value: T, room: number | Uint8Array = 256): Writer => {
    const writer = new Writer(room).withVersion(version);
    if (format !== undefined) writer.u8(format.format);
    write(writer, value);
    return writer;
  };
  return {
    encode: (value, room) => serialize(value, room).finish(),
    encodePooled: (value, sizeHint) => serialize(value, sizeHint).finishPooled(),
    decode(bytes) {
      const reader = new Reader(bytes).withVersion(version);
      if (format !== undefined && reader.u8() !== format.format) {
        throw new DecodeError(`${format.what} has an unsupported format`);
      }
      const value = read(reader);
      reader.end();
      return value;
    },
  };
}
