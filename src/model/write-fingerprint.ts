// Tells a retry from a different write that reuses its `client_id` and `request_seq`, as happens
// when a process forks or restarts with the same id (PROTOCOL §5).

import { emptyBytes, utf8 } from "../base/bytes.js";
import { hash32 } from "../base/hash.js";
import type { DataRequest, RequestIdentity } from "./data-request.js";
import { payloadBytes } from "./step.js";

/**
 * A nonzero 32-bit hash of a client's write. It omits what a retry may change, such as the TTL.
 * Nodes store and compare fingerprints, so the algorithm is part of cluster version 6.
 */
export function fingerprintOf(request: DataRequest): number {
  const key = ("key" in request && request.key) || emptyBytes;
  const { terms, value = emptyBytes } = contentOf(request);
  const header = utf8([request.kind, request.namespace, ...terms].join(" "));
  return hash32(value, hash32(key, hash32(header))) || 1;
}

function contentOf(request: DataRequest): { terms: (string | number)[]; value?: Uint8Array } {
  switch (request.kind) {
    case "set": {
      const { condition, tags, value } = request;
      const version = "version" in condition ? condition.version : 0;
      return { terms: [condition.kind, version, ...tags.toSorted()], value };
    }
    case "fill":
      return { terms: [request.loaded.kind, request.lease], ...request.loaded };
    case "increment":
      return { terms: [request.delta, request.initial] };
    case "step":
      return { terms: [], value: payloadBytes(request.call) };
    default:
      return { terms: [] };
  }
}

/**
 * Adds the fingerprint to a request's identity, if it has one. Only a listener may call this, since
 * the layers below turn a write into other requests.
 */
export function withFingerprint(request: DataRequest): DataRequest {
  if (!("identity" in request) || request.identity === undefined) return request;
  return { ...request, identity: { fingerprint: fingerprintOf(request), ...request.identity } };
}

/** The message of the INVALID_ARGUMENT error for a reused identity. */
export function reusedIdentityText({ clientId, requestSeq }: RequestIdentity): string {
  return (
    `request_seq ${requestSeq} of client_id ${JSON.stringify(clientId)} was already used for a ` +
    "different write; give each process its own random client_id"
  );
}
