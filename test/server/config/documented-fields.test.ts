// Each program starts with every documented flag and field set, works, stops cleanly and prints
// nothing on standard error. A flag or field that has no value here fails the test.
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { stringify } from "yaml";
import { type ConnectOptions, connect, text } from "../../../src/sdk/index.js";
import { type CapturedProcess, exitStatusOf, launch, programs } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { PortBlock } from "../../support/port-block.js";
import { RedisProcess, redisVersion } from "../../support/redis-server.js";
import { repoRoot } from "../../tooling/scratch.js";
import { postgresBinDir, TestPostgres } from "../../workers/origin/own-postgres.js";

/** Values by flag name; `true` is a flag without a value. */
type Flags = Readonly<Record<string, string | true>>;

const folder = mkdtempSync(join(tmpdir(), "holdfast-fields-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const local = (port: number): string => `127.0.0.1:${port}`;
const argsOf = (flags: Flags): string[] =>
  Object.entries(flags).map(([name, value]) =>
    value === true ? `--${name}` : `--${name}=${value}`,
  );

function start(...args: string[]): CapturedProcess {
  const program = launch(programs.node, args, folder);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  return program;
}

/** Standard error, without the warnings that two of the flags are meant to cause. */
const errorsOf = (program: CapturedProcess): string =>
  program.errors().replace(/^holdfast: (?:--tls-optional|--one-slot is ignored): .*\n/gm, "");

/** The output of a program that exits successfully. */
async function outputOf(program: CapturedProcess): Promise<string> {
  expect({ code: await exitStatusOf(program), stderr: errorsOf(program) }).toEqual({
    code: 0,
    stderr: "",
  });
  return program.output();
}

async function stop(program: CapturedProcess): Promise<void> {
  program.child.kill("SIGTERM");
  await outputOf(program);
}

/** Retries a check until it passes or the program exits. */
async function untilOrExit(program: CapturedProcess, check: () => unknown): Promise<void> {
  await eventually(async () => void (program.hasExited() || (await check())));
  expect({ isOver: program.hasExited(), stderr: errorsOf(program) }).toEqual({
    isOver: false,
    stderr: "",
  });
}

async function setAndGet(options: ConnectOptions): Promise<void> {
  await using client = await connect(options);
  const items = client.namespace("default", { codec: text });
  await items.set("key", "value");
  expect(await items.get("key")).toBe("value");
}

async function expectAllFlags(command: string[], ...used: Flags[]): Promise<void> {
  const help = await outputOf(start(...command, "--help"));
  const documented = Array.from(help.matchAll(/^ {2}--([\w-]+)/gm), ([, name]) => name);
  expect(new Set(["help", ...used.flatMap(Object.keys)])).toEqual(new Set(documented));
}

/** The names of all fields at any depth. */
function namesIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) => [name, ...namesIn(field)]);
}

function expectAllFields(config: object, documentation: string, pattern: RegExp): void {
  const documented = Array.from(documentation.matchAll(pattern), ([, name = ""]) => name);
  expect(documented.length).toBeGreaterThan(10);
  expect(documented.filter((name) => !namesIn(config).includes(name))).toEqual([]);
}

const page = (name: string): string => readFileSync(join(repoRoot, "docs", name), "utf8");

/** Runs a worker until it is ready. */
async function runWorker(command: string, config: { readonly http: string }): Promise<void> {
  const file = join(folder, `${command}.yaml`);
  writeFileSync(file, stringify(config));
  const worker = start(command, "--config", file);
  await untilOrExit(worker, async () => {
    const response = await fetch(`http://${config.http}/readyz`);
    expect(response.ok, await response.text()).toBe(true);
  });
  await stop(worker);
}

