// Presents one namespace of the cluster as a Redis server, over OriginService.Import, so that the
// same code copies keys in both directions.

import { Duplex } from "node:stream";
import type { Client, ServiceError } from "@grpc/grpc-js";
import type { cache } from "../../gen/messages.js";
import { originServiceDefinition } from "../../gen/services.js";
import type { AdminOptions } from "../../sdk/admin/admin-options.js";
import type { AsOf } from "../../sdk/admin/admin-view.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { Connection, messageOf, Unreachable } from "./connection.js";
import { RedisServer } from "./redis-server.js";

/** A client of the cluster, and how to open dedicated channels to its nodes. */
export type Cluster = {
  readonly cache: CacheClient;
  readonly dial: (address: string) => Client;
};

export function clusterOf(cache: CacheClient): Cluster {
  return { cache, dial: (address) => cache.dial(address) };
}

/** See ImportChunk. */
type StreamHeader = {
  readonly namespace: string;
  readonly term: number;
  readonly configVersion: number;
};

/** The timeout for opening a stream. The node itself may wait for up to five seconds. */
const openTimeoutMs = 7000;

/** Connects to any responsive node, and fails over to another if it goes down. */
export function clusterAsRedis(cluster: Cluster, header: StreamHeader): RedisServer {
  return new RedisServer("the cluster", async (_address, version) => {
    const addresses = liveNodes(cluster);
    let failure: unknown = new Unreachable("no node of the cluster is reachable", false);
    while (addresses.length > 0) {
      const [address = ""] = addresses.splice(Math.floor(Math.random() * addresses.length), 1);
      try {
        const connection = await open(cluster, address, header);
        // A node at its client limit closes the stream only after acknowledging it.
        await connection.call("HELLO", version);
        return connection;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  });
}

/**
 * Resolves once every participating node has the namespace's settings, has closed earlier
 * importers' streams, and has finished all earlier writes.
 * @throws {Unreachable} naming a node that has not confirmed
 */
export async function syncAllNodes(cluster: Cluster, header: StreamHeader): Promise<void> {
  const sync = async (address: string) => (await open(cluster, address, header)).close();
  await Promise.all(liveNodes(cluster).map(sync));
}

/** Whether nodes accept this importer for a namespace, which need not exist. */
export async function mayImportInto(cluster: Cluster, namespace: string): Promise<boolean> {
  const server = clusterAsRedis(cluster, { namespace, term: 0, configVersion: 0 });
  try {
    await server.callAll("PING");
    return true;
  } catch {
    return false;
  } finally {
    server.close();
  }
}

/**
 * Runs a query of the control state that must reflect every earlier loss of data.
 * @throws {Unreachable} if it fails, or no leader confirms the answer
 */
export async function confirmed<T>(query: (options: AdminOptions) => Promise<T>): Promise<T> {
  let isConfirmed = false;
  const onAnswer = (asOf: AsOf): void => {
    isConfirmed = asOf.confirmed;
  };
  const answer = await query({ onAnswer }).catch((error: unknown) => {
    throw new Unreachable(`cannot check for lost data: ${messageOf(error)}`, false);
  });
  if (!isConfirmed) throw new Unreachable("cannot check for lost data: no Raft leader", false);
  return answer;
}

function liveNodes({ cache }: Cluster): string[] {
  const nodes = [...cache.map.nodes.values()];
  return nodes.flatMap(({ state, address }) => (/^(?:GONE|FENCED)$/.test(state) ? [] : address));
}

function open({ dial }: Cluster, address: string, header: StreamHeader): Promise<Connection> {
  const client = dial(address);
  const { path, requestSerialize, responseDeserialize } = originServiceDefinition.import;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  const stream = new Duplex({
    read: () => undefined,
    write: (data: Buffer, _encoding, done) => {
      for (let at = 0; at < data.length; at += chunkBytes) {
        call.write({ data: data.subarray(at, at + chunkBytes) });
      }
      done();
    },
    destroy: (error, done) => {
      call.cancel();
      client.close();
      done(error);
    },
  });
  const connection = new Connection(stream, `node ${address}`);
  return new Promise((resolve, reject) => {
    const timeout = setTimeout(
      () => connection.close("timed out waiting for a response"),
      openTimeoutMs,
    );
    connection.onClose = (reason) => {
      clearTimeout(timeout);
      reject(new Unreachable(reason, false));
    };
    call.on("error", (error: ServiceError) => connection.close(error.details));
    call.on("end", () => setImmediate(() => connection.close("connection closed by the server")));
    call.on("data", ({ data }: cache.v1.ImportChunk) => {
      clearTimeout(timeout);
      resolve(connection);
      if (data.length > 0 && !stream.destroyed) stream.push(data);
    });
    call.write(header);
  });
}

/** Well below a node's maximum message size. */
const chunkBytes = 1024 * 1024;
