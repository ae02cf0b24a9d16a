// The largest permitted requests of the gRPC services, from a plain client and from the SDK.

import { Client, credentials } from "@grpc/grpc-js";
import type { cache } from "../../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { limits } from "../../../src/model/limits.js";
import { bytes } from "../../../src/sdk/index.js";
import { type Case, filled, many } from "./case.js";

const namespace = "default";
/** The bytes of a message without its envelope. */
const payloadBytes = limits.messageBytesMax - 512 * 1024;
const keyOf = (at: number): Buffer => Buffer.from(`key:${at}`);

function unary(name: "batch" | "invalidate" | "scan", request: () => object, keys = 0): Case {
  return async ({ client, basePort, use }) => {
    await client.load(filled(["MSET"], keys, (at) => [`key:${at}`, 1]));
    const options = { "grpc.max_receive_message_length": -1, "grpc.enable_http_proxy": 0 };
    const channel = new Client(`127.0.0.1:${basePort}`, credentials.createInsecure(), options);
    use({ [Symbol.dispose]: () => channel.close() });
    const { path, requestSerialize, responseDeserialize } = cacheServiceDefinition[name];
    const serialize = requestSerialize as (message: object) => Buffer;
    return () =>
      new Promise((resolve, reject) => {
        const call = { deadline: Date.now() + limits.longDeadlineMs };
        channel.makeUnaryRequest<object, unknown>(
          path,
          serialize,
          responseDeserialize,
          request(),
          call,
          (error) => (error ? reject(error) : resolve(undefined)),
        );
      });
  };
}

function batch(item: (key: Buffer, at: number) => cache.v1.BatchItem.$Properties, keys = 0): Case {
  const items = () => many(limits.batchItemsMax, (at) => item(keyOf(at), at));
  return unary("batch", () => ({ items: items() }), keys);
}

function policyOf(round: number) {
  const settings = { max_bytes: "512kb", ttl_default: `${10 + round}m` };
  // The cluster has a few namespaces of its own.
  const count = limits.namespacesMax - 8;
  return { namespaces: many(count, (at) => ({ name: `tenant-${at}`, settings })) };
}

const slow = { timeoutMs: limits.longDeadlineMs };
const value = Buffer.from("1");
const perItemBytes = Math.floor(payloadBytes / limits.batchItemsMax);
const targetsMax = limits.invalidateTargetsMax;

export const grpcCases: Record<string, Case> = {
  "batch-get": batch((key) => ({ get: { namespace, key } }), limits.batchItemsMax),
  "batch-delete": batch((key) => ({ delete: { namespace, key } }), limits.batchItemsMax),
  "batch-set": batch((key) => ({ set: { namespace, key, value: Buffer.alloc(perItemBytes) } })),
  "batch-tags": batch((key, at) => {
    const tags = many(limits.tagsPerItemMax, (tag) => `tag:${at}:${tag}`);
    return { set: { namespace, key, value, tags } };
  }),
  "invalidate-keys": unary("invalidate", () => {
    const padding = Math.floor(payloadBytes / targetsMax);
    return { namespace, keys: many(targetsMax, (at) => Buffer.from(`${at}`.padEnd(padding, "x"))) };
  }),
  "invalidate-tags": unary("invalidate", () => {
    return { namespace, tags: many(targetsMax, (at) => `${at}`.padEnd(limits.tagBytesMax, "x")) };
  }),
  "grpc-scan": unary("scan", () => ({ namespace, count: limits.scanKeysMax }), 100_000),
  async "sdk-many"({ cache }) {
    const items = cache.namespace(namespace, { codec: bytes });
    const entries = many(100_000, (at) => [`key:${at}`, value] as const);
    return async () => {
      await items.setMany(entries, slow);
      await items.getMany(
        entries.map(([key]) => key),
        slow,
      );
    };
  },
  async "sdk-values"({ cache }) {
    const items = cache.namespace(namespace, { codec: bytes });
    const keys = many(12, (at) => `key:${at}`);
    const large = Buffer.alloc(limits.valueBytesMax - 1024);
    return async () => {
      await items.setMany(
        keys.map((key) => [key, large]),
        slow,
      );
      await items.getMany(keys, slow);
    };
  },
  "policy-apply":
    async ({ cache }) =>
    (round) =>
      cache.admin.policy.apply(policyOf(round), slow),
  "policy-diff":
    async ({ cache }) =>
    (round) =>
      cache.admin.policy.diff(policyOf(round), slow),
  async "namespace-stats"({ cache }) {
    await cache.admin.policy.apply(policyOf(0), slow);
    return () => cache.admin.namespaceStats({ byShard: true }, slow);
  },
};
