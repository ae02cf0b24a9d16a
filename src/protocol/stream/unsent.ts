// The gRPC status of a call that the client or a relay never sent. Such a call had no effect, so it
// can be retried on another node.

import { status } from "@grpc/grpc-js";
import { unsentPrefix } from "../../model/released-texts.js";
import type { CloseStatus } from "./frame-stream.js";

/** The closing status of a call or stream that was never sent to its node. */
export function unsentCloseStatus(reason: string, code: status = status.UNAVAILABLE): CloseStatus {
  return { code, details: `${unsentPrefix}${reason}`, isUnsent: true };
}
