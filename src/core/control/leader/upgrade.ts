// Decides when to raise the cluster version. Every node must have supported the next one for a
// while, so that a node that was just rolled back is not locked out.

import { after, type Duration, type Instant } from "../../../base/time.js";
import type { ClusterVersion, SupportedVersions } from "../../../model/cluster-version.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeId } from "../../../model/ids.js";
import type { RaiseVersion } from "../commands/command.js";
import type { ControlState } from "../state/control-state.js";

/** Why a node blocks the upgrade to the next version. */
export type UpgradeBlocker = {
  readonly node: NodeId;
  /**
   * `down`: no connection. `old`: its release does not support the next version. `held`: it runs
   * with `--auto-upgrade off`.
   */
  readonly why: "down" | "old" | "held";
};

/** A peer's advertised versions; undefined if it is not connected. */
export type PeerVersions =
  | { readonly versions: SupportedVersions; readonly holdsVersion: boolean }
  | undefined;

export type UpgradeInputs = {
  readonly state: ControlState;
  /** The members of the Raft group: the initial voters join it before they are registered. */
  readonly members: readonly NodeId[];
  readonly versionsOf: (node: NodeId) => PeerVersions;
};

/** The next version, and the nodes that block it. */
export type NextVersion = {
  readonly version: ClusterVersion;
  readonly obstacles: readonly UpgradeBlocker[];
};

/** How long every node must have supported the next version. */
export const upgradePauseMs: Duration = 5000;
/** How long a new cluster waits to learn the releases of voters that are not connected yet. */
const bootstrapWaitMs: Duration = 2000;

/** The next version and its obstacles; undefined if this release supports no later version. */
export function nextVersion(
  inputs: UpgradeInputs,
  newest: ClusterVersion,
): NextVersion | undefined {
  const following = inputs.state.clusterVersion + 1;
  if (following > newest) return undefined;
  const obstacles = findBlockers(newest, inputs);
  if (newest >= introducedIn.directVersions && !obstacles.some(({ why }) => why === "old")) {
    return { version: newest, obstacles };
  }
  return { version: following, obstacles: findBlockers(following, inputs) };
}

export function findBlockers(
  version: ClusterVersion,
  { state, members, versionsOf }: UpgradeInputs,
): UpgradeBlocker[] {
  const present = new Set([...state.nodes.keys(), ...members]);
  const blockers: UpgradeBlocker[] = [];
  for (const node of [...present].sort()) {
    if (state.nodes.get(node)?.state === "GONE") continue;
    const why = blockerOf(versionsOf(node), version);
    if (why !== undefined) blockers.push({ node, why });
  }
  return blockers;
}

function blockerOf(peer: PeerVersions, version: ClusterVersion): UpgradeBlocker["why"] | undefined {
  // ⚑ raise-waits-for-missing
  if (peer === undefined) return "down";
  // ⚑ raise-waits-for-old
  if (peer.versions.newest < version) return "old";
  return peer.holdsVersion ? "held" : undefined;
}

export function blockerText({ node, why }: UpgradeBlocker): string {
  switch (why) {
    case "down":
      return `${node} cannot be reached`;
    case "old":
      return `${node} runs an older release`;
    case "held":
      return `${node} was started with --auto-upgrade off`;
  }
}

/** Raises the version automatically during one leader term. */
export class AutoUpgrader {
  readonly #newest: ClusterVersion;
  /** The node count of a new cluster; 0 if this leader did not bootstrap it. */
  readonly #expectedNodes: number;
  /** When the last obstacle to the upgrade cleared. */
  #unblockedSince: Instant | undefined;
  #bootstrapDeadline: Instant | undefined;

  /** @param expectedNodes the number of nodes of a cluster that this leader bootstraps; else 0 */
  constructor(newest: ClusterVersion, expectedNodes: number) {
    this.#newest = newest;
    this.#expectedNodes = expectedNodes;
  }

  /** The version at which to start a new cluster; undefined means not known yet. */
  firstVersion(inputs: UpgradeInputs, now: Instant): ClusterVersion | undefined {
    const blockers = findBlockers(this.#newest, inputs);
    if (this.#newest < introducedIn.directVersions || blockers.some(({ why }) => why !== "down"))
      return 1;
    this.#bootstrapDeadline ??= after(now, bootstrapWaitMs);
    return blockers.length === 0 || now >= this.#bootstrapDeadline ? this.#newest : undefined;
  }

  /** The command that is due now. */
  check(inputs: UpgradeInputs, now: Instant): RaiseVersion | undefined {
    const { state } = inputs;
    if (state.clusterId === undefined || !state.settings.autoUpgrade) return undefined;
    const next = nextVersion(inputs, this.#newest);
    if (next === undefined || next.obstacles.length > 0) {
      this.#unblockedSince = undefined;
      return undefined;
    }
    this.#unblockedSince ??= now;
    // A new cluster has no older release to return to.
    const isNew = this.#expectedNodes > 0 && state.nodes.size >= this.#expectedNodes;
    if (!isNew && now < after(this.#unblockedSince, upgradePauseMs)) return undefined;
    return { kind: "raise-version", to: next.version, reason: "every node supports it" };
  }
}
