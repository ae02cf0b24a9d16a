// Flushes that a link delivers while an import's source server is authoritative (PROTOCOL §20).
// That server may hold more than copies, and a late flush would erase newer writes, so such a flush
// is never applied. The link is told, and the namespace is marked until an operator acts.

import { introducedIn } from "../../model/feature-versions.js";
import type { AdminService } from "../admin/admin-service.js";
import type { DataNode } from "../data-node.js";
import type { InvalidationResult, InvalidationService } from "../invalidation/invalidation.js";
import type { ImportGate } from "./import-gate.js";

type Deps = {
  readonly node: Pick<DataNode, "state">;
  readonly admin: Pick<AdminService, "change">;
  readonly gate: Pick<ImportGate, "relays">;
};

const skipped: InvalidationResult = {
  ok: true,
  receipt: { id: "", complete: true, parts: [], appliedMs: new Map(), isSkipped: true },
};

export function withMissedFlushes<Service extends Pick<InvalidationService, "invalidate">>(
  service: Service,
  { node, admin, gate }: Deps,
): Service {
  const invalidate: InvalidationService["invalidate"] = (invalidation, respond) => {
    const { namespace: name, wholeNamespace, fromLink, local, soft, deadline } = invalidation;
    if (!wholeNamespace) return service.invalidate(invalidation, respond);
    const record = node.state.namespaces.get(name);
    const options = { requestId: "", basisIndex: 0, deadline };
    const isRelayed = gate.relays(name);
    if (isRelayed && (fromLink || local === "gap")) {
      if (!record || node.state.clusterVersion < introducedIn.missedFlushes)
        return respond(skipped);
      return admin.change({ kind: "miss-flush", name }, options, (changed) => {
        respond(changed.ok ? skipped : changed);
      });
    }
    const through = record?.missedFlushAt;
    const removesAll = isRelayed || (!soft && local !== "gap");
    if (through === undefined || !removesAll) return service.invalidate(invalidation, respond);
    service.invalidate(invalidation, (result) => {
      if (!result.ok || !result.receipt.complete) return respond(result);
      // If this fails, the flush has still succeeded, and only the report remains.
      admin.change({ kind: "dismiss-flush", name, through }, options, () => undefined);
      respond(result);
    });
  };
  return { ...service, invalidate };
}
