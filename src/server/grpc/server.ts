// The gRPC server of one node, with all services on one port.

import { type AddressInfo, createServer, type Server as NetServer } from "node:net";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import {
  adminServiceDefinition,
  cacheServiceDefinition,
  originServiceDefinition,
  peerServiceDefinition,
} from "../../gen/services.js";
import { limits } from "../../model/limits.js";
import type { GrpcPeerTransport, PeerCall } from "../../platform/grpc-peer-transport.js";
import type { TlsDoors } from "../../platform/tls-doors.js";
import { MeteredCache, meteredInvalidations } from "../../service/traffic/metered-cache.js";
import type { RequestMeter } from "../../service/traffic/request-meter.js";
import type { ApiService } from "../http/api-calls.js";
import type { DoorGuard } from "../security/guard.js";
import { adminHandlers, type NodeBackend } from "./admin-handlers.js";
import { type CacheBackend, cacheHandlers } from "./cache-handlers.js";
import { guarded, provenNode } from "./guarded.js";
import { addReflection, HealthService } from "./introspection.js";
import { traceHandler } from "./invalidate-translation.js";
import { type OriginBackend, OriginStreams } from "./origin-streams.js";
import type { SessionBackend } from "./session-stream.js";
import { cacheServiceWithFrames, Sessions } from "./sessions.js";
import { invalidationServiceWithFrames, SubscribeStreams } from "./subscribe-streams.js";
import { type TopologyBackend, topologyHandlers } from "./topology-handlers.js";
import { topologyServiceWithFrames } from "./topology-updates.js";
import { type CallContext, tolerant } from "./unary.js";

export type GrpcServerOptions = {
  readonly context: CallContext;
  readonly cache: CacheBackend & Pick<SessionBackend, "connect">;
  readonly topology: TopologyBackend;
  readonly admin: NodeBackend;
  readonly origins: OriginBackend;
  /** Counts the clients' requests. */
  readonly meter: RequestMeter;
  readonly transport: Pick<GrpcPeerTransport, "accept">;
};

/** A server whose services are all behind the guard. */
function behind(server: Server, guard: DoorGuard): Pick<Server, "addService"> {
  return {
    addService: (definition, handlers) =>
      server.addService(definition, guarded(guard, definition, handlers)),
  };
}

function apiService(
  guard: DoorGuard,
  definition: ApiService["definition"],
  handlers: ApiService["handlers"],
): ApiService {
  const served = tolerant(definition);
  return { definition: served, handlers: guarded(guard, served, handlers) };
}

/** Milliseconds that open calls have to finish when the server stops. */
const drainMs = 1000;

export class GrpcServer {
  readonly health: HealthService;
  /** The services that are also served over plain HTTP. */
  readonly overHttp: readonly ApiService[];
  readonly #server: Server;
  readonly #sessions: Sessions;
  readonly #subscribers: SubscribeStreams;
  /** Accepts connections where they must become secure first. */
  #door: NetServer | undefined;
  readonly #origins: OriginStreams;

  constructor(options: GrpcServerOptions) {
    const { context, transport, meter } = options;
    const through = (door: string) => {
      return new MeteredCache(options.cache.cache, meter.door(door), context.clock);
    };
    const session = { ...options.cache, cache: through("session") };
    this.#sessions = new Sessions(context, { ...session, self: options.topology.self });
    this.#subscribers = new SubscribeStreams(context, options.cache.invalidations.subscriptions);
    this.#origins = new OriginStreams(context, options.origins);
    this.#server = new Server({
      // Above our own limit, so that oversized requests get our error instead of gRPC's.
      "grpc.max_receive_message_length": 4 * limits.messageBytesMax,
      "grpc.max_send_message_length": -1,
      "grpc.max_concurrent_streams": 65_536,
      "grpc.keepalive_time_ms": 5000,
      "grpc.keepalive_timeout_ms": 2000,
    });
    const server = behind(this.#server, context.guard);
    const invalidations = meteredInvalidations(
      options.cache.invalidations,
      meter.door("grpc"),
      context.clock,
    );
    const single = { ...options.cache, cache: through("grpc"), invalidations };
    server.addService(tolerant(cacheServiceWithFrames), {
      ...cacheHandlers(context, single),
      session: this.#sessions.accept,
    });
    server.addService(
      tolerant(topologyServiceWithFrames),
      topologyHandlers(context, options.topology),
    );
    const admin = adminHandlers(context, options.admin);
    server.addService(tolerant(adminServiceDefinition), admin);
    const items = cacheHandlers(context, { ...single, cache: through("http") });
    const { listNamespaces } = adminServiceDefinition;
    this.overHttp = [
      apiService(context.guard, cacheServiceDefinition, items),
      apiService(context.guard, { listNamespaces }, admin),
    ];
    server.addService(invalidationServiceWithFrames, {
      subscribe: this.#subscribers.accept,
      trace: traceHandler(context, options.cache.invalidations.receipts),
    });
    server.addService(tolerant(originServiceDefinition), this.#origins.handlers);
    server.addService(peerServiceDefinition, {
      exchange: (call: PeerCall) => transport.accept(call, provenNode(call)),
    });
    this.health = new HealthService(server);
    addReflection(server);
  }

  /**
   * Listens on "host:port". Returns the port, which the system chooses for port 0.
   * @param doors makes connections secure. Default: they stay as they are
   * @throws {Error} when the address cannot be bound
   */
  listen(address: string, doors?: Pick<TlsDoors, "secured">): Promise<number> {
    if (doors !== undefined) return this.#listenSecurely(address, doors);
    return new Promise((resolve, reject) => {
      this.#server.bindAsync(address, ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
  }

  /** Connections are secure before gRPC sees them, so it needs no credentials of its own. */
  #listenSecurely(address: string, doors: Pick<TlsDoors, "secured">): Promise<number> {
    const inner = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    const accept = doors.secured((socket) => inner.injectConnection(socket), ["h2"]);
    const door = createServer({ noDelay: true }, accept);
    this.#door = door;
    const colon = address.lastIndexOf(":");
    const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
    return new Promise((resolve, reject) => {
      door.once("error", reject);
      door.listen(Number(address.slice(colon + 1)), host, () => {
        door.off("error", reject);
        resolve((door.address() as AddressInfo).port);
      });
    });
  }

  /** Stops the server. Open calls may finish for a moment, then they are cancelled. */
  close(): Promise<void> {
    this.#door?.close();
    this.#sessions.finish();
    this.#subscribers.finish();
    this.#origins.finish();
    return new Promise((resolve) => {
      const cut = setTimeout(() => {
        this.#server.forceShutdown();
        resolve();
      }, drainMs);
      this.#server.tryShutdown(() => {
        clearTimeout(cut);
        resolve();
      });
    });
  }
}
