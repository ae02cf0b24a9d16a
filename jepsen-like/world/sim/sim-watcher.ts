// A simulated client that follows the stream of topology changes: the node's own handler at one
// end, the SDK's decoding and router at the other, and between them a connection that breaks and
// whose buffer may be full.

import { EventEmitter } from "node:events";
import { openGuard } from "../../../src/api/admission/guard.js";
import { guardHandlers } from "../../../src/api/grpc/guarded.js";
import { topologyHandlers } from "../../../src/api/grpc/topology-handlers.js";
import { topologyServiceWithFrames } from "../../../src/api/grpc/topology-updates.js";
import type { Random } from "../../../src/base/random.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { cache } from "../../../src/gen/messages.js";
import type { NodeId } from "../../../src/model/ids.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { Router } from "../../../src/sdk/map/router.js";
import type { ClusterMap } from "../../../src/sdk/map/shard-view.js";
import { applyTopologyUpdate } from "../../../src/sdk/map/wire-records.js";
import { type MapStreams, mapText } from "../../invariants/map-streams.js";
import type { Scheduler } from "./scheduler.js";
import type { SimListener } from "./sim-listener.js";
import type { RunningNode, SimNode } from "./sim-node.js";

export type SimWatcherOptions = {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  /** Gets every message as it arrives. */
  readonly streams: MapStreams;
};

type Message = cache.v1.WatchTopologyResponse;

/** The handler of one process; created once, as in a server. */
const handlers = new WeakMap<RunningNode, (call: unknown) => void>();

function watchHandler(node: RunningNode): (call: unknown) => void {
  let handler = handlers.get(node);
  if (handler === undefined) {
    const { driver, clock } = node;
    const context = {
      clock,
      errors: driver.errors,
      logger: driver.options.ports.logger,
      guard: openGuard,
    };
    const unguarded = topologyHandlers(context, {
      self: driver.self,
      state: () => driver.state,
      onState: (listener) => driver.machine.listen(listener),
    });
    const { watchTopology } = guardHandlers(openGuard, topologyServiceWithFrames, unguarded);
    handler = watchTopology as unknown as (call: unknown) => void;
    handlers.set(node, handler);
  }
  return handler;
}

/** The number of messages in flight at which the server sees backpressure. */
const bufferedMax = 3;
const reconnectMsMax = 300;
/** How often a stream checks whether its node was cut off: then the connection breaks. */
const pollMs = 200;

export class SimWatcher {
  readonly #options: SimWatcherOptions;
  readonly #router: Router;
  #stopped = false;

  constructor(options: SimWatcherOptions) {
    this.#options = options;
    this.#router = new Router([], new NodeHealth(), { region: "local", zone: "none" });
  }

  /** The version of its current map. */
  get mapVersion(): number {
    return this.#router.map.mapVersion;
  }

  start(): void {
    this.#connect();
  }

  /** Opens no further stream after the current one. */
  stop(): void {
    this.#stopped = true;
  }

  #connect(): void {
    const { scheduler, random, nodes, listener } = this.#options;
    if (this.#stopped) return;
    const id = random.pick([...nodes.keys()]);
    scheduler.after(random.float() * reconnectMsMax, () => {
      const node = nodes.get(id);
      const running = node?.running;
      if (running === undefined || listener.isCut(id)) this.#connect();
      else this.#subscribe(id, running);
    });
  }

  /** Opens a stream once the process runs. If it dies while paused, tries another node. */
  #subscribe(id: NodeId, node: RunningNode): void {
    const { scheduler } = this.#options;
    const { process } = node;
    let isOpen = false;
    process.run("client", () => {
      isOpen = true;
      this.#open(id, node);
    });
    const poll = (): void => {
      if (isOpen) return;
      if (process.alive) scheduler.after(pollMs, poll);
      else this.#connect();
    };
    poll();
  }

  #open(id: NodeId, node: RunningNode): void {
    const { scheduler, streams, id: watcher, listener } = this.#options;
    const stream = streams.opened(watcher, id);
    let broken = false;
    let streamed: ClusterMap | undefined;
    const call = new ServerCall(this.#options, node, (bytes, sent) => {
      if (broken) return;
      const message = cache.v1.WatchTopologyResponse.decode(bytes);
      streamed = applyTopologyUpdate(streamed, message);
      this.#apply(streamed, message, { stream, sent });
    });
    const poll = (): void => {
      const isAlive = node.process.alive && !listener.isCut(id);
      if (isAlive) {
        scheduler.after(pollMs, poll);
        return;
      }
      broken = true;
      node.process.run("client", () => call.emit("cancelled"));
      this.#connect();
    };
    watchHandler(node)(call);
    scheduler.after(pollMs, poll);
  }

  #apply(
    streamed: ClusterMap,
    { full, mapVersion }: Message,
    from: { readonly stream: number; readonly sent: string },
  ): void {
    const { streams, scheduler } = this.#options;
    const before = this.#router.map.mapVersion;
    this.#router.updateMap(streamed, scheduler.now);
    const { map } = this.#router;
    streams.received(from.stream, { full, mapVersion, sent: from.sent, before, map });
  }
}

/** The part of grpc-js's server stream that the handler uses. */
class ServerCall extends EventEmitter {
  readonly request = {};
  readonly #options: SimWatcherOptions;
  readonly #node: RunningNode;
  readonly #deliver: (bytes: Uint8Array, sent: string) => void;
  #inFlight = 0;
  #lastArrival = 0;
  #isFull = false;

  constructor(
    options: SimWatcherOptions,
    node: RunningNode,
    deliver: (bytes: Uint8Array, sent: string) => void,
  ) {
    super();
    this.#options = options;
    this.#node = node;
    this.#deliver = deliver;
  }

  /** False when the buffer is full; `drain` follows. Also records the node's current map. */
  write(bytes: Uint8Array): boolean {
    const { scheduler, random } = this.#options;
    const sent = mapText(shardMapOf(this.#node.driver.state));
    this.#inFlight++;
    this.#isFull ||= this.#inFlight >= bufferedMax;
    const delay = random.chance(0.1) ? random.float() * 400 : 0.1 + random.float();
    this.#lastArrival = Math.max(this.#lastArrival, scheduler.now + delay);
    scheduler.at(this.#lastArrival, () => {
      this.#inFlight--;
      this.#deliver(bytes, sent);
      if (!this.#isFull || this.#inFlight > 0) return;
      this.#isFull = false;
      this.#node.process.run("client", () => this.emit("drain"));
    });
    return !this.#isFull;
  }

  getPath(): string {
    return "WatchTopology";
  }
}
