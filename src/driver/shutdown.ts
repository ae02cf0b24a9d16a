// The stop sequence of a node (PROTOCOL §12): hand over, drain the clients, write the checkpoint.
// It divides the stop timeout among these phases, and reports whether the node's data is safe.

import { after, type Duration, earlier, type Instant } from "../base/time.js";
import { checkpointSourcesOf } from "../core/control/state/checkpoint-sources.js";
import { rangesText } from "../model/id-ranges.js";
import { hasMember } from "../model/shard-map.js";
import { CheckpointWriter } from "./checkpoint-writer.js";
import { Departure, type DepartureOptions, stallMs } from "./departure.js";
import type { NodeOptions } from "./node-options.js";
import type { RegisteredProcess } from "./registered-process.js";
import type { WarmRestart } from "./restart.js";
import type { SealedShard, ShardTable } from "./shard/shard-table.js";
import type { VoterClocks } from "./voter-clocks.js";

export type StopRequest = {
  readonly timeoutMs: Duration;
  /** False if the whole cluster is known to stop, so that no node can take over. */
  readonly handsOver: boolean;
  /** Disconnects the clients that would not retry the errors of a sealed node. */
  readonly drainClients?: (done: () => void) => void;
};

export type StopResult = {
  readonly savedReplicas: number;
  /** Which in-sync replicas were not saved, and why. The process then exits with 1. */
  readonly failure: string | undefined;
};

type ShutdownOptions = Pick<DepartureOptions, "self" | "raft" | "state" | "wake"> & {
  readonly node: Pick<NodeOptions, "ports" | "engine">;
  readonly restart: WarmRestart;
  readonly clocks: VoterClocks;
  readonly process: () => RegisteredProcess | undefined;
  /** Ends this node's part in the Raft group. */
  readonly withdraw: () => void;
};

/** When each phase ends at the latest. */
type StopDeadlines = { readonly seal: Instant; readonly lastPart: Instant; readonly exit: Instant };

const pollMs: Duration = 25;
/** How long a backup waits for its primary's last sequence: a round trip between continents. */
const proofMsMax: Duration = 400;
/** The assumed throughput of a slow disk. */
const diskBytesPerMs = 50_000;
/** The time for the final sync, and the least for a whole checkpoint. Short timeouts get less. */
const syncMsMax: Duration = 2000;
const checkpointMsMin: Duration = 5000;

function stopDeadlines(now: Instant, timeoutMs: Duration, bytes: number): StopDeadlines {
  const syncMs = Math.min(syncMsMax, timeoutMs / 5);
  const floorMs = Math.min(checkpointMsMin, timeoutMs / 2);
  // ⚑ checkpoint-time-is-reserved
  const reservedMs = Math.max(floorMs, bytes / diskBytesPerMs + syncMs);
  // Most handovers are quick, and most disks are faster than assumed.
  const handOverMs = Math.max(timeoutMs - reservedMs, Math.min(stallMs, timeoutMs / 4));
  const exit = after(now, timeoutMs);
  return { seal: after(now, handOverMs), lastPart: after(exit, -syncMs), exit };
}

export class Shutdown {
  readonly #options: ShutdownOptions;
  readonly #request: StopRequest;
  readonly #done: (result: StopResult) => void;
  readonly #deadlines: StopDeadlines;
  readonly #departure: Departure;
  #phase: "handing-over" | "draining" | "saving" | "done" = "handing-over";

  constructor(options: ShutdownOptions, request: StopRequest, done: (result: StopResult) => void) {
    const { node, process } = options;
    const now = node.ports.clock.now();
    this.#options = options;
    this.#request = request;
    this.#done = done;
    this.#deadlines = stopDeadlines(now, request.timeoutMs, node.engine.bytesUsed());
    const replicas: DepartureOptions["replicas"] = (shard) =>
      process()?.shards.get(shard)?.replica.status().replicas ?? [];
    this.#departure = new Departure({ ...options, replicas, member: () => process()?.member }, now);
  }

  start(): void {
    const { restart, process, wake } = this.#options;
    restart.beginStop();
    process()?.leases.leave();
    wake();
    this.#handOver();
  }

  #handOver(): void {
    const { node, process } = this.#options;
    const { handsOver } = this.#request;
    const now = node.ports.clock.now();
    // A stop during a load is announced in any case, or it would count as a failed start.
    const departs = handsOver || process()?.shards.isLoading === true;
    const isWaiting = departs && this.#departure.step(now) === "waiting";
    if (isWaiting && now < this.#deadlines.seal) {
      node.ports.timers.after(pollMs, () => this.#handOver());
      return;
    }
    const isServing = [...(process()?.shards.all() ?? [])].some((one) => one.confirmServing());
    // Shards that were not handed over fail over now, instead of after a lease.
    if (handsOver && isServing) process()?.leases.relinquish();
    this.#drain(now);
  }

