// The random scenarios, one table for simulated and real clusters: which namespaces of the workload
// are used, and which faults may happen. The namespaces determine the checkers; the seed decides
// the rest.

export type Scenario = {
  readonly name: string;
  /** One line for display. */
  readonly summary: string;
  /** Namespaces of the workload that are used; all of them when absent. */
  readonly namespaces?: readonly string[];
  /** Faults that may happen, by their names in either world; all of them when absent. */
  readonly faults?: RegExp;
  /** Those of its faults that define it; default: all. A run without any of them does not pass. */
  readonly defining?: RegExp;
  /** Set if the live world lacks its faults. The options below, except `live`, imply this. */
  readonly isSimulated?: boolean;
  /** Whether the simulated cluster spans regions, which fail as a whole beside other faults. */
  readonly hasRegions?: boolean;
  /**
   * Whether the simulated nodes are small and kept full; otherwise the seed decides in the swarm.
   */
  readonly isFull?: boolean;
  /** Whether the simulated cluster has run for years; otherwise the seed decides in the swarm. */
  readonly isOld?: boolean;
  /** Callers of getOrLoad in the simulated world; if all namespaces are used, the seed decides. */
  readonly loaders?: number;
  readonly nestedWriters?: number;
  /** The same for clients of the Redis workload. */
  readonly redisClients?: number;
  /** Whether every simulated cluster has a durable namespace, and faults of its journal. */
  readonly isDurable?: boolean;
  /** Whether it has the plan of gray-plan.ts. */
  readonly hasStandbys?: boolean;
  /**
   * Nodes and shards of a live cluster; default three and twelve. The seed decides simulated ones.
   */
  readonly live?: { readonly nodes: number; readonly shards: number };
};

const large = { nodes: 5, shards: 16 } as const;

/** The scenarios, the default of the simulated world first. */
export const scenarios: readonly Scenario[] = [
  { name: "swarm", summary: "everything: all workloads, and all faults", live: large },
  {
    name: "register-insync",
    summary: "one register a key, every write in-sync; linearizable",
    namespaces: ["strict"],
  },
  {
    name: "register-async",
    summary: "asynchronous writes; only those reported in a loss record may be lost",
    namespaces: ["loose"],
  },
  {
    name: "set-add",
    summary: "members that are added once each, and all read in the end",
    namespaces: ["members", "loose-members"],
  },
  {
    name: "counter",
    summary: "increments with forced time-outs and retries; every one takes effect once",
    namespaces: ["count", "loose-count"],
  },
  {
    name: "invalidate",
    summary: "tags and flushes; nothing outlives its invalidation",
    namespaces: ["tagged"],
  },
  {
    name: "load-leases",
    summary: "getOrLoad by many callers; one load at a time, and no outdated load is stored",
    namespaces: ["strict"],
    loaders: 4,
  },
  {
    name: "nested-loads",
    summary: "values built from cached values; none outlives the invalidation of its inputs",
    namespaces: ["strict"],
    nestedWriters: 3,
  },
  {
    name: "redis",
    summary: "simulated Redis transactions, scripts, waits and stream groups; linearizable",
    namespaces: ["strict"],
    redisClients: 3,
  },
  {
    name: "full",
    summary:
      "all workloads on simulated nodes that skewed caches keep full, beside unevictable data",
    isFull: true,
  },
  {
    name: "old",
    summary: "all workloads in a simulated cluster whose counters are about to overflow",
    isOld: true,
  },
  {
    name: "durable",
    summary: "a simulated durable namespace under crashes, disk faults, splits and merges",
    namespaces: ["strict"],
    faults: /^kill|stop-and-re|pause-primary|isolate-primary|cut-from-backups|-shards?$|hand-over$/,
    isDurable: true,
  },
  {
    name: "standby",
    summary: "a simulated backup stalls and its primary fails; only changed items may be lost",
    defining: /^crash-after-/,
    isSimulated: true,
    hasStandbys: true,
  },
  { name: "expiry", summary: "items expire at their TTL and not before", namespaces: ["mortal"] },
  {
    name: "crash",
    summary: "all workloads under crashes only",
    faults: /kill|terminate|replace|restart|power/,
  },
  {
    name: "restart",
    summary: "all workloads while nodes restart from shutdown checkpoints",
    faults: /restart|terminate|return|kill-all/,
  },
  {
    name: "maintenance",
    summary: "all workloads while all nodes are stopped gracefully and started again",
    faults: /^stop-all-/,
  },
  {
    name: "returns",
    summary: "nodes that stop and return, also with empty disks, and duplicate node IDs",
    faults: /return|wipe|rolling|pause-for-seconds|copy-machine|replace|restart-empty|isolate$/,
    defining: /return|wipe|copy-machine|restart-empty/,
    isSimulated: true,
  },
  {
    name: "pause",
    summary: "all workloads under pauses and sleep only",
    faults: /pause|stall|suspend/,
  },
  {
    name: "reshard-storm",
    summary: "moves, splits, merges, drains and rebalances, interrupted by crashes and pauses",
    faults:
      /shard|drain-node|rebalance|policies|kill|terminate|replace|restart|pause|stall|suspend/,
    defining: /shard|drain-node|rebalance/,
    live: large,
  },
  {
    name: "merges",
    summary: "simulated shards are merged and split in turn, over crashes, pauses and cut links",
    faults: /merge|^kill(-primary|-leader)?$|terminate|^restart|pause-primary|^isolate|hand-over$/,
    defining: /merge/,
    isSimulated: true,
  },
  {
    name: "membership",
    summary: "Raft membership changes under partitions and crashes",
    faults:
      /change-voters|cut|isolate|split(?!-s)|partition|bridge|clog|kill|terminate|replace|restart/,
    defining: /change-voters/,
    live: large,
  },
  {
    name: "partition",
    summary: "all workloads under cut links only",
    faults: /cut|isolate|split(?!-s)|partition|bridge|clog|one-way|half-open/,
  },
  {
    name: "regions",
    summary: "a cluster in three regions, which are cut off, slow or gone",
    faults: /kill|terminate|return|restart|pause|isolate|cut-one-way|hand-over$/,
    defining: /region/,
    hasRegions: true,
  },
  {
    name: "split-brain",
    summary: "primaries cut off from the leader but not from their clients",
    namespaces: ["strict"],
    faults: /split-brain/,
  },
  {
    name: "one-way",
    summary: "one-way partitions: nodes that can only send, or only receive",
    namespaces: ["strict"],
    faults: /one-way/,
    live: { nodes: 5, shards: 12 },
  },
  {
    name: "smoke",
    summary: "a kill, a pause and a partition under the in-sync workloads",
    namespaces: ["strict", "count", "loose", "tagged"],
    faults: /^(?:kill-primary|pause-(?:1.5|one-and-a-half)-leases|isolate-primary)$/,
    live: { nodes: 3, shards: 8 },
  },
];

