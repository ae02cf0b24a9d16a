// A node's gRPC server, with all services on one port. The two high-volume streams, Session and
// Exchange, are also served on that port as raw frames without HTTP/2.

import type { Http2Session } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import {
  adminServiceDefinition,
  cacheServiceDefinition,
  originServiceDefinition,
  peerServiceDefinition,
} from "../../gen/services.js";
import { limits } from "../../model/limits.js";
import { onCertificateEnding } from "../../platform/certificate-watch.js";
import { sessionOf } from "../../platform/grpc-session.js";
import { enlargeWindow } from "../../platform/peer/peer-window.js";
import type { TcpPeerTransport } from "../../platform/peer/tcp-peer-transport.js";
import type { TlsListener } from "../../platform/tls-listener.js";
import type { FrameStream } from "../../protocol/stream/frame-stream.js";
import { acceptCall, withFrames } from "../../protocol/stream/grpc-stream.js";
import type { NodeServices } from "../../service/node-services.js";
import {
  type BufferAccounting,
  ClientBuffers,
  type ClientMemory,
} from "../admission/client-memory.js";
import type { ConnectedClients } from "../admission/connected-clients.js";
import type { Caller } from "../admission/guard.js";
import { adminHandlers, type NodeBackend } from "./admin/admin-handlers.js";
import type { ApiService } from "./api-calls.js";
import { type CacheBackend, cacheHandlers } from "./cache-handlers.js";
import { clientOf, withClients } from "./call-clients.js";
import { withCountedMessages } from "./counted-messages.js";
import { callerOf, certifiedNodeOf, guardHandlers } from "./guarded.js";
import {
  closeGracefully,
  guardHttp2Streams,
  socketOf,
  trackSessions,
} from "./http2-workarounds.js";
import { type ImportBackend, ImportStreams } from "./import-streams.js";
import { addReflection, HealthService } from "./introspection.js";
import { traceHandler } from "./invalidate-translation.js";
import { linkHandlers } from "./link-handlers.js";
import { NodeRelay, type RelayBackend } from "./node-relay.js";
import { OpenCalls } from "./open-calls.js";
import { type OriginBackend, OriginStreams } from "./origin-streams.js";
import { FrameListener, type StreamHandler } from "./session/frame-listener.js";
import { RequestStreams } from "./session/request-streams.js";
import { SharedPort } from "./shared-port.js";
import { invalidationServiceWithFrames, SubscribeStreams } from "./subscribe-streams.js";
import { type TopologyBackend, topologyHandlers } from "./topology-handlers.js";
import { topologyServiceWithFrames } from "./topology-updates.js";
import { type CallContext, withLenientDecoding } from "./unary.js";
import { UnreadReplies } from "./unread-replies.js";

export type GrpcServerOptions = {
  readonly context: CallContext;
  readonly clients: ConnectedClients;
  readonly memory: ClientMemory;
  readonly cache: Pick<CacheBackend, "keys" | "region" | "map">;
  readonly services: Pick<
    NodeServices,
    "batchesFor" | "cacheFor" | "connect" | "fastPathFor" | "incomingLinks" | "invalidationsFor"
  >;
  readonly topology: TopologyBackend;
  readonly admin: NodeBackend;
  readonly origins: OriginBackend;
  readonly imports: ImportBackend;
  readonly relay: RelayBackend;
  readonly transport: Pick<TcpPeerTransport, "accept">;
};

/** Wraps a server so that every service added to it has access checks. */
function guardServer(
  server: Server,
  { context: { guard }, clients }: GrpcServerOptions,
  relay: NodeRelay,
  calls: OpenCalls,
): Pick<Server, "addService"> {
  return {
    addService: (definition, handlers) => {
      const counted = withClients(clients, definition, relay.wrap(definition, handlers));
      const guarded = guardHandlers(guard, definition, counted);
      server.addService(withCountedMessages(definition), calls.wrap(definition, guarded));
    },
  };
}

