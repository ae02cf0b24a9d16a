// BullMQ and Bull with delayed, prioritized, retried, repeating and dependent jobs. Both guarantee
// at-least-once processing.

import assert from "node:assert/strict";
import Bull from "bull";
import { FlowProducer, type JobsOptions, Queue, QueueEvents, Worker } from "bullmq";
import { until } from "../eventually.js";
import type { Program } from "./program.js";

const concurrency = 4;
/** Detect stalled jobs sooner than by default, since a disconnect can lose a fetched job. */
const stallOptions = { lockDuration: 15_000, stalledInterval: 5000, maxStalledCount: 100 };
const repeatMs = 2000;

type Task = { readonly job: number };

/** Some jobs are delayed, some have priority, and some fail on the first attempt. */
function optionsOf(job: number) {
  const kinds = [{}, { delay: 300 }, { priority: 1 + (job % 3) }, { attempts: 3, backoff: 100 }];
  return { jobId: `job-${job}`, ...kinds[job % kinds.length] } satisfies JobsOptions;
}

/** Retries an idempotent action, since a busy machine can have unplanned failovers. */
function withRetries<T>(action: () => Promise<T>): Promise<T> {
  return action().catch(action).catch(action);
}

/** Bull also marks a finished job as failed if its completion gets a failover error. */
function reasonsOf(jobs: readonly { readonly failedReason?: string | undefined }[]): string[] {
  return jobs
    .map(({ failedReason = "" }) => failedReason)
    .filter((reason) => !/^(CLUSTERDOWN|INDETERMINATE|TIMEOUT|TRYAGAIN) /.test(reason));
}

function failFirstAttempt({ job }: Task, attemptsMade: number): void {
  if ("attempts" in optionsOf(job) && attemptsMade === 0) throw new Error("the first try fails");
}

export const bullmq: Program = {
  name: "BullMQ",
  perDisconnect: { lost: 0, repeated: concurrency },
  async start(connection, reports) {
    const name = "orders";
    const queue = new Queue<Task>(name, { connection });
    const flows = new FlowProducer({ connection });
    const events = new QueueEvents(name, { connection, lastEventId: "0" });
    const added = new Set<string>();
    const completed = new Set<string>();
    const wrongFlows: number[] = [];
    let repeats = 0;
    events.on("completed", ({ jobId }) => completed.add(jobId));
    const worker = new Worker<Task>(
      name,
      async (task) => {
        if (task.name === "repeated") return ++repeats;
        if (task.name === "child") return 1;
        if (task.name === "parent") {
          const children = Object.keys(await task.getChildrenValues());
          if (children.length !== 2) wrongFlows.push(task.data.job);
        } else failFirstAttempt(task.data, task.attemptsMade);
        reports.done(task.data.job);
        return 0;
      },
      { connection, concurrency, ...stallOptions },
    );
    const parts = [worker, events, flows, queue] as const;
    for (const part of parts as readonly NodeJS.EventEmitter[]) {
      part.on("error", (error: Error) => reports.error(error.message));
    }
    await withRetries(() => {
      return queue.upsertJobScheduler("clock", { every: repeatMs }, { name: "repeated" });
    });
    return {
      async add(job) {
        const opts = { jobId: `job-${job}` };
        if (job % 5 === 0) {
          const children = ["a", "b"].map((part) => {
            return { name: "child", queueName: name, opts: { jobId: `${part}-${job}` } };
          });
          await flows.add({ name: "parent", queueName: name, data: { job }, opts, children });
        } else await queue.add("plain", { job }, optionsOf(job));
        added.add(opts.jobId);
      },
      async verify() {
        const before = repeats;
        await until("the repeated job runs again", () => repeats > before);
        await until("each job has its event", () => [...added].every((id) => completed.has(id)));
        assert.deepEqual(wrongFlows, [], "parents that ran without all their children");
        assert.deepEqual(reasonsOf(await queue.getFailed()), []);
        assert.equal(await queue.getWorkersCount(), 1, "workers");
      },
      async [Symbol.asyncDispose]() {
        await Promise.all(parts.map((part) => part.close()));
      },
    };
  },
};

export const bull: Program = {
  name: "Bull",
  perDisconnect: { lost: 0, repeated: concurrency },
  async start(address, reports) {
    const redis = { ...address, maxRetriesPerRequest: null, enableReadyCheck: false };
    const queue = new Bull<Task>("mails", { redis, settings: stallOptions });
    let [repeats, events] = [0, 0];
    queue.on("error", (error) => reports.error(error.message));
    queue.on("global:completed", () => events++);
    void queue.process("*", concurrency, async (task) => {
      if (task.name === "repeated") repeats++;
      else {
        failFirstAttempt(task.data, task.attemptsMade);
        reports.done(task.data.job);
      }
    });
    await withRetries(() => queue.add("repeated", { job: 0 }, { repeat: { every: repeatMs } }));
    return {
      async add(job) {
        await queue.addBulk([{ name: "plain", data: { job }, opts: optionsOf(job) }]);
      },
      async verify() {
        const before = { repeats, events };
        await until("the repeated job runs again, with its event", () => {
          return repeats > before.repeats && events > before.events;
        });
        assert.deepEqual(reasonsOf(await queue.getFailed()), []);
      },
      [Symbol.asyncDispose]: () => queue.close(),
    };
  },
};
