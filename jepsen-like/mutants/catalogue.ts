// The list of all mutants (deliberately injected bugs), collected from one file per part of the
// protocol.

import { ageMutants } from "./catalogue-age.js";
import { catchUpMutants } from "./catalogue-catch-ups.js";
import { controlPlaneMutants } from "./catalogue-control-plane.js";
import { coordinationMutants } from "./catalogue-coordination.js";
import { copyMutants } from "./catalogue-copies.js";
import { durableMutants } from "./catalogue-durable.js";
import { failoverMutants } from "./catalogue-failover.js";
import { plainMutants } from "./catalogue-fast-path.js";
import { hotKeyMutants } from "./catalogue-hot-keys.js";
import { identityMutants } from "./catalogue-identity.js";
import { importMutants } from "./catalogue-imports.js";
import { leaseMutants } from "./catalogue-lease.js";
import { leaseChangeMutants } from "./catalogue-lease-changes.js";
import { linkRepeatMutants } from "./catalogue-link-repeats.js";
import { linkMutants } from "./catalogue-links.js";
import { loadMutants } from "./catalogue-loads.js";
import { memoryMutants } from "./catalogue-memory.js";
import { mergeMutants } from "./catalogue-merges.js";
import { mishapMutants } from "./catalogue-mishaps.js";
import { moveMutants } from "./catalogue-moves.js";
import { nearMutants } from "./catalogue-near.js";
import { nearFleetMutants } from "./catalogue-near-fleets.js";
import { nestedLoadMutants } from "./catalogue-nested-loads.js";
import { originMutants } from "./catalogue-origins.js";
import { outageMutants } from "./catalogue-outages.js";
import { overloadMutants } from "./catalogue-overload.js";
import { pausedLoadMutants } from "./catalogue-paused-loads.js";
import { raftMutants } from "./catalogue-raft.js";
import { redisMutants } from "./catalogue-redis.js";
import { regionFailoverMutants } from "./catalogue-region-failover.js";
import { regionMutants } from "./catalogue-regions.js";
import { replicaReadMutants } from "./catalogue-replica-reads.js";
import { replicationMutants } from "./catalogue-replication.js";
import { requestMutants } from "./catalogue-requests.js";
import { restartMutants } from "./catalogue-restarts.js";
import { serviceMutants } from "./catalogue-service.js";
import { splitMutants } from "./catalogue-splits.js";
import { standbyMutants } from "./catalogue-standbys.js";
import { stepMutants } from "./catalogue-steps.js";
import { streamMutants } from "./catalogue-stream.js";
import { tagMutants } from "./catalogue-tags.js";
import { transactionMutants } from "./catalogue-transactions.js";
import { upgradeMutants } from "./catalogue-upgrades.js";
import { verificationMutants } from "./catalogue-verification.js";
import { writeBehindMutants } from "./catalogue-write-behind.js";
import type { Mutant } from "./mutant.js";

export const catalogue: readonly Mutant[] = [
  ...raftMutants,
  ...plainMutants,
  ...leaseMutants,
  ...leaseChangeMutants,
  ...replicationMutants,
  ...catchUpMutants,
  ...streamMutants,
  ...failoverMutants,
  ...standbyMutants,
  ...moveMutants,
  ...memoryMutants,
  ...overloadMutants,
  ...ageMutants,
  ...splitMutants,
  ...mergeMutants,
  ...serviceMutants,
  ...replicaReadMutants,
  ...nearMutants,
  ...nearFleetMutants,
  ...tagMutants,
  ...hotKeyMutants,
  ...loadMutants,
  ...nestedLoadMutants,
  ...copyMutants,
  ...originMutants,
  ...importMutants,
  ...linkMutants,
  ...linkRepeatMutants,
  ...regionFailoverMutants,
  ...writeBehindMutants,
  ...controlPlaneMutants,
  ...identityMutants,
  ...upgradeMutants,
  ...restartMutants,
  ...mishapMutants,
  ...pausedLoadMutants,
  ...outageMutants,
  ...durableMutants,
  ...verificationMutants,
  ...stepMutants,
  ...redisMutants,
  ...requestMutants,
  ...transactionMutants,
  ...coordinationMutants,
  ...regionMutants,
];
