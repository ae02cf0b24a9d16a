// What each invariant and history checker guarantees, in one line for the suite's output.
// PROTOCOL §10 has the exact statements.

import type { InvariantName } from "./violation.js";

export const guarantees: Readonly<Record<InvariantName, string>> = {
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
  deadline: "SDK calls end by their deadline",
  livelock: "no process works without end",
  crash: "no process exits without a fault",
  I1: "a Raft term has at most one leader",
  I2: "all nodes commit the same Raft entries",
  I3: "a new Raft leader has every committed entry",
  I4: "nodes at the same Raft index have the same state",
  I5: "Raft terms and commit indexes never decrease",
  I6: "shard epochs increase, and each has one primary",
  I7: "at most one node serves a key as primary (no split brain)",
  I8: "messages from an old epoch are fenced",
  I9: "replicas apply the same record at each sequence number",
  I10: "acknowledged in-sync writes survive failover",
  I11: "linearizable reads never see unacknowledged in-sync writes",
  I12: "every slot belongs to exactly one shard",
  I13: "a primary acknowledges nothing after releasing its shard",
  I14: "a replica is dropped only after its removal is committed",
  I15: "a replaced process has no authority",
  I16: "a retried request takes effect at most once",
  I17: "no primary uses old settings once a change is effective",
  I18: "session reads are monotonic and see their own writes",
  I19: "bounded reads respect their staleness bound",
  I20: "every lost write is covered by a loss record",
  I21: "replicas at the same sequence number hold the same data",
  I22: "the cluster recovers fully once the faults end",
  I23: "an invalidated value is never read again",
  I25: "a database change invalidates the cached value",
  I26: "write-behind changes reach the origin or are reported",
  I27: "concurrent loads stay within twice the origin limit",
  I29: "transactions and scripts are atomic",
  I30: "hot keys are detected within two seconds",
  I31: "a shard is not reset while an in-sync replica is reachable",
  I32: "a lock has one holder, and fencing tokens increase",
  I33: "rate limits admit no more than their maximum",
  I49: "no old value is read in a linked region after its receipt",
  I50: "linked clusters converge once their links are idle",
  I51: "a link has no gap unless a shard has lost data",
  I52: "links fall silent, and a partition delays only its own",
};

/** undefined if the name is that of an error or of the harness. */
export function guaranteeOf(name: string): string | undefined {
  return guarantees[name as InvariantName];
}
