// The operations of the SDK, the fetch client and the adapters.

import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import session from "express-session";
import { Keyv } from "keyv";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { createCacheHandler, createUseCacheHandler } from "../../src/adapters/next.js";
import { sessionStore } from "../../src/adapters/session.js";
import { type Codec, text } from "../../src/sdk/index.js";
import { copyOnly } from "../../src/sdk/invalidator.js";
import { fenceOptions } from "../../src/sdk/outage/background-requests.js";
import {
  type Clients,
  loaded,
  type Operation,
  operations,
  oversized,
  wideOperations,
} from "./operation.js";

function fail(): never {
  throw new Error("rejected by the application");
}

/** For an operation whose rejection is its normal result. */
const mustFail = (call: Promise<unknown>) => call.then(fail, () => undefined);

async function drain(all: AsyncIterable<unknown> | undefined): Promise<void> {
  for await (const _ of all ?? fail());
}

export const undecodable: Codec<string> = {
  encode: text.encode,
  decode: (bytes) => (text.decode(bytes) === loaded ? loaded : fail()),
};
const unencodable: Codec<string> = { encode: fail, decode: text.decode };

const loads: Record<string, [Codec<string>, () => string | undefined]> = {
  value: [text, () => loaded],
  "not found": [text, () => undefined],
  "failing loader": [text, fail],
  oversized: [text, () => oversized],
  unencodable: [unencodable, () => loaded],
  undecodable: [undecodable, () => loaded],
};
/** The call ends only after its refresh and cleanup. */
const inForeground = { softTimeout: "10s" };

/** The options with which the SDK delivers an invalidation after an outage. */
const replay = (soft: boolean) => ({ [copyOnly]: true, soft });

const sdkOf = ({ cache, namespace }: Clients, codec: Codec<string>) =>
  cache.namespace(namespace, { codec });
const fetchOf = ({ http, namespace }: Clients, codec = text) =>
  http.namespace(namespace, { codec });

async function stampOf({ items }: Clients, key: string): Promise<{ loadStamp: number }> {
  const found = await items.lookup(key, { readMode: "any" });
  return found.status === "MISS" ? { loadStamp: found.loadStamp } : fail();
}

async function requireStored(set: Promise<{ stored: boolean } | undefined>): Promise<void> {
  const result = await set;
  if (!result?.stored) fail();
}

const sdk = [
  ...Object.entries(loads).flatMap(([variant, [codec, load]]) =>
    operations("read", {
      [`sdk getOrLoad: ${variant}`]: (c, key) => sdkOf(c, codec).getOrLoad(key, load, inForeground),
      [`sdk getOrLoadMany: ${variant}`]: (c, key) =>
        sdkOf(c, codec).getOrLoadMany([key], () => [load()], inForeground),
      [`fetch getOrLoad: ${variant}`]: (c, key) => fetchOf(c, codec).getOrLoad(key, load),
    }),
  ),
  ...operations("read", {
    "sdk get": ({ items }, key) => items.get(key),
    "sdk getMany": ({ items }, key) => items.getMany([key]),
    "sdk lookup": ({ items }, key) => items.lookup(key),
    "sdk touch": ({ items }, key) => items.touch(key, { ttl: "1h" }),
    "sdk set: stamped": async (c, key) => c.items.set(key, loaded, await stampOf(c, key)),
    "sdk set: orDelete": (c, key) =>
      mustFail(sdkOf(c, unencodable).set(key, "5", { orDelete: true })),
    "sdk setMany: orDelete": (c, key) =>
      mustFail(sdkOf(c, unencodable).setMany([[key, "5"]], { orDelete: true })),
    "sdk set: before a replay": ({ items }, key) => items.set(key, "", fenceOptions),
    "sdk invalidateKeys: replay": ({ items }, key) => items.invalidateKeys([key], replay(false)),
    "sdk invalidateKeys: soft replay": ({ items }, key) =>
      items.invalidateKeys([key], replay(true)),
    "sdk invalidateTags: replay": ({ items }, key) => items.invalidateTags([key], replay(false)),
    "sdk limit": ({ items }, key) => items.limit(key, { max: 1, per: "1m" }),
    "sdk lock": ({ items }, key) => items.lock(key, () => undefined, { ttl: "10s", wait: 0 }),
    "fetch get": (c, key) => fetchOf(c).get(key),
    "fetch set: stamped": async (c, key) => fetchOf(c).set(key, loaded, await stampOf(c, key)),
  }),
  ...operations("invalidate", {
    "sdk invalidateKeys": ({ items }, key) => items.invalidateKeys([key]),
    "sdk touch: expiry": ({ items }, key) => items.touch(key, { ttl: "1ms" }).then(() => delay(60)),
    "sdk invalidateKeys: soft": ({ items }, key) => items.invalidateKeys([key], { soft: true }),
    "sdk invalidateTags": ({ items }, key) => items.invalidateTags([key]),
    "fetch invalidateTags": (c, key) => fetchOf(c).invalidateTags([key]),
  }),
  ...operations("change", {
    "sdk set": ({ items }, key) => items.set(key, "5"),
    "sdk set: ifAbsent": ({ items }, key) => items.set(key, "6", { ifAbsent: true }),
    "sdk set: ifPresent": ({ items }, key) => items.set(key, "8", { ifPresent: true }),
    "sdk set: oversized": ({ items }, key) => items.set(key, oversized, { orDelete: true }),
    "sdk setMany": ({ items }, key) =>
      requireStored(items.setMany([[key, "5"]]).then(([one]) => one)),
    "sdk delete": ({ items }, key) => items.delete(key),
    "sdk increment": ({ items }, key) => items.increment(key),
    "fetch set": (c, key) => fetchOf(c).set(key, "5"),
    "fetch delete": (c, key) => fetchOf(c).delete(key),
  }),
  ...wideOperations("read", { "sdk keys": ({ items }) => drain(items.keys()) }),
  ...wideOperations("invalidate", {
    "sdk invalidateAll": ({ items }) => items.invalidateAll(),
    "sdk invalidateAll: soft": ({ items }) => items.invalidateAll({ soft: true }),
  }),
];

