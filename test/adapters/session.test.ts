// The store in a server with the real express-session, on the fake of `holdfast/testing`.
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import session, { type SessionData } from "express-session";
import { expect, it, onTestFinished, vi } from "vitest";
import { sessionStore } from "../../src/adapters/session.js";
import { json } from "../../src/sdk/index.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { eventually } from "../eventually.js";

type SetSession = (id: string, data: SessionData, done: () => void) => void;
type VisitSession = SessionData & { visits?: number };

/** A server that counts the visits of each user; 0 without a session. */
async function countingServer(store: session.Store, cookie: session.CookieOptions = {}) {
  const options = { store, secret: "s", resave: false, saveUninitialized: false, cookie };
  const handle = session(options) as unknown as (
    request: IncomingMessage & { session?: VisitSession & session.Session },
    response: ServerResponse,
    next: (error?: unknown) => void,
  ) => void;
  const server = createServer(
    (request: IncomingMessage & { session?: VisitSession & session.Session }, response) => {
      handle(request, response, (error) => {
        if (error !== undefined) {
          response.writeHead(500).end();
          return;
        }
        const stored = request.session;
        if (request.url === "/out") stored?.destroy(() => response.end("out"));
        else if (request.url === "/save") stored?.save(() => response.end("saved"));
        else if (request.url === "/look" || stored === undefined)
          response.end(`${stored?.visits ?? 0}`);
        else {
          stored.visits = (stored.visits ?? 0) + 1;
          response.end(`${stored.visits}`);
        }
      });
    },
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  let cookies = "";
  return {
    async visit(path = "/"): Promise<string> {
      const headers = { cookie: cookies, connection: "close" };
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
      cookies = response.headers.get("set-cookie")?.split(";")[0] ?? cookies;
      return response.ok ? response.text() : `${response.status}`;
    },
    [Symbol.asyncDispose]: async () => {
      await promisify(server.close.bind(server))();
    },
  };
}

it("keeps the sessions of express-session until they are destroyed", async () => {
  const cache = new FakeCache();
  await using server = await countingServer(sessionStore(session, cache));
  expect([await server.visit(), await server.visit()]).toEqual(["1", "2"]);
  // Another instance of the application.
  const store = sessionStore(session, cache);
  expect(await promisify(store.length?.bind(store) ?? missingMethod)()).toBe(1);
  const all = await promisify(store.all?.bind(store) ?? missingMethod)();
  expect(Object.values(all ?? {})).toMatchObject([{ visits: 2 }]);
  expect(await server.visit("/out")).toBe("out");
  expect(await server.visit()).toBe("1");
  await promisify(store.clear?.bind(store) ?? missingMethod)();
  expect(await server.visit("/look")).toBe("0");
});

it("refuses to clear unevictable items if sessions have no prefix", async () => {
  const rules = vi.spyOn(NamespaceClient.prototype, "rules", "get");
  rules.mockReturnValue({ droppable: false, eviction: "none", negativeMs: 0 });
  onTestFinished(() => rules.mockRestore());
  const cache = new FakeCache();
  const items = cache.namespace("default", { codec: json() });
  await items.set("job", 1);
  const clear = (prefix: string) => {
    const store = sessionStore(session, cache, { prefix });
    return promisify(store.clear?.bind(store) ?? missingMethod)();
  };
  await expect(clear("")).rejects.toThrow("set a `prefix`");
  await clear("sess:");
  expect(await items.get("job")).toBe(1);
});

it("expires a session with its cookie, counted from the last visit", async () => {
  const cache = new FakeCache();
  await using server = await countingServer(sessionStore(session, cache), { maxAge: 600_000 });
  expect(await server.visit()).toBe("1");
  cache.advance("9m");
  expect(await server.visit("/look")).toBe("1");
  cache.advance("9m");
  expect(await server.visit("/look")).toBe("1");
  cache.advance("11m");
  expect(await server.visit("/look")).toBe("0");
});

it("keeps a session that the application saves after visits that only renewed it", async () => {
  const cache = new FakeCache();
  const store = sessionStore(session, cache);
  await using server = await countingServer(store, { maxAge: 600_000 });
  // express-session derives a cookie's lifetime from two readings of the clock.
  vi.useFakeTimers({ toFake: ["Date"] });
  try {
    expect(await server.visit()).toBe("1");
    for (let visits = 0; visits < 3; visits++) {
      cache.advance("4m");
      vi.advanceTimersByTime(240_000);
      expect(await server.visit("/look")).toBe("1");
    }
    const [stored] = Object.values(
      (await promisify(store.all?.bind(store) ?? missingMethod)()) ?? {},
    );
    expect(Number(new Date(stored?.cookie.expires ?? 0))).toBe(Date.now() + 600_000);
    expect(await server.visit("/save")).toBe("saved");
    expect(await server.visit("/look")).toBe("1");
    // The request outlasted the session's remaining TTL.
    const late = { cookie: { originalMaxAge: 600_000, expires: new Date(Date.now() - 1) } };
    await promisify(store.set.bind(store) as SetSession)("late", late as SessionData);
    expect(await promisify(store.get.bind(store))("late")).not.toBeUndefined();
    const ended = { cookie: { originalMaxAge: -1, expires: new Date(Date.now() - 1) } };
    await promisify(store.set.bind(store) as SetSession)("late", ended as SessionData);
    expect(await promisify(store.get.bind(store))("late")).toBeUndefined();
  } finally {
    vi.useRealTimers();
  }
});

it("does not restore a session from a request that started before the logout", async () => {
  const cache = new FakeCache();
  const store = sessionStore(session, cache);
  type Call = (...args: unknown[]) => Promise<unknown>;
  const [get, set, destroy] = [store.get, store.set, store.destroy].map(
    (method) => promisify(method.bind(store) as (...args: unknown[]) => void) as Call,
  );
  const cookie = { originalMaxAge: 60_000, expires: new Date(Date.now() + 60_000) };
  await set?.("a", { cookie, user: "ada" });
  const open = async () => store.createSession({} as never, (await get?.("a")) as SessionData);
  const [slow, fast] = [await open(), await open()];
  await set?.("a", fast);
  await destroy?.("a");
  await set?.("a", slow);
  expect(await get?.("a")).toBeUndefined();
  await set?.("a", { cookie, user: "ada" });
  const late = await open();
  // The session was not destroyed; it expired during the slow request.
  cache.advance("2m");
  await set?.("a", late);
  expect(await get?.("a")).toMatchObject({ user: "ada" });
});

it("stores a session whose cookie outlives the maximum TTL", async () => {
  const years = 20 * 365 * 24 * 3_600_000;
  await using server = await countingServer(sessionStore(session, new FakeCache()), {
    maxAge: years,
  });
  expect([await server.visit(), await server.visit()]).toEqual(["1", "2"]);
});

it("closes its own client, and suggests the command that creates its namespace", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const cache = new FakeCache({ namespaces: ["default"] });
  const store = sessionStore(session, async () => cache, { namespace: "web" });
  await expect(promisify(store.get.bind(store))("a")).rejects.toThrow();
  await eventually(() => {
    const command = /cachectl namespace create web eviction=none write_concern=insync$/;
    expect(warn.mock.calls.map(([text]) => String(text))).toEqual([expect.stringMatching(command)]);
  });
  warn.mockRestore();
  await store.close();
  await expect(cache.namespace("default").get("a")).rejects.toThrow();
});

