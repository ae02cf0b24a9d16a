// The opening bytes of valid connections, and mutations of them.
import type { Random } from "../../../src/base/random.js";
import { cache } from "../../../src/gen/messages.js";
import * as ours from "../../../src/gen/services.js";
import {
  encodeCloseStatus,
  encodeOpening,
  packetType,
  preface,
} from "../../../src/protocol/stream/packets.js";

/** The paths of all methods. */
const paths: readonly string[] = Object.values(ours).flatMap((definition) =>
  Object.values(definition as Record<string, { path: string }>).map(({ path }) => path),
);

const headers = 0x1;
const settings = 0x4;
const data = 0x0;

function frame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt8(type, 3);
  head.writeUInt8(flags, 4);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

/** A header field without compression. */
function field(name: string, value: string): Buffer {
  const [a, b] = [Buffer.from(name), Buffer.from(value)];
  return Buffer.concat([Buffer.of(0, a.length), a, Buffer.of(b.length), b]);
}

/** A gRPC call on its own connection. */
function call(path: string, message: Uint8Array): Buffer {
  const block = Buffer.concat([
    field(":method", "POST"),
    field(":scheme", "http"),
    field(":path", path),
    field(":authority", "localhost"),
    field("te", "trailers"),
    field("content-type", "application/grpc"),
    field("authorization", "Bearer hf_000000000000_wrong"),
  ]);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([
    Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
    frame(settings, 0, 0, Buffer.alloc(0)),
    frame(headers, 0x4, 1, block),
    frame(data, 0x1, 1, Buffer.concat([prefix, message])),
  ]);
}

/**
 * Calls of an unknown method that end at once: by RST_STREAM, by GOAWAY, or by an invalid frame.
 */
export const abortedCalls: readonly Buffer[] = [
  frame(0x3, 0, 1, Buffer.of(0, 0, 0, 8)),
  frame(0x7, 0, 0, Buffer.of(0, 0, 0, 0, 0, 0, 0, 1)),
  frame(data, 0, 0, Buffer.of(0)),
].map((end) => Buffer.concat([call("/unknown/Method", Buffer.alloc(0)), end]));

/** Valid messages, for both the hand-written and the generated decoders. */
const messages: readonly Uint8Array[] = [
  cache.v1.SessionRequest.encode({
    operations: [
      { tag: 1, get: { namespace: "default", key: Buffer.from("key"), near: true } },
      { tag: 2, set: { namespace: "default", key: Buffer.from("key"), value: Buffer.alloc(40) } },
      { cancel: 1 },
    ],
  }).finish(),
  cache.v1.SubscribeRequest.encode({ namespaces: ["a"], positions: [{ shard: 1 }] }).finish(),
  cache.v1.PeerFrame.encode({
    hello: { from: "n2", to: "n1", protocol: 2, newestVersion: 2, clusterId: "c" },
  }).finish(),
  cache.v1.PeerFrame.encode({ messages: [{ kind: 1, payload: Buffer.alloc(60, 7) }] }).finish(),
  Buffer.alloc(0),
];

export const grpcCall = (random: Random): Buffer => call(random.pick(paths), random.pick(messages));

function packet(type: number, payload: Uint8Array): Buffer {
  const head = Buffer.of(type, 0, 0, 0, 0);
  head.writeUInt32BE(payload.length, 1);
  return Buffer.concat([head, payload]);
}

const streamPaths = [
  ours.cacheServiceDefinition.session.path,
  ours.peerServiceDefinition.exchange.path,
];

/** A stream of plain frames on its own connection. */
export function frameStream(random: Random): Buffer {
  const path = random.pick(random.chance(0.9) ? streamPaths : paths);
  const authorization = random.chance(0.3) ? "Bearer hf_000000000000_wrong" : undefined;
  return Buffer.concat([
    preface,
    packet(packetType.frame, encodeOpening({ path, authorization })),
    packet(packetType.frame, random.pick(messages)),
    packet(random.between(0, 4), Buffer.alloc(0)),
    packet(packetType.frame, random.pick(messages)),
    ...(random.chance(0.3)
      ? [packet(packetType.end, encodeCloseStatus({ code: 1, details: "" }))]
      : []),
  ]);
}

export const httpRequest = (random: Random): Buffer =>
  Buffer.from(
    `${random.pick(["GET", "POST", "HEAD"])} ` +
      `${random.pick(["/metrics", "/livez", "/"])} HTTP/1.1\r\n` +
      "Host: localhost\r\nAuthorization: Bearer wrong\r\nContent-Length: 4\r\n\r\nabcd",
  );

/** A copy with a few mutations: changed, deleted, repeated and inserted bytes. */
export function mutate(random: Random, bytes: Buffer): Buffer {
  let mutated = Buffer.from(bytes);
  for (let left = random.between(0, 6); left > 0 && mutated.length > 0; left--) {
    const at = random.between(0, mutated.length - 1);
    const length = random.between(1, 24);
    const [before, rest] = [mutated.subarray(0, at), mutated.subarray(at)];
    const kind = random.between(0, 4);
    if (kind === 0) mutated[at] = random.between(0, 255);
    else if (kind === 1) mutated = Buffer.concat([before, rest.subarray(length)]);
    else if (kind === 2) mutated = Buffer.concat([before, rest.subarray(0, length), rest]);
    else if (kind === 3) mutated = Buffer.from(before);
    else {
      const inserted = Buffer.from(Array.from({ length }, () => random.between(0, 255)));
      mutated = Buffer.concat([before, inserted, rest]);
    }
  }
  return mutated;
}
