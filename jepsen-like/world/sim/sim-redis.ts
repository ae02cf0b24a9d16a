// The production Redis listener on every simulated node, and client sockets that carry its bytes.

import { EventEmitter } from "node:events";
import { openGuard } from "../../../src/api/admission/guard.js";
import { RateLimiters } from "../../../src/api/admission/rate-limiter.js";
import { RedisListener } from "../../../src/api/resp/listener.js";
import type { Transport } from "../../../src/api/resp/transport.js";
import type { NodeId } from "../../../src/model/ids.js";
import type {
  Connection,
  ConnectionEvents,
  Network,
  Protocol,
  Target,
} from "../../protocols/ports.js";
import { respDecoder } from "../../protocols/resp-decoder.js";
import { encodeCommands } from "../encode-commands.js";
import type { AsyncRuntime } from "./async-runtime.js";
import { SessionClient } from "./session-client.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode, SimNode } from "./sim-node.js";

const latencyMs = 0.2;
const chunkBytes = 64 * 1024;

type NodeListener = { readonly listener: RedisListener; readonly sockets: Set<SimSocket> };

export class SimRedis implements Network {
  readonly protocols: readonly Protocol[] = ["proxy", "cluster", "session"];
  readonly nodes: readonly string[];
  readonly #cluster: SimCluster;
  readonly #runtime: AsyncRuntime;
  readonly #perClient: number | undefined;
  readonly #listeners = new Map<string, NodeListener>();

  /** @param perClient a rate limit, if any */
  constructor(cluster: SimCluster, runtime: AsyncRuntime, perClient: number | undefined) {
    this.#cluster = cluster;
    this.nodes = [...cluster.nodes.keys()];
    this.#runtime = runtime;
    this.#perClient = perClient;
    for (const node of cluster.nodes.values()) this.listenOn(node);
  }

  /** Adds the listener to a machine's current and future processes. */
  listenOn(node: SimNode): void {
    node.onStart = (running) => {
      this.#runtime.adopt(running);
      const listener = listenerOf(running, this.#perClient);
      this.#listeners.set(node.id, { listener, sockets: new Set() });
    };
    if (node.running !== undefined) node.onStart(node.running);
    node.onEnd(() => {
      for (const socket of this.#listeners.get(node.id)?.sockets ?? []) socket.destroy();
    });
  }

  nodeAt(address: string): string | undefined {
    return address.split(":")[0];
  }

  connect(target: Target, events: ConnectionEvents): Connection {
    const { node, protocol } = target;
    if (protocol === "session") return new SessionClient(this.#cluster, target, events);
    const { scheduler, nodes, random } = this.#cluster;
    const running = nodes.get(node as NodeId)?.running;
    const served = this.#listeners.get(node);
    if (running === undefined || served === undefined) {
      scheduler.after(latencyMs, () => events.closed());
      return { send: () => undefined, close: () => undefined };
    }
    const socket = new SimSocket(this.#cluster, running, events);
    served.sockets.add(socket);
    socket.once("close", () => served.sockets.delete(socket));
    socket.runOnNode(() =>
      served.listener.serve(socket, protocol === "cluster" ? protocol : "proxy", node),
    );
    return {
      send: (commands) => {
        const bytes = encodeCommands(commands.map((command) => command.map(String)));
        for (let at = 0; at < bytes.length; ) {
          const length = random.chance(0.2) ? random.between(1, bytes.length) : chunkBytes;
          socket.receive(bytes.subarray(at, at + length));
          at += length;
        }
      },
      close: () => socket.hangUp(),
    };
  }
}

function listenerOf(
  { driver, services, clock }: RunningNode,
  perClient: number | undefined,
): RedisListener {
  const { data, slots, forwarder, backend, fastPathFor } = services;
  return new RedisListener({
    ...data,
    node: driver,
    slots,
    forwarder,
    clock,
    plain: fastPathFor("redis"),
    statistics: backend.statistics,
    admin: backend.admin,
    guard: openGuard,
    limiters: new RateLimiters({ perClient, perUser: undefined }, clock),
    logger: driver.options.ports.logger,
    version: "0.0.0",
    advertised: `${driver.self}:6379`,
    isReady: () => true,
  });
}

/** The node's end of a TCP connection. Its buffers have no limit. */
class SimSocket extends EventEmitter implements Transport {
  readonly writableLength = 0;
  destroyed = false;
  readonly #cluster: SimCluster;
  readonly #node: RunningNode;
  readonly #events: ConnectionEvents;
  readonly #decode: (chunk: Uint8Array) => void;
  #hasHungUp = false;

  constructor(cluster: SimCluster, node: RunningNode, events: ConnectionEvents) {
    super();
    this.#cluster = cluster;
    this.#node = node;
    this.#events = events;
    this.#decode = respDecoder(events);
  }

  runOnNode(work: () => void): void {
    this.#cluster.scheduler.after(latencyMs, () => this.#node.process.run("client", work));
  }

  receive(chunk: Uint8Array): void {
    this.runOnNode(() => this.destroyed || this.emit("data", chunk));
  }

  hangUp(): void {
    this.#hasHungUp = true;
    this.runOnNode(() => this.destroyed || this.emit("end"));
  }

  write(bytes: Uint8Array): boolean {
    const copy = new Uint8Array(bytes);
    // The client's kernel responds with a reset.
    if (this.#hasHungUp) this.runOnNode(() => this.destroy());
    else this.#cluster.scheduler.after(latencyMs, () => this.#decode(copy));
    return true;
  }

  end(done: () => void): void {
    this.destroy();
    this.#node.process.soon(done);
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#node.process.soon(() => this.emit("close"));
    this.#cluster.scheduler.after(latencyMs, () => this.#events.closed());
  }

  /** The connection keeps what arrives in the meantime. */
  pause(): void {}

  resume(): void {}
}
