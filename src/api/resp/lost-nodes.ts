// Decides whether Redis clients may still be redirected to a node to which this one has lost its
// connection. Clients must not be redirected to a dead node, since most report a refused connection
// as an error. But a node that is only cut off from this one still serves its clients, and this
// node could not proxy their requests.

import type { Instant } from "../../base/time.js";
import type { NodeId } from "../../model/ids.js";
import type { Clock } from "../../ports/clock.js";

export type LostNodesOptions = {
  readonly clock: Clock;
  readonly isConnected: (node: NodeId) => boolean;
  readonly holdsLease: () => boolean;
  /** Resolves to false if the leader cannot be asked. Never rejects. */
  readonly isReachedByLeader: (node: NodeId) => Promise<boolean>;
  /** Whether a node responds within a time that a client can wait. Never rejects. */
  readonly ping: (node: NodeId) => Promise<boolean>;
};

type Loss = {
  readonly at: Instant;
  /** This node's lease had expired first, so the fault is probably on its own side. */
  readonly followsLeaseLoss: boolean;
  isAlive: boolean;
};

/**
 * How long a disconnected node is presumed dead. By then it would have been failed over, so if it
 * is still a primary, only this node cannot reach it.
 */
const suspectedMs = 3000;

export class LostNodes {
  readonly #options: LostNodesOptions;
  readonly #losses = new Map<NodeId, Loss>();
  /** The questions to the leader that are in flight. */
  readonly pendingChecks = new Set<Promise<void>>();
  /** The round of pings in flight, which all waiting clients share. */
  #pings: Promise<boolean> | undefined;

  constructor(options: LostNodesOptions) {
    this.#options = options;
  }

  /** Whether the node is presumed dead. The first call after a disconnection records it. */
  isSuspected(node: NodeId): boolean {
    const loss = this.#lossOf(node);
    if (loss === undefined || loss.isAlive || loss.followsLeaseLoss) return false;
    return this.#options.clock.now() < loss.at + suspectedMs;
  }

  suspected(): NodeId[] {
    return [...this.#losses.keys()].filter((node) => this.isSuspected(node));
  }

  /**
   * Whether this node has no lease and reaches none of these nodes. A node that disconnected while
   * the lease was still valid has probably failed itself, so it is no sign of isolation.
   */
  async isIsolatedFrom(nodes: readonly NodeId[]): Promise<boolean> {
    const { holdsLease, isConnected } = this.#options;
    if (holdsLease()) return false;
    if (nodes.some((node) => this.#lossOf(node)?.followsLeaseLoss === false)) return false;
    // Connections time out only well after the failover.
    this.#pings ??= this.#isAnyResponding(nodes.filter(isConnected)).finally(() => {
      this.#pings = undefined;
    });
    return !(await this.#pings) && !holdsLease();
  }

  #isAnyResponding(nodes: readonly NodeId[]): Promise<boolean> {
    return new Promise((resolve) => {
      const pings = nodes.map(async (node) => {
        if (await this.#options.ping(node)) resolve(true);
      });
      void Promise.all(pings).then(() => resolve(false));
    });
  }

  #lossOf(node: NodeId): Loss | undefined {
    if (!this.#options.isConnected(node)) return this.#losses.get(node) ?? this.#record(node);
    this.#losses.delete(node);
    return undefined;
  }

  #record(node: NodeId): Loss {
    const { clock, holdsLease, isReachedByLeader } = this.#options;
    const loss = { at: clock.now(), followsLeaseLoss: !holdsLease(), isAlive: false };
    this.#losses.set(node, loss);
    if (loss.followsLeaseLoss) return loss;
    // How the connection ended proves nothing: a firewall or proxy may reset it, as a crash does.
    const check = isReachedByLeader(node).then((isAlive) => {
      loss.isAlive = isAlive;
      this.pendingChecks.delete(check);
    });
    this.pendingChecks.add(check);
    return loss;
  }
}
