// Checks that no item is evicted if its namespace's eviction policy protects it (invariant I42).

import { fromUtf8 } from "../../src/base/bytes.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { DataRecord } from "../../src/model/data-record.js";

/** Workloads write such keys only without a TTL, and only where those are never evicted. */
export const persistentPrefix = "lasting-";

export function checkEviction(record: DataRecord): void {
  if (record.kind !== "evict") return;
  const key = fromUtf8(record.key);
  demand(!key.startsWith(persistentPrefix), "I42", () => `${key} was evicted`);
}
