// Reads a sealed replica as the checkpoint writer does.
import type { SealedParts } from "../../../src/core/replication/sealed-replica.js";

export function* allParts(parts: SealedParts | undefined): Generator<Uint8Array> {
  if (parts === undefined) return;
  yield* parts.essential;
  yield* parts.evictable;
}