  #drain(now: Instant): void {
    const { drainClients = (done) => done() } = this.#request;
    this.#phase = "draining";
    const next = (): void => {
      timer.cancel();
      if (this.#phase !== "draining") return;
      this.#phase = "saving";
      const proofMs = Math.min(proofMsMax, this.#request.timeoutMs / 20);
      this.#awaitProofs(after(this.#options.node.ports.clock.now(), proofMs));
    };
    const deadline = earlier(this.#deadlines.seal, after(now, stallMs));
    const timer = this.#options.node.ports.timers.after(Math.max(0, deadline - now), next);
    drainClients(next);
  }

  /** With its primary's last sequence, a backup's checkpoint can serve without that primary. */
  #awaitProofs(deadline: Instant): void {
    const { node, process } = this.#options;
    const { clock, timers } = node.ports;
    // ⚑ sealing-backup-asks-for-the-proof
    const isWaiting = clock.now() < deadline && process()?.shards.requestFinalSequences();
    if (isWaiting) timers.after(pollMs, () => this.#awaitProofs(deadline));
    else this.#save();
  }

  #save(): void {
    const { node, restart, process, withdraw } = this.#options;
    const shards = process()?.shards;
    // ⚑ stop-keeps-unused-checkpoint
    const keepsCheckpoint = restart.endLoad() === "still-usable";
    if (shards === undefined || keepsCheckpoint) {
      this.#finish({ savedReplicas: 0, failure: undefined });
      return;
    }
    // With this node's vote, the primaries would drop its replicas while it is saving them.
    // ⚑ last-vote-ends-at-the-seal
    if (this.#departure.leavesBackupsInSync()) withdraw();
    this.#write(shards, shards.seal(node.ports.clock.now()));
  }

  #write(shards: ShardTable, sealed: readonly SealedShard[]): void {
    const { checkpoints, clock, timers } = this.#options.node.ports;
    const state = this.#options.state();
    const { clusterId } = state;
    let result: StopResult | undefined;
    let isJournalSynced = false;
    const timer = timers.after(Math.max(0, this.#deadlines.exit - clock.now()), () => {
      this.#finish(result ?? this.#resultOf(shards, sealed, [], "timed out waiting for the disk"));
    });
    const finishIfDurable = (): void => {
      if (result === undefined || !isJournalSynced) return;
      timer.cancel();
      this.#finish(result);
    };
    if (!checkpoints || !clusterId) {
      result = { savedReplicas: 0, failure: undefined };
    } else {
      const times = { clock, startBy: this.#deadlines.seal, deadline: this.#deadlines.lastPart };
      const wall = this.#options.clocks.stopTime();
      const writer = new CheckpointWriter({ shards, sealed, state, clusterId, wall, ...times });
      // Even a checkpoint without replicas is written, as evidence that the stop was planned.
      checkpoints.write(writer, (error) => {
        if (error === undefined) this.#warnOfOmittedItems(writer);
        const saved = error === undefined ? writer.saved : [];
        result = this.#resultOf(shards, sealed, saved, error?.message ?? writer.shortage);
        finishIfDurable();
      });
    }
    shards.journals.syncClosed(() => {
      isJournalSynced = true;
      finishIfDurable();
    });
  }

  #warnOfOmittedItems({ saved, completeCount, shortage }: CheckpointWriter): void {
    if (completeCount === saved.length) return;
    const fields = { shards: saved.length - completeCount, reason: shortage ?? "" };
    this.#options.node.ports.logger.warn("shutdown checkpoint lacks some evictable items", fields);
  }

  #resultOf(
    { self }: ShardTable,
    sealed: readonly SealedShard[],
    saved: readonly SealedShard[],
    reason = "the previous checkpoint was still loading",
  ): StopResult {
    const { node, state, restart } = this.#options;
    const savedSummaries = saved.map(({ summary }) => summary);
    const summaries = [...sealed.map(({ summary }) => summary), ...restart.unloaded];
    if (saved.length < summaries.length) {
      const fields = { shards: summaries.length - saved.length, reason };
      node.ports.logger.warn("shutdown checkpoint failed", fields);
    }
    const lost = state()
      .shards.filter(
        (one) => hasMember(one.inSync, self) && checkpointSourcesOf(one, summaries, true),
      )
      .flatMap((one) => (checkpointSourcesOf(one, savedSummaries, true) ? [] : one.id));
    // ⚑ unsaved-replica-fails-the-stop
    if (lost.length === 0) return { savedReplicas: saved.length, failure: undefined };
    const replicas = lost.length === 1 ? "replica of shard" : "replicas of shards";
    const failure = `could not save its in-sync ${replicas} ${rangesText(lost)}: ${reason}`;
    return { savedReplicas: saved.length, failure };
  }

  #finish(result: StopResult): void {
    if (this.#phase === "done") return;
    this.#phase = "done";
    this.#done(result);
  }
}
