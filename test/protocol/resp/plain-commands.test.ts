// The fast-path decoder for GET and SET, against the general parser.
import fc from "fast-check";
import { expect, it } from "vitest";
import { viewOf } from "../../../src/base/byte-ranges.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { FastPathItem } from "../../../src/model/fast-path-item.js";
import { PlainCommands } from "../../../src/protocol/resp/plain-commands.js";
import { RequestParser } from "../../../src/protocol/resp/request-parser.js";

const command = (...args: string[]) =>
  utf8(`*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join("")}`);

function decodeFast(bytes: Uint8Array, limit = bytes.length) {
  const [commands, item] = [new PlainCommands(), new FastPathItem()];
  if (!commands.find(viewOf(bytes), 0, limit, item)) return undefined;
  const { isSet, end } = commands;
  return { end, isSet, key: item.key, ...(isSet ? { value: item.value, ttl: item.ttl } : {}) };
}

it.each([
  [["GET", "k"], { isSet: false }],
  [["sEt", "k", ""], { isSet: true, ttl: "default" }],
  [["SET", "k", "v", "ex", "10"], { ttl: 10_000 }],
  [["SET", "k", "v", "PX", "99999999"], { ttl: 99_999_999 }],
])("recognizes %j once it is complete", (args, fields) => {
  const bytes = command(...args);
  expect(decodeFast(bytes)).toMatchObject({ ...fields, key: utf8("k"), end: bytes.length });
  for (let limit = 0; limit < bytes.length; limit++)
    expect(decodeFast(bytes, limit)).toBeUndefined();
});

it.each([
  ["GET", "k", "more"],
  ["DEL", "k"],
  ["SET", "k"],
  ["SET", "k", "v", "NX"],
  ["SET", "k", "v", "NX", "GET"],
  ["SET", "k", "v", "EX", "0"],
  ["SET", "k", "v", "EX", ""],
  ["SET", "k", "v", "EX", "01"],
  ["SET", "k", "v", "EX", "-1"],
  ["SET", "k", "v", "EX", "123456789"],
])("leaves %s %s %s %s %s to the parser", (...args) => {
  expect(decodeFast(command(...args.filter((arg) => typeof arg === "string")))).toBeUndefined();
});

it("agrees with the parser on corrupt input", () => {
  const samples = [command("GET", "key"), command("set", "key", "0123456789", "EX", "25")];
  let compared = 0;
  fc.assert(
    fc.property(fc.constantFrom(...samples), fc.nat(), fc.nat(127), (sample, at, byte) => {
      const bytes = sample.with(at % sample.length, byte);
      const decoded = decodeFast(bytes);
      if (decoded === undefined) return;
      compared++;
      const parser = new RequestParser();
      parser.push(bytes);
      expect([parser.next(), parser.unreadStart]).toEqual([true, decoded.end]);
      const [name, key, value, unit, time] = parser.args();
      const textOf = (arg = utf8("")) => fromUtf8(arg).toLowerCase();
      expect([textOf(name), key, value]).toEqual([
        decoded.isSet ? "set" : "get",
        decoded.key,
        decoded.value,
      ]);
      if (time !== undefined)
        expect(Number(textOf(time)) * (textOf(unit) === "ex" ? 1000 : 1)).toBe(decoded.ttl);
    }),
    { numRuns: 5000 },
  );
  // A changed byte in a key or value, about one case in six, leaves the command valid.
  expect(compared).toBeGreaterThan(250);
});

it("copies the unread bytes of a borrowed buffer", () => {
  const parser = new RequestParser();
  const request = command("ECHO", "hello");
  const borrowed = new Uint8Array(64);
  for (const part of [request.subarray(0, 9), request.subarray(9)]) {
    borrowed.set(part);
    if (parser.isEmpty) parser.borrow(borrowed, part.length);
    else parser.push(part);
    parser.release();
    borrowed.fill(0);
  }
  expect([parser.next(), parser.args().map(fromUtf8)]).toEqual([true, ["ECHO", "hello"]]);
});
