// Passwords in URLs work everywhere and never appear in messages, even if the URL is malformed.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { redactUrl } from "../../src/base/redaction.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { resolveOptions } from "../../src/sdk/options.js";
import { address } from "../../src/server/config/address.js";
import { parseFlags } from "../../src/server/config/flags.js";
import { readWorkerFile } from "../../src/server/config/worker-file.js";
import { readYaml } from "../../src/server/config/yaml-file.js";
import { type OriginOptions, originSettings } from "../../src/workers/origin/origin-options.js";
import { sourcesOf } from "../../src/workers/origin/sources/sources.js";
import {
  type PurgeOptions,
  purgeSettings,
  type TargetOptions,
} from "../../src/workers/purge/purge-options.js";
import { exitStatusOf, launch, programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";

const cache = "127.0.0.1:7401";
const folder = mkdtempSync(join(tmpdir(), "holdfast-urls-"));
let web: Server;
let host: string;
let status = 200;
let authorization: string | undefined;

beforeAll(async () => {
  web = createServer((request, response) => {
    ({ authorization } = request.headers);
    if (status === 0) request.socket.destroy();
    else response.writeHead(status).end();
  });
  await once(web.listen(0, "127.0.0.1"), "listening");
  host = `127.0.0.1:${(web.address() as AddressInfo).port}`;
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
afterAll(() => {
  web.closeAllConnections();
  web.close();
  rmSync(folder, { recursive: true });
});

/** All visible output of the action: its result, error and warnings. */
async function outputOf(action: () => unknown): Promise<string> {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const outcome = await (async () => action())().then(
    (result) => (typeof result === "string" ? result : ""),
    (error: unknown) => error,
  );
  return inspect([outcome, warn.mock.calls], { depth: 8 });
}

const origin = (fields: object) => originSettings({ cache, ...fields } as OriginOptions);
const targetOf = (target: TargetOptions) => purgeSettings({ cache, purge: [target] }).targets[0];
const signal = new AbortController().signal;

describe("a password in an HTTP URL", () => {
  const consumers: Readonly<Record<string, (url: string) => unknown>> = {
    "a service": (url) => {
      const settings = origin({ services: { shop: { url: `${url}/{key}` } } });
      return sourcesOf(settings, undefined).get("shop")?.load("k", signal);
    },
    "a purge target": async (varnish) => {
      const target = targetOf({ varnish, by: "xkey", confirmed_by: "status" });
      expect(target?.name).toBe(`varnish http://${host}`);
      await target?.purge(["k"], signal);
    },
    "Fastly's API": (api) => targetOf({ fastly: "s", token: "t", api })?.purge(["k"], signal),
    "the client for fetch": (url) =>
      connectByFetch({ endpoints: [url], timeoutMs: 60_000 })
        .namespace("default")
        .get("k"),
  };
  const passwords = [
    ["kiwi", "kiwi"],
    ["kiwi%40%2F%23%3A%25", "kiwi@/#:%"],
    ["kiwi@{a}:100%", "kiwi@{a}:100%"],
    ["kiwi%C3%A4ö", "kiwiäö"],
  ];

  it.each(Object.entries(consumers))("authenticates at %s, and is not shown", async (_, use) => {
    for (const [at, [written, expected]] of passwords.entries()) {
      status = [200, 401, 0][at % 3] ?? 200;
      authorization = undefined;
      expect(await outputOf(() => use(`http://us%65r:${written}@${host}`))).not.toContain("kiwi");
      expect(authorization).toBe(`Basic ${Buffer.from(`user:${expected}`).toString("base64")}`);
    }
  });

  it("is rejected where another credential needs the same header", () => {
    const url = `http://user:kiwi@${host}/{key}`;
    const headers = { Authorization: "Bearer t" };
    expect(() => origin({ services: { shop: { url, headers } } })).toThrow(/remove one/);
    expect(() => targetOf({ cloudflare: "z", token: "t", api: url })).toThrow(
      /Authorization header/,
    );
    expect(() => connectByFetch({ endpoints: [url], token: "t" })).toThrow(/not both/);
  });
});

describe("a mistyped URL", () => {
  const schemes = [
    "http://",
    "redis://",
    "postgres://",
    "redis:/",
    "redis//",
    "redis:",
    " x://",
    "",
  ];
  const middles = ["", "@", "/", "#", "?", ",", " ", '"', "\\", ":", "%"];
  /** None has a valid port, so nothing is ever connected to. */
  const urls = schemes.flatMap((scheme) => [
    ...middles.map((middle) => `${scheme}user:kiwi${middle}plum@127.0.0.1:port/0`),
    `${scheme}kiwi@127.0.0.1:port`,
    `${scheme}127.0.0.1:port/db?password=kiwi@plum`,
    ...(scheme.endsWith("://") ? [`${scheme}user:kiwi`, `${scheme}:kiwi/0`] : []),
  ]);
  const readFromFile = (line: string): unknown => {
    const path = join(folder, "origin.yaml");
    writeFileSync(path, `cache: ${cache}\n${line}\n`);
    return readWorkerFile(path, {}, originSettings);
  };
  const run = async (...args: string[]): Promise<string> => {
    const { out, err } = await cachectl([...args, "--json"]);
    return `${out}${err}`;
  };
  const tables = { users: { namespace: "users", key: "{id}" } };
  const inputs: Readonly<Record<string, (url: string) => unknown>> = {
    "the URL of a service": (url) => origin({ services: { shop: { url } } }),
    "the name of a service": (url) => origin({ services: { [url]: {} } }),
    postgres: (postgres) => origin({ postgres, tables }),
    replicas: (url) => origin({ postgres: "postgres://db", tables, replicas: [url] }),
    "a worker's import": (url) => origin({ import: url }),
    "a worker's cache": (url) => origin({ cache: url, import: "redis://old" }),
    "an unknown field": (url) => origin({ [url]: true }),
    varnish: (varnish) => targetOf({ varnish })?.name,
    "a CDN's API": (api) => targetOf({ fastly: "s", token: "t", api }),
    "a list instead of a purge target": (url) => targetOf({ varnish: [url] as never }),
    "a value in YAML": (url) => readFromFile(`postgres: ${url}`),
    "a service in braces": (url) => readFromFile(`services: { shop: { url: ${url} } }`),
    "a list in brackets": (url) =>
      readFromFile(
        `postgres: postgres://db\ntables: ${JSON.stringify(tables)}\nreplicas: [${url}]`,
      ),
    "an open quotation in YAML": (url) => readFromFile(`postgres: "${url}`),
    "a tag in YAML": (url) => readFromFile(`postgres: !${url} x`),
    "an alias in YAML": (url) => readFromFile(`postgres: *${url}`),
    "a block header in YAML": (url) => readFromFile(`postgres: |${url}`),
    "the SDK's endpoints": (url) => resolveOptions({ endpoints: [url] }),
    "the SDK's options": (url) => resolveOptions(url as never),
    "the environment": (url) => vi.stubEnv("HOLDFAST_ENDPOINTS", url) && resolveOptions({}),
    "the endpoints for fetch": (url) => connectByFetch({ endpoints: [url] }),
    "a program's address": (url) => address(url, "--join"),
    "a program's argument": (url) => parseFlags([url], {}),
    "cachectl --endpoints": (url) => run("--endpoints", url, "status"),
    "cachectl --endpoints=": (url) => run(`--endpoints=${url}`, "status"),
    "cachectl's verb": (url) => run(url),
    "cachectl's unknown flag": (url) => run("status", `--url=${url}`),
    "cachectl import": (url) => run("import", url, "--endpoints", host, "--timeout", "1ms"),
  };

  it.each(Object.entries(inputs))("shows no password as %s", async (_, use) => {
    for (const url of urls) expect(await outputOf(() => use(url)), url).not.toMatch(/kiwi|plum/);
  });

  it.each([
    "services: { shop: { url: URL } }",
    "services: { shop: URL }",
    "services: { shop: { url: 'http://shop/{key}', headers: { referer: URL } } }",
    "import: { url: URL }",
    "postgres: postgres://db\ntables: { users: { namespace: users, key: '{id}' } }\nreplicas: [URL]",
    "purge: [{ varnish: URL }]",
    "purge: [URL]",
  ])("shows no part of an unquoted password with commas in %j", async (line) => {
    for (const password of ["kiwi,plum", "a,kiwi,plum", "1,kiwi,2,plum", ",kiwi,"]) {
      const path = join(folder, "commas.yaml");
      writeFileSync(
        path,
        `cache: ${cache}\n${line.replace("URL", `http://user:${password}@old:1`)}`,
      );
      const read = line.startsWith("purge")
        ? () => purgeSettings(readYaml(path, {}) as PurgeOptions)
        : () => readWorkerFile(path, {}, originSettings);
      expect(await outputOf(read), password).not.toMatch(/kiwi|plum/);
    }
  });

  it.each([
    "origin --config URL",
    "purge --config=URL",
    "--config URL",
    "--id n1 --data FOLDER --voters URL",
    "dev --nodes URL",
  ])("shows no password in holdfast %s", async (line) => {
    const url = "postgres://user:kiwi,plum/fig@127.0.0.1:port/db";
    const run = launch(
      programs.node,
      line.replace("URL", url).replace("FOLDER", folder).split(" "),
    );
    expect(await exitStatusOf(run)).toBe(2);
    expect(run.errors()).toContain("***");
    expect(run.errors()).not.toMatch(/kiwi|plum|\bfig/);
  });

  it.each([
    ["redis:/user:kiwi@old:6379/0", "redis:/***@old:6379/0"],
    ["postgres://db/shop?password=kiwi", "postgres://db/shop?password=***"],
    ["http://[::1]:6081/path?q=1", "http://[::1]:6081/path?q=1"],
    ["localhost:port", "localhost:port"],
    ["/backups/dump.rdb", "/backups/dump.rdb"],
  ])("keeps the non-secret parts of %s", (input, expected) => {
    expect(redactUrl(input)).toBe(expected);
  });
});
