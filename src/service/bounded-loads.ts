// Decides when a replica may serve the read of `getOrLoad`: only for a hit, and only if the caller
// accepts bounded staleness (PROTOCOL §C4). A miss needs the primary, which chooses the one caller
// that loads the key.

import { readModeOf } from "../core/control/state/control-state.js";
import {
  type DataRequest,
  isReplicaRead,
  type ReplicaRead,
  type ReplicaReply,
} from "../model/data-request.js";
import type { Sequence } from "../model/ids.js";
import { slotOf } from "../model/slot.js";
import type { DataNode } from "./data-node.js";
import type { RequestContext } from "./request-context.js";

/** The read to offer to replicas; undefined if only the primary can serve the request. */
export function replicaReadOf(
  { request, options }: Pick<RequestContext, "request" | "options">,
  node: Pick<DataNode, "state" | "isCutOff">,
): ReplicaRead | undefined {
  if (request.kind !== "load") return isReplicaRead(request) ? request : undefined;
  // ⚑ replica-hits-are-opt-in
  const terms = request.bounded;
  if (terms === undefined || request.permit !== undefined) return undefined;
  const { namespace, key, near, acceptStale } = request;
  const record = node.state.namespaces.get(namespace);
  // Only a primary can tell whether an unflushed row lacks columns.
  if (record === undefined || record.config.writePolicy === "write_behind") return undefined;
  if (terms.onlyIfDefault && readModeOf(record) !== "bounded") return undefined;
  // ⚑ bounded-load-reads-own-writes
  const written = options.readYourWrites?.requiredFor(slotOf(key)) ?? 0;
  // An expired value needs a refresh, unless the primary is out of reach.
  const takesStale = acceptStale && record.config.staleIfCutOff && node.isCutOff();
  return {
    kind: "get",
    namespace,
    key,
    near,
    readMode: "bounded",
    maxStalenessMs: terms.maxStalenessMs ?? record.config.maxStalenessMs,
    atLeast: Math.max(terms.atLeast ?? 0, written) as Sequence,
    loader: takesStale ? "takes-stale" : "needs-fresh",
  };
}

/** Whether the caller accepts a result of unknown age. */
export function acceptsStale(request: DataRequest): boolean {
  return request.kind !== "load" || request.acceptStale;
}

/** Whether a replica's reply completes the request. */
export function isFinal(request: DataRequest, reply: ReplicaReply): boolean {
  if (request.kind !== "load" || reply.kind !== "get") return true;
  return reply.status === "STALE" ? request.acceptStale : reply.status !== "MISS";
}
