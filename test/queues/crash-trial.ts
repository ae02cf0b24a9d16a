// BullMQ adds and processes jobs while all nodes of a real cluster are killed at once, repeatedly.
// Every acknowledged job must eventually complete.

import { setTimeout as delay } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { until } from "../eventually.js";
import type { ProcessCluster } from "../support/cluster.js";
import type { RedisAddress } from "./program.js";

export type CrashTrialResult = {
  readonly acknowledged: number;
  readonly lost: number;
  /** Jobs that ran again, because their completion was not acknowledged. */
  readonly repeated: number;
  /** The recoveries that `cachectl losses` lists, by outcome. */
  readonly outcomes: Readonly<Record<string, number>>;
};

const producers = 16;
/** Jobs that must be acknowledged between two crashes. */
const jobsPerRound = 300;
/** Pending jobs count as lost after this long without progress. */
const timeoutMs = 45_000;

export async function runCrashTrial(
  cluster: ProcessCluster,
  { nodes, rounds, address }: { nodes: readonly string[]; rounds: number; address: RedisAddress },
): Promise<CrashTrialResult> {
  const connection = { ...address, maxRetriesPerRequest: null, retryStrategy: () => 100 };
  const acknowledged = new Set<number>();
  const done = new Set<number>();
  let [sent, runs, isStopped] = [0, 0, false];
  const work = async ({ data }: { readonly data: number }): Promise<void> => {
    runs++;
    done.add(data);
  };
  const stallOptions = { lockDuration: 3000, stalledInterval: 1000, maxStalledCount: 1000 };
  const options = { connection, concurrency: 8, runRetryDelay: 200, ...stallOptions };
  const worker = new Worker("crashes", work, options).on("error", () => undefined);
  const queue = new Queue("crashes", { connection }).on("error", () => undefined);
  const produce = async (): Promise<void> => {
    while (!isStopped) {
      const job = ++sent;
      const added = queue.add("job", job, { removeOnComplete: true });
      await added.then(
        () => acknowledged.add(job),
        () => delay(100),
      );
      await delay(20);
    }
  };
  const producing = Array.from({ length: producers }, produce);
  try {
    for (let round = 0; round <= rounds; round++) {
      const goal = acknowledged.size + jobsPerRound;
      await until(`jobs are added in round ${round}`, () => acknowledged.size >= goal);
      if (round === rounds) break;
      // Every other crash hits a cluster that is still rebuilding its replicas.
      if (round % 2 === 0) await cluster.untilHealthy();
      const programs = nodes.map((node) => cluster.program(node));
      for (const program of programs) program.kill();
      await Promise.all(programs.map((program) => program.ended()));
      for (const program of programs) program.start();
    }
    isStopped = true;
    await Promise.all(producing);
    const pendingCount = (): number => [...acknowledged].filter((job) => !done.has(job)).length;
    for (
      let [before, since] = [pendingCount(), performance.now()];
      pendingCount() > 0;
      await delay(100)
    ) {
      if (pendingCount() < before) [before, since] = [pendingCount(), performance.now()];
      if (performance.now() - since > timeoutMs) break;
    }
    const outcomes: Record<string, number> = {};
    for (const { durable } of await cluster.client.admin.losses()) {
      if (durable && durable !== "closed") outcomes[durable] = (outcomes[durable] ?? 0) + 1;
    }
    return {
      acknowledged: acknowledged.size,
      lost: pendingCount(),
      repeated: runs - done.size,
      outcomes,
    };
  } finally {
    isStopped = true;
    await Promise.all([worker.close(true), queue.close()]);
  }
}
