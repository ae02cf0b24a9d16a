// The values that the adapters for Keyv, express-session, Next.js and queries store.
import { promisify } from "node:util";
import session from "express-session";
import { Keyv } from "keyv";
import { expect } from "vitest";
import * as keyv from "../../../src/adapters/keyv.js";
import * as next from "../../../src/adapters/next.js";
import * as results from "../../../src/adapters/query/result-codec.js";
import * as sessions from "../../../src/adapters/session.js";
import { bytes } from "../../../src/sdk/index.js";
import { retry } from "../retry.js";
import { createNamespace, type DataKind, importFrom, keptPolicy, type Site } from "./kind.js";

const keyvOf = ({ KeyvHoldfast }: typeof keyv, { client }: Site) =>
  new Keyv({ store: new KeyvHoldfast(client, { namespace: "keyv" }), namespace: "shop" });
const product = { name: "Zürich", image: Buffer.of(0, 255), sizes: [1, 2.5] };

export const keyvValues: DataKind = {
  since: 2,
  async write(recording) {
    await createNamespace(recording.client, "keyv", keptPolicy);
    const store = keyvOf(await importFrom(recording.build, "adapters/keyv"), recording);
    await store.set("product", product);
    await store.set("text", "value");
  },
  async check(site) {
    expect(await keyvOf(keyv, site).get(["product", "text"])).toEqual([product, "value"]);
  },
};

function sessionCalls({ sessionStore }: typeof sessions, { client }: Site) {
  const store = sessionStore(session, client, { namespace: "sessions" });
  return (method: "get" | "set", ...args: unknown[]): Promise<unknown> =>
    promisify(Reflect.get(store, method)).call(store, ...args);
}

const logins = {
  browser: { user: "ada", cookie: { originalMaxAge: null, expires: null } },
  lasting: { user: "bob", cookie: { originalMaxAge: 86_400_000, expires: null } },
};

export const sessionValues: DataKind = {
  since: 2,
  async write(recording) {
    await createNamespace(recording.client, "sessions", keptPolicy);
    const call = sessionCalls(await importFrom(recording.build, "adapters/session"), recording);
    const expires = new Date(Date.now() + logins.lasting.cookie.originalMaxAge);
    await call("set", "browser", logins.browser);
    await call("set", "lasting", {
      ...logins.lasting,
      cookie: { ...logins.lasting.cookie, expires },
    });
  },
  async check(site) {
    const call = sessionCalls(sessions, site);
    expect(await call("get", "browser")).toEqual(logins.browser);
    const cookie = { originalMaxAge: logins.lasting.cookie.originalMaxAge };
    expect(await call("get", "lasting")).toMatchObject({ user: "bob", cookie });
  },
};

const handlerOf = ({ createUseCacheHandler }: typeof next, { client }: Site) =>
  createUseCacheHandler(client, { namespace: "next" });
const lifetimes = { stale: 30, revalidate: 86_400, expire: 172_800 };

export const nextValues: DataKind = {
  // The entries of earlier releases have other keys, and are rendered again.
  since: 7,
  async write(recording) {
    const policy = { max_bytes: "8mb", trusted_outage: "none", write_concern: "insync" };
    await createNamespace(recording.client, "next", policy);
    const handler = handlerOf(await importFrom(recording.build, "adapters/next"), recording);
    for (const tag of ["kept", "revalidated"]) {
      await handler.get(tag, []);
      const timestamp = performance.timeOrigin + performance.now();
      const entry = { value: new Blob([tag]).stream(), tags: [tag], timestamp, ...lifetimes };
      await handler.set(tag, Promise.resolve(entry));
      expect(await handler.get(tag, [])).toBeDefined();
    }
    await handler.updateTags(["revalidated"]);
  },
  async check(site) {
    const handler = handlerOf(next, site);
    // The handler reports a miss if a read takes a second.
    await retry(async () => {
      const entry = await handler.get("kept", []);
      expect(entry).toMatchObject({ tags: ["kept"], ...lifetimes });
      expect(await new Response(entry?.value).text()).toBe("kept");
    });
    expect(await handler.get("revalidated", [])).toBeUndefined();
    await handler.updateTags(["kept"]);
    expect(await handler.get("kept", [])).toBeUndefined();
  },
};

const queryOf = ({ client }: Site) => client.namespace("results", { codec: bytes });
const urls: results.ValueClass = {
  is: (value) => value instanceof URL,
  write: String,
  read: (text) => new URL(text),
};
const rows = [
  { id: 2n ** 60n, at: new Date(7), raw: Buffer.of(1), link: new URL("a:b"), no: null },
];

/** Only the encoding: a query's key names its database server, which the archive cannot contain. */
export const queryResults: DataKind = {
  since: 4,
  async write(recording) {
    const { build, client } = recording;
    const { ResultCodec } = await importFrom<typeof results>(build, "adapters/query/result-codec");
    await createNamespace(client, "results", keptPolicy);
    await queryOf(recording).set("rows", new ResultCodec([urls]).encode(rows));
  },
  async check(site) {
    const stored = (await queryOf(site).get("rows")) ?? new Uint8Array();
    expect(new results.ResultCodec([urls]).decode(stored)).toEqual(rows);
  },
};
