// The session store in a namespace with an origin: a session that has ended never returns.
import { promisify } from "node:util";
import session from "express-session";
import { expect, it } from "vitest";
import { sessionStore } from "../../../src/adapters/session.js";
import { type CacheClient, json } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import type { TestPostgres } from "./own-postgres.js";

type Data = { user: string; cookie: { originalMaxAge: number | null; expires: string | null } };
type Context = () => { readonly cache: CacheClient; readonly postgres: TestPostgres };
const hour = 3_600_000;

export const sessionColumns = "(id text PRIMARY KEY, data jsonb)";
export const sessionMapping = { key: "sess:{id}", value: "data" };

export function login(ms: number | null = hour): Data {
  const expires = ms === null ? null : new Date(Date.now() + ms).toISOString();
  return { user: "ada", cookie: { originalMaxAge: ms, expires } };
}

/** Calls the methods of a new store. */
export function storeCalls(cache: CacheClient, namespace: string) {
  const store = sessionStore(session, cache, { namespace, ttl: "1h" });
  return (method: string, ...args: unknown[]): Promise<Data | undefined> =>
    promisify(Reflect.get(store, method)).call(store, ...args);
}

/** @param name of both the namespace and its table */
export function sessionCases(name: string, context: Context): void {
  const items = () => context().cache.namespace(name, { codec: json<Data>() });
  const newStore = () => storeCalls(context().cache, name);
  const sql = (text: string, ...values: string[]) => context().postgres.sql(text, values);
  const rowsOf = (id: string) => sql(`SELECT data FROM public.${name} WHERE id = $1`, id);
  const insert = (id: string, data: object) =>
    sql(`INSERT INTO public.${name} VALUES ($1, $2)`, id, JSON.stringify(data));
  const expired = { ...login(), cookie: { ...login(-1000).cookie, originalMaxAge: hour } };

  it("does not load or renew an expired row", async () => {
    const call = newStore();
    await insert("expired", expired);
    await insert("ageless", login(null));
    for (const id of ["expired", "ageless", "expired", "ageless"]) {
      expect(await call("get", id)).toBeUndefined();
      await call("touch", id, login());
    }
    expect([await call("all"), await call("length")]).toEqual([{}, 0]);
  });

  it("accepts a session that a released store renewed, while it is cached", async () => {
    const call = newStore();
    await insert("old", login(null));
    await eventually(async () => {
      await items().get("sess:old");
      await items().touch("sess:old", { ttl: hour });
      expect(await call("get", "old")).toMatchObject({ user: "ada" });
    });
    await items().invalidateKeys(["sess:old"]);
    expect(await call("get", "old")).toBeUndefined();
  });

  it("persists a renewal without reverting a concurrent save", async () => {
    const call = newStore();
    const ids = ["a", "b", "c", "d"];
    await Promise.all(ids.map((id) => call("set", id, login(hour / 2))));
    const saved = { ...login(), user: "grace" };
    await Promise.all(ids.flatMap((id) => [call("touch", id, login()), call("set", id, saved)]));
    for (const id of ids) expect(await call("get", id)).toMatchObject({ user: "grace" });
    await call("touch", "a", login(3 * hour));
    const renewed = `SELECT data->>'user' AS name FROM public.${name}
      WHERE (data#>>'{cookie,expires}')::timestamptz > now() + interval '2 hours'`;
    await eventually(async () => expect(await sql(renewed)).toEqual([{ name: "grace" }]));
  });

  it("stores the end of a browser session, and hides it from the application", async () => {
    const call = newStore();
    await call("set", "browser", { user: "ada", cookie: new session.Cookie() });
    expect((await call("get", "browser"))?.cookie).toEqual({
      ...login(null).cookie,
      httpOnly: true,
      path: "/",
    });
    const stored = await items().get("sess:browser");
    const endsAt = Date.parse(Reflect.get(stored?.cookie ?? {}, "storeExpires"));
    expect(Math.round((endsAt - Date.now()) / hour)).toBe(1);
    await insert("live", stored ?? {});
    await insert("ended", { cookie: { storeExpires: expired.cookie.expires } });
    expect([(await call("get", "live"))?.user, await call("get", "ended")]).toEqual([
      "ada",
      undefined,
    ]);
  });

  it("keeps a logout against slow requests of this and of released stores", async () => {
    const call = newStore();
    const created = login();
    await call("set", "out", created);
    const [slow, read] = [await call("get", "out"), await items().lookup("sess:out")];
    await call("destroy", "out");
    for (const data of [slow, created]) await call("set", "out", data);
    await call("touch", "out", slow);
    const loadStamp = read.status === "HIT" ? read.version : expect.unreachable();
    for (const options of [{ ifPresent: true }, { loadStamp }]) {
      expect(await items().set("sess:out", login(), options)).toMatchObject({ stored: false });
    }
    expect(await call("get", "out")).toBeUndefined();
    await eventually(async () => expect(await rowsOf("out")).toEqual([]));
  });

  it("saves a session that is no longer cached, and refuses to clear the cache alone", async () => {
    const call = newStore();
    await insert("evicted", login());
    const loaded = await call("get", "evicted");
    await items().invalidateKeys(["sess:evicted"]);
    await call("set", "evicted", Object.assign(loaded ?? {}, { user: "grace" }));
    await expect(call("clear")).rejects.toThrow("delete the rows");
    expect(await call("get", "evicted")).toMatchObject({ user: "grace" });
  });
}
