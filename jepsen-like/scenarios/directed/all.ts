// All directed scenarios by name. Unlike a random one, a directed scenario scripts a specific
// sequence of faults.

import { ageScenarios } from "./cluster/age.js";
import { configScenarios } from "./cluster/config-scenarios.js";
import { duplicateIdScenarios } from "./cluster/duplicate-node-id.js";
import { firstPlacementScenarios } from "./cluster/first-placement.js";
import { lastingFaultScenarios } from "./cluster/lasting-faults.js";
import { limitScenarios } from "./cluster/limits.js";
import { migrationScenarios } from "./cluster/migrations.js";
import { movedNodeScenarios } from "./cluster/moved-nodes.js";
import { newStoreScenarios } from "./cluster/new-stores.js";
import { removalScenarios } from "./cluster/removals.js";
import { upgradeScenarios } from "./cluster/upgrades.js";
import type { Directed } from "./directed.js";
import { cutLinkScenarios } from "./failover/cut-links.js";
import { failoverScenarios } from "./failover/failover-takeover.js";
import { handOverScenarios } from "./failover/hand-over-release.js";
import { handOverTargetScenarios } from "./failover/hand-over-targets.js";
import { outageScenarios } from "./failover/outages.js";
import { standbyNoteScenarios } from "./failover/standby-notes.js";
import { standbyRoleScenarios } from "./failover/standby-roles.js";
import { fanOutScenarios } from "./invalidation/fan-outs.js";
import { nearScenarios } from "./invalidation/near-caches.js";
import { nearFleetScenarios } from "./invalidation/near-fleets.js";
import { tagSkipScenarios } from "./invalidation/tag-skips.js";
import { tagScenarios } from "./invalidation/tags.js";
import { leaseChangeScenarios } from "./leases/lease-changes.js";
import { leaseScenarios } from "./leases/lease-scenarios.js";
import { linkScenarios } from "./links/links.js";
import { regionFailoverScenarios } from "./links/region-failover.js";
import { loadScenarios } from "./loads/load-leases.js";
import { nestedLoadScenarios } from "./loads/nested-loads.js";
import { originBudgetScenarios } from "./loads/origin-budgets.js";
import { hotKeyScenarios } from "./memory/hot-keys.js";
import { memoryScenarios } from "./memory/memory.js";
import { workingSetScenarios } from "./memory/working-sets.js";
import { originScenarios } from "./origins/origins.js";
import { writeBehindScenarios } from "./origins/write-behind.js";
import { writeBehindRowScenarios } from "./origins/write-behind-rows.js";
import { awaitedReturnScenarios } from "./persistence/awaited-returns.js";
import { durableRecoveryScenarios } from "./persistence/durable-recoveries.js";
import { finalSequenceScenarios } from "./persistence/final-sequences.js";
import { diskScenarios } from "./persistence/imperfect-disks.js";
import { journalScenarios } from "./persistence/journals.js";
import { longStops } from "./persistence/long-stops.js";
import { partialCheckpointScenarios } from "./persistence/partial-checkpoints.js";
import { plannedStopScenarios } from "./persistence/planned-stops.js";
import { restartScenarios } from "./persistence/restarts.js";
import { automaticVoterScenarios } from "./raft/automatic-voters.js";
import { bootstrapScenarios } from "./raft/bootstraps.js";
import { raftScenarios } from "./raft/raft-scenarios.js";
import { recoveryScenarios } from "./raft/recoveries.js";
import { batchedCommandScenarios } from "./redis/batched-commands.js";
import { keyHoldScenarios } from "./redis/key-holds.js";
import { longStepScenarios } from "./redis/long-steps.js";
import { patchScenarios } from "./redis/patches.js";
import { queueFailureScenarios } from "./redis/queue-failures.js";
import { redisScenarios } from "./redis/redis.js";
import { stepScenarios } from "./redis/steps.js";
import { trackingScenarios } from "./redis/tracking.js";
import { homeMoveScenarios } from "./regions/home-moves.js";
import { oneRegionScenarios } from "./regions/one-region.js";
import { regionScenarios } from "./regions/regions.js";
import { whatFailsScenarios } from "./regions/what-fails.js";
import { catchUpScenarios } from "./replication/catch-ups.js";
import { replicaReadScenarios } from "./replication/replica-reads.js";
import { inSyncScenarios } from "./replication/replication-in-sync.js";
import { replicaScenarios } from "./replication/replication-metadata.js";
import { rewindScenarios } from "./replication/replication-rewind.js";
import { streamScenarios } from "./replication/replication-stream.js";
import { unackedScenarios } from "./replication/replication-unacked.js";
import { slowBackupScenarios } from "./replication/slow-backups.js";
import { verificationScenarios } from "./replication/verification.js";
import { coordinationScenarios } from "./requests/coordination.js";
import { resendScenarios } from "./requests/resends.js";
import { serviceScenarios } from "./requests/service-requests.js";
import { unaryCallScenarios } from "./requests/unary-calls.js";
import { writeOnceScenarios } from "./requests/write-once.js";
import { mergeScenarios } from "./resharding/merges.js";
import { moveScenarios } from "./resharding/moves.js";
import { newcomerScenarios } from "./resharding/newcomers.js";
import { primaryBalanceScenarios } from "./resharding/primary-balance.js";
import { splitScenarios } from "./resharding/splits.js";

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
  ...handOverTargetScenarios,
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
  ...firstPlacementScenarios,
  ...automaticVoterScenarios,
  ...tagScenarios,
  ...tagSkipScenarios,
  ...nestedLoadScenarios,
  ...ageScenarios,
  ...upgradeScenarios,
  ...migrationScenarios,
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
  ...longStops,
  ...awaitedReturnScenarios,
  ...regionScenarios,
  ...homeMoveScenarios,
  ...linkScenarios,
  ...regionFailoverScenarios,
  ...whatFailsScenarios,
  ...stepScenarios,
  ...patchScenarios,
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
