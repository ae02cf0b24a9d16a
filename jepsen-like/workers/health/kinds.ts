// Every kind of worker, each with a namespace of its own, its clients' request, and the warnings
// that its faults must cause.

import { type CacheClient, json } from "../../../src/sdk/index.js";
import type { TestPostgres } from "../../../test/workers/origin/own-postgres.js";
import type { WorkerFile } from "../../world/live/live-worker.js";

export type ServerName = "postgres" | "http" | "redis" | "region";

export type Clients = { readonly cache: CacheClient; readonly postgres: TestPostgres };

export type WorkerKind = {
  /** Also the name of its namespace, and of its table. */
  readonly name: string;
  readonly server: ServerName;
  readonly settings: Readonly<Record<string, string>>;
  /** The worker's file without `cache` and `http`. */
  readonly file: (serverPort: number) => WorkerFile;
  readonly request: (clients: Clients, n: number) => Promise<unknown>;
  /** The warning without a worker, and that of a worker which cannot use its server. */
  readonly absent: RegExp;
  readonly failing: RegExp;
};

export const schemaSql = `
  CREATE TABLE loaded (id int PRIMARY KEY, n int);
  CREATE TABLE through (id int PRIMARY KEY, n int);
  CREATE TABLE behind (id int PRIMARY KEY, n int CHECK (n >= 0));
  CREATE TABLE followed (id int PRIMARY KEY, n int);
  CREATE TABLE unrelated (n int);
  INSERT INTO followed VALUES (1, 0);
  CREATE PUBLICATION through FOR TABLE through;
  CREATE PUBLICATION followed FOR TABLE followed`;

function tableFile(name: string, follow: boolean): WorkerKind["file"] {
  return (port) => {
    const postgres = `postgres://holdfast@127.0.0.1:${port}/postgres`;
    const tables = { [name]: { namespace: name, key: "{id}", value: "n", follow } };
    return { kind: "origin", config: { postgres, tables, publication: name, slot: name } };
  };
}

function originWarnings(name: string): Pick<WorkerKind, "absent" | "failing"> {
  return {
    absent: new RegExp(`^no origin worker serves [^:]*\\b${name}\\b`),
    failing: new RegExp(`^(?:loads or writes of|write-behind of|CDC for) [^(]*\\b${name}\\b`),
  };
}

function setOf(name: string, keyOf: (n: number) => number): WorkerKind["request"] {
  return ({ cache }, n) => cache.namespace(name, { codec: json<number>() }).set(`${keyOf(n)}`, n);
}

export const workerKinds: readonly WorkerKind[] = [
  {
    name: "loaded",
    server: "postgres",
    settings: { origin: "read_through" },
    file: tableFile("loaded", false),
    request: ({ cache }, n) => cache.namespace("loaded").get(`${n}`),
    ...originWarnings("loaded"),
  },
  {
    name: "fetched",
    server: "http",
    settings: { origin: "read_through" },
    file: (port) => {
      const services = { fetched: { url: `http://127.0.0.1:${port}/items/{key}` } };
      return { kind: "origin", config: { services } };
    },
    request: ({ cache }, n) => cache.namespace("fetched").get(`${n}`),
    ...originWarnings("fetched"),
  },
  {
    name: "through",
    server: "postgres",
    settings: { origin: "read_through", write_policy: "write_through" },
    file: tableFile("through", true),
    request: setOf("through", (n) => n % 50),
    ...originWarnings("through"),
  },
  {
    name: "behind",
    server: "postgres",
    settings: { origin: "read_through", write_policy: "write_behind" },
    file: tableFile("behind", false),
    // One key changes so often that it may never become clean.
    request: setOf("behind", (n) => (n % 2 === 0 ? 0 : n % 50)),
    ...originWarnings("behind"),
  },
  {
    name: "followed",
    server: "postgres",
    settings: {},
    file: tableFile("followed", true),
    // Mostly WAL that the worker does not receive.
    request: ({ postgres }, n) =>
      postgres.sql(n % 10 ? "INSERT INTO unrelated VALUES (1)" : "UPDATE followed SET n = n + 1"),
    absent: /^no origin worker follows .*`cachectl worker forget cdc [^`]*\bfollowed\b/,
    failing: /^CDC for [^(]*\bfollowed\b/,
  },
  {
    name: "pages",
    server: "http",
    settings: {},
    file: (port) => {
      const purge = [{ fastly: "shop", token: "secret", api: `http://127.0.0.1:${port}` }];
      return { kind: "purge", config: { namespaces: ["pages"], purge } };
    },
    request: ({ cache }, n) => cache.namespace("pages").invalidateTags([`page:${n % 50}`]),
    absent: /^no purge worker serves fastly shop.*`cachectl worker forget purge 'fastly shop'`/,
    failing: /^purges of fastly shop are failing or late/,
  },
  {
    name: "default",
    server: "redis",
    settings: {},
    file: (port) => ({ kind: "origin", config: { import: `redis://127.0.0.1:${port}/0` } }),
    request: setOf("default", (n) => n % 50),
    absent: /^no importer serves namespace default\b/,
    failing: /^the import of namespace default is failing/,
  },
  {
    name: "linked",
    server: "region",
    settings: { link: "deletes", ttl_max: "1h" },
    file: (port) => ({ kind: "link", config: { targets: { us: { cache: `127.0.0.1:${port}` } } } }),
    request: ({ cache }, n) => cache.namespace("linked").delete(`${n % 50}`),
    absent: /^the link to us is .* behind/,
    failing: /^the link to us is .* behind/,
  },
];
