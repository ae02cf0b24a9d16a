// Recognizes the keys that importers write for themselves, which an export omits. A restored claim
// or cutover request would interfere with a later migration.

import { importsNamespace } from "../../model/relay.js";
import { textOf } from "../../redis/types/args.js";

/**
 * How each kind of state begins, by key prefix. The name alone does not suffice, since an
 * application may have its own namespace "imports".
 */
const stateValues: ReadonlyMap<string, RegExp> = new Map([
  ["status", /^\{"namespace":"[^"]+","source":"[^"]+","importer":/],
  ["record", /^\{"source":"[^"]+","switchedAt":/],
  ["wish", /^\{"id":"[^"]+","turn":"(?:switch|back)"/],
  ["flushed", /^\{"generation":\d+,"note":\d+\}$/],
  ["source-only", /^\{"sourceOnly":\[/],
  ["gate", /^\{"isForward":(?:true|false),"stop":/],
  ["resume", /^\{"resumedStop":"/],
  ["unused", /^\[[\d,]*\]$/],
  ["script", /^"script [\da-f]{40} calls /],
  ["flush", /^""$/],
]);

export function isImporterState(namespace: string, key: Uint8Array, value: Uint8Array): boolean {
  if (namespace !== importsNamespace) return false;
  const [, kind = ""] = /^([\w-]+):/.exec(textOf(key)) ?? [];
  return stateValues.get(kind)?.test(textOf(value)) === true;
}
