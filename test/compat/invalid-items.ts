// Items that release eb621196 accepted from HOLDFAST.SET although its own decoders reject them.
import { join } from "node:path";

export const acceptingRelease = "eb62119690013b99c00726c48c058c264b4aa59e";

/** Data directories whose checkpoints contain these items, and those of checkpoint-items.ts. */
export const invalidItemsFile = join(import.meta.dirname, "eb62119", "invalid-items.br");

/** Its tags are valid from cluster version 7, so it is no longer dropped. */
export const keptKey = "many";

/** The tags by key. */
export const invalidTags: Readonly<Record<string, readonly string[]>> = {
  many: Array.from({ length: 17 }, (_, at) => `tag-${at}`),
  empty: ["valid", ""],
  long: ["x".repeat(257)],
  huge: ["x".repeat(20_000), "valid"],
};
