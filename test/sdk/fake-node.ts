// One fake node: a real gRPC server that serves the fake cluster's state, records its calls, and
// misbehaves on demand.

import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from "@grpc/grpc-js";
import { cache } from "../../src/gen/messages.js";
import {
  adminServiceDefinition,
  cacheServiceDefinition,
  invalidationServiceDefinition,
  topologyServiceDefinition,
} from "../../src/gen/services.js";
import { type ErrorCode, errorTable } from "../../src/model/cache-error.js";
import { traceparentOf } from "../../src/model/trace-context.js";
import { FakeAdmin } from "./fake-admin.js";
import type { FakeCluster } from "./fake-cluster.js";
import { FakeData } from "./fake-data.js";

/** An error returned by a fake node. */
export class Refusal extends Error {
  readonly code: ErrorCode;
  readonly shard: cache.v1.ShardRecord.$Properties | undefined;

  constructor(code: ErrorCode, message: string, shard?: cache.v1.ShardRecord.$Properties) {
    super(message);
    this.code = code;
    this.shard = shard;
  }

  /** Its encoding in a trailer or a batch result. */
  get wire(): cache.v1.Error.$Properties {
    const { code, message, shard } = this;
    const { Outcome } = cache.v1.Error;
    const row = errorTable[code];
    const outcome = row.outcome === "refused" ? Outcome.REFUSED : Outcome.INDETERMINATE;
    return { code, message, outcome, retryable: row.retryable, ...(shard ? { shard } : {}) };
  }
}

/** A received call. On a request stream, one frame's operations of one kind. */
export type RecordedCall = { readonly method: string; readonly items: number };

type Unary = ServerUnaryCall<unknown, unknown>;
type Session = ServerDuplexStream<cache.v1.SessionRequest, cache.v1.SessionResponse.$Properties>;
type Handler = (request: never, call: Unary) => unknown;

/** A node of a fake cluster. */
export class FakeNode {
  readonly id: string;
  /** The node id in its responses. */
  name: string;
  readonly calls: RecordedCall[] = [];
  /** The number of request stream frames received. */
  frames = 0;
  /** The `traceparent` of each traced call. */
  readonly traces: string[] = [];
  /** Tags that a session's client cancelled. */
  readonly cancelled: number[] = [];
  /** While true, incoming requests are dropped without a response. */
  hung = false;
  /** Requests are answered once this is resolved. */
  gate: Promise<void> = Promise.resolve();
  /** Consulted before every item; a returned refusal is sent. */
  intercept: (kind: string, request: object) => Refusal | undefined = () => undefined;
  #server: Server | undefined;
  #port = 0;
  readonly #cluster: FakeCluster;
  readonly #watchers = new Set<ServerWritableStream<unknown, unknown>>();

  constructor(id: string, cluster: FakeCluster) {
    this.id = id;
    this.name = id;
    this.#cluster = cluster;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  get alive(): boolean {
    return this.#server !== undefined;
  }

