// The lease ends in the middle of a batch of plain requests: neither door lets its answers leave.
import { expect, it } from "vitest";
import { anybody, openGuard } from "../../src/api/admission/guard.js";
import { SessionFastPath } from "../../src/api/grpc/session/fast-path.js";
import { RespFastPath } from "../../src/api/resp/batch/fast-path.js";
import { WrittenShards } from "../../src/api/resp/written-shards.js";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import { ReplyWriter } from "../../src/resp/reply-writer.js";
import { RequestParser } from "../../src/resp/request-parser.js";
import { FrameReader } from "../../src/wire/frame-reader.js";
import { FrameWriter } from "../../src/wire/frame-writer.js";
import { ItemFrame } from "../../src/wire/request-frames.js";
import { door } from "../service/fast-path-client.js";

/** A door whose process stands still once it has looked at the clock. */
function pausing() {
  const { plain, node } = door();
  const times = [10, 2000];
  node.clock.now = () => times.shift() ?? 2000;
  return plain;
}

const get = "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
const set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";

it.each([
  [[get, get], [], 2],
  [[get, set, set, get], ["-CLUSTERDOWN", "-INDETERMINATE", "-INDETERMINATE"], 1],
])("refuses Redis commands up to the last set, and leaves the rest", (commands, errors, left) => {
  const [writer, parser] = [new ReplyWriter(), new RequestParser()];
  const quick = new RespFastPath({ plain: pausing(), guard: openGuard, writer });
  let failed = 0;
  const data = { options: { facts: { of: () => ({ emitsEvents: () => false }) } } };
  const services = { data, stats: { countPlain: () => undefined, failedPlain: () => failed++ } };
  const client = { namespace: "loose", written: new WrittenShards(), services };
  writer.integer(7);
  parser.push(utf8(commands.join("")));
  expect(quick.finds(parser)).toBe(true);
  expect(quick.answer(parser, client as never, anybody)).toBe(errors.length > 0);
  const replies = fromUtf8(writer.take()).trim().split("\r\n");
  expect(replies.map((reply) => reply.split(" ")[0])).toEqual([":7", ...errors]);
  expect(parser.unreadEnd - parser.unreadAt).toBe(left * get.length);
  expect(failed).toBe(errors.length);
});

it("refuses every operation of a request stream's batch", () => {
  const [reader, fields, results] = [new FrameReader(), new ItemFrame(), new FrameWriter()];
  const refused: unknown[] = [];
  const operations = new SessionFastPath({
    plain: pausing(),
    reader,
    fields,
    out: { results } as never,
    connection: undefined as never,
    refuse: (tag, { code }) => refused.push([tag, code]),
    awaitCopies: () => undefined,
  });
  reader.open(Buffer.from("kvc"));
  const ranges = { keyEnd: 1, valueAt: 1, valueEnd: 2, clientIdAt: 2, clientIdEnd: 3 };
  Object.assign(fields, ranges, { epoch: 5, requestSeq: 1 });
  results.uint(0x08, 1);
  expect([operations.set(0, "loose", true), operations.get(4, "loose", false)]).toEqual([
    true,
    true,
  ]);
  operations.end();
  expect([...results.written]).toEqual([0x08, 1]);
  expect(refused).toEqual([
    [0, "INDETERMINATE"],
    [4, "NO_PRIMARY"],
  ]);
});
