// Proxies gRPC calls to another node of the cluster, for clients that can reach only this one, as
// through a port-forward. The caller's token is forwarded, so the target node checks its roles as
// usual.

import {
  Client,
  credentials,
  Metadata,
  type MethodDefinition,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceDefinition,
  type ServiceError,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import type { NodeId } from "../../model/ids.js";
import { credentialsFor, tlsChannelOptions } from "../../platform/peer/peer-credentials.js";
import type { TlsMaterial } from "../../platform/tls-material.js";
import { directChannelOptions, targetOf } from "../../protocol/stream/dialing.js";
import { closeStatusOf, statusOf } from "../../protocol/stream/grpc-stream.js";
import { unsentCloseStatus } from "../../protocol/stream/unsent.js";
import { relayedPaths, relayHeader } from "../../protocol/wire/relay.js";
import { callerOf } from "./guarded.js";
import { MalformedRequest } from "./malformed-request.js";

export type RelayBackend = {
  readonly self: NodeId;
  readonly clusterId: () => string;
  /** The address of a cluster member; undefined if the node is not a member. */
  readonly addressOf: (node: NodeId) => string | undefined;
  /** Undefined means no TLS. */
  readonly material: TlsMaterial | undefined;
};

type Method = MethodDefinition<unknown, unknown>;
type StreamCall = ServerDuplexStream<unknown, unknown>;
type UnaryCall = ServerUnaryCall<unknown, unknown>;
type Handler = (call: StreamCall | UnaryCall, send?: sendUnaryData<unknown>) => void;
type Upstream = { readonly client: Client; readonly headers: Metadata };

/** Set by the relay: its cluster id. Such a call is never relayed again. */
const clusterHeader = "holdfast-relayed-in";
/** The limit on concurrent relayed calls, each of which has its own connection. */
const relayedMax = 1024;
const unaryMsMax = 60_000;

const channelOptions = {
  ...directChannelOptions,
  ...tlsChannelOptions,
  "grpc.keepalive_time_ms": 2000,
  "grpc.keepalive_timeout_ms": 1500,
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
} as const;

export class NodeRelay {
  readonly #backend: RelayBackend;
  readonly #calls = new Set<{ cancel(): void }>();

  constructor(backend: RelayBackend) {
    this.#backend = backend;
  }

  /** Wraps handlers so that calls for other nodes are relayed. The guard must run first. */
  wrap(
    definition: ServiceDefinition<UntypedServiceImplementation>,
    handlers: UntypedServiceImplementation,
  ): UntypedServiceImplementation {
    const relayed = Object.entries(definition).flatMap(([name, method]) => {
      if (!relayedPaths.has(method.path)) return [];
      return [[name, this.#handlerOf(method, handlers[name] as Handler)] as const];
    });
    return relayed.length === 0 ? handlers : { ...handlers, ...Object.fromEntries(relayed) };
  }

  /** Ends all relayed calls. */
  closeAll(): void {
    for (const call of this.#calls) call.cancel();
  }

  #handlerOf(method: Method, local: Handler): Handler {
    return (call, send) => {
      let upstream: Upstream | undefined;
      try {
        upstream = this.#upstreamOf(call);
      } catch (error) {
        // To the caller, the node is unreachable. An error would be mistaken for that node's own.
        const refusal = statusOf(unsentCloseStatus((error as Error).message));
        if (send === undefined) call.emit("error", refusal);
        else send(refusal);
        return;
      }
      if (upstream === undefined) local(call, send);
      else if (send === undefined) this.#relayStream(method, call as StreamCall, upstream);
      else this.#relayUnary(method, call as UnaryCall, send, upstream);
    };
  }

  /** Returns undefined if this node serves the call. @throws {Error} when it cannot be relayed */
  #upstreamOf(call: StreamCall | UnaryCall): Upstream | undefined {
    const { self, clusterId, addressOf, material } = this.#backend;
    const [target] = call.metadata.get(relayHeader);
    const [cluster] = call.metadata.get(clusterHeader);
    if (target === undefined || (call as UnaryCall).request instanceof MalformedRequest) return;
    const node = String(target) as NodeId;
    if (cluster !== undefined && (node !== self || cluster !== clusterId())) {
      throw new Error(`the address of node ${node} belongs to a different node or cluster`);
    }
    if (node === self) return undefined;
    const address = addressOf(node);
    if (address === undefined) throw new Error(`node ${node} is not a member of this cluster`);
    // The other node would see this node's certificate, and grant its permissions.
    if (callerOf(call).credential?.kind === "certificate") {
      const text = `relaying calls to ${node} requires a token, not a client certificate`;
      throw new Error(text);
    }
    if (this.#calls.size >= relayedMax) {
      throw new Error(`this node has reached its limit of ${relayedMax} relayed calls`);
    }
    const headers = new Metadata();
    headers.set(relayHeader, node);
    headers.set(clusterHeader, clusterId());
    const [authorization] = call.metadata.get("authorization");
    if (authorization !== undefined) headers.set("authorization", authorization);
    const channelCredentials = material
      ? credentialsFor(material, node)
      : credentials.createInsecure();
    return { client: new Client(targetOf(address), channelCredentials, channelOptions), headers };
  }

  #relayUnary(method: Method, call: UnaryCall, send: sendUnaryData<unknown>, to: Upstream): void {
    const { path, requestSerialize, responseDeserialize } = method;
    const deadline = Math.min(Number(call.getDeadline()), Date.now() + unaryMsMax);
    const relayed = to.client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      call.request,
      to.headers,
      { deadline },
      (error, response) => {
        this.#calls.delete(relayed);
        to.client.close();
        send(error && statusOf(closeStatusOf(error)), response);
      },
    );
    this.#calls.add(relayed);
    call.on("cancelled", () => relayed.cancel());
  }

  #relayStream(method: Method, call: StreamCall, { client, headers }: Upstream): void {
    const { path, requestSerialize, responseDeserialize } = method;
    const serialize = (request: unknown): Buffer => {
      if (request instanceof MalformedRequest) throw new Error(request.reason);
      return requestSerialize(request);
    };
    const relayed = client.makeBidiStreamRequest(path, serialize, responseDeserialize, headers);
    this.#calls.add(relayed);
    let failure: ServiceError | undefined;
    relayed.on("error", (error: ServiceError) => {
      failure = error;
      call.emit("error", statusOf(closeStatusOf(error)));
    });
    relayed.on("end", () => failure === undefined && call.end());
    relayed.on("status", () => {
      this.#calls.delete(relayed);
      client.close();
    });
    for (const event of ["cancelled", "close", "error"]) call.on(event, () => relayed.cancel());
    call.pipe(relayed);
    relayed.pipe(call, { end: false });
  }
}
