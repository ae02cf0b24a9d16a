// Cluster version upgrades. Uses this node's connections to find peers that do not support the next
// version, and raises the version if this node is the leader.

import type { Instant } from "../../base/time.js";
import type { Command, CommandResult, RaiseVersion } from "../../core/control/commands/command.js";
import {
  AutoUpgrader,
  blockerText,
  findBlockers,
  type NextVersion,
  nextVersion,
  type PeerVersions,
  type UpgradeBlocker,
  type UpgradeInputs,
} from "../../core/control/leader/upgrade.js";
import type { Raft } from "../../core/raft/raft.js";
import { type ClusterVersion, supportedVersions } from "../../model/cluster-version.js";
import type { NodeId } from "../../model/ids.js";
import type { PeerTransport } from "../../ports/peer-transport.js";
import type { ControlMachine } from "./control-machine.js";

export type ClusterUpgradeOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly machine: ControlMachine;
  readonly transport: PeerTransport;
};

export class ClusterUpgrade {
  readonly #options: ClusterUpgradeOptions;
  #upgrader: AutoUpgrader | undefined;

  constructor(options: ClusterUpgradeOptions) {
    this.#options = options;
  }

  /** The next version; undefined when this release does not know one. */
  next(): NextVersion | undefined {
    return nextVersion(this.#inputs(), this.#newest());
  }

  /** Call this when the node gains or loses leadership. */
  changeRole(leading: boolean): void {
    this.#upgrader = leading ? new AutoUpgrader(this.#newest()) : undefined;
  }

  /** The version at which this leader starts a new cluster; undefined means not known yet. */
  firstVersion(now: Instant): ClusterVersion | undefined {
    return this.#upgrader?.firstVersion(this.#inputs(), now);
  }

  /** The command that raises the version, if it is due and this node is the leader. */
  dueCommand(now: Instant): RaiseVersion | undefined {
    const inputs = this.#inputs();
    return inputs.state.clusterVersion < supportedVersions.oldest
      ? this.#upgrader?.migration(inputs, now)
      : this.#upgrader?.check(inputs, now);
  }

  /**
   * The reason to refuse a command, if any. An operator may raise the version even if a node is
   * configured to hold it, but never beyond what all nodes support ⚑.
   */
  refusal(command: Command): CommandResult | undefined {
    if (command.kind !== "raise-version" || this.#upgrader === undefined) return undefined;
    const blocker = this.#blocker(command.to);
    if (blocker === undefined) return undefined;
    const message = `cannot upgrade to version ${command.to} yet: ${blockerText(blocker)}`;
    return { ok: false, index: 0, code: "CONFLICT", message };
  }

  #blocker(to: ClusterVersion): UpgradeBlocker | undefined {
    if (to > this.#newest()) return { node: this.#options.self, why: "old" };
    return findBlockers(to, this.#inputs()).find(({ why }) => why !== "held");
  }

  #newest(): ClusterVersion {
    const { self, transport } = this.#options;
    return transport.peerInfo(self)?.versions.newest ?? supportedVersions.newest;
  }

  #inputs(): UpgradeInputs {
    const { raft, machine, transport } = this.#options;
    const { voters, votersOutgoing = [], learners } = raft.membership();
    return {
      state: machine.state,
      members: [...voters, ...votersOutgoing, ...learners].map(({ id }) => id),
      versionsOf: (node): PeerVersions => transport.peerInfo(node),
    };
  }
}
