// Records which client connection made each gRPC call, for the console and CLIENT LIST.

import type { Socket } from "node:net";
import type { Metadata, ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { sessionOf } from "../../platform/grpc-session.js";
import type {
  ClientOrigin,
  ConnectedClient,
  ConnectedClients,
} from "../admission/connected-clients.js";
import { callerOf } from "./guarded.js";

const clientKey = Symbol("client");

type Call = {
  readonly metadata: Metadata;
  /** Only a call over plain HTTP has this. */
  readonly socket?: Socket;
  [clientKey]?: ConnectedClient | undefined;
};
type Handler = (call: Call, send?: unknown) => void;

/** Peers, health checks and reflection are not clients. */
const clientPath = /^\/cache\.v1\.(?!PeerService)\w+\/(\w+)$/;

/** Undefined if the call's connection has already closed. */
export function clientOf(call: object): ConnectedClient | undefined {
  return (call as Call)[clientKey];
}

/** Wraps handlers so that their calls are counted. The guard must run first. */
export function withClients(
  clients: ConnectedClients,
  definition: ServiceDefinition,
  handlers: UntypedServiceImplementation,
): UntypedServiceImplementation {
  const counted = Object.entries(definition).flatMap(([name, { path }]) => {
    const handle = handlers[name] as Handler | undefined;
    const command = clientPath.exec(path)?.[1]?.toLowerCase();
    if (handle === undefined || command === undefined) return [];
    const handler: Handler = (call, send) => {
      const client = findClient(clients, call);
      client?.recordRequest(callerOf(call), command);
      call[clientKey] = client;
      handle(call, send);
    };
    return [[name, handler] as const];
  });
  return counted.length === 0 ? handlers : { ...handlers, ...Object.fromEntries(counted) };
}

function findClient(clients: ConnectedClients, call: Call): ConnectedClient | undefined {
  const { socket, metadata } = call;
  const originOf = (protocol: ClientOrigin["protocol"], from: Socket): ClientOrigin => {
    return { protocol, socket: from, agent: metadata.get("user-agent")[0]?.toString() };
  };
  if (socket !== undefined) return clients.of(socket, () => originOf("http", socket));
  const session = sessionOf(call);
  if (session === undefined || session.destroyed) return undefined;
  return clients.of(session, () => originOf("grpc", session.socket));
}
