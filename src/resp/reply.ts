// Redis replies as plain data. The reply writer encodes them in the client's protocol version.

import { emptyBytes, utf8 } from "../base/bytes.js";

/** An error reply. Its text starts with an uppercase code that identifies it to clients. */
export type ErrorReply = { readonly kind: "error"; readonly text: string };

export type Reply =
  /** No value. */
  | null
  /** A whole number. */
  | number
  | bigint
  /** A string of bytes, or text in UTF-8. */
  | Uint8Array
  | string
  | readonly Reply[]
  /** A short word such as OK. */
  | { readonly kind: "status"; readonly text: string }
  | ErrorReply
  /** In the second version: a list of keys and values. */
  | { readonly kind: "map"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** Pairs that are no map, since a key may come twice. In the second version: one flat list. */
  | { readonly kind: "pairs"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** A map. In the second version: a list of pairs. */
  | { readonly kind: "rows"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** In the second version: a list. */
  | { readonly kind: "set"; readonly items: readonly Reply[] }
  /** In the second version: its text. */
  | { readonly kind: "double"; readonly value: number }
  /** In the second version: 1 or 0. */
  | { readonly kind: "boolean"; readonly value: boolean }
  /** Human-readable text, sent as a bulk string in RESP2. */
  | { readonly kind: "text"; readonly text: string }
  /** No list. The second version has a value of its own for it. */
  | { readonly kind: "no-list" }
  /** A message that the client did not ask for. In the second version: a list. */
  | { readonly kind: "push"; readonly items: readonly Reply[] }
  /** Bytes that were encoded for this client before. */
  | { readonly kind: "encoded"; readonly bytes: Uint8Array };

export const ok: Reply = { kind: "status", text: "OK" };
export const queued: Reply = { kind: "encoded", bytes: utf8("+QUEUED\r\n") };

export function errorReply(text: string): ErrorReply {
  return { kind: "error", text };
}

export function isError(reply: Reply): reply is ErrorReply {
  return typeof reply === "object" && reply !== null && "kind" in reply && reply.kind === "error";
}

/** The bytes of a reply that a primary has encoded; empty = it is another kind. */
export function encodedBytes(reply: Reply): Uint8Array {
  const isEncoded = typeof reply === "object" && reply !== null && "kind" in reply;
  return isEncoded && reply.kind === "encoded" ? reply.bytes : emptyBytes;
}
