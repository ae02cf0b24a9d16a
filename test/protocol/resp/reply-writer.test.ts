// Reply encoding in RESP2 and RESP3, checked by a small parser for both.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { errorReply, ok, type Reply } from "../../../src/protocol/resp/reply.js";
import { encodeReplies, type RespVersion } from "../../../src/protocol/resp/reply-writer.js";

const text = (reply: Reply, version: RespVersion) =>
  Buffer.from(encodeReplies([reply], version)[0] ?? "").toString("latin1");

/** Parses one RESP2 or RESP3 reply, and returns it with the remaining input. */
function read(bytes: string): readonly [unknown, string] {
  const end = bytes.indexOf("\r\n");
  const [sign, line, rest] = [bytes[0], bytes.slice(1, end), bytes.slice(end + 2)];
  const readItems = (count: number): readonly [unknown[], string] => {
    const items: unknown[] = [];
    let left = rest;
    for (let i = 0; i < count; i++) {
      const [item, more] = read(left);
      items.push(item);
      left = more;
    }
    return [items, left];
  };
  const length = Number(line);
  if (sign === "$")
    return length < 0 ? [null, rest] : [rest.slice(0, length), rest.slice(length + 2)];
  if (sign === "*") return length < 0 ? [null, rest] : readItems(length);
  if (sign === "%") return readItems(2 * length);
  if (sign === ":" || sign === ",") return [length, rest];
  if (sign === "_") return [null, rest];
  if (sign === "+") return [line, rest];
  throw new Error(`unexpected ${sign}`);
}

describe("the reply writer", () => {
  it("maps RESP3 types to their closest RESP2 equivalents", () => {
    const rows: readonly (readonly [Reply, string, string])[] = [
      [null, "$-1\r\n", "_\r\n"],
      [{ kind: "null-array" }, "*-1\r\n", "_\r\n"],
      [ok, "+OK\r\n", "+OK\r\n"],
      [errorReply("ERR a\r\nb"), "-ERR a b\r\n", "-ERR a b\r\n"],
      [{ kind: "map", entries: [["a", 1]] }, "*2\r\n$1\r\na\r\n:1\r\n", "%1\r\n$1\r\na\r\n:1\r\n"],
      [{ kind: "set", items: [1] }, "*1\r\n:1\r\n", "~1\r\n:1\r\n"],
      [{ kind: "push", items: ["m"] }, "*1\r\n$1\r\nm\r\n", ">1\r\n$1\r\nm\r\n"],
      [{ kind: "double", value: 1.5 }, "$3\r\n1.5\r\n", ",1.5\r\n"],
      [{ kind: "boolean", value: true }, ":1\r\n", "#t\r\n"],
      [{ kind: "text", text: "hi" }, "$2\r\nhi\r\n", "=6\r\ntxt:hi\r\n"],
      [-5, ":-5\r\n", ":-5\r\n"],
      [2n ** 62n, ":4611686018427387904\r\n", ":4611686018427387904\r\n"],
    ];
    for (const [reply, resp2, resp3] of rows) {
      expect(text(reply, 2)).toBe(resp2);
      expect(text(reply, 3)).toBe(resp3);
    }
  });

  it("rejects an oversized reply before allocating for it", () => {
    const part = new Uint8Array(2 ** 20);
    const max = Math.floor(limits.respReplyBytesMax / (part.length + 20));
    expect(encodeReplies([Array(max).fill(part)], 2)[0]?.length).toBeLessThan(
      limits.respReplyBytesMax,
    );
    expect(() => encodeReplies([Array(100_000).fill(part)], 2)).toThrow("ask for less at once");
  });

  it("writes nested replies of any size that can be read back", () => {
    const leaf = fc.oneof(fc.constant(null), fc.integer(), fc.uint8Array({ maxLength: 3000 }));
    const { tree } = fc.letrec<{ tree: Reply }>((tie) => ({
      tree: fc.oneof({ depthSize: "small" }, leaf, fc.array(tie("tree"), { maxLength: 5 })),
    }));
    const plain = (reply: Reply): unknown => {
      if (reply instanceof Uint8Array) return Buffer.from(reply).toString("latin1");
      return Array.isArray(reply) ? reply.map(plain) : reply;
    };
    fc.assert(
      fc.property(tree, fc.constantFrom<RespVersion>(2, 3), (reply, version) => {
        expect(read(text(reply, version))).toEqual([plain(reply), ""]);
      }),
    );
  });
});
