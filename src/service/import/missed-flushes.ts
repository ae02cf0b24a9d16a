// Handles a flush of a namespace that arrives from another region while the old Redis server of a
// live migration is still authoritative (PROTOCOL §20). That server may hold irreplaceable data,
// and a late flush would erase newer writes, so a flush is never applied. The link is told, and the
// namespace is marked until an operator acts. After the cutover the flush is applied, but counts as
// a loss of data, which does not reach the source.

import type { Slot } from "../../model/ids.js";
import { slotCount } from "../../model/slot.js";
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

const everySlot = [{ lo: 0 as Slot, hi: (slotCount - 1) as Slot }];

/** Whether a link's flush removes items that the importer would then delete from its source. */
function isLoss(
  { namespaces }: DataNode["state"],
  { namespace, local }: Parameters<InvalidationService["invalidate"]>[0],
): boolean {
  const config = namespaces.get(namespace)?.config;
  if (config?.import !== "switched") return false;
  return local !== "gap" || config.eviction !== "none";
}

export function withMissedFlushes<Service extends Pick<InvalidationService, "invalidate">>(
  service: Service,
  { node, admin, gate }: Deps,
): Service {
  const invalidate: InvalidationService["invalidate"] = (invalidation, respond) => {
    const { namespace: name, wholeNamespace, fromLink, local, deadline } = invalidation;
    if (!wholeNamespace) return service.invalidate(invalidation, respond);
    const record = node.state.namespaces.get(name);
    const options = { requestId: "", basisIndex: 0, deadline };
    const isRelayed = gate.relays(name);
    if (isRelayed && (fromLink || local === "gap")) {
      if (!record) return respond(skipped);
      return admin.change({ kind: "miss-flush", name }, options, (changed) => {
        respond(changed.ok ? skipped : changed);
      });
    }
    if (!(fromLink || local === "gap") || !isLoss(node.state, invalidation))
      return flush(invalidation, respond);
    // ⚑ link-flush-is-import-loss
    admin.change({ kind: "report-import-loss", name, slots: everySlot }, options, (changed) => {
      if (changed.ok) flush(invalidation, respond);
      else respond(changed);
    });
  };
  const flush: InvalidationService["invalidate"] = (invalidation, respond) => {
    const { namespace: name, local, soft, deadline } = invalidation;
    const options = { requestId: "", basisIndex: 0, deadline };
    const isRelayed = gate.relays(name);
    const through = node.state.namespaces.get(name)?.missedFlushAt;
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
