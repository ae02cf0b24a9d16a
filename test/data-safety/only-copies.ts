// A simulated cluster that holds every kind of item which cannot be loaded again. Admin requests go
// through the nodes' gRPC handlers, and time is virtual, so a stop of any length is free.

import { Metadata, type StatusObject } from "@grpc/grpc-js";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { getRequest, setRequest } from "../../jepsen-like/scenarios/directed/fixture/parts.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { stopAll } from "../../jepsen-like/scenarios/directed/persistence/restarts.js";
import type { ClusterKnobs } from "../../jepsen-like/world/sim/sim-cluster.js";
import type { RunningNode, SimNode } from "../../jepsen-like/world/sim/sim-node.js";
import { openGuard } from "../../src/api/admission/guard.js";
import { adminHandlers } from "../../src/api/grpc/admin/admin-handlers.js";
import { guardHandlers } from "../../src/api/grpc/guarded.js";
import { ItemInspector } from "../../src/api/resp/item-inspector.js";
import { utf8 } from "../../src/base/bytes.js";
import { after } from "../../src/base/time.js";
import type { ControlState } from "../../src/core/control/state/control-state.js";
import { adminServiceDefinition } from "../../src/gen/services.js";
import type { CacheError } from "../../src/model/cache-error.js";
import { coordinationStep } from "../../src/model/coordination/coordinate.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { defaultSettings } from "../../src/model/settings.js";
import { errorOfCall } from "../../src/sdk/call/call-failure.js";
import { ShardExports } from "../../src/service/admin/shard-exports.js";
import type { ClientCache } from "../../src/service/client-cache.js";

export type Settings = Readonly<Record<string, string>>;

/** The settings of a namespace for each kind of item. No origin worker flushes. */
export const kinds = {
  unevictable: { eviction: "none" },
  volatile: { eviction: "volatile-lru" },
  durable: { eviction: "none", durable: "true", write_concern: "insync" },
  unflushed: { origin: "read_through", write_policy: "write_behind" },
  lock: { eviction: "none", write_concern: "insync", min_in_sync: "2" },
} as const satisfies Record<string, Settings>;
export type Kind = keyof typeof kinds;
export const allKinds = Object.keys(kinds) as readonly Kind[];
export const unevictableKinds = allKinds.filter((kind) => kind !== "unflushed");

export type Rpc = keyof typeof adminServiceDefinition;
export type Response = Readonly<Record<string, unknown>>;
/** A namespace with items of one kind. */
export type Holder = { readonly kind: Kind; readonly name: string };

export const dayMs = 86_400_000;
const requestMs = 5000;
type Result = Parameters<Parameters<ClientCache["execute"]>[2]>[0];
type Handlers = Record<Rpc, (call: object, send: (error: unknown, reply?: object) => void) => void>;

export class OnlyCopies {
  readonly stage: Stage;
  readonly #keys = new Map<string, readonly string[]>();
  readonly #handlers = new WeakMap<RunningNode, Handlers>();

  constructor(knobs: Partial<ClusterKnobs> = {}) {
    const usual = { ...directedKnobs(1), settings: defaultSettings, defersChecks: true };
    this.stage = new Stage({ seed: 1, knobs: { ...usual, ...knobs } });
    this.stage.boot();
  }

  get state(): ControlState {
    return this.stage.cluster.control.newest;
  }

  /** Creates a namespace for each kind, with each variant of its items in every shard. */
  async fill(prefix = "", chosen = allKinds): Promise<Holder[]> {
    const holders = chosen.map((kind) => ({ kind, name: prefix + kind }));
    for (const { kind, name } of holders) await this.create(name, kinds[kind]);
    const writes = holders.flatMap(({ kind, name }) => {
      const keys = variantsOf(kind).flatMap((variant) =>
        this.state.shards.map(({ id }) => this.stage.keyIn(id, variant)),
      );
      this.#keys.set(name, keys);
      return keys.map((key) => writeOf(name, key));
    });
    for (const result of this.execute(writes)) if (!result.ok) throw result.error;
    // An acknowledged `async` write may be lost until it has been replicated.
    this.stage.runFor(100);
    return holders;
  }

  async create(name: string, settings: Settings): Promise<void> {
    const config = { max_bytes: "24kb", ...settings };
    const { index: version } = await this.call("createNamespace", { name, config });
    await this.call("waitEffective", { name, version });
  }

  /** The keys that a namespace has lost. */
  missing({ name }: Holder): string[] {
    const keys = this.#keys.get(name) ?? [];
    const reads = keys.map((key) => getRequest(key, "linearizable", name));
    // Below origins and imports, which would answer for the cache.
    const results = this.execute(reads, ({ services }) => services.shards);
    return keys.filter((_, at) => {
      const result = results[at];
      if (!result?.ok) throw result?.error;
      return result.reply.kind !== "get" || result.reply.status !== "HIT";
    });
  }

  /** Each lost item, as `namespace/key`. */
  lost(holders: readonly Holder[]): string[] {
    return holders.flatMap((one) => this.missing(one).map((key) => `${one.name}/${key}`));
  }

