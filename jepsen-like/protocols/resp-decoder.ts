// Turns the bytes that a Redis port sends into the events of a connection, in any world.

import { fromUtf8 } from "../../src/base/bytes.js";
import {
  type ParsedReply,
  parseReply,
  ReplyParser,
  ServerError,
} from "../../src/protocol/resp/reply-parser.js";
import type { ConnectionEvents, Reply } from "./ports.js";

const pushMarker = ">".charCodeAt(0);

export function respDecoder(events: ConnectionEvents): (chunk: Uint8Array) => void {
  const parser = new ReplyParser();
  return (chunk) => {
    parser.push(chunk);
    for (let bytes = parser.next(); bytes !== undefined; bytes = parser.next()) {
      const reply = replyOf(parseReply(bytes));
      if (bytes[0] === pushMarker && Array.isArray(reply)) events.push(reply);
      else events.reply(reply);
    }
  };
}

function replyOf(reply: ParsedReply): Reply {
  if (reply instanceof ServerError) return { error: reply.message };
  if (reply instanceof Uint8Array) return fromUtf8(reply);
  return typeof reply === "number" || reply === null ? reply : reply.map(replyOf);
}
