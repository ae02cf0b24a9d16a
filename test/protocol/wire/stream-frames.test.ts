// The hand-written frame codecs against the generated code: the same bytes when encoding, the same
// fields when decoding.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { leaseMessage } from "../../../src/api/grpc/load-translation.js";
import { batchItem } from "../../../src/api/grpc/request-translation.js";
import { decodeDelete, decodeFill } from "../../../src/api/grpc/session/frame-fields.js";
import { cache } from "../../../src/gen/messages.js";
import { FrameError, FrameReader } from "../../../src/protocol/wire/frame-reader.js";
import { FrameWriter } from "../../../src/protocol/wire/frame-writer.js";
import {
  ReplyFrame,
  ResultFrame,
  resultField,
  resultStatus,
  writeDeleted,
  writeFilled,
  writeHit,
  writeIncremented,
  writeLeased,
  writeMiss,
  writeStored,
  writeTouched,
} from "../../../src/protocol/wire/reply-frames.js";
import {
  type Encoded,
  encodedOf,
  ItemFrame,
  OperationFrame,
  operationField,
  writeGet,
  writeSet,
} from "../../../src/protocol/wire/request-frames.js";
import { commonFields } from "../../../src/sdk/call/item-bytes.js";

const { SessionRequest, SessionResponse } = cache.v1;

const number = fc.oneof(
  fc.nat(300),
  fc.maxSafeNat(),
  fc.constantFrom(0, 127, 128, 2 ** 28 - 1, 2 ** 28, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1),
);
const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 40 }),
  fc.uint8Array({ minLength: 90, maxLength: 300 }),
  fc.constantFrom(16_350, 16_384, 70_000).map((length) => new Uint8Array(length).fill(7)),
);
const text = fc.oneof(
  fc.string({ maxLength: 40 }),
  fc.string({ unit: "grapheme", maxLength: 50 }),
  fc.constantFrom(127, 128, 129, 300).map((length) => "t".repeat(length)),
);

const gets = fc.record({
  tag: number,
  deadlineMs: number,
  namespace: text,
  key: bytes,
  readMode: fc.nat(4),
  near: fc.boolean(),
  epoch: number,
  load: fc.option(
    fc.record({
      lease: fc.nat(2),
      waitMs: number,
      acceptStale: fc.boolean(),
      leaseMs: number,
      depth: fc.nat(1000),
    }),
    { nil: undefined },
  ),
});
const sets = fc.record({
  tag: number,
  deadlineMs: number,
  namespace: text,
  key: bytes,
  value: bytes,
  ttlMs: fc.oneof(fc.constantFrom(-1, 0), number),
  writeConcern: fc.nat(3),
  loadStamp: number,
  clientId: text,
  requestSeq: number,
  ackedUpTo: number,
  epoch: number,
});
const rareFields = fc.option(
  fc.record({
    ttlJitterPct: fc.nat(100),
    tags: fc.array(text, { maxLength: 3 }),
    graceMs: number,
    condition: fc.constantFrom({ ifAbsent: true }, { ifVersion: 300 }),
  }),
  { nil: undefined },
);

/** The positions of a frame's parts: every occurrence of field 1. */
function parts(reader: FrameReader): { at: number; end: number }[] {
  const spans: { at: number; end: number }[] = [];
  while (reader.at < reader.buffer.length) {
    expect(reader.varint()).toBe(0x0a);
    const end = reader.end(reader.buffer.length);
    spans.push({ at: reader.at, end });
    reader.at = end;
  }
  return spans;
}

/** Long byte strings are compared as text, which is faster. */
const latin1 = (value: Uint8Array): string => Buffer.from(value).toString("latin1");

function readerOf(frame: Uint8Array): FrameReader {
  const reader = new FrameReader();
  reader.open(Buffer.from(frame));
  return reader;
}

const fieldsOf = (fields: cache.v1.SetRequest.$Properties): Encoded =>
  encodedOf(cache.v1.SetRequest.encode(fields).finish());

