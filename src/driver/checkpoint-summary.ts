// The last part of a shutdown checkpoint, which lists its replicas (PROTOCOL §12).

import { counter, double, message, struct, text } from "../base/schema.js";
import { sealedReplicas } from "../core/control/commands/command.js";
import type { ClusterId } from "../model/ids.js";

/** `byShard` is only read. In the other, all unevictable items precede the evictable ones. */
export const checkpointFormats = { byShard: 1, unevictableFirst: 2 };
export const checkpointSummary = message(
  struct({
    format: counter(),
    clusterId: text<ClusterId>(),
    /** The wall clock at the time of the checkpoint; no other clock runs across a restart. */
    wall: double(),
    copies: sealedReplicas,
  }),
);
export type Summary = ReturnType<typeof checkpointSummary.decode>;

export function encodeSummary(summary: Omit<Summary, "format">): Uint8Array {
  return checkpointSummary.encode({ format: checkpointFormats.unevictableFirst, ...summary });
}
