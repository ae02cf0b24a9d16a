// Redis replies as plain data. The reply writer encodes them in the client's protocol version.

import { emptyBytes, utf8 } from "../../base/bytes.js";

/** An error reply. Its text starts with an uppercase code that identifies it to clients. */
export type ErrorReply = { readonly kind: "error"; readonly text: string };

export type Reply =
  /** No value. */
  | null
  /** An integer. */
  | number
  | bigint
  /** A string of bytes, or text in UTF-8. */
  | Uint8Array
  | string
  | readonly Reply[]
  /** A simple string, such as OK. */
  | { readonly kind: "status"; readonly text: string }
  | ErrorReply
  /** Sent as a flat array of keys and values in RESP2. */
  | { readonly kind: "map"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** Pairs whose keys may repeat, unlike a map's. A flat array in RESP2. */
  | { readonly kind: "pairs"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** A map. Sent as an array of pairs in RESP2. */
  | { readonly kind: "rows"; readonly entries: readonly (readonly [Reply, Reply])[] }
  /** Sent as an array in RESP2. */
  | { readonly kind: "set"; readonly items: readonly Reply[] }
  /** Sent as a string in RESP2. */
  | { readonly kind: "double"; readonly value: number }
  /** Sent as 1 or 0 in RESP2. */
  | { readonly kind: "boolean"; readonly value: boolean }
  /** Human-readable text, sent as a bulk string in RESP2. */
  | { readonly kind: "text"; readonly text: string }
  /** A null array, which has its own encoding in RESP2. */
  | { readonly kind: "null-array" }
  /** An unsolicited message. Sent as an array in RESP2. */
  | { readonly kind: "push"; readonly items: readonly Reply[] }
  /** A reply that is already encoded for this client. */
  | { readonly kind: "encoded"; readonly bytes: Uint8Array };

export const ok: Reply = { kind: "status", text: "OK" };
export const queued: Reply = { kind: "encoded", bytes: utf8("+QUEUED\r\n") };

export function errorReply(text: string): ErrorReply {
  return { kind: "error", text };
}

export function isError(reply: Reply): reply is ErrorReply {
  return typeof reply === "object" && reply !== null && "kind" in reply && reply.kind === "error";
}

/** The bytes of a reply that a primary has encoded; empty means that it is another kind. */
export function encodedBytes(reply: Reply): Uint8Array {
  const isEncoded = typeof reply === "object" && reply !== null && "kind" in reply;
  return isEncoded && reply.kind === "encoded" ? reply.bytes : emptyBytes;
}
