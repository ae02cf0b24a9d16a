// Makes the replication library decode names and values exactly. Its own decoder drops a leading
// U+FEFF, so a change to such a row would invalidate another key.

import type { PgoutputPlugin } from "pg-logical-replication";

type Reader = { decodeText: (bytes: Uint8Array) => string };
type Parser = Record<"msgRelation" | "readTuple", (reader: Reader, ...more: unknown[]) => unknown>;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const decodeText = (bytes: Uint8Array): string => decoder.decode(bytes);

export function preserveBom(plugin: PgoutputPlugin): void {
  const parser = Reflect.get(plugin, "parser") as Parser;
  for (const method of ["msgRelation", "readTuple"] as const) {
    const read = parser[method].bind(parser);
    parser[method] = (reader, ...more) => {
      reader.decodeText = decodeText;
      return read(reader, ...more);
    };
  }
}