  /** Writes twice as much as fits, so that whatever is evictable is evicted. */
  crowd(holders: readonly Holder[]): void {
    const value = "x".repeat(1000);
    const writes = holders.flatMap(({ name: namespace }) =>
      Array.from({ length: 48 }, (_, at) => setRequest(`k${at}`, value, { namespace, ttl: dayMs })),
    );
    this.execute(writes, ({ services }) => services.shards);
  }

  /** Stops all nodes gracefully, and starts them again. */
  restart(downtimeMs: number): void {
    stopAll(this.stage);
    this.stage.runFor(downtimeMs);
    this.startAll();
  }

  startAll(): void {
    this.stage.cluster.bootAll();
    this.settle();
  }

  /** Waits until no operation runs, and every shard serves all its namespaces. */
  settle(): void {
    const { stage } = this;
    const isOpen = ({ id, primary, recovery }: ControlState["shards"][number]): boolean =>
      primary !== undefined && recovery === undefined && stage.serves(stage.primary(id), id);
    for (let waitedMs = 0; waitedMs < 600_000; waitedMs += 200) {
      stage.runFor(200);
      if (this.state.inProgress.size === 0 && this.state.shards.every(isOpen)) return;
    }
    throw new Error("the cluster has not settled");
  }

  /** @throws {CacheError} as a client would receive it */
  async call(rpc: Rpc, fields: object = {}, at: SimNode = this.#anyNode()): Promise<Response> {
    const method = adminServiceDefinition[rpc];
    const running = this.stage.running(at);
    const call = {
      request: method.requestDeserialize(method.requestSerialize(fields as never)),
      metadata: new Metadata(),
      getPath: () => method.path,
      getPeer: () => "client",
      getAuthContext: () => ({}),
      getDeadline: () => running.clock.wall() + requestMs,
    };
    let outcome: { error: unknown; reply: object | undefined } | undefined;
    running.process.run("client", () =>
      this.#handlersOf(running)[rpc](call, (error, reply) => {
        outcome = { error, reply };
      }),
    );
    for (let waitedMs = 0; outcome === undefined; waitedMs += 5) {
      if (waitedMs > requestMs) throw new Error(`${rpc} has missed its deadline`);
      this.stage.runFor(5);
      // Some handlers use promises.
      await undefined;
    }
    if (outcome.error) throw errorOfCall(outcome.error as StatusObject & Error, at.id);
    return outcome.reply as Response;
  }

  /** The code with which a request is refused, or `ok`. */
  outcomeOf(rpc: Rpc, fields: object): Promise<string> {
    return this.call(rpc, fields).then(
      () => "ok",
      (error: CacheError) => error.code ?? Promise.reject(error),
    );
  }

  /** Runs requests concurrently. */
  execute(
    requests: readonly DataRequest[],
    cacheOf = ({ cache }: RunningNode): Pick<ClientCache, "execute"> => cache,
  ): Result[] {
    const running = this.stage.running(this.#anyNode());
    const results: Result[] = [];
    let pending = requests.length;
    running.process.run("client", () => {
      const deadline = after(running.clock.now(), requestMs);
      for (const [at, request] of requests.entries()) {
        cacheOf(running).execute(request, { deadline, mayForward: true, epoch: 0 }, (result) => {
          results[at] = result;
          pending--;
        });
      }
    });
    this.stage.until("the responses", () => pending === 0);
    return results;
  }

  #anyNode(): SimNode {
    return this.stage.cluster.leader() ?? this.stage.node(1);
  }

  #handlersOf(running: RunningNode): Handlers {
    const known = this.#handlers.get(running);
    if (known !== undefined) return known;
    const { driver, services, clock } = running;
    const { logger } = driver.options.ports;
    const data = { step: () => Promise.reject(new Error("no item here is a collection")) };
    const handlers = adminHandlers(
      { clock, logger, errors: driver.errors, guard: openGuard },
      {
        ...services.backend,
        inspector: new ItemInspector({ ...services, data }),
        exports: new ShardExports(driver),
        // A simulated node has neither a configuration file nor a Redis listener.
        reload: () => ({ inEffect: [], needRestart: [] }),
        rejections: () => Promise.resolve({}),
        tokenUses: { list: (_deadline, respond) => respond({ uses: [], silentNodes: [] }) },
        redisUrl: "",
      },
    );
    const guarded = guardHandlers(
      openGuard,
      adminServiceDefinition,
      handlers,
    ) as unknown as Handlers;
    this.#handlers.set(running, guarded);
    return guarded;
  }
}

/** Locks and write-behind writes cannot have tags. */
export function variantsOf(kind: Kind): readonly string[] {
  if (kind === "lock") return ["lock"];
  return kind === "unflushed" ? ["untagged"] : ["untagged", "tagged"];
}

function writeOf(namespace: string, key: string): DataRequest {
  if (!key.startsWith("lock")) {
    return setRequest(key, "value", { namespace, tags: key.startsWith("tagged") ? ["tag"] : [] });
  }
  const lock = { kind: "lock", owner: "holder", want: "take", placeMs: 0 } as const;
  return coordinationStep({ namespace, key: utf8(key) }, { ...lock, ttlMs: 30 * dayMs });
}
