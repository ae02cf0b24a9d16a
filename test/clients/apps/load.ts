// Drives the SDK or `holdfast/fetch`, as its argument says; see ../example-apps.ts.

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import * as tls from "node:tls";
import { getOrCreate } from "../../../src/base/maps.js";
import * as edge from "../../../src/sdk/fetch.js";
import * as sdk from "../../../src/sdk/index.js";
import type { Request } from "../example-apps.js";

type Items = Pick<
  edge.FetchNamespace<string>,
  "get" | "delete" | "getOrLoad" | "invalidateTags"
> & {
  set(key: string, value: string, options: edge.SetOptions): Promise<unknown>;
  invalidateKeys?(keys: readonly string[]): Promise<unknown>;
};

const { HOLDFAST_CA: ca = "", NODES = "", URLS = "", ORIGIN } = process.env;
const clients = new Map<string, Promise<sdk.CacheClient>>();
let trusted = "";

/** Certificates are the platform's task for `fetch`. This needs Node.js 22.19 or later. */
function trustCurrentAuthority(): void {
  const current = readFileSync(ca, "utf8");
  const platform = tls as unknown as { setDefaultCACertificates(list: string[]): void };
  if (current !== trusted) platform.setDefaultCACertificates([current]);
  trusted = current;
}

async function itemsOf({ namespace = "default", user = "app" }: Request): Promise<Items> {
  const path = join(dirname(ca), user);
  const token = (): string => readFileSync(`${path}.token`, "utf8").trim();
  if (process.argv[2] === "fetch") {
    trustCurrentAuthority();
    const client = edge.connect({ endpoints: URLS.split(","), token: token() });
    return client.namespace(namespace, { codec: edge.text });
  }
  const client = await getOrCreate(clients, user, () => {
    const mutual = { ca, cert: `${path}.pem`, key: `${path}.key` };
    const security = existsSync(mutual.cert) ? { tls: mutual } : { tls: { ca }, token };
    return sdk.connect({ endpoints: NODES.split(","), lazy: true, ...security });
  });
  return client.namespace(namespace, { codec: sdk.text });
}

async function query(key: string): Promise<string | undefined> {
  const response = await fetch(`${ORIGIN}${key}`);
  if (!response.ok) throw new Error(`${response.status}`);
  return (await response.text()) || undefined;
}

const textOf = (value: string | undefined): string => value?.slice(0, 20) ?? "none";

async function run(key: string, request: Request): Promise<string> {
  const { op, list = [], value = "", ttl, grace, loadTimeout: hardTimeout } = request;
  const items = await itemsOf(request);
  const getOrLoad = (one: string, inner?: string): Promise<string | undefined> => {
    const load = () => (inner === undefined ? query(one) : getOrLoad(inner));
    return items.getOrLoad(one, load, { ttl, grace, hardTimeout, tags: [one] });
  };
  if (op === undefined) return textOf(await getOrLoad(key, request.inner));
  if (op === "get") return textOf(await items.get(key));
  if (op === "delete") return `${await items.delete(key)}`;
  if (op === "set") await items.set(key, value, { ttl, grace, tags: [key] });
  else if (op === "invalidateTags") await items.invalidateTags(list);
  else if (op === "invalidateKeys")
    await (items.invalidateKeys?.(list) ?? Promise.all(list.map((one) => items.delete(one))));
  else throw new Error(`${op} is not driven`);
  return "ok";
}

function reportOf(error: unknown): string {
  if (!(error instanceof sdk.CacheError)) return `error loader ${error}`;
  process.stderr.write(`${error.message}\n`);
  return `error ${error.code}`;
}

for await (const line of createInterface(process.stdin)) {
  const [, call, key = "", request = "{}"] = /^(\S+) (\S+)(?: (.*))?$/.exec(line) ?? [];
  void run(key, JSON.parse(request) as Request)
    .catch(reportOf)
    .then((result) => process.stdout.write(`${call} ${result}\n`));
}
