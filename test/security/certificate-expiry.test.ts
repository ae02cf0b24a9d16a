// Connections end with their certificate or its CA, and a renewal in time costs no request.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import type { NodeId } from "../../src/model/ids.js";
import { CertificateWatch } from "../../src/platform/certificate-watch.js";
import { connect, text } from "../../src/sdk/index.js";
import {
  renewAuthority,
  retireAuthorities,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { readNodeConfig } from "../../src/server/config/node-config.js";
import { startNode } from "../../src/server/node/start-node.js";
import { eventually, until } from "../eventually.js";
import { PlainClient } from "../redis/plain-client.js";
import { freePort } from "../support/port-block.js";
import { type Authority, type SecureNode, startSecureNode } from "./secure-node.js";

const dayMs = 86_400_000;
const realNow = Date.now;
afterEach(() => void vi.restoreAllMocks());

/** Moves only the clock of JavaScript, so OpenSSL would still accept a new connection. */
function setClock(time: number): void {
  const offset = time - realNow();
  vi.spyOn(Date, "now").mockImplementation(() => realNow() + offset);
}

async function issue({ folder }: Authority, kind: "user" | "node", name: string, days: number) {
  const subject = kind === "user" ? { kind, name } : { kind, name, hosts: ["localhost"] };
  const cert = await writeCertificate(folder, subject, { days, file: `${kind}-${name}` });
  return { cert, key: cert.replace(/pem$/, "key") };
}

it.each(["expires", "loses its CA"])("closes every listener's client that %s", async (how) => {
  const redis = `127.0.0.1:${await freePort()}`;
  await using secure = await startSecureNode({ "redis-proxy": redis });
  const { authority, node } = secure;
  const files = { ca: authority.ca, ...(await issue(authority, "user", "early", 1)) };
  const pems = Object.fromEntries(
    Object.entries(files).map(([key, at]) => [key, readFileSync(at)]),
  );
  const options = { ...pems, servername: "localhost" };
  const dial = (address: string) =>
    connectTls({ ...options, host: "127.0.0.1", port: Number(address.split(":")[1]) });
  using client = new PlainClient(dial(redis));
  expect(await client.call("PING")).toBe("PONG");
  const session = connectHttp2(`https://${node.address}`, options).on("error", () => undefined);
  await new Promise((resolve) => session.once("remoteSettings", resolve));
  // The console's stream never ends by itself.
  const stream = dial(node.httpAddress).on("error", () => undefined);
  stream.write("GET /console/stream HTTP/1.1\r\nhost: localhost\r\n\r\n");
  expect(`${await new Promise((resolve) => stream.on("data", resolve))}`).toContain("200 OK");
  const areClosed = () => [client.isClosed, session.destroyed, stream.destroyed];
  expect(areClosed()).toEqual([false, false, false]);
  if (how === "expires") setClock(realNow() + dayMs);
  else {
    await renewAuthority(authority.folder, 10);
    await issue(authority, "node", "n1", 5);
    retireAuthorities(authority.folder);
  }
  await eventually(() => {
    // Skips the period over which the closures are spread.
    if (how !== "expires") setClock(Date.now() + 1000);
    expect(areClosed()).toEqual([true, true, true]);
  });
});

async function joinNode({ authority, node }: SecureNode, id: string, days: number) {
  const data = mkdtempSync(join(tmpdir(), "holdfast-expiry-"));
  const { cert, key } = await issue(authority, "node", id, days);
  const flags = {
    ...{ "tls-cert": cert, "tls-key": key, "tls-ca": authority.ca, http: "none" },
    ...{ id, data, log: join(data, "node.log"), join: node.address },
    listen: `127.0.0.1:${await freePort()}`,
  };
  const config = readNodeConfig(new Map(Object.entries(flags)), "/");
  const running = await startNode(config, expect.unreachable);
  await until("its lease", () => running.node.holdsLease());
  const stop = async () => {
    await running.stop();
    rmSync(data, { recursive: true, force: true });
  };
  return { log: () => readFileSync(flags.log, "utf8"), [Symbol.asyncDispose]: stop };
}

// A pair of nodes keeps the connection that the first name has dialed.
it.each(["a", "z"])(
  "renews the connections of node %s and the SDK without an error",
  async (id) => {
    const added = vi.spyOn(CertificateWatch.prototype, "add");
    await using secure = await startSecureNode();
    const { authority, node } = secure;
    await using second = await joinNode(secure, id, 1);
    await secure.admin.admin.users.grant("early", [{ role: "writer", namespaces: "*" }]);
    const tls = { ca: authority.ca, ...(await issue(authority, "user", "early", 1)) };
    await using app = await connect({ endpoints: [node.address], tls, timeoutMs: 60_000 });
    const items = app.namespace("default", { codec: text });
    let [sent, isDone] = [0, false];
    const load = (async () => {
      while (!isDone) await items.increment(`k${sent++ % 16}`);
    })();
    onTestFinished(() => {
      isDone = true;
    });
    await until("the first response", () => sent > 1);
    await issue(authority, "user", "early", 3);
    await issue(authority, "node", id, 3);
    await until("the reload", () => second.log().includes("certificates reloaded"));
    /** The open connections by the certificate of their other side. */
    const open = (isOld: boolean) =>
      added.mock.calls.flatMap(([{ subject, valid_to }, { isOpen }]) =>
        isOpen() && Date.parse(valid_to) < realNow() + 2 * dayMs === isOld ? subject.CN : [],
      );
    expect(open(true)).toEqual(expect.arrayContaining([id, "early"]));
    // The SDK reads its files at most once a second.
    await delay(1000);
    const expiries = added.mock.calls.map(([{ valid_to }]) => Date.parse(valid_to));
    setClock(Math.min(...expiries) - 2000);
    await eventually(() => expect(open(true)).toEqual([]));
    await eventually(() => expect(open(false)).toEqual(expect.arrayContaining([id, "early"])));
    isDone = true;
    await load;
    const renewed = added.mock.calls
      .slice(expiries.length)
      .map(([one]) => Date.parse(one.valid_to));
    expect(renewed.filter((time) => time < realNow() + 2 * dayMs)).toEqual([]);
    const counts = await items.getMany(Array.from({ length: 16 }, (_, at) => `k${at}`));
    expect(counts.reduce((sum, one) => sum + Number(one), 0)).toBe(sent);
    const { nodes, losses } = node.running.node.state;
    expect([nodes.get(id as NodeId)?.state, losses]).toEqual(["ACTIVE", []]);
  },
);
