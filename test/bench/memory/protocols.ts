// The clients of the memory benchmark, one for each protocol.

import { Client, credentials, type MethodDefinition } from "@grpc/grpc-js";
import type { Redis } from "ioredis";
import { cacheServiceDefinition } from "../../../src/gen/services.js";

export type Protocol = {
  set(key: string, value: Buffer): Promise<unknown>;
  get(key: string): Promise<unknown>;
};

type Namespace = Pick<Protocol, "get"> & {
  set(key: string, value: Buffer, options: { ttl: number }): Promise<unknown>;
};

const ttlMs = 3_600_000;
export const timeoutMs = 60_000;

export function overRedis(client: Redis): Protocol {
  return {
    set: (key, value) => client.set(key, value, "EX", ttlMs / 1000),
    get: (key) => client.getBuffer(key),
  };
}

/** Adapts a namespace of the SDK or of `holdfast/fetch`. */
export function overNamespace(namespace: Namespace): Protocol {
  return {
    set: (key, value) => namespace.set(key, value, { ttl: ttlMs }),
    get: (key) => namespace.get(key),
  };
}

export function overGrpc(address: string): Protocol & Disposable {
  const client = new Client(address, credentials.createInsecure());
  const call = <Request, Response>(
    method: Pick<MethodDefinition<Request, Response>, "path" | "requestSerialize">,
    request: Request,
  ): Promise<void> =>
    new Promise((resolve, reject) => {
      const { path, requestSerialize } = method;
      const options = { deadline: Date.now() + timeoutMs };
      client.makeUnaryRequest(
        path,
        requestSerialize,
        (reply) => reply,
        request,
        options,
        (error) => (error === null ? resolve() : reject(error)),
      );
    });
  const { get, set } = cacheServiceDefinition;
  return {
    set: (key, value) => call(set, { namespace: "default", key: Buffer.from(key), value, ttlMs }),
    get: (key) => call(get, { namespace: "default", key: Buffer.from(key) }),
    [Symbol.dispose]: () => client.close(),
  };
}
