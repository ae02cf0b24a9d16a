// Key scans inside an atomic operation (step), which see the step's own changes.

import type { StepKeys } from "../../../model/atomic-operation.js";
import { matchesGlob } from "../../../model/glob.js";

/** A key that the step has used. */
export type UsedKey = {
  readonly key: Uint8Array;
  /** Whether the step has set or deleted the key. */
  readonly isReplaced: boolean;
  readonly exists: boolean;
};

/**
 * A page of stored keys, adjusted by the step's changes. Keys that it has set come with the last
 * page, since they may have no position in the index yet.
 */
export function withOwnChanges(
  { keys: stored, cursor }: StepKeys,
  pattern: Uint8Array,
  used: { find(key: Uint8Array): UsedKey | undefined; all(): Iterable<UsedKey> },
): StepKeys {
  const keys = stored.filter((key) => used.find(key)?.isReplaced !== true);
  if (cursor !== 0) return { keys, cursor };
  for (const one of used.all()) {
    if (one.isReplaced && one.exists && matchesGlob(pattern, one.key)) keys.push(one.key);
  }
  return { keys, cursor };
}
