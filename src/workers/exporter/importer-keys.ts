// Recognizes the keys that importers write for themselves, which an export omits. A restored claim
// or cutover request would interfere with a later migration.

import { importsNamespace } from "../../model/relay.js";
import { slotOf, tagOf } from "../../model/slot.js";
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
  ["unused", /^\[[\d,]*\]$/],
  ["script", /^"script [\da-f]{40} calls /],
  ["flush", /^""$/],
]);

/** A one-time import builds a large collection under such a name, with a TTL. */
const temporaryName = /^\{[^}]+\}import:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

export function isImporterState(namespace: string, key: Uint8Array, value: Uint8Array): boolean {
  if (namespace !== importsNamespace) return false;
  const [, kind = ""] = /^(\w+):/.exec(textOf(key)) ?? [];
  return stateValues.get(kind)?.test(textOf(value)) === true;
}

/** Call this only for keys with a TTL. */
export function isUnfinishedCopy(key: Uint8Array): boolean {
  if (key[0] !== 0x7b) return false;
  const name = textOf(key);
  return (
    temporaryName.test(name) && name.startsWith(`{${String.fromCharCode(...tagOf(slotOf(key)))}}`)
  );
}