function nodeFlagsOf(data: string, base: number) {
  const certificate = (id: string): Flags => ({
    "tls-cert": join(data, `node-${id}.pem`),
    "tls-key": join(data, `node-${id}.key`),
    "tls-ca": join(data, "ca.pem"),
    "tls-optional": true,
  });
  const initialVoter: Flags = {
    ...{ id: "n1", data: join(data, "n1"), listen: local(base), advertise: local(base) },
    ...{ http: local(base + 100), redis: local(base + 50), "redis-proxy": local(base + 150) },
    ...{ voters: `n1@${local(base)}`, peers: `n2=${local(base + 1)}`, nodes: "1", shards: "4" },
    ...{ memory: "64mb", processes: "1", "lease-ms": "10000", region: "eu", zone: "a" },
    ...{ "split-above": "4", "auto-upgrade": "on", "stop-timeout": "3s", "trust-outages": "on" },
    ...{ "client-rate": "1000", "user-rate": "1000", "namespace-metrics": "off" },
    ...{ log: join(data, "n1.log"), "log-level": "debug", ...certificate("n1") },
  };
  const joiner: Flags = {
    ...{ id: "n2", data: join(data, "n2"), listen: local(base + 1), http: "none" },
    ...{ join: local(base), rejoin: true, witness: true, "stop-timeout": "3s" },
    ...{ insecure: true, "insecure-listen": true, "one-slot": true, ...certificate("n2") },
  };
  return { voter: initialVoter, joiner };
}

/** The same settings in a configuration file. */
function asConfigFile(flags: Flags): Flags {
  const fields = Object.entries(flags).map(([name, value]) => {
    const field = name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const [id = "", address] = String(value).split(/[@=]/);
    if (name === "voters") return [field, [{ id, address }]];
    return [field, name === "peers" ? { [id]: address } : value];
  });
  const config = `${flags["data"]}.json`;
  writeFileSync(config, JSON.stringify(Object.fromEntries(fields)));
  return { config };
}

it.each(["flags", "a file"])("a node accepts every setting from %s", async (form) => {
  await using ports = await PortBlock.reserve();
  const data = mkdtempSync(join(folder, "nodes-"));
  await outputOf(start("cert", "init", "--dir", data));
  const ids = ["n1", "n2"];
  await Promise.all(ids.map((id) => outputOf(start("cert", "node", id, "--dir", data))));
  const { voter, joiner } = nodeFlagsOf(data, ports.base);
  const startNode = (flags: Flags) =>
    start(...argsOf(form === "flags" ? flags : asConfigFile(flags)));
  const endpoints = [local(ports.base)];
  const first = startNode(voter);
  await untilOrExit(first, () => setAndGet({ endpoints }));
  const second = startNode(joiner);
  await untilOrExit(second, async () => {
    await using client = await connect({ endpoints });
    expect((await client.admin.status()).nodes.map(({ id }) => id)).toEqual(ids);
  });
  await untilOrExit(second, () => expect(second.errors()).toContain("--one-slot is ignored"));
  await stop(second);
  await stop(first);
  if (form !== "flags") return;
  const once: Flags[] = [
    { version: true },
    { id: "n3", data: join(data, "n3"), format: true },
    {
      id: "n1",
      data: join(data, "recovered"),
      "recover-from": join(data, "n1"),
      "skip-journal": true,
    },
    {
      id: "n1",
      data: join(data, "adopted"),
      "recover-from": join(data, "n1"),
      "use-journal": true,
    },
  ];
  await Promise.all(once.map((flags) => outputOf(start(...argsOf(flags)))));
  await expectAllFlags([], voter, joiner, asConfigFile(voter), ...once);
});

const linkedFlags = { linked: "eu,us", shards: "4", memory: "256mb", "lease-ms": "10000" };

it("holdfast dev links the clusters of several regions", async () => {
  await using ports = await PortBlock.reserve();
  const location = { data: join(folder, "linked"), "base-port": `${ports.base}` };
  const dev = (flags: Flags) => outputOf(start("dev", ...argsOf({ ...flags, ...location })));
  expect(await dev({ ...linkedFlags, detach: true })).toContain("2 linked clusters");
  {
    await using eu = await connect({ endpoints: [local(ports.base)] });
    await using us = await connect({ endpoints: [local(ports.base + 10)] });
    const remote = us.namespace("default", { codec: text });
    await remote.set("key", "value");
    expect(await remote.get("key")).toBe("value");
    await eu.namespace("default").invalidateKeys(["key"], { wait: "all", timeoutMs: 30_000 });
    expect(await remote.get("key")).toBeUndefined();
  }
  expect(await dev({ stop: true })).toContain("Stopped the cluster");
});