function apiService(
  { context: { guard }, clients }: GrpcServerOptions,
  definition: ApiService["definition"],
  handlers: ApiService["handlers"],
): ApiService {
  const served = withLenientDecoding(definition);
  const counted = withClients(clients, served, handlers);
  return { definition: served, handlers: guardHandlers(guard, served, counted) };
}

function unaryBackend(
  { cache, services, admin }: GrpcServerOptions,
  invalidations: CacheBackend["invalidations"],
  listener: string,
): CacheBackend {
  return {
    ...cache,
    cache: services.cacheFor(listener),
    newBatch: services.batchesFor(listener),
    invalidations,
    negativeMsOf: (name) => admin.state().namespaces.get(name)?.config.ttlNegativeMs,
  };
}

function sharePort(server: Server, frames: FrameListener): SharedPort {
  // Connections are secure before gRPC sees them, so it needs no credentials of its own.
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  guardHttp2Streams(server);
  return new SharedPort({
    http2: (socket) => injector.injectConnection(socket),
    frames: (socket) => frames.accept(socket),
  });
}

function rawPeerHandler(serve: (stream: FrameStream, caller: Caller) => void): StreamHandler {
  return (stream, caller, socket) => {
    onCertificateEnding(socket, () => stream.end());
    serve(stream, caller);
  };
}

type StreamCall = ServerDuplexStream<Buffer, Buffer>;

/** Above our own limit, so that oversized requests get our error instead of the transport's. */
const receivedBytesMax = 4 * limits.messageBytesMax;

const serverOptions = {
  "grpc.max_receive_message_length": receivedBytesMax,
  "grpc.max_send_message_length": -1,
  "grpc.max_concurrent_streams": 65_536,
  "grpc.keepalive_time_ms": 5000,
  // Between calls, gRPC's C core (Python, Ruby, PHP) reads its socket only every five seconds.
  "grpc.keepalive_timeout_ms": 10_000,
} as const;

const sessionMethod = withFrames(cacheServiceDefinition.session);
const exchangeMethod = withFrames(peerServiceDefinition.exchange);

/** The grace period for open calls at shutdown. */
const drainMs = 1000;
/** The time for the last statuses to reach their clients. */
const flushMs = 250;
const pollMs = 5;

async function waitUntil(isDone: () => boolean, msMax: number): Promise<void> {
  const deadline = performance.now() + msMax;
  while (!isDone() && performance.now() < deadline) await delay(pollMs);
}

export class GrpcServer {
  readonly health: HealthService;
  /** The services that are also served over plain HTTP. */
  readonly httpServices: readonly ApiService[];
  readonly #accounting: BufferAccounting;
  readonly #server: Server;
  readonly #requestStreams: RequestStreams;
  readonly #subscribers: SubscribeStreams;
  readonly #frames: FrameListener;
  readonly #port: SharedPort;
  readonly #origins: OriginStreams;
  readonly #imports: ImportStreams;
  readonly #relay: NodeRelay;
  readonly #calls = new OpenCalls();
  readonly #sessions: ReadonlySet<Http2Session>;

