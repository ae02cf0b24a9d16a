// The messages with which a node passes requests on to the old Redis server during a live
// migration, through the import worker (PROTOCOL §19).

import {
  bytes,
  counter,
  flag,
  intRange,
  list,
  message,
  struct,
  text,
  union,
  type ValueOf,
} from "../base/schema.js";
import { errorCode } from "./cache-error.js";
import { dataReply, dataRequest } from "./data-request.js";

const args = list(bytes);

const requestShape = union({
  /** A Redis client's commands. Multiple commands run as a transaction, and none blocks. */
  commands: struct({
    /** The version of the protocol in which the client wants its replies. */
    version: intRange<2 | 3>(2, 3),
    /** Selects the slot. */
    key: bytes,
    commands: list(args),
    isRead: flag,
    /** If any of these keys' fingerprints has changed, nothing runs. */
    watched: list(struct({ key: bytes, mark: text() })),
    /** The keys that the commands may change. */
    written: args,
  }),
  /** Requests fingerprints that change whenever the keys do. */
  marks: struct({ keys: args }),
  /** A request of the SDK, or of gRPC. */
  item: struct({ request: dataRequest }),
  /** An empty `type` matches keys of every type. */
  scan: struct({ cursor: counter(), count: counter(), pattern: bytes, type: text() }),
  /** Deletes the given keys, or all keys if the list is empty. */
  delete: struct({ keys: args }),
});

const responseShape = union({
  /** Each reply is raw RESP, passed to the client unchanged. */
  replies: struct({ isAborted: flag, replies: args }),
  item: struct({ reply: dataReply }),
  keys: struct({ cursor: counter(), keys: args }),
  /** The request had no effect, because the cluster is authoritative at this settings version. */
  switched: struct({ configVersion: counter() }),
  /** The request had no effect, and another importer may soon be available. */
  again: struct({ reason: text() }),
  failed: struct({ code: errorCode, message: text() }),
});

export type RelayRequest = ValueOf<typeof requestShape>;
export type RelayResponse = ValueOf<typeof responseShape>;

// These have only the fields that data requests and replies had at cluster version 3.
export const relayRequest = message(requestShape, { what: "an importer request", format: 1 }, 3);
export const relayResponse = message(responseShape, { what: "an importer response", format: 1 }, 3);

/** The term with which an importer offers to create a namespace. Any claim exceeds it. */
export const reservationTerm = 1;

/** The namespace through which importers, operators and nodes coordinate. */
export const importsNamespace = "imports";

/**
 * An event that a node records for importers, so that it survives their restarts. `flush`: clients
 * flushed the namespace after the cutover. `script`: a relayed script would fail after the cutover.
 */
export type ImportMarker = "flush" | "script";

/**
 * The key in {@link importsNamespace} of the latest marker of a kind. Its value is a JSON string.
 */
export function importMarkerKey(marker: ImportMarker, namespace: string): string {
  return `${marker}:${namespace}`;
}
