// Finds the database table to which a key belongs, in a namespace that caches several tables. It
// makes the same choice as the origin worker.

import { fromUtf8 } from "../../base/bytes.js";
import type { KeyMapping, TableMapping } from "../../model/flush.js";
import { Template } from "../../model/template.js";

const templates = new WeakMap<KeyMapping, Template | undefined>();

export function mappingOfKey(mapping: TableMapping, key: Uint8Array): TableMapping {
  const { byKey } = mapping;
  if (byKey === undefined || byKey.length === 0) return mapping;
  const text = fromUtf8(key);
  return byKey.find((one) => templateOf(one)?.matches(text)) ?? mapping;
}

function templateOf(mapping: KeyMapping): Template | undefined {
  if (!templates.has(mapping)) {
    try {
      templates.set(mapping, new Template(mapping.key));
    } catch {
      // A worker's malformed template matches no key.
      templates.set(mapping, undefined);
    }
  }
  return templates.get(mapping);
}
