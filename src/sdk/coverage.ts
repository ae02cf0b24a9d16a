// Says in the receipt of `cache.invalidateTags` which namespaces it has covered, and which not.
// `holdfast/fetch` shares this file, so it imports no code.

import type { Receipt } from "./receipt.js";

export function withCoverage(
  receipt: Receipt,
  covered: readonly string[],
  skipped: readonly string[] = [],
  hasHidden = false,
): Receipt {
  return {
    ...receipt,
    namespaces: [...covered].sort(),
    ...(skipped.length > 0 && { skipped: [...skipped].sort() }),
    ...(hasHidden && { hasHidden }),
  };
}
