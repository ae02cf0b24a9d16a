// A record's shape determines its encoding, versioning and range checks.
import { describe, expect, it } from "vitest";
import { DecodeError, Reader, Writer } from "../../src/base/binary.js";
import {
  counter,
  encodedAs,
  enumOf,
  flag,
  flags,
  intRange,
  joined,
  list,
  message,
  omittable,
  optional,
  outcome,
  pair,
  type Shape,
  since,
  sparse,
  sparseField,
  struct,
  text,
  union,
  type ValueOf,
  without,
} from "../../src/base/schema.js";

const isLetter = (value: string): value is "a" | "b" => value === "a" || value === "b";

const order = struct({
  item: text({ what: "letter", is: isLetter }),
  count: intRange(1, 10),
  size: enumOf(["small", "large"]),
  notes: list(text()),
  gift: optional(counter()),
  urgent: since(2, flag, false),
});
type Order = ValueOf<typeof order>;

const plain: Order = {
  item: "a",
  count: 3,
  size: "large",
  notes: ["x", "yz"],
  gift: undefined,
  urgent: true,
};

function bytesOf(value: Order, version: number): Uint8Array {
  const writer = new Writer().withVersion(version);
  order.write(writer, value);
  return writer.finish();
}

describe("a record shape", () => {
  it("encodes fields in declaration order and decodes them", () => {
    const bytes = bytesOf(plain, 2);
    expect([...bytes]).toEqual([1, 97, 3, 1, 2, 1, 120, 2, 121, 122, 0, 1]);
    expect(order.read(new Reader(bytes).withVersion(2))).toEqual(plain);
  });

  it("omits newer fields for older readers", () => {
    const bytes = bytesOf(plain, 1);
    expect(bytes).toHaveLength(bytesOf(plain, 2).length - 1);
    expect(order.read(new Reader(bytes).withVersion(1))).toEqual({ ...plain, urgent: false });
  });

  it("names an out-of-range field and rejects it when decoding", () => {
    expect(order.wrong?.(plain)).toBeUndefined();
    const tooMany = { ...plain, count: 11 };
    const description = "count is 11; expected whole numbers from 1 to 10";
    expect(order.wrong?.(tooMany)).toBe(description);
    expect(list(order).wrong?.([plain, tooMany])).toBe(`[1] ${description}`);
    const sent = new Reader(bytesOf(tooMany, 2)).withVersion(2);
    expect(() => order.read(sent)).toThrow(DecodeError);
    expect(() => order.read(new Reader(new Uint8Array([1, 99])))).toThrow("not a valid letter");
  });
});

describe("fields with default values", () => {
  const rows = {
    size: sparseField(counter(), 0),
    notes: sparseField(list(text()), []),
    urgent: sparseField(flag, false),
    colour: sparseField(omittable(text(), "grey"), "grey", 2),
  };
  const shape = sparse(rows);
  const defaultValue = { size: 0, notes: [], urgent: false, colour: "grey" };
  const bytesOf = (value: ValueOf<typeof shape>) => {
    const writer = new Writer();
    shape.write(writer, value);
    return [...writer.finish()];
  };
  const readBack = (value: ValueOf<typeof shape>) =>
    shape.read(new Reader(Uint8Array.from(bytesOf(value))));

  it("take one byte if all are defaults, plus the bytes of the others", () => {
    expect(bytesOf(defaultValue)).toEqual([0]);
    expect(bytesOf({ ...defaultValue, urgent: true })).toEqual([4]);
    expect(bytesOf({ ...defaultValue, size: 7, colour: "red" })).toEqual([9, 7, 3, 114, 101, 100]);
  });

  it("round-trip, including omitted ones", () => {
    const all = { size: 7, notes: ["x"], urgent: true, colour: "red" };
    expect(readBack(all)).toEqual(all);
    expect(readBack({ size: 1, notes: [], urgent: false })).toEqual({ ...defaultValue, size: 1 });
    expect(shape.isDefault({ ...defaultValue, size: 1 })).toBe(false);
    expect(shape.of({ ...all, other: 1 } as never)).toEqual(all);
  });

  it("report the cluster version that their values need", () => {
    expect(shape.neededVersion({ ...defaultValue, size: 7 })).toBe(1);
    expect(shape.neededVersion({ ...defaultValue, colour: "red" })).toBe(2);
  });

  it("refuse a bit that announces an unknown field", () => {
    const fewer = sparse(without(rows, ["colour"]));
    const bytes = Uint8Array.from(bytesOf({ ...defaultValue, colour: "red" }));
    expect(() => fewer.read(new Reader(bytes))).toThrow(DecodeError);
  });
});

