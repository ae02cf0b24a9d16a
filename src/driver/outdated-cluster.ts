// Stops a node that finds its cluster running at an unsupported version (PROTOCOL §2), while the
// old release can still resume with its data directory.

import type { ControlState } from "../core/control/state/control-state.js";
import { allMembers } from "../core/raft/membership.js";
import type { Raft } from "../core/raft/raft.js";
import { outdatedClusterAdvice, supportedVersions } from "../model/cluster-version.js";
import type { NodeOptions } from "./node-options.js";

/** Ends a mistaken rolling upgrade at its first node. */
export function stopBesideOldMembers(
  { start, ports }: NodeOptions,
  raft: Raft,
  onFatal: (reason: string) => void,
): void {
  // A new directory has nothing to migrate, and its peers may only be starting.
  if (start.kind === "new") return;
  let hasFailed = false;
  ports.transport.onOutdatedPeer?.((peer) => {
    const isMember = allMembers(raft.membership()).some(({ id }) => id === peer);
    // ⚑ old-member-stops-migration
    if (isMember && !hasFailed) {
      hasFailed = true;
      onFatal(reasonFor(`${peer} still runs`));
    }
  });
}

/** Why a process must not use its registration: a leader of the previous release accepted it. */
export function outdatedRegistration({ clusterVersion }: ControlState): string | undefined {
  return clusterVersion < supportedVersions.oldest ? reasonFor("the cluster runs") : undefined;
}

function reasonFor(subject: string): string {
  const problem = `${subject} below cluster version ${supportedVersions.oldest}`;
  return `${problem}, and this data directory was not migrated: ${outdatedClusterAdvice}`;
}
