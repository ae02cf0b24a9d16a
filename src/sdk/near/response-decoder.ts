// Decodes a SubscribeResponse. A near cache receives an event for every write to its namespaces,
// and the generated decoder is slow for those. Hot path: `npm run bench -- clients`.

import { cache } from "../../gen/messages.js";
import type { StreamResponse, StreamUpdate } from "../../protocol/near/near-stream.js";
import { FrameReader } from "../../protocol/wire/frame-reader.js";

type StreamEvent = StreamUpdate["events"][number];

const { ShardNews, SlotRange } = cache.v1;
/** Consecutive events usually have the same namespace. */
let lastNamespace = "";

/** @throws {Error} when the message is malformed */
export function decodeResponse(frame: Buffer): StreamResponse {
  const reader = new FrameReader();
  const end = frame.length;
  const response = { shards: [] as StreamUpdate[], answers: 0, mark: 0, following: 0 };
  for (reader.open(frame); reader.at < end; ) {
    const key = reader.varint();
    if (key === 0x0a) response.shards.push(readUpdate(reader, reader.end(end)));
    else if (key === 0x10) response.answers = reader.varint();
    else if (key === 0x18) response.mark = reader.varint();
    else if (key === 0x20) response.following = reader.varint();
    else reader.skip(key, end);
  }
  reader.expectEnd(end);
  return response;
}

function readUpdate(reader: FrameReader, end: number): StreamUpdate {
  const events: StreamEvent[] = [];
  const slots = null as StreamUpdate["slots"];
  const update = { shard: 0, epoch: 0, sequence: 0, events, gap: false, slots, ended: false };
  while (reader.at < end) {
    const key = reader.varint();
    if (key === 0x22) events.push(readEvent(reader, reader.end(end)));
    else if (key === 0x08) update.shard = reader.varint();
    else if (key === 0x10) update.epoch = reader.varint();
    else if (key === 0x18) update.sequence = reader.varint();
    else if (key === 0x28) update.gap = reader.varint() !== 0;
    else if (key === 0x32) update.slots = SlotRange.decode(readBytes(reader, reader.end(end)));
    else if (key === 0x38) update.ended = reader.varint() !== 0;
    else reader.skip(key, end);
  }
  reader.expectEnd(end);
  return update;
}

/** Leaves everything but the plain change of a key to the generated code. */
function readEvent(reader: FrameReader, end: number): StreamEvent {
  const start = reader.at;
  let namespace = "";
  let key: Uint8Array | null = null;
  let sequence = 0;
  while (reader.at < end) {
    const field = reader.varint();
    if (field === 0x0a) namespace = readNamespace(reader, reader.end(end));
    else if (field === 0x12) key = readBytes(reader, reader.end(end));
    else if (field === 0x28) sequence = reader.varint();
    else {
      reader.at = start;
      return ShardNews.Event.decode(readBytes(reader, end));
    }
  }
  reader.expectEnd(end);
  return { namespace, key, sequence, soft: false };
}

function readBytes(reader: FrameReader, end: number): Uint8Array {
  const bytes = reader.copy(reader.at, end);
  reader.at = end;
  return bytes;
}

/** Namespace names are ASCII, so their bytes are their character codes. */
function readNamespace(reader: FrameReader, end: number): string {
  const { buffer, at } = reader;
  let isSame = end - at === lastNamespace.length;
  for (let i = at; isSame && i < end; i++) isSame = buffer[i] === lastNamespace.charCodeAt(i - at);
  if (!isSame) lastNamespace = buffer.toString("utf8", at, end);
  reader.at = end;
  return lastNamespace;
}
