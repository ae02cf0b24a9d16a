// All directed scenarios by name. Unlike a random one, a directed scenario scripts a specific
// sequence of faults.

import { ageScenarios } from "./age.js";
import { automaticVoterScenarios } from "./automatic-voters.js";
import { awaitedReturnScenarios } from "./awaited-returns.js";
import { batchedCommandScenarios } from "./batched-commands.js";
import { bootstrapScenarios } from "./bootstraps.js";
import { catchUpScenarios } from "./catch-ups.js";
import { configScenarios } from "./config-scenarios.js";
import { coordinationScenarios } from "./coordination.js";
import { cutLinkScenarios } from "./cut-links.js";
import type { Directed } from "./directed.js";
import { duplicateIdScenarios } from "./duplicate-node-id.js";
import { durableRecoveryScenarios } from "./durable-recoveries.js";
import { failoverScenarios } from "./failover-takeover.js";
import { fanOutScenarios } from "./fan-outs.js";
import { finalSequenceScenarios } from "./final-sequences.js";
import { handOverScenarios } from "./hand-over-release.js";
import { homeMoveScenarios } from "./home-moves.js";
import { hotKeyScenarios } from "./hot-keys.js";
import { diskScenarios } from "./imperfect-disks.js";
import { journalScenarios } from "./journals.js";
import { keyHoldScenarios } from "./key-holds.js";
import { lastingFaultScenarios } from "./lasting-faults.js";
import { leaseChangeScenarios } from "./lease-changes.js";
import { leaseScenarios } from "./lease-scenarios.js";
import { limitScenarios } from "./limits.js";
import { linkScenarios } from "./links.js";
import { loadScenarios } from "./load-leases.js";
import { longStepScenarios } from "./long-steps.js";
import { memoryScenarios } from "./memory.js";
import { mergeScenarios } from "./merges.js";
import { movedNodeScenarios } from "./moved-nodes.js";
import { moveScenarios } from "./moves.js";
import { nearScenarios } from "./near-caches.js";
import { nearFleetScenarios } from "./near-fleets.js";
import { nestedLoadScenarios } from "./nested-loads.js";
import { newStoreScenarios } from "./new-stores.js";
import { newcomerScenarios } from "./newcomers.js";
import { oneRegionScenarios } from "./one-region.js";
import { originBudgetScenarios } from "./origin-budgets.js";
import { originScenarios } from "./origins.js";
import { outageScenarios } from "./outages.js";
import { partialCheckpointScenarios } from "./partial-checkpoints.js";
import { plannedStopScenarios } from "./planned-stops.js";
import { primaryBalanceScenarios } from "./primary-balance.js";
import { queueFailureScenarios } from "./queue-failures.js";
import { raftScenarios } from "./raft-scenarios.js";
import { recoveryScenarios } from "./recoveries.js";
import { redisScenarios } from "./redis.js";
import { regionFailoverScenarios } from "./region-failover.js";
import { regionScenarios } from "./regions.js";
import { removalScenarios } from "./removals.js";
import { replicaReadScenarios } from "./replica-reads.js";
import { inSyncScenarios } from "./replication-in-sync.js";
import { replicaScenarios } from "./replication-metadata.js";
import { rewindScenarios } from "./replication-rewind.js";
import { streamScenarios } from "./replication-stream.js";
import { unackedScenarios } from "./replication-unacked.js";
import { resendScenarios } from "./resends.js";
import { restartScenarios } from "./restarts.js";
import { serviceScenarios } from "./service-requests.js";
import { slowBackupScenarios } from "./slow-backups.js";
import { splitScenarios } from "./splits.js";
import { standbyNoteScenarios } from "./standby-notes.js";
import { standbyRoleScenarios } from "./standby-roles.js";
import { stepScenarios } from "./steps.js";
import { tagSkipScenarios } from "./tag-skips.js";
import { tagScenarios } from "./tags.js";
import { trackingScenarios } from "./tracking.js";
import { unaryCallScenarios } from "./unary-calls.js";
import { upgradeScenarios } from "./upgrades.js";
import { verificationScenarios } from "./verification.js";
import { whatFailsScenarios } from "./what-fails.js";
import { workingSetScenarios } from "./working-sets.js";
import { writeBehindScenarios } from "./write-behind.js";
import { writeBehindRowScenarios } from "./write-behind-rows.js";
import { writeOnceScenarios } from "./write-once.js";

export const directedScenarios: readonly Directed[] = [
  ...raftScenarios,
  ...leaseScenarios,
  ...leaseChangeScenarios,
  ...inSyncScenarios,
  ...unackedScenarios,
  ...streamScenarios,
  ...rewindScenarios,
  ...replicaScenarios,
  ...failoverScenarios,
  ...handOverScenarios,
  ...moveScenarios,
  ...primaryBalanceScenarios,
  ...newcomerScenarios,
  ...splitScenarios,
  ...mergeScenarios,
  ...serviceScenarios,
  ...unaryCallScenarios,
  ...outageScenarios,
  ...replicaReadScenarios,
  ...fanOutScenarios,
  ...nearScenarios,
  ...nearFleetScenarios,
  ...hotKeyScenarios,
  ...loadScenarios,
  ...originBudgetScenarios,
  ...configScenarios,
  ...limitScenarios,
  ...memoryScenarios,
  ...workingSetScenarios,
  ...slowBackupScenarios,
  ...cutLinkScenarios,
  ...removalScenarios,
  ...movedNodeScenarios,
  ...duplicateIdScenarios,
  ...bootstrapScenarios,
  ...automaticVoterScenarios,
  ...tagScenarios,
  ...tagSkipScenarios,
  ...nestedLoadScenarios,
  ...ageScenarios,
  ...upgradeScenarios,
  ...recoveryScenarios,
  ...oneRegionScenarios,
  ...restartScenarios,
  ...plannedStopScenarios,
  ...finalSequenceScenarios,
  ...newStoreScenarios,
  ...journalScenarios,
  ...diskScenarios,
  ...lastingFaultScenarios,
  ...durableRecoveryScenarios,
  ...queueFailureScenarios,
  ...partialCheckpointScenarios,
  ...awaitedReturnScenarios,
  ...regionScenarios,
  ...homeMoveScenarios,
  ...linkScenarios,
  ...regionFailoverScenarios,
  ...whatFailsScenarios,
  ...stepScenarios,
  ...longStepScenarios,
  ...keyHoldScenarios,
  ...resendScenarios,
  ...trackingScenarios,
  ...batchedCommandScenarios,
  ...redisScenarios,
  ...coordinationScenarios,
  ...originScenarios,
  ...writeOnceScenarios,
  ...writeBehindScenarios,
  ...writeBehindRowScenarios,
  ...catchUpScenarios,
  ...verificationScenarios,
  ...standbyNoteScenarios,
  ...standbyRoleScenarios,
];
