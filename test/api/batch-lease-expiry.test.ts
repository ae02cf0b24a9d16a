// The lease expires during a batch of plain requests, so none of its responses may be sent.
import { expect, it } from "vitest";
import { SessionFastPath } from "../../src/api/grpc/session/fast-path.js";
import { HeldLeases } from "../../src/api/grpc/session/held-leases.js";
import { fromUtf8 } from "../../src/base/bytes.js";
import { FrameReader } from "../../src/protocol/wire/frame-reader.js";
import { FrameWriter } from "../../src/protocol/wire/frame-writer.js";
import { ItemFrame } from "../../src/protocol/wire/request-frames.js";
import type { HeldLease } from "../../src/service/release-lease.js";
import { fastPathClient } from "../service/fast-path-client.js";

/** A fast path whose process pauses after its first clock read. */
function pausingFastPath() {
  const { fastPath, node } = fastPathClient();
  const times = [10, 2000];
  node.clock.now = () => times.shift() ?? 2000;
  return fastPath;
}

it("refuses every operation of a request stream's batch, and releases its load leases", () => {
  const [reader, fields, results] = [new FrameReader(), new ItemFrame(), new FrameWriter()];
  const refused: unknown[] = [];
  const released: string[] = [];
  const connection = { releaseLease: ({ key }: HeldLease) => void released.push(fromUtf8(key)) };
  const operations = new SessionFastPath({
    fastPath: pausingFastPath(),
    reader,
    fields,
    out: { results } as never,
    connection: connection as never,
    leases: new HeldLeases(connection),
    refuse: (tag, { code }) => refused.push([tag, code]),
    awaitReplicas: () => undefined,
  });
  reader.open(Buffer.from("kvc"));
  const ranges = { keyEnd: 1, valueAt: 1, valueEnd: 2, clientIdAt: 2, clientIdEnd: 3 };
  Object.assign(fields, ranges, { epoch: 5, requestSeq: 1 });
  results.uint(0x08, 1);
  expect([operations.set(0, "loose", true), operations.get(4, "loose", false)]).toEqual([
    true,
    true,
  ]);
  fields.keyEnd = 2;
  expect(operations.get(5, "loose", true)).toBe(true);
  operations.end();
  expect(released).toEqual(["kv"]);
  expect([...results.written]).toEqual([0x08, 1]);
  expect(refused).toEqual([
    [0, "INDETERMINATE"],
    [4, "NO_PRIMARY"],
    [5, "NO_PRIMARY"],
  ]);
});
