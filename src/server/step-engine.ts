// Creates a node's two instances of the Redis command engine: one on the main thread, and one in
// the background thread that runs long scripts.

import { randomBytes } from "node:crypto";
import { scriptCommandError } from "../api/resp/all-commands.js";
import { type BackgroundCheck, digestOf } from "../api/resp/script-store.js";
import { emptyBytes } from "../base/bytes.js";
import { Random } from "../base/random.js";
import { bytes, counter, flag, message, struct, text } from "../base/schema.js";
import type { StepProgram } from "../model/atomic-operation.js";
import { threadMemory } from "../platform/garbage-guard.js";
import { type Query, StepThreads } from "../platform/step-thread.js";
import { systemClock } from "../platform/system-clock.js";
import { threadCpuMs } from "../platform/thread-time.js";
import { createStepProgram, type StepEnvironment } from "../redis/executor.js";
import { checkScript } from "../redis/lua/run-script.js";
import { bytesOf, CommandError, textOf } from "../redis/types/args.js";
import { defaultSlice } from "../redis/types/work.js";

type Subscribers = NonNullable<StepEnvironment["subscribers"]>;

const subscriberQuery = message(struct({ namespace: text(), channel: bytes, isSharded: flag }));
const subscriberCount = message(counter());
/** Its call is empty, unlike that of a step's job. The outcome is the error's text, if any. */
const checkJob = message(struct({ call: bytes, source: bytes }));

/** A worker thread cannot load TypeScript, so a node that runs from source uses the build. */
const stepThreadProgram: URL = new URL(
  `${import.meta.url.endsWith(".ts") ? "../../dist/src/server" : "."}/step-program.js`,
  import.meta.url,
);

/** The Redis engine of one node. */
export class StepEngine {
  /** Set by the Redis listener, which is created later. */
  subscribers: Subscribers = () => 0;
  readonly program: StepProgram = programFor({ slice: defaultSlice }, (to) => this.subscribers(to));
  readonly runner: StepThreads;
  /** Checks run one at a time, since each occupies a thread. */
  #lastCheck: Promise<unknown> = Promise.resolve();

  constructor(memoryBytes: number) {
    const query: Query = (request) =>
      subscriberCount.encode(this.subscribers(subscriberQuery.decode(request)));
    this.runner = new StepThreads({ program: stepThreadProgram, memoryBytes, query });
  }

  readonly checkLargeScript: BackgroundCheck = async (source) => {
    const job = checkJob.encode({ call: emptyBytes, source });
    const checking = this.#lastCheck.then(
      () =>
        new Promise<Uint8Array | Error>((done) => {
          this.runner.start({ job, fetch: () => emptyBytes, done });
        }),
    );
    this.#lastCheck = checking;
    const result = await checking;
    if (result instanceof Error)
      throw new CommandError(`ERR cannot compile the script: ${result.message}`);
    if (result.length > 0) throw new CommandError(textOf(result));
  };
}

/** Runs a job of {@link StepEngine.checkLargeScript}; undefined for any other job. */
export function runCheck(job: Uint8Array): Uint8Array | undefined {
  if (job[0] !== 0) return undefined;
  const { source } = checkJob.decode(job);
  try {
    checkScript(source, digestOf(source));
    return new Uint8Array();
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return bytesOf(error.message).slice();
  }
}

export function backgroundProgram(query: Query): StepProgram {
  return programFor("background", (to) =>
    subscriberCount.decode(query(subscriberQuery.encode(to))),
  );
}

function programFor(
  thread: NonNullable<StepEnvironment["thread"]>,
  subscribers: Subscribers,
): StepProgram {
  return createStepProgram({
    clock: { ...systemClock, cpuMs: threadCpuMs, memory: threadMemory },
    random: new Random(randomBytes(4).readUInt32LE()),
    refusal: scriptCommandError,
    subscribers,
    thread,
  });
}
