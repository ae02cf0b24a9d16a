// Evaluates the options of `getOrLoad` that may depend on the loaded value. `holdfast/fetch` shares
// this file, so it must not use Node.js modules.

import { parseDuration } from "../../model/quantity.js";
import type { Ttl } from "../item-fields.js";
import type { LoadOptions } from "./load-options.js";

/** The tags of a loaded value. Without a value, only the tags that do not depend on it. */
export function tagsFor<Value>(
  value: Value | undefined,
  tags: LoadOptions<Value>["tags"] = [],
): readonly string[] {
  if (typeof tags !== "function") return tags;
  try {
    return value === undefined ? [] : tags(value);
  } catch (error) {
    // Few tag functions handle the null that a database returns for a missing row.
    if (value === null) return [];
    throw error;
  }
}

/** The TTL of a loaded value. The caller validates it. */
export function ttlFor<Value>(
  value: Value | undefined,
  ttl: LoadOptions<Value>["ttl"],
): Ttl | undefined {
  if (typeof ttl !== "function") return ttl;
  if (value === undefined || value === null) return undefined;
  const computed = ttl(value);
  const ms = typeof computed === "string" ? parseDuration(computed) : computed;
  // An expired token or `max-age=0` is no error, and must still replace the older value.
  if (typeof ms === "number" && ms < 1) return "1ms";
  return typeof computed === "number" ? Math.floor(computed) : computed;
}
