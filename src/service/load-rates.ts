// Computes the rate at which each client may load from the origin during a cache outage: the
// origin's capacity for this node's shards, divided among the clients that load from them.

import { after, type Duration, type Instant } from "../base/time.js";

/** A client counts as active for this long after its last request. */
const activeMs: Duration = 60_000;
/** The interval between removals of inactive clients. */
const pruneMs: Duration = 250;

type Clients = {
  /** When each client last requested a lease, most recent last. */
  readonly seen: Map<object, Instant>;
  pruneAt: Instant;
};

export class LoadRates {
  readonly #namespaces = new Map<string, Clients>();

  /**
   * Marks a client as active.
   * @param perSecond the loads that the origin accepts from this node
   * @returns the client's share of that rate
   */
  shareFor(
    client: object,
    namespace: string,
    { perSecond, now }: { readonly perSecond: number; readonly now: Instant },
  ): number {
    let clients = this.#namespaces.get(namespace);
    if (clients === undefined) {
      clients = { seen: new Map(), pruneAt: now };
      this.#namespaces.set(namespace, clients);
    }
    const { seen } = clients;
    seen.delete(client);
    seen.set(client, now);
    if (now >= clients.pruneAt) {
      for (const [one, at] of seen) {
        if (after(at, activeMs) > now) break;
        seen.delete(one);
      }
      clients.pruneAt = after(now, pruneMs);
    }
    return perSecond / seen.size;
  }

  /** Removes a disconnected client. */
  remove(client: object): void {
    for (const [namespace, { seen }] of this.#namespaces) {
      seen.delete(client);
      if (seen.size === 0) this.#namespaces.delete(namespace);
    }
  }
}
