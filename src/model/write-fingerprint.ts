// Tells a retry from a different write that reuses its `client_id` and `request_seq`, as happens
// when a process forks or restarts with the same id (PROTOCOL §5).

import { emptyBytes, utf8 } from "../base/bytes.js";
import { hash32 } from "../base/hash.js";
import { payloadBytes } from "./atomic-operation.js";
import type { DataRequest, RequestIdentity } from "./data-request.js";
import type { NamespaceId } from "./ids.js";

/**
 * A nonzero 32-bit hash of a client's write. It omits what a retry may change, such as the TTL.
 * Nodes store and compare fingerprints, so changing the algorithm needs a cluster version.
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

const hashRange = 2 ** 32;
/** With the hash and one flag, this fills the 53 bits of a number in the deduplication table. */
const namespaceRange = 2 ** 20 - 1;

/**
 * The fingerprint that is stored. The bits above the hash identify the namespace,
 * also for a request on a stream, which has no hash.
 */
export function storedFingerprint(namespace: NamespaceId, hash = 0): number {
  return (1 + (namespace % namespaceRange)) * hashRange + hash;
}

/** Whether a request differs from the stored one, in a part that is known of both. */
export function isOtherWrite(stored = 0, namespace?: NamespaceId, hash?: number): boolean {
  const storedHash = stored % hashRange;
  if (storedHash && hash && storedHash !== hash) return true;
  if (stored === storedHash) return false;
  return namespace === undefined || stored !== storedFingerprint(namespace, storedHash);
}

/** The message of the INVALID_ARGUMENT error for a reused identity. */
export function reusedIdentityText({ clientId, requestSeq }: RequestIdentity): string {
  return (
    `request_seq ${requestSeq} of client_id ${JSON.stringify(clientId)} was already used for a ` +
    "different write; give each process its own random client_id"
  );
}
