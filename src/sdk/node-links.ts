// Keeps a stream open from a worker process, such as `holdfast origin`, to every cache node. The
// worker reports its status and capabilities on it, and receives tasks.

import { type Client, type ClientDuplexStream, type ServiceError, status } from "@grpc/grpc-js";
import { TurnBatch, type TurnBatchOptions } from "../base/turn-batch.js";
import type { cache } from "../gen/messages.js";
import { originServiceDefinition } from "../gen/services.js";
import type { CacheClient } from "./cache-client.js";

type Stream = ClientDuplexStream<cache.v1.WorkerMessage.$Properties, cache.v1.OriginTask>;
type Link = { readonly client: Client; readonly stream: Stream; isAccepted: boolean };

export type NodeLinksParts = {
  readonly cache: Pick<CacheClient, "map" | "on">;
  /** Opens a channel to a node. */
  readonly dial: (address: string) => Client;
  readonly describe: () => cache.v1.OriginWorker.$Properties;
  /** Executes a task. Never rejects. A worker without it only reports, and less often. */
  readonly perform?: (task: cache.v1.OriginTask) => Promise<cache.v1.TaskResult.$Properties>;
  /** Called when a task has ended after its node disconnected. */
  readonly onUndelivered?: (task: cache.v1.OriginTask) => void;
  /** Called when the nodes begin to reject the worker's credentials. */
  readonly onDenied?: (error: Error) => void;
};

/** Milliseconds between reports, and before a lost stream is opened again. */
const workingPace = { reportMs: 500, reconnectMs: 250 };
const reportingPace = { reportMs: 2000, reconnectMs: 2000 };
/** The timeout for a node to accept the worker, since a dead machine sends no rejection. */
const acceptTimeoutMs = 5000;
const denials: readonly status[] = [status.UNAUTHENTICATED, status.PERMISSION_DENIED];

const resultBatchOptions: TurnBatchOptions<cache.v1.TaskResult.$Properties> = {
  defer: (work) => setImmediate(work),
  itemsMax: 1000,
  bytesMax: 256 * 1024,
  bytesOf: ({ item }) => (item?.value?.length ?? 0) + (item?.tags?.join().length ?? 0),
};

export class NodeLinks {
  readonly #deps: NodeLinksParts;
  readonly #pace: typeof workingPace;
  readonly #links = new Map<string, Link>();
  readonly #stopListening: () => void;
  readonly #timer: NodeJS.Timeout;
  #isClosed = false;
  #denial: string | undefined;

  constructor(deps: NodeLinksParts) {
    this.#deps = deps;
    this.#pace = deps.perform ? workingPace : reportingPace;
    this.#stopListening = deps.cache.on("topology", () => this.#connectAll());
    this.#timer = setInterval(() => this.report(), this.#pace.reportMs);
    this.#connectAll();
  }

  /** Why the nodes reject the worker's credentials; undefined if they do not. */
  get denial(): string | undefined {
    return this.#denial;
  }

  /** Reports to all nodes. */
  report(): void {
    const worker = this.#describe();
    for (const { stream } of this.#links.values()) stream.write({ worker });
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    clearInterval(this.#timer);
    for (const { client, stream } of this.#links.values()) {
      stream.end();
      client.close();
    }
    this.#links.clear();
  }

  #describe(): cache.v1.OriginWorker.$Properties {
    return { takesBatches: true, ...this.#deps.describe() };
  }

  /** Opens a stream to every node that has none. */
  #connectAll(): void {
    if (this.#isClosed) return;
    for (const { address, state } of this.#deps.cache.map.nodes.values()) {
      if (state !== "GONE" && !this.#links.has(address)) this.#open(address);
    }
  }

  #open(address: string): void {
    const client = this.#deps.dial(address);
    const { path, requestSerialize, responseDeserialize } =
      originServiceDefinition[this.#deps.perform ? "work" : "report"];
    const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    const link = { client, stream, isAccepted: false };
    this.#links.set(address, link);
    let isEnded = false;
    const onEnd = (): void => {
      if (isEnded) return;
      isEnded = true;
      clearTimeout(timer);
      client.close();
      if (this.#links.get(address)?.client === client) this.#links.delete(address);
      // An unreachable node needs no backoff: each retry costs only one connection attempt.
      setTimeout(() => this.#connectAll(), this.#pace.reconnectMs).unref();
    };
    const timer = setTimeout(onEnd, acceptTimeoutMs).unref();
    stream.on("error", ({ code, details }: ServiceError) => {
      const isDenied = !isEnded && denials.includes(code);
      onEnd();
      if (isDenied) this.#deny(details);
    });
    stream.on("end", onEnd);
    const results = new TurnBatch(resultBatchOptions, ([result, ...others]) => {
      if (!isEnded) stream.write({ result, others });
    });
    stream.on("data", (task: cache.v1.OriginTask) => {
      clearTimeout(timer);
      link.isAccepted = true;
      this.#denial = undefined;
      // The first message only confirms that the node has accepted the worker.
      if (task.id === 0) return;
      for (const one of [task, ...task.others]) {
        void this.#deps.perform?.(one).then((outcome) => {
          const result = { id: one.id, ...outcome };
          if (isEnded) this.#deps.onUndelivered?.(one);
          else if (task.others.length > 0) results.add(result);
          else stream.write({ result });
        });
      }
    });
    stream.write({ worker: this.#describe() });
  }

  #deny(details: string): void {
    if (this.#denial !== undefined) return;
    // A node that lags behind may not know a new token.
    if ([...this.#links.values()].some(({ isAccepted }) => isAccepted)) return;
    this.#denial = `the cache rejects this worker: ${details}`;
    this.#deps.onDenied?.(new Error(this.#denial));
  }
}
