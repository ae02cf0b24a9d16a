// Determines whether a node is ready, and the reason that its HTTP endpoints give if not.

import type { NodeDriver } from "../../driver/node.js";
import { type HealthInput, healthOf } from "../../model/cluster-health.js";
import { healthFacts } from "../../service/admin/health-facts.js";
import { readReplicaBuilds } from "../../service/admin/read-replica-builds.js";
import type { StartUp } from "./start-up.js";

/** Why clients should not use this node now; undefined if they may. */
export function notReadyReason(node: NodeDriver, startUp: StartUp): string | undefined {
  if (node.leaving) return "leaving";
  if (node.leader === undefined && node.identityProblem) return node.identityProblem;
  if (node.waitsFor !== undefined) return `no cluster yet: waiting for ${node.waitsFor}`;
  if (node.checkpointProblem !== undefined) return node.checkpointProblem;
  if (node.member === undefined) return node.registrationProblem ?? "not registered yet";
  if (node.leader === undefined) return "no Raft leader";
  if (node.holdsLease()) return startUp.notReady;
  const { problem } = node.disk;
  return problem === undefined ? "no lease" : `no lease; the node ${problem}`;
}

/** Whether a node that is not ready can still serve reads under `stale_if_cut_off`. */
export function servesStale(node: NodeDriver): boolean {
  if (node.leaving || !node.isCutOff()) return false;
  return [...node.state.namespaces.values()].some(({ config }) => config.staleIfCutOff);
}

/**
 * Why a rolling update must not stop the next node yet, according to the control state; undefined
 * if it may. A restarted node is still a member, so its replicas count as missing until they have
 * caught up.
 * @param hasTimedOut whether the caller has waited long enough for nodes that are down
 */
export function unhealthyReason(node: NodeDriver, hasTimedOut: boolean): string | undefined {
  const facts = localHealthFacts(node);
  if (hasTimedOut && facts.silent.length > 0) return readReplicaBuilds(node);
  const { isHealthy, problems } = healthOf(facts);
  return isHealthy ? readReplicaBuilds(node) : problems.join("; ");
}

/** The cluster's health from local state alone. */
export function localHealthFacts(node: NodeDriver): HealthInput {
  const { state, leader, lostVotes, identityProblem } = node;
  const voters = node.raftStatus().membership.voters.map(({ id }) => id);
  const disks = [{ node: node.self, problem: node.disk.problem ?? "", setAside: [] }];
  return { ...healthFacts({ state, leader, voters, lostVotes, identityProblem }), disks };
}
