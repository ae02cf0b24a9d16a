// What each invariant and history checker guarantees, in one line for the suite's output.
// PROTOCOL §10 has the exact statements.

import type { InvariantName } from "./violation.js";

const checkers: Readonly<Record<Exclude<InvariantName, `I${number}`>, string>> = {
  linearizability: "the history of each in-sync key is linearizable",
  "version-order": "the versions of a key follow real-time order",
  phantom: "every value that was read had been written",
  counter: "counters neither lose nor repeat increments",
  set: "acknowledged additions to a set are present exactly once",
  async: "asynchronous writes are lost only in a reported failover",
  expiry: "items expire on time",
  load: "a key has one loader at a time, and late fills are rejected",
  admin: "configuration changes are linearizable",
  "map-stream": "clients see shard maps in order",
  corruption: "a damaged store is rejected, and an intact one accepted",
  availability: "requests succeed again while one node or disk stays bad",
  deadline: "SDK calls end by their deadline",
  livelock: "no process works without end",
  tables: "the results kept for retries stay within their age and memory limits",
  growth: "a node's memory, file descriptors and disk use level off",
  "worker-safety": "a worker changes nothing that nobody asked for",
  "worker-progress": "a worker's backlog drains in time proportional to its size",
  crash: "no process exits without a fault",
  conservation: "a job is queued or was delivered, once",
  order: "a connection's commands run in order and once; WATCH loses no update",
  isolation: "successful transactions and writes take effect one after another",
  convergence: "no cache keeps a value that was changed, removed, evicted or expired",
  loss: "no data is lost without a cause",
  recovery: "errors are bounded, and service returns to normal under load",
  health: "health checks fail, and name the cause, while requests keep failing",
};

const invariants: Readonly<Record<string, readonly [name: string, statement: string]>> = {
  I1: ["election safety", "a Raft term has at most one leader"],
  I2: ["log matching", "all nodes commit the same Raft entries"],
  I3: ["leader completeness", "a new Raft leader has every committed entry"],
  I4: ["state machine safety", "nodes at the same Raft index have the same state"],
  I5: ["Raft monotonicity", "Raft terms and commit indexes never decrease"],
  I6: ["epoch order", "shard epochs increase, and each has one primary"],
  I7: ["single primary", "at most one node serves a key as primary (no split brain)"],
  I8: ["fencing", "messages from an old epoch are fenced"],
  I9: ["record agreement", "replicas apply the same record at each sequence number"],
  I10: ["failover durability", "acknowledged in-sync writes survive failover"],
  I11: ["no dirty reads", "linearizable reads never see unacknowledged in-sync writes"],
  I12: ["slot coverage", "every slot belongs to exactly one shard"],
  I13: ["final release", "a primary acknowledges nothing after releasing its shard"],
  I14: ["safe removal", "a replica is dropped only after its removal is committed"],
  I15: ["incarnation fencing", "a replaced process has no authority"],
  I16: ["at most once", "a retried request takes effect at most once"],
  I17: ["effective settings", "no primary uses old settings once a change is effective"],
  I18: ["session consistency", "session reads are monotonic and see their own writes"],
  I19: ["bounded staleness", "bounded reads respect their staleness bound"],
  I20: ["no silent loss", "every lost write is covered by a loss record"],
  I21: ["replica equality", "replicas at the same sequence number hold the same data"],
  I22: ["liveness", "the cluster recovers fully once the faults end"],
  I23: ["invalidation", "an invalidated value is never read again"],
  I25: ["change capture", "a database change invalidates the cached value"],
  I26: ["write-behind delivery", "write-behind changes reach the origin or are reported"],
  I27: ["origin limit", "concurrent loads stay within twice the origin limit"],
  I29: ["atomicity", "transactions and scripts are atomic"],
  I30: ["hot key detection", "hot keys are detected within two seconds"],
  I31: ["no early reset", "a shard is not reset while an in-sync replica is reachable"],
  I32: ["mutual exclusion", "a lock has one holder, and fencing tokens increase"],
  I33: ["rate limit", "rate limits admit no more than their maximum"],
  I41: ["memory limit", "no write exceeds a node's item memory"],
  I42: ["eviction order", "eviction takes cold items first, and only those that the policy allows"],
  I44: [
    "durability",
    "a durable namespace keeps acknowledged in-sync writes, or reports their loss",
  ],
  I45: ["exact recovery", "recovery loses nothing if an intact, complete journal returns in time"],
  I46: ["consistent recovery", "recovery yields a state that some replica once had"],
  I49: ["regional receipt", "no old value is read in a linked region after its receipt"],
  I50: [
    "link convergence",
    "linked clusters converge once their links are idle, or else within ttl_max",
  ],
  I51: [
    "link gaps",
    "a link has a gap only where entries were lost, and a gap spares unevictable items",
  ],
  I52: [
    "link independence",
    "links go idle without changes, and a partitioned region delays no other",
  ],
  I53: [
    "journal retention",
    "only an operator deletes a journal that may have writes which its shard lacks",
  ],
  I54: [
    "client failover",
    "a client that switches clusters reads no value that it has replaced or invalidated",
  ],
  I55: [
    "client failback",
    "a client leaves only an unavailable cluster, and returns behind a barrier",
  ],
  I56: [
    "nested invalidation",
    "no value built from an invalidated one with the same tag is served as fresh",
  ],
  I57: ["lossless restarts", "graceful stops and starts lose no in-sync write, and undo no delete"],
  I58: ["verification", "replicas are reported as equal or diverged only if they are"],
  I59: [
    "safe promotion",
    "a promoted standby serves no item that was changed up to an acknowledged in-sync write",
  ],
  I60: [
    "surviving replica",
    "a stall before a crash loses only the items changed meanwhile, if a third node is healthy",
  ],
  I61: ["link writes", "a link's repeats remove no write that nothing has invalidated"],
};

/** The statement of each checker and invariant, by its identifier. */
export const guarantees: ReadonlyMap<string, string> = new Map([
  ...Object.entries(checkers),
  ...Object.entries(invariants).map(([id, [, statement]]) => [id, statement] as const),
]);

/** An invariant's number with its name: "I7 single primary". Other identifiers are unchanged. */
export function labelOf(id: string): string {
  const name = invariants[id]?.[0];
  return name === undefined ? id : `${id} ${name}`;
}
