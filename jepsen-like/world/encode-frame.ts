// Encodes a whole replication frame at once, for tests and scenarios that make or change one. Nodes
// write theirs message by message.

import { FrameEncoder, type ReplicationFrame } from "../../src/core/replication/codec.js";

/** Encodes one frame into a new buffer. */
export function encodeFrame({ messages, ...head }: ReplicationFrame): Uint8Array {
  const encoder = new FrameEncoder();
  for (const message of messages) encoder.add(message);
  return encoder.finish(head);
}
