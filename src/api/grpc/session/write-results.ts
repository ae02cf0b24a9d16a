// Encodes the common results of a request stream's writes without the generated code.
// Hot path: `npm run bench -- sdk`.

import type { DataReply } from "../../../model/data-request.js";
import type { FrameWriter } from "../../../protocol/wire/frame-writer.js";
import {
  resultStatus,
  writeDeleted,
  writeFilled,
  writeIncremented,
  writeStored,
  writeTouched,
} from "../../../protocol/wire/reply-frames.js";

/** Writes a result at the epoch of its request. Returns false if it needs the generated code. */
export function writeResult(to: FrameWriter, tag: number, reply: DataReply): boolean {
  if (reply.kind === "set") {
    const { status, version, achieved } = reply;
    const number = status === "STORED" ? resultStatus.stored : resultStatus.conditionNotMet;
    writeStored(to, tag, number, version, achieved);
  } else if (reply.kind === "delete") writeDeleted(to, tag, reply);
  else if (reply.kind === "increment") writeIncremented(to, tag, reply);
  else if (reply.kind === "touch") writeTouched(to, tag, reply);
  else if (reply.kind === "fill" && reply.status === "STORED") writeFilled(to, tag, reply);
  else return false;
  return true;
}
