// Delays a failover while a node that was shut down may have the shard's last writes in its
// checkpoint (PROTOCOL §12). Replicas stop at different times, and a primary acknowledges `async`
// writes until its own checkpoint begins.

import { after, type Instant } from "../../../base/time.js";
import type { Epoch, ShardId } from "../../../model/ids.js";
import { type Member, type Shard, sameMember } from "../../../model/shard-map.js";
import type { CandidatePosition } from "./positions.js";
import { type LeaderView, wasRunning } from "./roster.js";

type Wait = {
  readonly epoch: Epoch;
  /** When the candidates are queried again. */
  readonly retryAt: Instant;
  readonly deadline: Instant;
};

/** Whether a graceful stop may have left records that this candidate lacks. */
function mayLackTail({ sealedAt }: Shard, candidate: CandidatePosition): boolean {
  // ⚑ proof-ends-the-wait
  if (candidate.isFinal === true) return false;
  return sealedAt === undefined ? candidate.isRestored === true : candidate.position < sealedAt;
}

/** Omits the candidates that a stop has left behind, which would be preferred to a drained node. */
export function withTail(shard: Shard, all: readonly CandidatePosition[]): CandidatePosition[] {
  const last = Math.max(...all.map(({ position }) => position));
  // ⚑ drained-node-keeps-its-tail
  return all.filter((one) => one.position === last || !mayLackTail(shard, one));
}

/** Manages these waits for one leader term. */
export class FailoverDelay {
  #waits = new Map<ShardId, Wait>();

  get deadlines(): [ShardId, Instant][] {
    return Array.from(this.#waits, ([shard, { deadline }]) => [shard, deadline]);
  }

  /** Ends the waits of all other shards. */
  retain(leaderless: readonly Shard[]): void {
    const before = this.#waits;
    this.#waits = new Map();
    for (const { id, epoch } of leaderless) {
      const wait = before.get(id);
      if (wait?.epoch === epoch) this.#waits.set(id, wait);
    }
  }

  /** Whether the shard waits, and its candidates have been queried recently. */
  isPaused({ id }: Shard, { time }: LeaderView): boolean {
    const wait = this.#waits.get(id);
    return wait !== undefined && !time.hasPassed(wait.retryAt);
  }

  /** Starts or continues a wait, unless one of these candidates should be promoted now. */
  tryWait(shard: Shard, positions: readonly CandidatePosition[], cluster: LeaderView): boolean {
    const { state, time, returns } = cluster;
    if (!positions.every((one) => mayLackTail(shard, one))) return false;
    const isAwaited = (member: Member): boolean =>
      !positions.some((one) => sameMember(one.member, member)) &&
      mayHaveCheckpoint(member, cluster);
    const awaited = shard.inSync.filter(isAwaited);
    if (awaited.length === 0) return false;
    const deadline = returns.latestOf(awaited, time.now);
    // ⚑ tail-is-awaited-briefly
    if (time.hasPassed(deadline)) return false;
    const retryAt = after(time.now, state.settings.heartbeatMs);
    this.#waits.set(shard.id, { epoch: shard.epoch, retryAt, deadline });
    return true;
  }
}

function mayHaveCheckpoint(member: Member, { roster, state }: LeaderView): boolean {
  const entry = roster.current(member);
  const { givenUp } = state.settings;
  if (entry === undefined || (givenUp !== "" && entry.record.region === givenUp)) return false;
  return entry.record.checkpoint !== undefined || !wasRunning(entry);
}
