// Evaluates handshakes with other clusters (PROTOCOL §11), to detect that two clusters serve under
// one name. Nothing is stored, so a restart undoes a wrong conclusion.

import { after, type Duration, type Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import type { Membership } from "../core/raft/membership.js";
import { hasQuorum } from "../core/raft/quorum.js";
import { isRecovered, isSuccessor, type NodeId } from "../model/ids.js";
import type { ForeignPeer } from "../ports/peer-transport.js";
import type { NodeOptions } from "./node-options.js";

export type ForeignClustersOptions = {
  readonly node: NodeOptions;
  readonly state: () => ControlState;
  readonly membership: () => Membership;
  /** Called once, when the node must stop serving. */
  readonly onSuperseded: () => void;
};

/** How long a connection attempt counts as current. Peers repeat it about once a second. */
const callerMs: Duration = 10_000;
/** How long a node of a replaced cluster looks for its quorum before it counts as removed. */
const quorumWaitMs: Duration = 5000;

type Contact = ForeignPeer & { readonly at: Instant };

export class ForeignClusters {
  readonly #options: ForeignClustersOptions;
  /** The last node of another cluster that dialed this one by its name. */
  #caller: Contact | undefined;
  #successor: Contact | undefined;
  /** A node of the cluster to which this one belonged before it founded its own. */
  #owner: Contact | undefined;
  #hadQuorum = false;

  constructor(options: ForeignClustersOptions) {
    this.#options = options;
    const { transport, clock } = options.node.ports;
    transport.onForeignPeer((peer) => {
      const contact = { at: clock.now(), ...peer };
      if (peer.address === undefined) this.#onInbound(contact);
      if (this.isSuperseded) return;
      if (this.#provesReplacement(peer)) this.#successor = contact;
      // ⚑ accidental-cluster-stops
      if (this.#provesAccident(peer)) this.#owner = contact;
      if (this.isSuperseded) this.#supersede();
    });
  }

  /** Whether clients belong to another cluster, such as a recovery of this node's. */
  get isSuperseded(): boolean {
    return this.#successor !== undefined || this.#owner !== undefined;
  }

  /** Why clients must not use this node's cluster, if another one has its name. */
  get problem(): string | undefined {
    const { self } = this.#options.node;
    if (this.#successor !== undefined) {
      const { cluster, address } = this.#successor;
      return (
        `${self.id} does not serve: its cluster was replaced by cluster ${cluster} ` +
        `at ${address}; stop it, keep its data directory, ` +
        `and start it with a new one and --join ${address}`
      );
    }
    if (this.#owner === undefined) return undefined;
    const { node, cluster } = this.#owner;
    return (
      `${self.id} does not serve: it founded a cluster of its own, but ${node} of cluster ` +
      `${cluster} expects it as a member; if it lost its disk, keep this data directory, and ` +
      "start it with a new one and --join; if it never belonged to that cluster, " +
      "remove it there and restart it"
    );
  }

  /**
   * Ends a lone survivor of a replaced cluster like a removed node. A node with a quorum stays up,
   * since its cluster may have accepted writes that the successor lacks.
   */
  tick(now: Instant): void {
    if (this.#successor === undefined) return;
    const { node, membership } = this.#options;
    const isConnected = ({ id }: { readonly id: NodeId }): boolean =>
      node.ports.transport.peerInfo(id) !== undefined;
    // ⚑ superseded-quorum-is-not-removed
    this.#hadQuorum ||= hasQuorum(membership(), isConnected);
    const { at, cluster } = this.#successor;
    if (this.#hadQuorum || now < after(at, quorumWaitMs)) return;
    const reason = `it was removed: its cluster was replaced by cluster ${cluster}`;
    node.onFatal(`${reason}; keep its data directory, and rejoin with a new one`, "replaced");
  }

  /**
   * A rehearsed recovery also connects to this cluster, and can report any address. Only a
   * successor that has taken a member's place has replaced it.
   */
  #provesReplacement({ node: id, cluster, address }: ForeignPeer): boolean {
    const { nodes, clusterId = "" } = this.#options.state();
    const member = nodes.get(id);
    if (member === undefined || member.state === "GONE") return false;
    // ⚑ only-own-dial-supersedes
    if (address !== (this.#options.node.peers.get(id) ?? member.address)) return false;
    // ⚑ successor-stops-old-cluster
    return isSuccessor(cluster, clusterId);
  }

  /** A member that starts without its disk and without flags founds a cluster of one node. */
  #provesAccident({ cluster, address }: ForeignPeer): boolean {
    const { nodes, clusterId = "" } = this.#options.state();
    const isLone = this.#options.node.start.isStandalone && nodes.size <= 1;
    // A successor is younger than this cluster, so this one is not the accident.
    const isYounger = !isRecovered(clusterId) && !isSuccessor(cluster, clusterId);
    return address === undefined && isLone && isYounger;
  }

  #supersede(): void {
    const cause = this.#successor ? "the cluster was replaced" : "another cluster owns this node";
    this.#options.node.ports.logger.error(`${cause}; not serving`, { reason: this.problem ?? "" });
    this.#options.onSuperseded();
  }

  #onInbound(caller: Contact): void {
    if (this.#currentCaller() === undefined) {
      const fields = { peer: caller.node, cluster: caller.cluster };
      this.#options.node.ports.logger.warn("another cluster dials this node by its name", fields);
    }
    this.#caller = caller;
  }

  #currentCaller(): Contact | undefined {
    const caller = this.#caller;
    const now = this.#options.node.ports.clock.now();
    return caller !== undefined && now < after(caller.at, callerMs) ? caller : undefined;
  }
}