it("applies the configured TTL to a session without an expiry", async () => {
  const cache = new FakeCache();
  const options = { namespace: "web", prefix: "s/", ttl: "2h" };
  const store = sessionStore(session, cache, options);
  const data = { cookie: { originalMaxAge: null }, visits: 1 } as SessionData;
  await promisify(store.set.bind(store) as SetSession)("a", data);
  const items = cache.namespace("web", { codec: json<VisitSession>() });
  expect(await items.lookup("s/a")).toMatchObject({ value: { visits: 1 }, ttlMs: 7_200_000 });
});

it("serves requests without sessions during a cache outage, and loses no session", async () => {
  const cache = new FakeCache();
  await using server = await countingServer(sessionStore(session, cache));
  expect(await server.visit()).toBe("1");
  cache.refuse("NO_PRIMARY");
  // The request that detects the failure gets the error.
  expect(await server.visit()).toBe("500");
  expect(await server.visit()).toBe("0");
  cache.refuse(undefined);
  await eventually(async () => expect(await server.visit("/look")).toBe("1"));
  expect(await server.visit()).toBe("2");
});

it("does not reconnect by itself after it is closed during an outage", async () => {
  const cache = new FakeCache();
  const connect = vi.fn(async () => new FakeCache()).mockResolvedValueOnce(cache);
  const store = sessionStore(session, connect);
  cache.refuse("NO_PRIMARY");
  await expect(promisify(store.get.bind(store))("id")).rejects.toThrow();
  await Promise.all([once(store, "connect"), store.close()]);
  expect(connect).toHaveBeenCalledOnce();
});

function missingMethod(): never {
  throw new Error("the store lacks a method");
}