describe("operations", () => {
  it("encode like the generated code", () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(gets, sets, rareFields), { maxLength: 5 }), (all) => {
        const writer = new FrameWriter(16);
        const operations: cache.v1.SessionOperation.$Properties[] = [];
        for (const [get, set, others] of all) {
          const namespace = fieldsOf({ namespace: get.namespace });
          const read = { ...get, namespace, item: fieldsOf({ key: get.key }) };
          writeGet(writer, { ...get, ackedUpTo: 0, trace: set.key }, read, set.value);
          const common = commonFields(set.namespace, set.clientId);
          const item = fieldsOf({ key: set.key, value: set.value });
          writeSet(writer, set, { ...set, common, item, rare: fieldsOf(others ?? {}) });
          const { tag, deadlineMs, load, ...plain } = get;
          const request = { ...plain, ...load, sessionToken: set.value };
          const { tag: setTag, deadlineMs: setDeadlineMs, ttlMs, ...written } = set;
          const ttl = ttlMs < 0 ? { noTtl: true } : ttlMs > 0 ? { ttlMs } : {};
          operations.push({ tag, deadlineMs, get: request, trace: set.key });
          const complete = { ...written, ...ttl, ...others };
          operations.push({ tag: setTag, deadlineMs: setDeadlineMs, set: complete });
        }
        const expectedBytes = SessionRequest.encode({ operations }).finish();
        // Fields are in another order, and lengths may take more bytes than they need.
        const output = SessionRequest.encode(SessionRequest.decode(writer.written)).finish();
        expect(Buffer.compare(output, expectedBytes)).toBe(0);
      }),
    );
  });

  it("decode the generated code's output", () => {
    fc.assert(
      fc.property(gets, sets, ({ load, ...plain }, set) => {
        const noLoad = { lease: 0, waitMs: 0, acceptStale: false, leaseMs: 0, depth: 0 };
        const get = { ...plain, ...noLoad, ...load };
        const { ttlMs, ...written } = set;
        const ttl = ttlMs < 0 ? { noTtl: true } : ttlMs > 0 ? { ttlMs } : {};
        const operations = [
          { tag: get.tag, deadlineMs: get.deadlineMs, get },
          { tag: set.tag, deadlineMs: set.deadlineMs, set: { ...written, ...ttl } },
          { tag: 3, cancel: get.tag },
        ];
        const reader = readerOf(SessionRequest.encode({ operations }).finish());
        const frame = new OperationFrame();
        const item = new ItemFrame();
        const seen = parts(reader).map(({ at, end }) => {
          reader.at = at;
          frame.read(reader, end);
          const { tag, deadlineMs, field, cancelled } = frame;
          if (field === operationField.cancel) return { tag, cancelled };
          reader.at = frame.at;
          const isGet = field === operationField.get;
          expect(isGet ? item.readGet(reader, frame.end) : item.readSet(reader, frame.end)).toBe(
            true,
          );
          const { epoch, readMode, writeConcern, loadStamp, requestSeq, ackedUpTo } = item;
          const common = {
            tag,
            deadlineMs,
            namespace: reader.buffer.toString("utf8", item.namespaceAt, item.namespaceEnd),
            key: reader.buffer.toString("latin1", item.keyAt, item.keyEnd),
            epoch,
          };
          if (isGet) {
            const { lease, waitMs, leaseMs } = item;
            const flags = { near: item.near === 1, acceptStale: item.acceptStale === 1 };
            return { ...common, readMode, lease, waitMs, leaseMs, ...flags, depth: item.depth };
          }
          return {
            ...common,
            value: reader.buffer.toString("latin1", item.valueAt, item.valueEnd),
            ttlMs: item.ttlMs,
            writeConcern,
            loadStamp,
            clientId: reader.buffer.toString("utf8", item.clientIdAt, item.clientIdEnd),
            requestSeq,
            ackedUpTo,
          };
        });
        expect(seen).toEqual([
          { ...get, key: latin1(get.key) },
          { ...set, key: latin1(set.key), value: latin1(set.value) },
          { tag: 3, cancelled: get.tag },
        ]);
      }),
    );
  });

  it("with an uncommon field fall back to the generated code", () => {
    const key = Buffer.from("k");
    const rare: cache.v1.SessionOperation.$Properties[] = [
      { get: { key, sessionToken: key } },
      { get: { key, maxStalenessMs: 0 } },
      { set: { key, tags: ["\ufffd"] } },
      { set: { key, ttlMs: 0 } },
      { set: { key, condition: { ifAbsent: false } } },
      { set: { key, condition: {} } },
    ];
    const reader = readerOf(SessionRequest.encode({ operations: rare }).finish());
    const frame = new OperationFrame();
    const item = new ItemFrame();
    for (const { at, end } of parts(reader)) {
      reader.at = at;
      frame.read(reader, end);
      reader.at = frame.at;
      const isGet = frame.field === operationField.get;
      expect(isGet ? item.readGet(reader, frame.end) : item.readSet(reader, frame.end)).toBe(false);
    }
  });
});