  constructor(options: GrpcServerOptions) {
    const { transport, services } = options;
    this.#accounting = { memory: options.memory, logger: options.context.logger };
    const context = { ...options.context, replies: new UnreadReplies(this.#accounting) };
    const invalidations = services.invalidationsFor("grpc");
    this.#requestStreams = new RequestStreams(context, {
      ...options.cache,
      cache: services.cacheFor("session"),
      fastPath: services.fastPathFor("session"),
      connect: services.connect,
      invalidations,
      self: options.topology.self,
    });
    this.#subscribers = new SubscribeStreams(context, invalidations.subscriptions);
    this.#origins = new OriginStreams(context, options.origins);
    this.#imports = new ImportStreams(context, options.imports);
    this.#server = new Server(serverOptions);
    this.#relay = new NodeRelay(options.relay);
    const server = guardServer(this.#server, options, this.#relay, this.#calls);
    const backendFor = (listener: string) => unaryBackend(options, invalidations, listener);
    const servePeer = (stream: FrameStream, caller: Caller): void =>
      transport.accept(stream, certifiedNodeOf(caller));
    server.addService(withLenientDecoding({ ...cacheServiceDefinition, session: sessionMethod }), {
      ...cacheHandlers(context, { ...backendFor("grpc"), waitsForFailover: true }),
      session: (call: StreamCall) => this.#acceptSession(call),
    });
    server.addService(
      withLenientDecoding(topologyServiceWithFrames),
      topologyHandlers(context, options.topology),
    );
    const admin = adminHandlers(context, options.admin);
    server.addService(withLenientDecoding(adminServiceDefinition), admin);
    const items = cacheHandlers(context, backendFor("http"));
    const { listNamespaces } = adminServiceDefinition;
    this.httpServices = [
      apiService(options, cacheServiceDefinition, items),
      apiService(options, { listNamespaces }, admin),
    ];
    server.addService(invalidationServiceWithFrames, {
      subscribe: this.#subscribers.accept,
      trace: traceHandler(context, invalidations.receipts),
      ...linkHandlers(context, invalidations.subscriptions.links, services.incomingLinks),
    });
    server.addService(withLenientDecoding(originServiceDefinition), {
      ...this.#origins.handlers,
      import: this.#imports.accept,
    });
    const exchange = (call: StreamCall): void => {
      enlargeWindow(call);
      servePeer(acceptCall(call), callerOf(call));
    };
    server.addService({ exchange: exchangeMethod }, { exchange });
    this.health = new HealthService(server);
    addReflection(server);
    const handlers = new Map<string, StreamHandler>([
      [sessionMethod.path, this.#rawSessionHandler(options.clients)],
      [exchangeMethod.path, rawPeerHandler(servePeer)],
    ]);
    const callOptions = { guard: context.guard, clusterId: options.relay.clusterId };
    this.#frames = new FrameListener({ ...callOptions, handlers, frameBytesMax: receivedBytesMax });
    this.#port = sharePort(this.#server, this.#frames);
    this.#sessions = trackSessions(this.#server);
  }

  #acceptSession(call: StreamCall): void {
    const session = sessionOf(call);
    const socket = session && socketOf(session);
    const buffers = socket && new ClientBuffers(this.#accounting, socket);
    const finish = this.#requestStreams.accept(
      acceptCall(call),
      callerOf(call),
      clientOf(call),
      buffers,
    );
    if (socket) call.once("close", onCertificateEnding(socket, finish));
  }

  #rawSessionHandler(clients: ConnectedClients): StreamHandler {
    return (stream, caller, socket, agent) => {
      const client = clients.of(socket, () => ({ protocol: "sdk", socket, agent }));
      client.caller = caller;
      const buffers = new ClientBuffers(this.#accounting, socket);
      onCertificateEnding(socket, this.#requestStreams.accept(stream, caller, client, buffers));
    };
  }

  /**
   * Listens on "host:port". Returns the port, which the system chooses for port 0.
   * @param tls wraps connections in TLS; by default they are plaintext
   * @throws {Error} when the address cannot be bound
   */
  listen(address: string, tls?: Pick<TlsListener, "wrap">): Promise<number> {
    return this.#port.listen(address, tls);
  }

  /** Stops the server. Open calls get a short grace period, and then end with UNAVAILABLE. */
  async close(): Promise<void> {
    this.#port.close();
    for (const session of this.#sessions) closeGracefully(session);
    this.#requestStreams.finish();
    this.#subscribers.closeAll();
    this.#frames.dropUnopened();
    const isIdle = () => !this.#calls.isBusy && this.#requestStreams.isEmpty;
    await waitUntil(() => isIdle() && this.#frames.isEmpty, drainMs);
    // Open calls may have needed the workers until now.
    this.#origins.closeAll();
    this.#imports.closeAll();
    this.#calls.endAll();
    this.#relay.closeAll();
    this.#frames.destroy();
    await waitUntil(() => this.#sessions.size === 0, flushMs);
    this.#server.forceShutdown();
  }
}
