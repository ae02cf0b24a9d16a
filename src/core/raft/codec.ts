// The encoding of Raft messages. It begins with a format version.

import { message } from "../../base/schema.js";
import { raftMessage } from "./message.js";

/** Decoded entries and chunks are views of the frame, not copies. */
export const { encode: encodeMessage, decode: decodeMessage } = message(raftMessage, {
  what: "a Raft message",
  format: 1,
});
