// The console's HTTP routes without a browser: authorization and cross-site protection.
import { request } from "node:http";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type AccessGuard, openGuard } from "../../../src/api/admission/guard.js";
import { Console } from "../../../src/api/console/console.js";
import { HttpServer } from "../../../src/api/http/server.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { build } from "../../built-programs.js";
import { SimulatedSource } from "../../console/simulated-source.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";

const source = new SimulatedSource(3, 16);
/** The cluster's other node, whose page the user may have opened first. */
const other = { address: "127.0.0.1:7402", httpAddress: "127.0.0.1:7502" };
source.nodes = () => [other] as never;
const http = serve(openGuard);
let port = 0;

function serve(guard: AccessGuard): HttpServer {
  const listener = {
    notReady: () => undefined,
    metrics: () => Promise.resolve(""),
    metricsType: "",
  };
  return new HttpServer({ ...listener, console: new Console(source, guard) });
}

beforeAll(async () => {
  build();
  port = await freePort();
  await http.listen(`127.0.0.1:${port}`);
});

afterAll(() => http.close());

type Reply = { status: number; headers: Record<string, unknown>; text: string; end(): void };

/** Sends a request, and returns the response once `isEnough` holds or, by default, at its end. */
function send(
  method: string,
  path: string,
  headers: Record<string, string> = {},
  { body = "", at = port, isEnough = (_text: string): boolean => false } = {},
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port: at, method, path, headers, agent: false });
    sent.on("error", reject);
    sent.on("response", (response) => {
      let text = "";
      const { statusCode: status = 0, headers: got } = response;
      const finish = () => resolve({ status, headers: got, text, end: () => sent.destroy() });
      response.on("error", () => undefined);
      response.on("end", finish);
      response.on("data", (part) => {
        text += part;
        if (isEnough(text)) finish();
      });
    });
    sent.end(body);
  });
}

const json = { "content-type": "application/json" };
const sameOrigin = (): Record<string, string> => ({ ...json, origin: `http://127.0.0.1:${port}` });
const drain = JSON.stringify({ kind: "drain", node: "n2", requestId: "0123456789abcdef" });

it("serves a page of less than 200 KB that loads nothing from elsewhere", async () => {
  let bytes = 0;
  for (const path of ["/", "/console/app.js", "/console/app.css"]) {
    const { status, headers, text } = await send("GET", path);
    expect([path, status]).toEqual([path, 200]);
    expect(headers["content-security-policy"]).toContain("default-src 'none'; script-src 'self'");
    expect(headers["content-security-policy"]).toContain(
      "connect-src 'self' http://127.0.0.1:7502;",
    );
    const again = await send("GET", path, { "if-none-match": String(headers["etag"]) });
    expect(again.status).toBe(304);
    bytes += text.length;
  }
  expect(bytes).toBeGreaterThan(20_000);
  expect(bytes).toBeLessThan(200_000);
});