describe("results", () => {
  const hits = fc.record({
    tag: number,
    value: bytes,
    version: number,
    ttlMs: fc.oneof(fc.constant(-1), number),
    ageMs: number,
    nearTtlMs: number,
    tags: fc.array(text, { maxLength: 3 }),
    hint: fc.option(fc.record({ keep: fc.boolean(), ms: fc.integer({ min: 1, max: 60_000 }) }), {
      nil: undefined,
    }),
  });

  it("are written and read as the generated code does", () => {
    fc.assert(
      fc.property(hits, number, number, fc.nat(5), ({ hint, ...plain }, tag, version, achieved) => {
        const hit = { ...plain, hot: hint?.keep ?? false, hotMs: hint?.ms ?? 0 };
        const writer = new FrameWriter(16);
        // The value is embedded in a larger buffer.
        const bytes = Buffer.concat([Buffer.from("before"), hit.value, Buffer.from("behind")]);
        const { length } = hit.value;
        const read = { bytes, start: 6, length, version: hit.version };
        const near = { ttlMs: hit.nearTtlMs, tags: hit.tags };
        writeHit(writer, hit.tag, read, hit.ttlMs, hit.ageMs, near, hint);
        writeMiss(writer, tag, version);
        writeStored(writer, tag, resultStatus.stored, version, achieved);
        const { tag: hitTag, ttlMs, ...item } = hit;
        const get = { status: 1, ...item, ...(ttlMs < 0 ? {} : { ttlMs }) };
        const results = [
          { tag: hitTag, get },
          { tag, get: { status: 3, loadStamp: version } },
          { tag, set: { status: 1, version, achieved } },
        ];
        const frame = SessionResponse.encode({ results }).finish();
        expect(writer.written.equals(frame)).toBe(true);
        const reader = readerOf(frame);
        const result = new ResultFrame();
        const reply = new ReplyFrame();
        const seen = parts(reader).map(({ at, end }) => {
          reader.at = at;
          result.read(reader, end);
          reader.at = result.at;
          const isGet = result.field === resultField.get;
          expect(
            isGet ? reply.readGet(reader, result.end) : reply.readSet(reader, result.end),
          ).toBe(true);
          const value = reader.buffer.toString("latin1", reply.valueAt, reply.valueEnd);
          return { ...reply, tag: result.tag, value };
        });
        expect(seen).toMatchObject([
          { ...hit, status: 1, value: latin1(hit.value) },
          { tag, status: 3, loadStamp: version, ttlMs: -1 },
          { tag, status: 1, version, achieved },
        ]);
      }),
    );
  });
});

describe("malformed bytes", () => {
  it("are rejected or read within bounds, wherever they are truncated or changed", () => {
    const operations = [
      { tag: 300, get: { namespace: "default", key: Buffer.from("k"), epoch: 9 } },
    ];
    const complete = Buffer.from(SessionRequest.encode({ operations }).finish());
    fc.assert(
      fc.property(fc.nat(complete.length - 1), fc.nat(255), fc.boolean(), (at, byte, torn) => {
        const bytes = torn ? complete.subarray(0, at) : Buffer.from(complete);
        if (!torn) bytes[at] = byte;
        const reader = readerOf(bytes);
        const frame = new OperationFrame();
        const item = new ItemFrame();
        try {
          while (reader.at < bytes.length) {
            const key = reader.varint();
            if (key !== 0x0a) return;
            frame.read(reader, reader.end(bytes.length));
            if (frame.field !== operationField.get) return;
            reader.at = frame.at;
            if (item.readGet(reader, frame.end)) expect(item.keyEnd).toBeLessThanOrEqual(frame.end);
            reader.at = frame.end;
          }
        } catch (error) {
          expect(error).toBeInstanceOf(FrameError);
        }
      }),
    );
  });
});