describe("with a local cluster", () => {
  const data = join(folder, "cluster");
  let ports: PortBlock;
  let cluster: CapturedProcess;
  let flags: Flags;
  const credentials = () => ({
    token: readFileSync(join(data, "credentials", "admin.token"), "utf8").trim(),
    tls: { ca: join(data, "credentials", "ca.pem") },
  });

  beforeAll(async () => {
    ports = await PortBlock.reserve();
    flags = {
      ...{ nodes: "2", regions: "eu:2", shards: "4", data, "base-port": `${ports.base}` },
      ...{ memory: "1gb", "lease-ms": "10000", secure: true, "one-slot": true },
    };
    cluster = launch(programs.node, ["dev", ...argsOf(flags)], folder);
    await untilOrExit(cluster, () =>
      setAndGet({ endpoints: [local(ports.base)], ...credentials() }),
    );
  });
  afterAll(async () => {
    await stop(cluster);
    await ports[Symbol.asyncDispose]();
  });

  it("holdfast dev accepts every flag, and its nodes print nothing", async () => {
    await expectAllFlags(["dev"], flags, linkedFlags, { detach: true, stop: true });
    for (const id of ["n1", "n2"])
      expect(readFileSync(join(data, id, "node.out"), "utf8")).toBe("");
  });

  it("a purge worker accepts every field", async () => {
    // A raw TCP server, since Node's HTTP server rejects Varnish's purge methods.
    const success = 'HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{"success":true}';
    const proxy = createServer((socket) => {
      socket.on("error", () => undefined).once("data", () => socket.end(success));
    });
    const port = ports.base + 180;
    await once(proxy.listen(port, "127.0.0.1"), "listening");
    onTestFinished(() => void proxy.close());
    const api = `http://${local(port)}`;
    mkdirSync(join(folder, "nginx"));
    const config = {
      ...{ cache: local(ports.base), ...credentials(), http: local(ports.base + 181) },
      endpoints_only: true,
      ...{ name: "edge", namespaces: ["default"], state: join(folder, "state.json"), again: "1s" },
      purge: [
        { varnish: api, by: "xkey", confirmed_by: "status" },
        { nginx: join(folder, "nginx") },
        { fastly: "service", token: "token", soft: true, api },
        { cloudflare: "zone", token: "token", per_second: 5, api },
      ],
    };
    // The guide writes fields as `name: value`, in the text or in the example.
    const documentation = page("guides/cdn-purge.md").replace(/```ts.*?```/gs, "");
    expectAllFields(config, documentation, /(?:`|^[ -]*)(\w+): /gm);
    await runWorker("purge", config);
  });

  const lacksServers = postgresBinDir() === undefined || redisVersion() === undefined;
  it.skipIf(lacksServers)("an origin worker accepts every field", async () => {
    await using postgres = await TestPostgres.start();
    await postgres.sql("CREATE TABLE users (id int PRIMARY KEY, name text)");
    await postgres.sql("CREATE PUBLICATION cached FOR ALL TABLES");
    await using redis = await RedisProcess.start({ port: ports.base + 190 });
    const users = { namespace: "users", key: "{id}", tags: ["{id}"], value: "name", follow: true };
    const service = { url: `http://${local(ports.base + 182)}/{key}`, headers: { accept: "*/*" } };
    const config = {
      ...{ cache: local(ports.base), ...credentials(), http: local(ports.base + 183) },
      endpoints_only: true,
      ...{ postgres: postgres.url, replicas: [], publication: "cached", slot: "cache" },
      ...{ tables: { users }, queries: true, max_staleness: "2s", services: { prices: service } },
      ...{ connections: 2, inspect: true, name: "worker" },
      import: { url: `redis://${local(redis.port)}`, databases: [0] },
    };
    await using client = await connect({ endpoints: [config.cache], ...credentials() });
    for (const name of ["users", "prices"]) {
      await client.admin.createNamespace(name, { max_bytes: "1mb", origin: "read_through" });
    }
    // The guide lists fields in the first column of its table.
    const [table = ""] = /^\| Field \|.*?\n\n/ms.exec(page("guides/postgres-cdc.md")) ?? [];
    expectAllFields(config, table, /(?<=^\| [^|]*)`(\w+)`/gm);
    await runWorker("origin", config);
  });
});
