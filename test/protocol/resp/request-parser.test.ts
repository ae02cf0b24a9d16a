// Requests parse identically however the input is chunked, and invalid input is rejected in bounded
// memory.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { concatBytes, fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { limits } from "../../../src/model/limits.js";
import { ProtocolError, RequestParser } from "../../../src/protocol/resp/request-parser.js";

function encodeRequest(args: readonly Uint8Array[]): Uint8Array {
  const parts = args.flatMap((arg) => [utf8(`$${arg.length}\r\n`), arg, utf8("\r\n")]);
  return concatBytes([utf8(`*${args.length}\r\n`), ...parts]);
}

/** Returns the parsed requests and the parse error, if any. */
function read(chunks: readonly Uint8Array[]): { parsed: string[][]; error?: string } {
  const parser = new RequestParser();
  const retained: Uint8Array[][] = [];
  const parsed = () =>
    retained.map((args) => args.map((arg) => Buffer.from(arg).toString("latin1")));
  try {
    for (const chunk of chunks) {
      parser.push(chunk.slice());
      while (parser.next()) retained.push(parser.args());
    }
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return { parsed: parsed(), error: error.message };
  }
  return { parsed: parsed() };
}

/** Splits the bytes at these offsets. */
function splitAt(bytes: Uint8Array, offsets: readonly number[]): Uint8Array[] {
  const at = [0, ...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  at.sort((a, b) => a - b);
  return at.slice(1).map((end, i) => bytes.subarray(at[i], end));
}

const ping = utf8("*1\r\n$4\r\nPING\r\n");
const parseOne = (text: string) => read([utf8(text)]);

describe("the request parser", () => {
  it("parses the same requests however the input is chunked", () => {
    const arg = fc.uint8Array({ maxLength: 40 });
    const requests = fc.array(fc.array(arg, { minLength: 1, maxLength: 6 }), { maxLength: 8 });
    fc.assert(
      fc.property(requests, fc.array(fc.nat(), { maxLength: 20 }), (sent, offsets) => {
        const { parsed, error } = read(splitAt(concatBytes(sent.map(encodeRequest)), offsets));
        expect(error).toBeUndefined();
        expect(parsed).toEqual(
          sent.map((args) => args.map((part) => Buffer.from(part).toString("latin1"))),
        );
      }),
      { numRuns: 500 },
    );
  });

  it("gives the same result for arbitrary bytes however they are chunked", () => {
    const token = fc.constantFrom("*", "$", "1", "2", "-", "\r\n", "a", " ", '"', "GET", "\n");
    const text = fc.array(token, { maxLength: 40 }).map((parts) => utf8(parts.join("")));
    fc.assert(
      fc.property(text, fc.array(fc.nat(), { maxLength: 10 }), (bytes, offsets) => {
        expect(read(splitAt(bytes, offsets))).toEqual(read([bytes]));
      }),
      { numRuns: 2000 },
    );
  });

  it("parses inline commands", () => {
    expect(parseOne("set  \"a \\x41\\n\" 'b\\'c'\r\nping\n\r\n").parsed).toEqual([
      ["set", "a A\n", "b'c"],
      ["ping"],
    ]);
    expect(parseOne('get "a\r\n').error).toBe("unbalanced quotes in request");
    expect(parseOne('get "a"b\r\n').error).toBe("unbalanced quotes in request");
  });

  it("rejects oversized lengths before allocating", () => {
    expect(parseOne("*1\r\n$536870912\r\n").error).toBe("invalid bulk length");
    expect(parseOne("*1073741824\r\n").error).toBe("invalid multibulk length");
    expect(parseOne("*1\r\n$-5\r\n").error).toBe("invalid bulk length");
    expect(parseOne("*1\r\n:3\r\n").error).toBe("expected '$', got ':'");
    expect(parseOne("*x\r\n").error).toBe("invalid multibulk length");
    expect(parseOne("a".repeat(limits.respLineBytesMax + 1)).error).toBe("too big inline request");
    expect(parseOne("*-1\r\n*0\r\n*1\r\n$4\r\nping\r\n").parsed).toEqual([["ping"]]);
  });

  it("reports and discards an oversized string, and continues", () => {
    const parser = new RequestParser();
    const long = limits.respBulkBytesMax + 1;
    parser.push(utf8(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${long}\r\n`));
    const chunk = new Uint8Array(1024 * 1024 + 7);
    for (let left = long + 2; left > 0; left -= chunk.length) {
      expect(parser.next()).toBe(false);
      expect(parser.heldBytes).toBe(0);
      parser.push(left > chunk.length ? chunk : concatBytes([chunk.subarray(0, left), ping]));
    }
    expect(parser.next()).toBe(true);
    expect(parser.refusal).toBe(`ERR an argument exceeds the limit of ${long - 1} bytes`);
    expect(parser.next()).toBe(true);
    expect([parser.refusal, parser.args().map(fromUtf8)]).toEqual([undefined, ["PING"]]);
  });

  it("accepts only short requests before authentication", () => {
    const parser = new RequestParser();
    parser.isAuthenticated = false;
    parser.push(encodeRequest([utf8("AUTH"), utf8("user"), utf8("token")]));
    expect(parser.next()).toBe(true);
    parser.push(encodeRequest([utf8("SET"), utf8("k"), new Uint8Array(20_000)]));
    expect(() => parser.next()).toThrow("unauthenticated bulk length");
    const other = new RequestParser();
    other.isAuthenticated = false;
    other.push(utf8("*11\r\n"));
    expect(() => other.next()).toThrow("unauthenticated multibulk length");
  });

  it("retains only unparsed input", () => {
    const parser = new RequestParser();
    parser.push(concatBytes([encodeRequest([utf8("PING")]), utf8("*1\r\n$4\r\nEC")]));
    expect(parser.next()).toBe(true);
    expect(parser.next()).toBe(false);
    parser.release();
    expect(parser.heldBytes).toBeGreaterThan(0);
    parser.push(utf8("HO\r\n"));
    expect(parser.next()).toBe(true);
    expect(fromUtf8(parser.args()[0] ?? utf8(""))).toBe("ECHO");
    parser.release();
    expect([parser.heldBytes, parser.bytes.length]).toEqual([0, 0]);
  });

  it("takes linear time for a large request that arrives in small chunks", () => {
    const args = Array.from({ length: 20_000 }, (_, i) => utf8(`word ${i}`));
    const bytes = encodeRequest(args);
    const parser = new RequestParser();
    let parsedCount = 0;
    for (let at = 0; at < bytes.length; at += 64) {
      parser.push(bytes.subarray(at, at + 64));
      if (parser.next()) parsedCount++;
    }
    expect(parsedCount).toBe(1);
    expect(fromUtf8(parser.args()[19_999] ?? utf8(""))).toBe("word 19999");
    expect(parser.heldBytes).toBe(0);
  });
});
