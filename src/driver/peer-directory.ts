// Configures the transport with the cluster's identity and version, and the addresses of its nodes.
// Configuration files serve only for initial discovery. After that, the registry is used, and nodes
// that have moved report their new address.

import { type ControlState, initialControlState } from "../core/control/state/control-state.js";
import type { Membership } from "../core/raft/membership.js";
import { type ClusterVersion, supportedVersions } from "../model/cluster-version.js";
import type { NodeId } from "../model/ids.js";
import type { NodeOptions } from "./node-options.js";

export class PeerDirectory {
  readonly #options: NodeOptions;
  #state: ControlState = initialControlState;
  /** Addresses that nodes have reported since the registry's last update. */
  readonly #learned = new Map<NodeId, string>();
  /** Addresses from other nodes' registries, which may be older than those. */
  readonly #listed = new Map<NodeId, string>();
  /** The nodes that the registry lists as removed. */
  #gone: readonly NodeId[] = [];

  constructor(options: NodeOptions) {
    this.#options = options;
  }

  /** Sets the known addresses before any message arrives. */
  start(state: ControlState, logVersion: ClusterVersion): void {
    const { peers, firstAddresses, ports, start } = this.#options;
    const { transport } = ports;
    // The log is not applied yet, and the flags may point at another cluster.
    if (start.clusterId !== undefined) transport.setCluster(start.clusterId);
    // Only a log that has yet to be migrated keeps the previous release out.
    transport.setVersion(Math.min(logVersion, supportedVersions.oldest));
    this.update(state);
    for (const node of new Set([...peers.keys(), ...firstAddresses.keys()]))
      this.#updateTransport(node);
  }

  /** Handles a change of the control state. */
  update(state: ControlState): void {
    const before = this.#state;
    this.#state = state;
    const { transport } = this.#options.ports;
    // Do this first, since nodes that do not support the new version must not receive messages in
    // its format.
    if (state.clusterVersion !== before.clusterVersion) transport.setVersion(state.clusterVersion);
    if (state.clusterId !== undefined && state.clusterId !== before.clusterId) {
      transport.setCluster(state.clusterId);
    }
    transport.setLease?.(state.settings.leaseMs);
    if (state.nodes === before.nodes) return;
    this.#updateRemotePeers(state);
    this.#gone = [...state.nodes.values()]
      .filter((one) => one.state === "GONE")
      .map(({ id }) => id);
    for (const { id, address } of state.nodes.values()) {
      if (before.nodes.get(id)?.address === address) continue;
      this.#learned.delete(id);
      this.#listed.delete(id);
      this.#updateTransport(id);
    }
  }

  /** Stops dialing removed nodes, except for voters, which a quorum may still need. */
  updateRemoved(...memberships: readonly Membership[]): void {
    const removed = new Set(this.#gone);
    for (const { voters, votersOutgoing = [] } of memberships) {
      for (const { id } of [...voters, ...votersOutgoing]) removed.delete(id);
    }
    this.#options.ports.transport.setRemoved?.(removed);
  }

  #updateRemotePeers({ nodes }: ControlState): void {
    const { self, ports } = this.#options;
    const own = nodes.get(self.id)?.region;
    if (own === undefined) return;
    for (const { id, region } of nodes.values()) {
      ports.transport.setRemote?.(id, region !== own);
    }
  }

  /**
   * Records an address that a process has reported, or responded at. Waiting for the registry could
   * deadlock ⚑: updating it needs a leader, whose election may need this node's vote. The process
   * may be a replaced one, so the address is used only while the registered one is unreachable.
   */
  learnAddress(node: NodeId, address: string): void {
    // ⚑ peer-reports-its-address
    if (this.#learned.get(node) === address) return;
    this.#learned.set(node, address);
    this.#updateTransport(node);
  }

  /** Records the address that another node's registry lists. It replaces none that was learned. */
  addListedAddress(node: NodeId, address: string): void {
    if (this.#listed.get(node) === address) return;
    this.#listed.set(node, address);
    this.#updateTransport(node);
  }

  #updateTransport(node: NodeId): void {
    const { self, peers, firstAddresses, ports } = this.#options;
    if (node === self.id) return;
    const registered = this.#state.nodes.get(node)?.address;
    const others = [this.#learned, this.#listed, firstAddresses].map((one) => one.get(node));
    const candidates = [registered, ...others];
    const fixed = peers.get(node);
    // A voter that never registered may have no address.
    const addresses = new Set(
      (fixed === undefined ? candidates : [fixed]).flatMap((one) => one || []),
    );
    if (addresses.size > 0) ports.transport.setAddress(node, ...addresses);
  }
}