/** Runs only against real processes, with its own workloads, faults and checkers. */
export const protocolScenario = {
  name: "protocols",
  summary: "Redis, HTTP, gRPC and SDK clients under slow and partial failures",
} as const;

/** Its seeds 1 to 8, 9 to 16, … together cover all faults. The last of each has a single node. */
export const seedsPerCycle = 8;

/** `all` is another name for the swarm, for runs that use every fault in turn. */
const otherNames: Readonly<Record<string, string>> = { all: "swarm" };

/** Whether real processes can run it. */
export function isLive(scenario: Scenario): boolean {
  const { isSimulated, hasRegions, isFull, isOld, isDurable } = scenario;
  const hasOwnClients = scenario.loaders ?? scenario.nestedWriters ?? scenario.redisClients;
  return !(isSimulated || hasRegions || isFull || isOld || isDurable || hasOwnClients);
}

export function isDefining({ defining, faults }: Scenario, fault: string): boolean {
  return (defining ?? faults)?.test(fault) ?? true;
}

/** Why a run with these counts of faults proves nothing about its scenario; empty if it does. */
export function faultGaps(name: string, faults: Readonly<Record<string, number>>): string[] {
  const scenario = scenarioOf(name);
  if (scenario === undefined) return [];
  const hasOne = Object.entries(faults).some(
    ([one, count]) => count > 0 && isDefining(scenario, one),
  );
  return hasOne ? [] : [`none of the faults that define ${name} took effect`];
}

export function scenarioOf(name: string): Scenario | undefined {
  return scenarios.find((scenario) => scenario.name === (otherNames[name] ?? name));
}

/** The live form of the simulated scenario of this name. */
export const linkedScenario = {
  name: "linked",
  summary: "two linked clusters with nested loads, a lagging database and a client that fails over",
} as const;