  /** Listens, on its previous port if it had one. */
  async start(): Promise<void> {
    const server = new Server();
    const data = new FakeData(this, this.#cluster);
    const admin = new FakeAdmin(this, this.#cluster);
    server.addService(cacheServiceDefinition, {
      ...this.#wrapHandlers(data.handlers),
      session: (call: Session) => this.#session(call, data),
    });
    server.addService(adminServiceDefinition, this.#wrapHandlers(admin.handlers));
    server.addService(invalidationServiceDefinition, this.#wrapHandlers({ trace: fakeTrace }));
    server.addService(topologyServiceDefinition, {
      ...this.#wrapHandlers({ getTopology: () => this.#topology() }),
      watchTopology: (call: ServerWritableStream<unknown, unknown>) => this.#watch(call),
    });
    this.#port = await new Promise<number>((resolve, reject) => {
      const bindAddress = `127.0.0.1:${this.#port}`;
      server.bindAsync(bindAddress, ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
    this.#server = server;
  }

  /** Drops every connection and refuses new ones, as a killed process would. */
  stop(): Promise<void> {
    this.#watchers.clear();
    this.#server?.forceShutdown();
    this.#server = undefined;
    return Promise.resolve();
  }

  /** Notifies watchers of changed shards. */
  push(shards: readonly cache.v1.ShardRecord.$Properties[]): void {
    if (this.hung) return;
    const { clusterId, mapVersion } = this.#cluster;
    for (const watcher of this.#watchers) {
      watcher.write({ clusterId, mapVersion, full: false, shards: [...shards] });
    }
  }

  /** Wraps every handler with the common behavior: recording, hanging and rejecting. */
  #wrapHandlers(handlers: Record<string, Handler>): Record<string, never> {
    const entries = Object.entries(handlers).map(([method, handle]) => {
      const wrapped = async (call: Unary, callback: sendUnaryData<unknown>): Promise<void> => {
        const { items } = call.request as { items?: readonly unknown[] };
        this.calls.push({ method, items: items?.length ?? 1 });
        this.traces.push(...call.metadata.get("traceparent").map(String));
        if (this.hung) return;
        await this.gate;
        try {
          const reply = await handle(call.request as never, call);
          if (reply !== undefined) callback(null, reply);
        } catch (error) {
          callback(failureOf(error));
        }
      };
      return [method, wrapped];
    });
    return Object.fromEntries(entries) as Record<string, never>;
  }

  /** Sends one response frame for each request frame of a session. */
  #session(call: Session, data: FakeData): void {
    call.on("data", async ({ operations }: cache.v1.SessionRequest) => {
      this.frames++;
      const kinds = operations.map((one) => one.operation ?? "none");
      for (const { trace } of operations)
        if (trace.length > 0) this.traces.push(traceparentOf(trace));
      for (const method of new Set(kinds)) {
        if (method === "cancel") continue;
        this.calls.push({ method, items: kinds.filter((kind) => kind === method).length });
      }
      if (this.hung) return;
      await this.gate;
      const requests = operations.filter((one) => one.operation !== "cancel");
      for (const { cancel } of operations) if (cancel) this.cancelled.push(cancel);
      const ready = requests.filter((one) => !data.keepsWaiting(one));
      const results = ready.map((one) => ({ tag: one.tag, ...data.execute(one) }));
      if (results.length === 0) return;
      call.write({ results, mapVersion: this.#cluster.mapVersion, node: this.name, window: 4096 });
    });
    call.on("end", () => call.end());
  }

  #topology() {
    const { clusterId, mapVersion, shards, nodes } = this.#cluster;
    return {
      clusterId,
      mapVersion,
      shards,
      nodes: nodes.map((node) => ({
        id: node.id,
        address: node.address,
        state: cache.v1.NodeAddress.State.ACTIVE,
        incarnation: 1,
      })),
      answeredBy: this.id,
    };
  }

  #watch(call: ServerWritableStream<unknown, unknown>): void {
    this.calls.push({ method: "watchTopology", items: 1 });
    this.#watchers.add(call);
    call.on("cancelled", () => this.#watchers.delete(call));
    if (!this.hung) call.write({ ...this.#topology(), full: true });
  }
}

function failureOf(error: unknown) {
  const metadata = new Metadata();
  if (!(error instanceof Refusal)) return { code: 13, details: String(error), metadata };
  metadata.set("holdfast-error-bin", Buffer.from(cache.v1.Error.encode(error.wire).finish()));
  return { code: errorTable[error.code].grpcStatus, details: error.message, metadata };
}

/** The trace of an invalidation that has reached half of the replicas. */
function fakeTrace() {
  const copies = [{ name: "n1", ms: 1 }, { name: "n2" }];
  const shards = [{ shard: 0, epoch: 10, sequence: 7, copies }];
  return { namespace: "default", ageMs: 5, shards, nearCaches: [{ name: "web-1", ms: 3 }] };
}
