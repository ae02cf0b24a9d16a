// Helpers for stream commands: open and store a stream, and format entries as replies.

import type { Reply } from "../../../protocol/resp/reply.js";
import type { Items } from "../items.js";
import { Stream, type StreamEntry } from "./stream.js";
import { idText } from "./stream-id.js";
import { InlineTrees } from "./trees.js";

/** @throws {CommandError} when the key holds another type */
export function openStream(items: Items, key: Uint8Array): Stream | undefined {
  const trees = items.streamTrees(key);
  return trees && new Stream(trees, items.work);
}

export function newStream({ work }: Items): Stream {
  return new Stream(new InlineTrees(), work);
}

/** Stores a stream after it was changed. */
export function storeStream(items: Items, key: Uint8Array, stream: Stream): void {
  stream.finish();
  items.putStreamTrees(key, stream.trees);
  if (stream.hasNewConsumer) items.notify(key, "xgroup-createconsumer");
}

export function entryReply({ id, fields }: StreamEntry): Reply {
  return [idText(id), fields];
}

export function entryReplies(entries: Iterable<StreamEntry>): Reply[] {
  return Array.from(entries, entryReply);
}
