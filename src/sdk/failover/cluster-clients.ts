// Keeps one namespace client for each cluster to which an application can fail over. They are
// replaced at every switch, so that no call shares a load that began before it.

import { SessionToken } from "../../model/session-token.js";
import { alwaysReachable } from "../call/reachability.js";
import type { Codec } from "../codec.js";
import { Fallback } from "../load/fallback.js";
import { SeenSlots } from "../map/seen-slots.js";
import { NamespaceClient } from "../namespace-client.js";
import type { NamespaceDeps } from "../namespace-deps.js";
import type { RegionFailover } from "./region-failover.js";

/** Caches the variant of a client's components that behaves as during an outage. */
const offlineParts = new WeakMap<NamespaceDeps, NamespaceDeps>();

function toOffline(deps: NamespaceDeps): NamespaceDeps {
  const cached = offlineParts.get(deps);
  if (cached !== undefined) return cached;
  const reachability = { ...alwaysReachable, isDown: true };
  const fallback = new Fallback(deps.fallback);
  const created = {
    ...deps,
    reachability,
    fallback,
    near: undefined,
    hot: undefined,
    outages: undefined,
  };
  offlineParts.set(deps, created);
  return created;
}

export class ClusterClients<Value> {
  readonly #failover: RegionFailover;
  readonly #name: string;
  readonly #codec: Codec<Value>;
  readonly #seen: SeenSlots | undefined;
  #clients: NamespaceClient<Value>[] = [];
  #switches = 0;
  #bypass: { readonly client: NamespaceClient<Value>; readonly changes: number } | undefined;

  constructor(failover: RegionFailover, name: string, codec: Codec<Value>, seen?: SeenSlots) {
    this.#failover = failover;
    this.#name = name;
    this.#codec = codec;
    this.#seen = seen;
  }

  clientFor(cluster: number): NamespaceClient<Value> {
    if (this.#switches !== this.#failover.switches) this.#clients = [];
    this.#switches = this.#failover.switches;
    this.#clients[cluster] ??= this.#create(cluster);
    return this.#clients[cluster];
  }

  /**
   * A client that loads directly from the origin. It shares no load that predates the last change.
   */
  get bypass(): NamespaceClient<Value> {
    const { changes } = this.#failover;
    if (this.#bypass?.changes !== changes) {
      const parts = toOffline(this.#failover.cluster(0).access.parts);
      parts.fallback.values.remove(this.#name, { keys: [], tags: [] });
      this.#bypass = { client: new NamespaceClient(this.#name, this.#codec, parts), changes };
    }
    return this.#bypass.client;
  }

  #create(cluster: number): NamespaceClient<Value> {
    const { parts } = this.#failover.cluster(cluster).access;
    // A session's token has only the positions of the client's own cluster.
    const seen =
      cluster === 0 || this.#seen === undefined
        ? this.#seen
        : new SeenSlots(
            { own: new SessionToken() },
            (slot) => parts.router.shardOf(slot) ?? { slots: { lo: slot, hi: slot } },
          );
    return new NamespaceClient(this.#name, this.#codec, parts, seen);
  }
}