const storeOf = ({ cache, namespace }: Clients) =>
  new KeyvHoldfast(cache, { namespace, throwOnErrors: true, keyv5Keys: false });
const keyvOf = (clients: Clients) => new Keyv({ store: storeOf(clients), namespace: "" });

const keyv = [
  ...operations("read", {
    "keyv get": (c, key) => keyvOf(c).get(key),
    "keyv getMany": (c, key) => keyvOf(c).getMany([key]),
    "keyv has": (c, key) => keyvOf(c).has(key),
    "keyv hasMany": (c, key) => keyvOf(c).hasMany([key]),
    "keyv set: unencodable": (c, key) => mustFail(storeOf(c).set(key, fail)),
  }),
  ...operations("invalidate", { "keyv set: expired": (c, key) => storeOf(c).set(key, "5", -1) }),
  ...operations("change", {
    "keyv set": (c, key) => storeOf(c).set(key, '{"value":5}'),
    "keyv setMany": (c, key) => storeOf(c).setMany([{ key, value: '{"value":5}' }]),
    "keyv delete": (c, key) => storeOf(c).delete(key),
    "keyv deleteMany": (c, key) => storeOf(c).deleteMany([key]),
  }),
  ...wideOperations("read", { "keyv iterator": (c) => drain(keyvOf(c).iterator?.(undefined)) }),
  ...wideOperations("invalidate", {
    "keyv clear": (c) => keyvOf(c).clear(),
    "keyv clear: namespace": (c) => new Keyv({ store: storeOf(c), namespace: "item" }).clear(),
  }),
];

/** Calls a method of the express-session store, whose ids are the keys. */
function callSessions({ cache, namespace }: Clients, method: string, ...args: unknown[]) {
  const store = sessionStore(session, cache, { namespace, prefix: "" });
  return promisify(Reflect.get(store, method)).apply(store, args) as Promise<unknown>;
}

const login = { user: "ada", cookie: { expires: new Date(Date.now() + 86_400_000) } };

const sessions = [
  ...operations("read", { "session get": (c, key) => callSessions(c, "get", key) }),
  ...operations("change", {
    "session set": (c, key) => callSessions(c, "set", key, login),
    "session touch": (c, key) => callSessions(c, "touch", key, login),
    "session destroy": (c, key) => callSessions(c, "destroy", key),
  }),
  ...wideOperations("read", {
    "session all": (c) => callSessions(c, "all"),
    "session length": (c) => callSessions(c, "length"),
  }),
  ...wideOperations("invalidate", { "session clear": (c) => callSessions(c, "clear") }),
];

const routesOf = ({ cache, namespace }: Clients) =>
  new (createCacheHandler(cache, { namespace }))({});
const functionsOf = ({ cache, namespace }: Clients) => createUseCacheHandler(cache, { namespace });

async function render(clients: Clients, key: string, body: string): Promise<void> {
  const routes = routesOf(clients);
  await routes.get(key, { kind: "FETCH", tags: ["posts"] });
  await routes.set(key, { kind: "FETCH", data: { body }, revalidate: 60 }, { tags: ["posts"] });
}

async function cacheResult(clients: Clients, key: string): Promise<void> {
  const handler = functionsOf(clients);
  const lifetime = { timestamp: Date.now(), stale: 60, revalidate: 60, expire: 60 };
  await handler.get(key, []);
  await handler.set(
    key,
    Promise.resolve({ value: new Blob(["a"]).stream(), tags: [], ...lifetime }),
  );
}

/** Next.js has keys and tags of its own, so nothing that it does may affect other data. */
const next = wideOperations("read", {
  "next get": (c, key) => routesOf(c).get(key, { kind: "FETCH" }),
  "next set": (c, key) => render(c, key, "body"),
  "next set: oversized": (c, key) => render(c, key, oversized),
  "next set: use cache": cacheResult,
  "next revalidateTag": (c) => routesOf(c).revalidateTag("posts", { expire: 1 }),
  "next refreshTags": (c) => functionsOf(c).refreshTags(),
  "next updateTags": (c) => functionsOf(c).updateTags(["posts"]),
  "next expireTags": (c) => functionsOf(c).expireTags("posts"),
});

export const clientOperations: readonly Operation[] = [...sdk, ...keyv, ...sessions, ...next];
