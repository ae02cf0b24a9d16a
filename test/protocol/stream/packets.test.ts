// Packets parse identically however the input is chunked.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import {
  decodeCloseStatus,
  decodeOpening,
  encodeCloseStatus,
  encodeOpening,
  PacketReader,
  preface,
} from "../../../src/protocol/stream/packets.js";

const noop = (): void => undefined;

it("reads the same packets from chunks of any size", () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new Random(seed);
    const sent = Array.from({ length: 12 }, (_, at) => {
      const payload = Buffer.alloc(random.pick([0, 0, 1, 4, 5, 6, 6, 6, 6, 300]), at);
      return { type: random.between(0, 3), payload };
    });
    const bytes = Buffer.concat([
      preface,
      ...sent.flatMap(({ type, payload }) => {
        return [Buffer.of(type, 0, 0, payload.length >> 8, payload.length & 255), payload];
      }),
    ]);
    const read: typeof sent = [];
    const reader = new PacketReader(300, (type, payload) => {
      read.push({ type, payload: Buffer.from(payload) });
    });
    const chunkBytesMax = random.pick([1, 3, 7, 40, 1000]);
    for (let at = 0; at < bytes.length; ) {
      const end = at + random.between(1, chunkBytesMax);
      if (reader.read(bytes.subarray(at, end)) !== undefined) break;
      at = end;
    }
    expect(read, `seed ${seed}`).toEqual(sent);
  }
});

it("reassembles long packets in a bounded pool of reused buffers", () => {
  const buffers: Buffer[] = [];
  const seen: { buffer: ArrayBufferLike; isIntact: boolean }[] = [];
  const reader = new PacketReader(
    1 << 22,
    (type, payload) => {
      seen.push({ buffer: payload.buffer, isIntact: payload.every((byte) => byte === type) });
    },
    buffers,
  );
  reader.read(preface);
  for (const [type, length] of [100_000, 120_000, 20_000, 3_000_000, 100].entries()) {
    const packet = Buffer.alloc(5 + length, type);
    packet.writeUInt32BE(length, 1);
    const step = Math.ceil(length / 3);
    for (let at = 0; at < packet.length; at += step) reader.read(packet.subarray(at, at + step));
  }
  expect(seen.map(({ isIntact }) => isIntact)).toEqual([true, true, true, true, true]);
  expect(new Set(seen.slice(0, 3).map(({ buffer }) => buffer)).size).toBe(1);
  expect(buffers.filter(({ length }) => length > 1 << 20)).toEqual([]);
});

it("refuses another protocol at its first wrong byte, and a long packet at its header", () => {
  expect(new PacketReader(10, noop).read(Buffer.from("HT"))).toBe("foreign");
  const reader = new PacketReader(10, noop);
  expect(reader.read(Buffer.concat([preface, Buffer.of(0, 0, 0)]))).toBeUndefined();
  expect(reader.read(Buffer.of(0, 11))).toBe("too-large");
});

it("keeps the encoding of open and close packets, and skips unknown fields", () => {
  const opening = encodeOpening({ path: "/a/B", authorization: "Bearer t" });
  expect(opening.toString("latin1")).toBe("\x12\x04/a/B\x1a\x08Bearer t");
  expect(decodeOpening(Buffer.concat([opening, Buffer.of(0x2a, 1, 7)]))).toEqual({
    path: "/a/B",
    authorization: "Bearer t",
  });
  expect(decodeOpening(opening.subarray(0, 9))).toBeUndefined();
  const closeStatus = { code: 16, details: "no", error: Buffer.of(1) };
  expect(encodeCloseStatus(closeStatus).toString("hex")).toBe("081012026e6f1a0101");
  expect(decodeCloseStatus(encodeCloseStatus(closeStatus))).toEqual(closeStatus);
  expect(decodeCloseStatus(Buffer.of(0x08))).toBeUndefined();
});