describe("deletes, fills and leases", () => {
  const positive = number.filter((one) => one > 0);

  it("become the same requests as with the generated code", () => {
    const fields = fc.record({
      value: fc.uint8Array({ maxLength: 300 }),
      stamp: positive,
      epoch: number,
      tags: fc.subarray(["a", "org:1", "größe"]),
      writeConcern: fc.nat(3),
      expiry: fc.constantFrom({}, { ttlMs: 5000 }, { noTtl: true }),
    });
    const { SessionOperation, FillRequest, DeleteRequest } = cache.v1;
    const expected = (operation: cache.v1.SessionOperation.$Properties) =>
      batchItem(SessionOperation.decode(SessionOperation.encode(operation).finish()));
    const item = new ItemFrame();
    fc.assert(
      fc.property(fields, ({ stamp, expiry, epoch, ...rest }) => {
        const named = { namespace: "n", key: Buffer.from("key"), epoch };
        const token = leaseMessage({ stamp, leaseMs: 1 }).token ?? null;
        const identity = { clientId: "c", requestSeq: 9, ackedUpTo: 4 };
        const fill = { ...named, ...rest, ...expiry, ...identity, token };
        let reader = readerOf(FillRequest.encode(fill).finish());
        expect(item.readFill(reader, reader.buffer.length)).toBe(true);
        const client = reader.buffer.toString("utf8", item.clientIdAt, item.clientIdEnd);
        const filled = decodeFill(reader, item, "n", client);
        expect({ request: filled, epoch: item.epoch }).toEqual(expected({ fill }));
        reader = readerOf(DeleteRequest.encode({ ...named, ...identity }).finish());
        expect(item.readDelete(reader, reader.buffer.length)).toBe(true);
        const deleted = decodeDelete(reader, item, "n", client);
        expect({ request: deleted, epoch: item.epoch }).toEqual(
          expected({ delete: { ...named, ...identity } }),
        );
      }),
    );
    for (const rare of [{}, { notFound: true }, { value: Buffer.from("v"), graceMs: 0 }]) {
      const reader = readerOf(FillRequest.encode(rare).finish());
      expect(item.readFill(reader, reader.buffer.length)).toBe(false);
    }
  });

  it("have results that the generated code reads", () => {
    const fences = fc.record({ shard: fc.nat(16_383), epoch: number, sequence: number });
    fc.assert(
      fc.property(number, positive, fences, fc.boolean(), (tag, stamp, fence, existed) => {
        const writer = new FrameWriter(16);
        const lease = { stamp, leaseMs: 30_000, isPausable: existed };
        writeDeleted(writer, tag, { existed, achieved: 2, fence });
        writeFilled(writer, tag, { version: stamp, achieved: 3, fence });
        writeLeased(writer, tag, lease, fence);
        const token = Buffer.from(leaseMessage(lease).token ?? []);
        const granted = { token, stamp, expiresMs: 30_000, pausable: existed };
        expect(SessionResponse.decode(writer.written).results).toMatchObject([
          { tag, delete: { existed, achieved: 2, fence } },
          { tag, fill: { status: resultStatus.stored, version: stamp, achieved: 3, fence } },
          { tag, get: { status: resultStatus.miss, lease: granted, loadStamp: stamp, fence } },
        ]);
      }),
    );
  });
});

describe("increments and touches", () => {
  const signed = fc.oneof(
    number,
    number.map((one) => 0 - one),
  );
  const { IncrementRequest, TouchRequest } = cache.v1;

  it("are read as the generated code writes them", () => {
    const terms = { ttlMs: number.filter(Boolean), writeConcern: fc.nat(3), epoch: number };
    const common = fc.record({ ...terms, requestSeq: number, ackedUpTo: number });
    const item = new ItemFrame();
    fc.assert(
      fc.property(common, signed, signed, (fields, delta, initial) => {
        let reader = readerOf(IncrementRequest.encode({ delta, initial, ...fields }).finish());
        expect(item.readUpdate(reader, reader.buffer.length, true)).toBe(true);
        expect(item).toMatchObject({ delta, initial, ...fields });
        reader = readerOf(TouchRequest.encode(fields).finish());
        expect(item.readUpdate(reader, reader.buffer.length, false)).toBe(true);
        expect(item).toMatchObject({ ...fields });
      }),
    );
  });

  it("reject a delta that is no safe integer", () => {
    for (const last of [[0x80, 0xf0, 0xff, 1], [0xff, 0xff, 0xff, 3], [0xff]]) {
      const reader = readerOf(Uint8Array.of(...new Array(6).fill(0x80), ...last));
      expect(() => reader.signed()).toThrow(FrameError);
    }
  });

  it("have results that the generated code reads", () => {
    const fence = fc.record({ shard: fc.nat(4096), epoch: number, sequence: number });
    const ttlMs = fc.option(number.filter(Boolean), { nil: undefined });
    const replies = fc.record({
      value: signed,
      version: number,
      achieved: fc.nat(9),
      ttlMs,
      fence,
    });
    fc.assert(
      fc.property(number, replies, (tag, reply) => {
        const writer = new FrameWriter(16);
        writeIncremented(writer, tag, reply);
        writeTouched(writer, tag, { status: "TOUCHED", ...reply });
        const [first, second] = SessionResponse.decode(writer.written).results;
        const { value, version, achieved } = reply;
        const shared = { achieved, ttlMs: reply.ttlMs ?? null, fence: { ...reply.fence } };
        expect(first).toMatchObject({ tag, increment: { value, version, ...shared } });
        expect(second).toMatchObject({ tag, touch: { status: 1, ...shared } });
      }),
    );
  });
});
