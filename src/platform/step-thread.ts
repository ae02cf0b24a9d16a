// Runs long Redis scripts and commands (the `StepRunner` interface) in worker threads, which start
// on first use and exit when idle. A thread blocks while the main thread serves its reads, so
// commands and scripts need no resumable form.

import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
  workerData,
} from "node:worker_threads";
import type { StepRun, StepRunner } from "../ports/step-runner.js";
import { collectSmallHeap, threadCollector } from "./garbage-guard.js";

const idleMs = 60_000;
/**
 * On a busy node each turn takes milliseconds, and an operation may need thousands of reads. So the
 * main thread serves them for up to `sliceMs`, as long as each follows within `lingerMs`.
 */
const sliceMs = 5;
const lingerMs = 0.5;

/** Buffers of at least this size are transferred between threads without copying. */
const transferBytesMin = 256 * 1024;

/** Handles a thread's request about the process, as opposed to a read from its shard. */
export type Query = (request: Uint8Array) => Uint8Array;

type Message = { readonly bytes: Uint8Array; readonly kind: "data" | "query" | "outcome" };
type LinkDeps = {
  readonly port: MessagePort;
  readonly sent: Int32Array;
  readonly received: Int32Array;
};

/** One end of a message channel that can also be read synchronously. */
class SyncChannel {
  readonly #deps: LinkDeps;

  constructor(deps: LinkDeps) {
    this.#deps = deps;
  }

  /** A large payload must own its buffer, and cannot be used after the call. */
  send(bytes: Uint8Array, kind: Message["kind"] = "data"): void {
    const { port, sent } = this.#deps;
    const transferList = bytes.length < transferBytesMin ? [] : [bytes.buffer as ArrayBuffer];
    port.postMessage({ bytes, kind } satisfies Message, transferList);
    Atomics.add(sent, 0, 1);
    Atomics.notify(sent, 0);
  }

  /** Blocks for up to `ms`; undefined if nothing has arrived. */
  poll(ms: number): Message | undefined {
    const { port, received } = this.#deps;
    const count = Atomics.load(received, 0);
    const queued = receiveMessageOnPort(port);
    if (queued !== undefined) return queued.message;
    Atomics.wait(received, 0, count, ms);
    return receiveMessageOnPort(port)?.message;
  }
}

type Thread = { readonly worker: Worker; readonly port: MessagePort; readonly link: SyncChannel };

export type StepThreadsOptions = {
  /** A module that calls {@link serveSteps}. */
  readonly program: URL;
  /** The node's item memory, which scales each thread's heap limit. */
  readonly memoryBytes: number;
  readonly query: Query;
};

export class StepThreads implements StepRunner {
  readonly prepareHeap = collectSmallHeap;
  readonly #options: StepThreadsOptions;
  readonly #threads: StepThread[] = [];

  constructor(options: StepThreadsOptions) {
    this.#options = options;
  }

  start(run: StepRun): { cancel(): void } {
    let thread = this.#threads.find(({ isFree }) => isFree);
    if (thread === undefined) {
      thread = new StepThread(this.#options);
      this.#threads.push(thread);
    }
    return thread.start(run);
  }
}

class StepThread {
  readonly #program: URL;
  readonly #heapMbMax: number;
  readonly #query: Query;
  #thread: Thread | undefined;
  #run: StepRun | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor({ program, memoryBytes, query }: StepThreadsOptions) {
    this.#heapMbMax = Math.min(2048, 192 + Math.floor(memoryBytes / 2 ** 20 / 8));
    this.#program = program;
    this.#query = query;
  }

  get isFree(): boolean {
    return this.#run === undefined;
  }

  start(run: StepRun): { cancel(): void } {
    clearTimeout(this.#idleTimer);
    this.#run = run;
    try {
      this.#thread ??= this.#spawn();
      this.#thread.link.send(run.job);
    } catch (error) {
      // Starting a thread can fail, for example at the container's thread limit.
      setImmediate(() => this.#run === run && this.#fail(error as Error));
    }
    return { cancel: () => this.#terminate() };
  }

  #spawn(): Thread {
    const { port1: port, port2: workerPort } = new MessageChannel();
    const counter = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
    const [sent, received] = [counter(), counter()];
    const worker = new Worker(this.#program, {
      workerData: { port: workerPort, sent: received, received: sent } satisfies LinkDeps,
      transferList: [workerPort],
      // A large young generation would stay resident after a runaway script.
      resourceLimits: { maxOldGenerationSizeMb: this.#heapMbMax, maxYoungGenerationSizeMb: 12 },
      execArgv: [],
    });
    const thread = { worker, port, link: new SyncChannel({ port, sent, received }) };
    worker.on("error", (error) => this.#thread === thread && this.#fail(error)).unref();
    // A port delivers up to a thousand messages without returning to the event loop.
    port.on("message", (first: Message) => setImmediate(() => this.#serve(thread, first))).unref();
    return thread;
  }

  #serve(thread: Thread, first: Message): void {
    const run = this.#run;
    if (this.#thread !== thread || run === undefined) return;
    const end = performance.now() + sliceMs;
    let message: Message | undefined = first;
    while (message !== undefined && message.kind !== "outcome") {
      const { kind, bytes }: Message = message;
      thread.link.send(kind === "query" ? this.#query(bytes) : run.fetch(bytes));
      message = performance.now() < end ? thread.link.poll(lingerMs) : undefined;
    }
    if (message === undefined) return;
    this.#run = undefined;
    this.#idleTimer = setTimeout(() => this.#terminate(), idleMs).unref();
    run.done(message.bytes);
  }

  #fail(error: Error): void {
    const run = this.#run;
    this.#terminate();
    run?.done(error);
  }

  #terminate(): void {
    this.#thread?.port.close();
    void this.#thread?.worker.terminate();
    this.#thread = undefined;
    this.#run = undefined;
  }
}

/** The worker thread's main loop. It ends when the main thread terminates it. */
export function serveSteps(
  create: (query: Query) => (job: Uint8Array, fetch: StepRun["fetch"]) => Uint8Array,
): never {
  const link = new SyncChannel(workerData);
  const receive = (): Uint8Array => {
    for (;;) {
      const message = link.poll(idleMs);
      if (message !== undefined) return message.bytes;
    }
  };
  const call =
    (kind: Message["kind"]) =>
    (request: Uint8Array): Uint8Array => {
      link.send(request, kind);
      return receive();
    };
  const run = create(call("query"));
  const collectIfShort = threadCollector();
  for (;;) {
    link.send(run(receive(), call("data")), "outcome");
    collectIfShort();
  }
}
