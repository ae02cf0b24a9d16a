// The options of a node: its identity, its cluster, and its I/O interfaces (clock, disk and
// network).

import type { RaftConfig } from "../core/raft/config.js";
import type { SimulatedAge } from "../core/replication/primary.js";
import type { ReplicationTuning } from "../core/replication/settings.js";
import type { NodeId, StoreId } from "../model/ids.js";
import type { Settings } from "../model/settings.js";
import type { CacheEngine } from "../model/shard-store.js";
import type { Checkpoints } from "../ports/checkpoints.js";
import type { Clock } from "../ports/clock.js";
import type { Identity } from "../ports/identity.js";
import type { JournalFiles } from "../ports/journal-files.js";
import type { LogStore } from "../ports/log-store.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import type { StepRunner } from "../ports/step-runner.js";
import type { Timers } from "../ports/timers.js";
import type { JournalTuning } from "./journal/shard-journal.js";
import type { CompactionPolicy } from "./raft/raft-driver.js";
import type { NodeStart } from "./raft/start-decision.js";
import type { VerificationPace } from "./shard/verifier.js";

export type NodePorts = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly transport: PeerTransport;
  readonly logStore: LogStore;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly identity: Identity;
  readonly stepRunner: StepRunner;
  /** Storage for shutdown checkpoints; absent means replicas do not survive a restart. */
  readonly checkpoints?: Checkpoints;
  readonly journalFiles: JournalFiles;
};

export type NodeOptions = {
  readonly self: { readonly id: NodeId; readonly storeId: StoreId };
  /** The random ID of this process, which is sent to peers. Default: none is sent. */
  readonly process?: string;
  /** The advertised address, as "host:port". */
  readonly address: string;
  /** The listen address, for use in messages. Defaults to `address`. */
  readonly listen?: string;
  readonly httpAddress: string;
  readonly region: string;
  readonly zone: string;
  readonly memoryBytes: number;
  /**
   * Returns the process's utilization since the last call, from 0 to 1. If omitted, no key counts
   * as hot.
   */
  readonly busyShare?: () => number;
  /** A lower bound on the node's capacity in small requests per second, for slow machines. */
  readonly requestsPerSecondMin?: number;
  /** Whether items stay fresh after an outage of any length, regardless of namespace settings. */
  readonly trustsOutages?: boolean;
  /** Whether the node is configured to join a cluster, and so may not know its initial voters. */
  readonly joined: boolean;
  /** Addresses for reaching peers, which override the registry. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** The voters' configured addresses. Registered and self-reported addresses take precedence. */
  readonly firstAddresses: ReadonlyMap<NodeId, string>;
  /** The number of nodes for which the initial shard placement briefly waits. */
  readonly expectedNodes: number;
  /** Only for a new cluster: the initial settings and the number of shards. */
  readonly settings: Settings;
  readonly shardCount: number;
  readonly raftConfig: RaftConfig;
  /** When to compact the log. Default: {@link defaultCompaction}. */
  readonly compaction?: CompactionPolicy;
  /** For simulations, whose journals are tiny. */
  readonly journalPace?: JournalTuning | undefined;
  /** For simulations, whose shards are tiny. */
  readonly replicationTuning?: ReplicationTuning | undefined;
  /** For simulations, which verify replicas continuously or never. */
  readonly verificationPace?: VerificationPace | undefined;
  /** For simulations of an old cluster. */
  readonly simulatedAge?: SimulatedAge | undefined;
  /** For simulations, which store few outcomes. Default: `limits.dedupeBytesMax`. */
  readonly dedupeBytesMax?: number | undefined;
  /** The seed for election timeouts. */
  readonly seed: number;
  readonly engine: CacheEngine;
  readonly start: NodeStart;
  readonly ports: NodePorts;
  /** Called when the node has stopped because of an error. Its process should end. */
  readonly onFatal: (reason: string, removal?: Removal) => void;
};

/**
 * Why a node is no longer a member. If a recovery has `replaced` its cluster, it handed nothing
 * over, so its store may be the last copy.
 */
export type Removal = "removed" | "replaced";