it("watches the cluster only while a page is open", async () => {
  const isComplete = (text: string): boolean => text.includes("event: hotKeys");
  const stream = await send("GET", "/console/stream", {}, { isEnough: isComplete });
  expect(stream.headers["content-type"]).toBe("text/event-stream");
  expect(stream.text).toMatch(/^event: welcome\ndata: \{"node":"n1"/);
  expect(source.watchers).toBe(1);
  stream.end();
  await eventually(() => expect(source.watchers).toBe(0));
});

it("accepts requests from its own pages and those of other cluster nodes", async () => {
  for (const origin of [`http://127.0.0.1:${port}`, "http://localhost:7502"]) {
    source.actions.length = 0;
    const headers = { ...json, origin };
    const { status, headers: got } = await send("POST", "/console/action", headers, {
      body: drain,
    });
    expect([status, got["access-control-allow-origin"]]).toEqual([200, origin]);
    expect(source.actions).toEqual([JSON.parse(drain)]);
  }
});

it("rejects cross-site requests and DNS rebinding", async () => {
  source.actions.length = 0;
  const host = `evil.example:${port}`;
  for (const headers of [
    json,
    { ...json, origin: "http://evil.example" },
    { ...json, origin: "http://127.0.0.1:9999" },
    { ...json, origin: "null" },
    { ...json, host, origin: `http://${host}` },
  ]) {
    const { status, headers: got } = await send("POST", "/console/action", headers, {
      body: drain,
    });
    expect([status, got["access-control-allow-origin"]]).toEqual([403, undefined]);
  }
  for (const headers of [{ host }, { origin: "http://a.b" }, { "sec-fetch-site": "cross-site" }]) {
    expect((await send("GET", "/console/stream", headers as never)).status).toBe(403);
  }
  const preflight = await send("OPTIONS", "/console/action", { origin: "http://evil.example" });
  expect(preflight.status).toBe(403);
  // A cross-site form can send text/plain, but not JSON.
  const form = { ...sameOrigin(), "content-type": "text/plain" };
  expect((await send("POST", "/console/action", form, { body: drain })).status).toBe(400);
  expect(source.actions).toEqual([]);
});

it("explains why an action is invalid", async () => {
  const requestId = "0123456789abcdef";
  const wrong = {
    "the action is not valid JSON": "{",
    "expected a JSON object": "null",
    "requestId must have at least": JSON.stringify({ kind: "drain", node: "n2", requestId: "1" }),
    'unknown action "explode"': JSON.stringify({ kind: "explode", requestId }),
    "shard must be a non-negative integer": JSON.stringify({
      kind: "fail-over",
      shard: "1",
      requestId,
    }),
    "config must name": JSON.stringify({
      kind: "set-policy",
      namespace: "a",
      version: 1,
      requestId,
    }),
    "the action exceeds": "x".repeat(140_000),
  };
  for (const [message, body] of Object.entries(wrong)) {
    const { status, text } = await send("POST", "/console/action", sameOrigin(), { body });
    expect([status, JSON.parse(text).error.code]).toEqual([400, "INVALID_ARGUMENT"]);
    expect(JSON.parse(text).error.message).toContain(message);
  }
});

it("enforces a viewer's roles and closes its stream when they are revoked", async () => {
  let isRevoked = false;
  const guard: AccessGuard = {
    ...openGuard,
    isOpen: false,
    authenticate: ({ token }) => {
      if (token === "hf_reader") return { name: "ada" } as never;
      throw new CacheError("UNAUTHENTICATED", "a token is needed");
    },
    view: () => ({ has: (namespace) => namespace === "orders" }),
    checkAccess: (_caller, action, namespace) => {
      if (isRevoked) return new CacheError("UNAUTHENTICATED", "revoked");
      if (action === "see" || namespace === "orders") return undefined;
      return new CacheError("PERMISSION_DENIED", "no");
    },
  };
  const guarded = serve(guard);
  const at = await freePort();
  await guarded.listen(`127.0.0.1:${at}`);
  const token = { authorization: "Bearer hf_reader" };
  const origin = `http://127.0.0.1:${at}`;
  const act = (body: string) =>
    send("POST", "/console/action", { ...json, ...token, origin }, { at, body });
  expect((await send("GET", "/", {}, { at })).status).toBe(200);
  expect((await send("GET", "/console/stream", {}, { at })).status).toBe(401);
  expect(await act(drain)).toMatchObject({ status: 403 });
  const change = { kind: "set-policy", version: 1, config: { eviction: "lru" }, isTrial: false };
  const request = { ...change, requestId: "0123456789abcdef" };
  expect(await act(JSON.stringify({ ...request, namespace: "orders" }))).toMatchObject({
    status: 200,
  });
  expect(await act(JSON.stringify({ ...request, namespace: "users" }))).toMatchObject({
    status: 403,
  });
  const open = send("GET", "/console/stream", token, { at });
  await eventually(() => expect(source.watchers).toBe(1));
  isRevoked = true;
  source.changed();
  expect((await open).text).toContain('"user":"ada","mayOperate":false,"seesAll":false');
  await guarded.close();
});