describe("a union shape", () => {
  const shape = union({ circle: struct({ radius: counter() }), point: struct({}) }, 5);

  it("identifies variants by position", () => {
    const writer = new Writer();
    shape.write(writer, { kind: "circle", radius: 7 });
    shape.write(writer, { kind: "point" });
    const bytes = writer.finish();
    expect([...bytes]).toEqual([5, 7, 6]);
    expect(message(list(shape)).decode(new Uint8Array([2, ...bytes]))).toEqual([
      { kind: "circle", radius: 7 },
      { kind: "point" },
    ]);
  });

  it("rejects an unknown variant and trailing bytes", () => {
    expect(() => message(shape).decode(new Uint8Array([4]))).toThrow(DecodeError);
    expect(() => message(shape).decode(new Uint8Array([7]))).toThrow(DecodeError);
    expect(() => message(shape).decode(new Uint8Array([6, 0]))).toThrow(DecodeError);
  });
});

describe("composed shapes", () => {
  function roundTrip<T>(shape: Shape<T>, value: T): { bytes: number[]; back: T } {
    const bytes = message(shape).encode(value);
    return { bytes: [...bytes], back: message(shape).decode(bytes) };
  }

  it("merge into one object and pack booleans into one byte", () => {
    const shape = joined(struct({ id: counter() }), flags({ old: 1, red: 4 }));
    const value = { id: 7, old: false, red: true };
    expect(roundTrip(shape, value)).toEqual({ bytes: [7, 4], back: value });
    expect(() => message(shape).decode(new Uint8Array([7, 2]))).toThrow("invalid flags 2");
  });

  it("can precede and follow a union's tag", () => {
    const kinds = union({ circle: struct({ radius: counter() }), point: struct({}) });
    const value = { id: 7, kind: "circle", radius: 3 } as const;
    const shape = joined(struct({ id: counter() }), kinds);
    expect(roundTrip(shape, value)).toEqual({ bytes: [7, 0, 3], back: value });
  });

  it("distinguish success from refusal", () => {
    const shape = outcome(struct({ value: counter() }), struct({ reason: text() }));
    const refused = { ok: false, reason: "x" } as const;
    expect(roundTrip(shape, { ok: true, value: 5 }).bytes).toEqual([1, 5]);
    expect(roundTrip(shape, refused)).toEqual({ bytes: [0, 1, 120], back: refused });
  });

  it("can be mapped to another wire representation", () => {
    const map = encodedAs<ReadonlyMap<string, number>, readonly (readonly [string, number])[]>(
      list(pair(text(), intRange(0, 9))),
      { to: (entries) => [...entries], from: (entries) => new Map(entries) },
    );
    expect(roundTrip(map, new Map([["x", 3]]))).toEqual({
      bytes: [1, 1, 120, 3],
      back: new Map([["x", 3]]),
    });
    expect(map.wrong?.(new Map([["x", 10]]))).toMatch("is 10");
  });

  it("reject another format number", () => {
    const numbered = message(counter(), { what: "a note", format: 2 });
    expect([...numbered.encode(5)]).toEqual([2, 5]);
    expect(() => numbered.decode(new Uint8Array([1, 5]))).toThrow(
      "a note has an unsupported format",
    );
  });
});
