// Identifies the cluster and node behind each connection, from the topology response. An identity
// holds for one connection only, since another process may accept the next.

import { type Client, connectivityState, type ServiceError, status } from "@grpc/grpc-js";
import { topologyServiceDefinition } from "../../gen/services.js";
import { dialFailure } from "../../protocol/stream/dialing.js";
import type { CloseStatus } from "../../protocol/stream/frame-stream.js";
import { closeStatusOf } from "../../protocol/stream/grpc-stream.js";
import { unsentCloseStatus } from "../../protocol/stream/unsent.js";
import type { ChannelPool } from "./channel-pool.js";

export type Identity = {
  /** Empty means that the node has not joined a cluster yet. */
  readonly clusterId: string;
  readonly node: string;
  /** Whether it relays calls to other nodes. */
  readonly relays: boolean;
};

/** Milliseconds for connecting and for the response. */
const identifyMsMax = 5000;

export class Identities {
  readonly #pool: ChannelPool;
  readonly #connected = new WeakMap<Client, Identity>();
  readonly #inFlight = new WeakMap<Client, Promise<Identity | CloseStatus>>();

  constructor(pool: ChannelPool) {
    this.#pool = pool;
  }

  /** The identity of the connected node; undefined if disconnected or not yet queried. */
  get(address: string): Identity | undefined {
    const client = this.#pool.channel(address);
    return isReady(client) ? this.#connected.get(client) : undefined;
  }

  /** Queries the node. On failure, returns the status with which buffered calls fail. */
  query(address: string): Promise<Identity | CloseStatus> {
    const pool = this.#pool;
    if (pool.isClosed) return Promise.resolve(unsentCloseStatus("this client is closed"));
    const client = pool.channel(address);
    const pending = this.#inFlight.get(client) ?? this.#request(client);
    this.#inFlight.set(client, pending);
    return pending;
  }

  #request(client: Client): Promise<Identity | CloseStatus> {
    const { path, requestSerialize, responseDeserialize } = topologyServiceDefinition.getTopology;
    return new Promise((resolve) => {
      const call = client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        {},
        { deadline: Date.now() + identifyMsMax },
        (error, reply) => {
          this.#pool.untrackCall(call);
          this.#inFlight.delete(client);
          if (error !== null) resolve(failureOf(error));
          else {
            const { clusterId = "", answeredBy: node = "", relays = false } = reply ?? {};
            const identity = { clusterId, node, relays };
            this.#cache(client, identity);
            resolve(identity);
          }
        },
      );
      this.#pool.trackCall(call);
    });
  }

  #cache(client: Client, identity: Identity): void {
    if (!isReady(client)) return;
    if (!this.#connected.has(client)) {
      const evict = (): void => void this.#connected.delete(client);
      const never = Number.POSITIVE_INFINITY;
      client.getChannel().watchConnectivityState(connectivityState.READY, never, evict);
    }
    this.#connected.set(client, identity);
  }
}

function isReady(client: Client): boolean {
  return client.getChannel().getConnectivityState(false) === connectivityState.READY;
}

function failureOf(error: ServiceError): CloseStatus {
  const closeStatus = closeStatusOf(error);
  // The node's own error, such as UNAUTHENTICATED, may apply to the waiting call too.
  if (closeStatus.error !== undefined) return closeStatus;
  const isLate = closeStatus.code === status.DEADLINE_EXCEEDED;
  return unsentCloseStatus(isLate ? "it does not respond" : dialFailure(closeStatus.details));
}
