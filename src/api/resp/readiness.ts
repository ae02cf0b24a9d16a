// Steers Redis clients and load balancers away from a node that cannot serve: it fails PING and
// closes their connections.

import type { Instant } from "../../base/time.js";
import { readModeOf } from "../../core/control/state/control-state.js";
import type { NodeDriver } from "../../driver/node.js";
import { limits } from "../../model/limits.js";
import { maxLeaseDuration } from "../../model/settings.js";
import { type ErrorReply, errorReply } from "../../protocol/resp/reply.js";

type Node = Pick<NodeDriver, "holdsLease" | "leaving" | "self" | "state">;
/** After READONLY, a client is served stale reads without a lease. */
type ConnectedClient = { readonly readsReplicas?: boolean; end(): void };

/** A longer gap between ticks is a stall, after which the lease needs time to be renewed. */
const tickMsMax = 1000;

export class Readiness {
  readonly #node: Node;
  readonly #clients: ReadonlyMap<number, ConnectedClient>;
  #tickedAt: Instant | undefined;
  /** The time since the lease was lost, or since the connections were last closed. */
  #unleasedMs = 0;
  #hasServed = false;
  #isDown = false;

  constructor(node: Node, clients: ReadonlyMap<number, ConnectedClient>) {
    this.#node = node;
    this.#clients = clients;
  }

  /** The error for PING, or undefined if ready. It uses LOADING, on which clients retry. */
  error(port: "cluster" | "proxy", readsReplicas = false): ErrorReply | undefined {
    if (this.#isDown && !(readsReplicas && this.#hasServed))
      return errorReply("LOADING this node has no lease from the cluster");
    const { leaving, state, self } = this.#node;
    if (!leaving) return undefined;
    // Cluster clients have no other node for the slots that are still here.
    const isNeeded =
      port === "cluster" && state.shards.some(({ primary }) => primary?.node === self);
    return isNeeded ? undefined : errorReply("LOADING this node is stopping");
  }

  tick(now: Instant): void {
    const elapsedMs = Math.min(tickMsMax, now - (this.#tickedAt ?? now));
    this.#tickedAt = now;
    if (this.#node.holdsLease()) {
      this.#hasServed = true;
      this.#isDown = false;
      this.#unleasedMs = 0;
      return;
    }
    this.#unleasedMs += elapsedMs;
    // An election is shorter than this, and requests wait for it.
    if (this.#unleasedMs < limits.defaultDeadlineMs + maxLeaseDuration(this.#node.state.settings))
      return;
    this.#unleasedMs = 0;
    this.#isDown = !this.#hasServed || !this.#servesStaleReads();
    // The clients of a starting node wait for `loading:0`.
    if (!this.#isDown || !this.#hasServed) return;
    for (const client of this.#clients.values()) if (!client.readsReplicas) client.end();
  }

  #servesStaleReads(): boolean {
    return [...this.#node.state.namespaces.values()].some((namespace) => {
      const mode = readModeOf(namespace);
      return mode === "bounded" ? namespace.config.staleIfCutOff : mode !== "linearizable";
    });
  }
}
