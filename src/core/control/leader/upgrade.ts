// Decides when to raise the cluster version. Every node must have supported the next one for a
// while, so that a node that was just rolled back is not locked out. Only a migration from an
// unsupported version makes do with a quorum.

import { after, type Duration, type Instant } from "../../../base/time.js";
import {
  type ClusterVersion,
  type SupportedVersions,
  supportedVersions,
} from "../../../model/cluster-version.js";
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
/** How long a migration waits for absent nodes. A running one dials at least once a second. */
export const migrationWaitMs: Duration = 3000;

/** The next version and its obstacles; undefined if this release supports no later version. */
export function nextVersion(
  inputs: UpgradeInputs,
  newest: ClusterVersion,
): NextVersion | undefined {
  if (inputs.state.clusterVersion >= newest) return undefined;
  return { version: newest, obstacles: findBlockers(newest, inputs) };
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
  /** When the last obstacle to the upgrade cleared. */
  #unblockedSince: Instant | undefined;
  /** When this leader began to wait for absent nodes, before a bootstrap or a migration. */
  #waitingSince: Instant | undefined;

  constructor(newest: ClusterVersion) {
    this.#newest = newest;
  }

  /** The version at which to start a new cluster; undefined means not known yet. */
  firstVersion(inputs: UpgradeInputs, now: Instant): ClusterVersion | undefined {
    const blockers = findBlockers(this.#newest, inputs);
    if (blockers.some(({ why }) => why !== "down")) return supportedVersions.oldest;
    return blockers.length === 0 || this.#hasWaited(bootstrapWaitMs, now)
      ? this.#newest
      : undefined;
  }

  /**
   * The command that migrates a cluster from an unsupported version, once it is due. No node can
   * register before it, so nobody could remove a dead node or change `auto_upgrade`. It cannot be
   * undone, so a node that still runs an old release first gets the time to make itself known.
   */
  migration(inputs: UpgradeInputs, now: Instant): RaiseVersion | undefined {
    const { oldest } = supportedVersions;
    const isComplete = findBlockers(oldest, inputs).every(({ why }) => why === "held");
    // ⚑ migration-awaits-old-nodes
    if (!isComplete && !this.#hasWaited(migrationWaitMs, now)) return undefined;
    return { kind: "raise-version", to: oldest, reason: "the data directories were migrated" };
  }

  #hasWaited(waitMs: Duration, now: Instant): boolean {
    this.#waitingSince ??= now;
    return now >= after(this.#waitingSince, waitMs);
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
    if (now < after(this.#unblockedSince, upgradePauseMs)) return undefined;
    return { kind: "raise-version", to: next.version, reason: "every node supports it" };
  }
}
