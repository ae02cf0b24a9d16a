// Every public operation is in the matrix, or is listed here with the reason why it need not be.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import session from "express-session";
import { expect, it } from "vitest";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { createCacheHandler, createUseCacheHandler } from "../../src/adapters/next.js";
import { sessionStore } from "../../src/adapters/session.js";
import { allCommands } from "../../src/api/resp/all-commands.js";
import { FetchNamespace } from "../../src/sdk/fetch/fetch-namespace.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { linesOfCachectl } from "../compat/surfaces/cachectl.js";
import { clientOperations } from "./client-operations.js";
import { commandOperations } from "./command-operations.js";

const exemptions: Record<string, Record<string, string>> = {
  "accesses no item": {
    sdk: "name, rules, owner, connected",
    keyv: "capabilities, disconnect",
    session: "createSession, close",
    next: "resetRequestCache, getExpiration",
    redis: `auth, hello, quit, reset, ping, echo, select, client, readonly, readwrite, asking, info,
      time, role, command, config, module, function, script, slowlog, monitor, cluster, wait,
      waitaof, multi, discard, unwatch, publish, spublish, pubsub, subscribe, psubscribe,
      ssubscribe, unsubscribe, punsubscribe, sunsubscribe`,
    cachectl: `status, health, history, losses, hotkeys, size, diff, completion, complete, version,
      cluster get, cluster set, cluster upgrade, cluster backup, node list, node reload,
      region list, shard list, shard show, rebalance plan, operation list, operation show,
      operation watch, namespace list, namespace get, namespace create, namespace stats,
      invalidation trace, raft status, raft add, raft promote, raft remove, raft replace,
      raft transfer, raft recover, user list, user create, user delete, user grant, user revoke,
      user token, profile add, profile list, profile remove, origin status, origin failed,
      link status, link remove, link dismiss, import status, shard verify, worker forget`,
  },
  "uses only a scratch namespace without an origin, which test/drill checks": {
    cachectl: "drill",
  },
  "sends the same requests as an operation of the matrix": {
    sdk: "leader",
    redis: "evalsha, evalsha_ro, flushall, watch, holdfast.lock",
  },
  "moves replicas or authority, which the fault suite and the importer's tests check": {
    cachectl: `node add, node drain, node remove, region home, region survive, shard move,
      shard split, shard merge, shard failover, rebalance apply, operation cancel,
      shard repair, namespace recover, import switch, import back, import finish,
      import resume, origin reclaim`,
  },
  "changes or deletes the namespace on request, with safeguards that have their own tests": {
    cachectl: "namespace set, namespace delete, apply, memory move",
  },
};

const methodsOf = (object: object) =>
  Object.getOwnPropertyNames(object).filter((name) => name !== "constructor");

function cachectlVerbs(): string[] {
  const paths = linesOfCachectl().flatMap((line) => /^cachectl ([a-z ]+)$/.exec(line)?.[1] ?? []);
  return paths.filter((path) => !paths.some((other) => other.startsWith(`${path} `)));
}

it("classifies every method, Redis command and cachectl verb", () => {
  const cache = new FakeCache();
  const surfaces = {
    sdk: methodsOf(NamespaceClient.prototype),
    fetch: methodsOf(FetchNamespace.prototype),
    keyv: methodsOf(KeyvHoldfast.prototype),
    session: methodsOf(Object.getPrototypeOf(sessionStore(session, cache))),
    next: [
      Object.getPrototypeOf(createCacheHandler(cache)).prototype,
      createUseCacheHandler(cache),
    ].flatMap(methodsOf),
    redis: allCommands.map(({ name }) => name),
    cachectl: cachectlVerbs(),
  };
  const all = Object.entries(surfaces).flatMap(([client, names]) =>
    names.map((name) => `${client} ${name}`),
  );
  const exempt = Object.values(exemptions)
    .flatMap((byClient) => Object.entries(byClient))
    .flatMap(([client, names]) => names.split(/,\s+/).map((name) => `${client} ${name}`));
  const tested = [...clientOperations, ...commandOperations].map(({ name }) => name.split(":")[0]);
  expect(all.filter((name) => !tested.includes(name) && !exempt.includes(name))).toEqual([]);
  expect(exempt.filter((name) => !all.includes(name))).toEqual([]);
});

it.each(["adapters/next", "adapters/query", "workers/origin", "workers/link", "workers/purge"])(
  "gives src/%s no client that can change data",
  (folder) => {
    const root = join(import.meta.dirname, "../../src", folder);
    const files = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((name) =>
      name.endsWith(".ts"),
    );
    const fullClient =
      /NamespaceClient|\.items\w*\(\)|(?<!admin|reloadableClient\(\s*[\w.#]+)\.namespace\(/;
    expect(files).not.toEqual([]);
    expect(files.filter((name) => fullClient.test(readFileSync(join(root, name), "utf8")))).toEqual(
      [],
    );
  },
);
