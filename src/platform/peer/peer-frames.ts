// Encodes PeerService frames, and maps their kinds to those of the `PeerTransport` interface.

import { cache } from "../../gen/messages.js";
import type { PeerMessage, PeerMessageKind } from "../../ports/peer-transport.js";
import type { FrameWriter } from "../../protocol/wire/frame-writer.js";

const { Kind } = cache.v1.PeerMessage;

export function encodePeerFrame(frame: cache.v1.PeerFrame.$Properties): Buffer {
  const { buffer, byteOffset, length } = cache.v1.PeerFrame.encode(frame).finish();
  return Buffer.from(buffer, byteOffset, length);
}

/** Adds a message to a PeerFrame, as the generated code would. */
export function writePeerMessage(writer: FrameWriter, { kind, payload }: PeerMessage): void {
  const start = writer.begin(0x12, payload.length + 4);
  writer.uint(0x08, kindNumbers[kind]);
  if (payload.length > 0) writer.bytes(0x12, payload);
  writer.end(start, payload.length + 4);
}

/** Encodes a fragment of a larger frame as a PeerFrame, as the generated code would. */
export function writeFragment(writer: FrameWriter, part: Uint8Array, wholeBytes: number): void {
  writer.bytes(0x3a, part);
  writer.uint(0x40, wholeBytes);
}

/** Returns undefined if the bytes are malformed. */
export function decodePeerFrame(bytes: Uint8Array): cache.v1.PeerFrame | undefined {
  try {
    return cache.v1.PeerFrame.decode(bytes);
  } catch {
    return undefined;
  }
}

const kindNumbers: Readonly<Record<PeerMessageKind, cache.v1.PeerMessage.Kind>> = {
  raft: Kind.RAFT,
  lease: Kind.LEASE,
  replication: Kind.REPLICATION,
  call: Kind.CALL,
  answer: Kind.ANSWER,
  memory: Kind.MEMORY,
};

const kinds = new Map<number, PeerMessageKind>(
  Object.entries(kindNumbers).map(([kind, number]) => [number, kind as PeerMessageKind]),
);

/** Decodes a message kind. Returns undefined for one that only newer nodes support. */
export function kindOf(number: number): PeerMessageKind | undefined {
  return kinds.get(number);
}
