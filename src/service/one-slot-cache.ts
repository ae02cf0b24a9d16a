// The cache layer for single-slot namespaces. It prefixes their keys with the namespace's hash tag
// and passes other requests through.

import type { Respond } from "../driver/shard/shard-call.js";
import type { DataRequest } from "../model/data-request.js";
import { withNamespaceTag } from "../model/one-slot.js";
import type { ClientCache } from "./client-cache.js";
import type { ExecuteOptions } from "./request-context.js";
import type { SingleSlotNamespaces } from "./single-slot-namespaces.js";

export class OneSlotCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #slots: SingleSlotNamespaces;

  constructor(cache: ClientCache, slots: SingleSlotNamespaces) {
    this.#cache = cache;
    this.#slots = slots;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const home = this.#slots.homeOf(request.namespace);
    if (home === undefined || !("key" in request) || request.key === undefined) {
      this.#cache.execute(request, options, respond);
      return;
    }
    const key = withNamespaceTag(home.tag, request.key);
    // A routing client's epoch refers to the key's usual slot, so it is ignored.
    this.#cache.execute(
      withStoredKey(request, key, options),
      { ...options, epoch: 0 },
      (executed) => {
        const isGet = executed.ok && executed.reply.kind === "get";
        // Clients would cache a hot value under the key's usual slot.
        respond(isGet ? { ok: true, reply: { ...executed.reply, hot: undefined } } : executed);
      },
    );
  }
}

/** Rewrites the request to use the stored key. */
function withStoredKey<R extends Extract<DataRequest, { key?: unknown }>>(
  request: R,
  key: Uint8Array,
  { epoch }: ExecuteOptions,
): DataRequest {
  // The client's history refers to the key's usual slot, and does not apply to this slot.
  if (request.kind === "load") {
    const bounded = request.bounded?.atLeast ? undefined : request.bounded;
    return { ...request, key, near: false, bounded };
  }
  if (request.kind !== "get") return { ...request, key };
  const usesHistory = epoch !== 0 || Boolean(request.atLeast) || request.readMode === "session";
  const overrides = usesHistory ? { readMode: "linearizable", seen: [], atLeast: undefined } : {};
  return { ...request, key, near: false, ...overrides } as DataRequest;
}
