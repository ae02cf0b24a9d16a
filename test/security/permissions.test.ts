// Every Redis command and HTTP route, for every role, over every protocol that carries it. The
// cases are generated from the declared permissions; those of gRPC are in grpc-access.test.ts.

import { json, text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { actionPermissions } from "../../src/api/console/actions.js";
import { consoleRoutes } from "../../src/api/console/console.js";
import { accessRuleOf } from "../../src/api/grpc/access-rules.js";
import { pages } from "../../src/api/http/server.js";
import { allCommands } from "../../src/api/resp/all-commands.js";
import { isClientCommand } from "../../src/api/resp/client.js";
import {
  type CommandPermission,
  commandPermissions,
  permissionOf,
} from "../../src/api/resp/permissions.js";
import { cacheServiceDefinition } from "../../src/gen/services.js";
import type { Permission } from "../../src/model/access.js";
import { tokenIdOf } from "../../src/model/user.js";
import { bytesOf } from "../../src/redis/types/args.js";
import { connect as connectFetch } from "../../src/sdk/fetch.js";
import { connect, type NamespaceClient, text as textCodec } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import type { PlainClient } from "../redis/plain-client.js";
import { fetchTrusting } from "./secure-node.js";
import { databases, type SharedCluster, startSharedCluster } from "./shared-cluster.js";

/** A request for each command and subcommand. Its arguments keep it from blocking. */
const cases = allCommands.flatMap((command) => {
  const { name, arity, parts = {} } = command;
  const forms = Object.entries(parts).map(([part, count]) => ({ head: [name, part], count }));
  if (forms.length === 0 || arity === -1) forms.push({ head: [name], count: arity });
  return forms.map(({ head, count }) => {
    const args = Array.from({ length: Math.abs(count) - head.length }, () => "x");
    const argv = name === "select" ? [name, "0"] : [...head, ...args];
    return {
      name: head.join("|"),
      command,
      argv,
      needs: permissionOf(command, argv.map(bytesOf)),
    };
  });
});
type Case = (typeof cases)[number];

/** What each user may do in `default`, in some database, in every one, and with the cluster. */
const reading = "read follow";
const writing = `${reading} write invalidate`;
const nothing = { here: "", any: "", every: "", cluster: "see" };
const users = {
  none: { ...nothing, grant: undefined },
  "other-reader": { ...nothing, grant: "reader pay", any: reading },
  "other-writer": { ...nothing, grant: "writer pay", any: reading },
  "other-invalidator": { ...nothing, grant: "invalidator pay", any: "follow" },
  reader: { ...nothing, grant: "reader default", here: `see ${reading}`, any: reading },
  invalidator: { ...nothing, grant: "invalidator *", here: "see follow invalidate", any: "follow" },
  writer: { ...nothing, grant: "writer def*", here: `see ${writing}`, any: reading },
  "all-writer": {
    ...nothing,
    grant: "writer *",
    here: `see ${writing}`,
    any: reading,
    every: "write",
  },
  "own-operator": { ...nothing, grant: "operator default", here: "see operate" },
  operator: { ...nothing, grant: "operator *", here: "see operate", cluster: "see operate" },
  root: {
    grant: "admin *",
    here: `see operate ${writing}`,
    any: reading,
    every: "write",
    cluster: "see operate administer",
  },
} as const;
/** `revoked` loses its token after it has connected. */
type UserName = keyof typeof users | "anonymous" | "revoked";
const allUsers = [...Object.keys(users), "anonymous", "revoked"] as UserName[];

function isAllowed(
  user: UserName,
  { scope, action, databases: databaseScope }: CommandPermission,
): boolean {
  if (action === "none") return true;
  if (user === "anonymous" || user === "revoked") return false;
  const where =
    scope === "namespace"
      ? "here"
      : databaseScope === "any" || databaseScope === "every"
        ? databaseScope
        : "cluster";
  return users[user][where].split(" ").includes(action);
}

function expected(user: UserName, { name, needs }: Case): boolean {
  // Each setting is checked separately, and writers may not change this one.
  return isAllowed(
    user,
    name === "config|set" ? { scope: "node", action: "operate" } : (needs as Permission),
  );
}

const isDenial = (reply: unknown): boolean =>
  typeof reply === "string" && /^-?(?:EXECABORT .*: )?NO(?:PERM|AUTH) /.test(reply);

let cluster: SharedCluster;
const tokens = new Map<UserName, string>();

beforeAll(async () => {
  cluster = await startSharedCluster();
  for (const [name, { grant }] of Object.entries(users)) {
    tokens.set(
      name as UserName,
      await cluster.createUser(name, grant === undefined ? [] : [grant]),
    );
  }
  tokens.set("revoked", await cluster.createUser("revoked", ["admin *"]));
  await cluster.admin.users.revoke("revoked", { tokens: "all" });
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

it("declares a permission for every command, and for nothing else", () => {
  expect(cases.filter(({ needs }) => needs === undefined).map(({ name }) => name)).toEqual([]);
  const names = cases.filter(({ command }) => isClientCommand(command)).map(({ name }) => name);
  expect([...commandPermissions.keys()].sort()).toEqual(names.sort());
  const understated = cases.filter((one) => one.command.writes && one.needs?.action !== "write");
  expect(understated.map(({ name }) => name).sort()).toEqual(["flushdb", "holdfast.invalidate"]);
});

describe.each(["proxy", "cluster"] as const)("over the %s port", (port) => {
  async function connectAs(user: UserName): Promise<PlainClient> {
    if (user !== "revoked") return cluster.redis(tokens.get(user), 0, port);
    const { token } = await cluster.admin.users.newToken("revoked");
    const client = await cluster.redis(token, 0, port);
    await cluster.admin.users.revoke("revoked", { tokens: "all" });
    return client;
  }

  /** Resets any connection state that the command changed. */
  async function reset(
    client: PlainClient,
    user: UserName,
    { name, command }: Case,
  ): Promise<void> {
    if (!tokens.has(user) || user === "revoked") return;
    if (command.group !== "pubsub" && !["reset", "multi", "monitor"].includes(name)) return;
    await client.pipeline([["RESET"], ["AUTH", tokens.get(user) ?? ""]]);
  }

  it.each(allUsers)("serves %s exactly the commands of its role", async (user) => {
    let client = await connectAs(user);
    const mismatches: string[] = [];
    // QUIT comes last.
    for (const one of cases.toSorted((a, b) => +(a.name === "quit") - +(b.name === "quit"))) {
      // Without arguments HELLO reports the missing credentials itself.
      if (one.name === "hello" && !tokens.has(user)) continue;
      const reply = await client.call(...one.argv);
      if (isDenial(reply) === expected(user, one) && one.name !== "hello")
        mismatches.push(`${one.name}: ${reply}`);
      await reset(client, user, one);
      // A scan closes a cluster client's connection if the leader has moved a primary meanwhile.
      if (port === "cluster" && (await client.call("ECHO", "open")) === "-CLOSED") {
        expect(["scan", "keys", "quit"]).toContain(one.name);
        if (one.name !== "quit") client = await connectAs(user);
      }
    }
    expect(mismatches).toEqual([]);
  });

  it.each(Object.keys(users) as UserName[])(
    "aborts a transaction of %s at a denial",
    async (user) => {
      using client = await connectAs(user);
      const mismatches: string[] = [];
      for (const one of cases) {
        if (isClientCommand(one.command) && one.command.isImmediate) continue;
        const isDenied = !expected(user, one);
        const end = isDenied ? "EXEC" : "DISCARD";
        const [, queued, finalReply] = await client
          .pipeline([["MULTI"], ["PING"], one.argv, [end]])
          .then((all) => all.slice(1));
        const isCorrect =
          isDenial(queued) === isDenied &&
          `${finalReply}`.startsWith(isDenied ? "-EXECABORT" : "OK");
        if (!isCorrect) mismatches.push(`${one.name}: ${queued}, ${finalReply}`);
      }
      expect(mismatches).toEqual([]);
    },
  );
});

describe("over HTTP", () => {
  /** Commands that need a connection are rejected, and SELECT fails its whole pipeline. */
  const supported = cases.filter(({ name, command }) => {
    const needsConnection = isClientCommand(command) && (command.pushes || command.isImmediate);
    return (
      !needsConnection &&
      !["hello", "auth", "client|reply", "monitor", "unwatch", "select"].includes(name)
    );
  });

  it.each(allUsers)("serves %s exactly the commands of its role", async (user) => {
    const token = tokens.get(user);
    const all = await cluster.http(
      token,
      "/pipeline",
      supported.map(({ argv }) => argv),
    );
    const replies = (await json(all)) as { error?: string }[];
    const mismatches: string[] = [];
    for (const [at, one] of supported.entries()) {
      const denied = [all.statusCode === 401 || isDenial(replies[at]?.error)];
      // Data commands share two permissions, so one of each is enough for the other forms.
      if (isClientCommand(one.command) || ["get", "set"].includes(one.name)) {
        for (const [path, body] of [
          [`/${one.argv.join("/")}`],
          ["/multi-exec", [one.argv]],
        ] as const) {
          const response = await cluster.http(token, path, body);
          await text(response);
          denied.push([401, 403].includes(response.statusCode ?? 0));
        }
      }
      if (denied.includes(expected(user, one))) mismatches.push(`${one.name}: ${denied}`);
    }
    expect(mismatches).toEqual([]);
  });

  const action = { requestId: "0123456789abcdef", shard: 9999, to: "n9", node: "n9", from: "n9" };
  const fields = {
    ...action,
    bytes: 1,
    limits: { from: 1, to: 1 },
    namespace: "default",
    version: 9999,
    config: { x: "x" },
  };
  const routes: { path: string; needs: Permission | undefined; body?: unknown }[] = [
    ...Object.entries(pages).map(([path, { permission }]) => ({ path, needs: permission })),
    ...Array.from(consoleRoutes, ([path, needs]) => ({
      path: needs.scope === "namespace" ? `${path}?namespace=default` : path,
      needs,
      ...(["/console/action", "/console/item"].includes(path) && { body: {} }),
    })),
    ...Object.entries(actionPermissions).map(([kind, needs]) => {
      return { path: "/console/action", needs, body: { ...fields, kind, target: "AAAA" } };
    }),
    ...Object.values(cacheServiceDefinition)
      .filter(({ path }) => accessRuleOf(path)?.requirement !== "each part")
      .map(({ path, requestSerialize }) => {
        const body = requestSerialize({ namespace: "default" } as never);
        return { path, needs: accessRuleOf(path), body };
      }),
  ];

  it.each(allUsers)("serves %s exactly the routes of its role", async (user) => {
    const mismatches: string[] = [];
    for (const { path, needs, body } of routes) {
      const origin = `https://${cluster.first.node.httpAddress}`;
      const type = { "content-type": "application/json", origin };
      const response = await cluster.http(tokens.get(user), path, body, type);
      if (path === "/console/stream") response.destroy();
      else await text(response);
      const isDenied = [401, 403].includes(response.statusCode ?? 0);
      if (needs === undefined || isDenied === isAllowed(user, needs)) {
        mismatches.push(`${path} ${JSON.stringify(body)}: ${response.statusCode}`);
      }
    }
    expect(mismatches).toEqual([]);
  });
});

it("lets no command of one tenant read or change another tenant's state", async () => {
  const secret = "secret-of-shop";
  const token = await cluster.createUser(secret, ["writer shop"]);
  const root = await cluster.redis(cluster.root);
  await root.call("CONFIG", "SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 4000);
  const victims: PlainClient[] = [];
  for (const port of ["proxy", "second"] as const) {
    for (const database of [0, databases.shop]) {
      const client = await cluster.redis(token, database, port);
      await client.pipeline([
        ["CLIENT", "SETNAME", secret],
        ...["", "P", "S"].map((kind) => [`${kind}SUBSCRIBE`, secret]),
      ]);
      victims.push(client);
    }
  }
  const shop = await cluster.redis(token, databases.shop);
  const [, sha, id] = await shop.pipeline([
    ["SET", secret, secret],
    ["SCRIPT", "LOAD", "return 1"],
    ["CLIENT", "ID"],
  ]);
  // Their entries in the slow log belong to `shop`, although they begin or end in `default`.
  await root.transaction([
    ["SELECT", databases.shop],
    ["GET", secret],
  ]);
  await root.pipeline([
    ["PUBLISH", "news", secret],
    ["SELECT", 0],
  ]);
  const blocked = shop.call("BLPOP", `${secret}-jobs`, 0);
  const targeted = [
    ...[
      ["CLIENT", "LIST", "ID", `${id}`],
      ["CLIENT", "UNBLOCK", `${id}`],
      ["CLIENT", "KILL", "ID", `${id}`],
    ],
    ...["normal", "pubsub"].map((type) => ["CLIENT", "KILL", "TYPE", type]),
    ...[
      ["CLIENT", "TRACKING", "ON", "REDIRECT", `${id}`],
      ["INFO", "everything"],
      ["INFO", "keyspace"],
    ],
    ...[
      ["KEYS", "*"],
      ["SLOWLOG", "GET", "-1"],
      ["CONFIG", "SET", "slowlog-max-len", "0"],
    ],
  ];
  for (const user of ["none", "other-writer", "writer"] as const) {
    for (const port of ["proxy", "cluster"] as const) {
      using client = await cluster.redis(tokens.get(user), 0, port);
      const usual = cases.filter(
        ({ command }) => !(isClientCommand(command) && (command.pushes || command.isImmediate)),
      );
      const replies = await client.pipeline([...usual.map(({ argv }) => argv), ...targeted]);
      expect(JSON.stringify(replies)).not.toMatch(/secret-of-shop|db20:/);
      const counts = await client.pipeline([
        ["PUBSUB", "NUMSUB", secret],
        ["PUBSUB", "NUMPAT"],
        ["CLIENT", "GETREDIR"],
      ]);
      expect(counts).toEqual([[secret, 0], 0, -1]);
    }
  }
  const colleague = await cluster.redis(
    await cluster.createUser("colleague", ["writer shop"]),
    databases.shop,
  );
  expect(await colleague.call("PUBSUB", "NUMSUB", secret)).toEqual([secret, 2]);
  expect(`${await colleague.call("CLIENT", "LIST")}`.match(/ name=secret-of-shop /g)).toHaveLength(
    2,
  );
  expect(await root.call("PUBSUB", "NUMSUB", secret)).toEqual([secret, 4]);
  expect(
    await colleague.pipeline([
      ["GET", secret],
      ["EVALSHA", `${sha}`, 0],
      ["RPUSH", `${secret}-jobs`, 1],
    ]),
  ).toEqual([secret, 1, 1]);
  expect(await blocked).toEqual([`${secret}-jobs`, "1"]);
  expect(victims.map(({ isClosed }) => isClosed)).toEqual([false, false, false, false]);
  expect(await root.call("CONFIG", "GET", "slowlog-max-len")).toEqual(["slowlog-max-len", "4000"]);
});

describe("an invalidator", () => {
  const key = Buffer.from("k");
  const codec = { codec: textCodec };
  /** Each way to invalidate the item `k`, which has the tag `t`. Rejects if it is denied. */
  const ways: Record<string, (target: Target) => Promise<unknown>> = {
    key: ({ items }) => items.invalidateKeys(["k"]),
    "key list": ({ items }) => items.invalidateKeys(["absent", "k"]),
    "key over HTTP": ({ name }) => overHttp({ namespace: name, keys: [key] }),
    "key in the console": ({ name }) => inConsole("invalidate-key", name, key.toString("base64")),
    tag: ({ items }) => items.invalidateTags(["t"]),
    "soft tag": ({ items }) => items.invalidateTags(["t"], { soft: true }),
    "tag in two namespaces": ({ name }) =>
      overHttp({ namespace: "default", namespaces: [name], tags: ["t"] }),
    "tag in the console": ({ name }) => inConsole("invalidate-tag", name, "t"),
    "tag over Redis": ({ database }) => overRedis(database, "HOLDFAST.INVALIDATE", "TAG", "t"),
    all: ({ items }) => items.invalidateAll(),
    FLUSHDB: ({ database }) => overRedis(database, "FLUSHDB"),
  };
  type Target = { name: string; database: number; items: NamespaceClient<string> };

  async function post(path: string, body: unknown): Promise<void> {
    const origin = `https://${cluster.first.node.httpAddress}`;
    const headers = { "content-type": "application/json", origin };
    const response = await cluster.http(tokens.get("invalidator"), path, body, headers);
    const said = await text(response);
    if (response.statusCode !== 200) throw new Error(said);
  }
  function overHttp(request: object): Promise<void> {
    const { path, requestSerialize } = cacheServiceDefinition.invalidate;
    return post(path, requestSerialize(request as never));
  }
  function inConsole(kind: string, namespace: string, target: string): Promise<void> {
    return post("/console/action", { requestId: "0123456789abcdef", kind, namespace, target });
  }
  async function overRedis(database: number, ...command: string[]): Promise<void> {
    using client = await cluster.redis(tokens.get("invalidator"), database);
    const reply = await client.call(...command);
    if (reply !== "OK") throw new Error(`${reply}`);
  }
  function connectAs(token: string | undefined) {
    const { node, authority } = cluster.first;
    return connect({ endpoints: [node.address], tls: { ca: authority.ca }, token });
  }

  it.each([
    [30, "lru", undefined, /./],
    [31, "none", "1h", /^$/],
    [32, "volatile-lru", undefined, /^$/],
    [33, "volatile-lru", "1h", /^key/],
  ] as const)(
    "removes no unevictable item (%i: %s, TTL %s)",
    async (database, eviction, ttl, allowed) => {
      const name = `kind-${database}`;
      const config = { max_bytes: "16mb", redis_db: `${database}`, eviction };
      await cluster.admin.createNamespace(name, config);
      await cluster.untilApplied();
      await using client = await connectAs(tokens.get("invalidator"));
      const [owner, items] = [
        cluster.first.admin.namespace(name, codec),
        client.namespace(name, codec),
      ];
      for (const [way, invalidate] of Object.entries(ways)) {
        await owner.set("k", "v", { tags: ["t"], ttl });
        const outcome = await invalidate({ name, database, items }).then(() => "done", String);
        expect([way, outcome, await owner.get("k")]).toEqual(
          allowed.test(way)
            ? [way, "done", undefined]
            : [way, expect.stringContaining("needs the role writer"), "v"],
        );
      }
    },
  );

  it("is told of a namespace that denies a tag, after the others are invalidated", async () => {
    await cluster.admin.createNamespace("mixed-a", { max_bytes: "16mb", eviction: "none" });
    await cluster.admin.createNamespace("mixed-b", { max_bytes: "16mb" });
    const token = await cluster.createUser("mixed", ["invalidator mixed-*"]);
    const { node, authority, admin } = cluster.first;
    await using client = await connectAs(token);
    const url = `https://${node.httpAddress}`;
    const edge = connectFetch({ endpoints: [url], token, fetch: fetchTrusting(authority.ca) });
    const owners = ["mixed-a", "mixed-b"].map((name) => admin.namespace(name, codec));
    for (const one of [client, edge]) {
      for (const owner of owners) await owner.set("k", "v", { tags: ["t"] });
      await expect(one.invalidateTags(["t"])).rejects.toThrow(/mixed-a could remove unevictable/);
      expect(await Promise.all(owners.map((owner) => owner.get("k")))).toEqual(["v", undefined]);
    }
  });

  it("may invalidate under write-behind, but removes no row and no key of an import", async () => {
    await cluster.admin.createNamespace("rows", {
      max_bytes: "16mb",
      origin: "read_through",
      write_policy: "write_behind",
    });
    await cluster.admin.createNamespace("moving", { max_bytes: "16mb" });
    await cluster.admin.setNamespace("moving", { import: "following" });
    await cluster.untilApplied();
    await using client = await connectAs(tokens.get("invalidator"));
    const [rows, moving] = [client.namespace("rows"), client.namespace("moving")];
    await Promise.all([rows.invalidateKeys(["k"]), rows.invalidateTags(["t"])]);
    const denied = [
      () => rows.delete("k"),
      () => moving.invalidateKeys(["k"]),
      () => moving.invalidateAll(),
    ];
    for (const request of denied)
      await expect(request()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await cluster.admin.deleteNamespace("rows");
  });

  it("follows invalidations on the Redis port, but no messages", async () => {
    using listener = await cluster.redis(tokens.get("invalidator"));
    using tracker = await cluster.redis(tokens.get("invalidator"));
    const id = `${await listener.call("CLIENT", "ID")}`;
    const channel = "__redis__:invalidate";
    expect(await listener.call("SUBSCRIBE", channel, "news")).toMatch(/^-NOPERM/);
    expect(await listener.call("SUBSCRIBE", channel)).toEqual(["subscribe", channel, 1]);
    const options = ["REDIRECT", id, "BCAST", "PREFIX", "followed"];
    expect(await tracker.call("CLIENT", "TRACKING", "ON", ...options)).toBe("OK");
    await cluster.createUser("unrelated", []);
    await cluster.first.admin.namespace("default", codec).set("followed", "v");
    await eventually(() =>
      expect(listener.pushed).toContainEqual(["message", channel, ["followed"]]),
    );
  });
});

it("names the token of each connection on all nodes, without its secret", async () => {
  const token = await cluster.createUser("rotating", ["reader default"]);
  const id = tokenIdOf(token);
  using first = await cluster.redis(token);
  using _second = await cluster.redis(token, 0, "second");
  const lines = `${await first.call("CLIENT", "LIST")}`;
  expect(lines.split(` token=${id}`)).toHaveLength(3);
  const page = await text(await cluster.http(cluster.root, "/console/clients"));
  const used = { token: id, connections: 2 };
  expect(JSON.parse(page).clients).toContainEqual(expect.objectContaining(used));
  const { uses, silentNodes } = await cluster.admin.users.tokenUses();
  expect([uses.filter((one) => one.token === id), silentNodes]).toMatchObject([[used], []]);
  expect(lines + page + JSON.stringify(uses)).not.toContain(token.slice(-43));
});

it("lets users kill their own connections, and operators any connection", async () => {
  const [own, other] = [tokens.get("reader"), tokens.get("operator")];
  for (const token of [own, other]) {
    const [victim, killer] = [await cluster.redis(own), await cluster.redis(token)];
    const id = `${await victim.call("CLIENT", "ID")}`;
    expect(await killer.call("CLIENT", "KILL", "ID", id)).toBe(1);
    expect(await victim.call("PING")).toBe("-CLOSED");
  }
});

it("lets a writer choose keyspace events and confirm other settings, all or nothing", async () => {
  using writer = await cluster.redis(tokens.get("writer"));
  const events = ["notify-keyspace-events", "Ex"];
  expect(await writer.call("CONFIG", "SET", ...events, "hz", 20)).toMatch(/^-NOPERM/);
  expect(await writer.call("CONFIG", "GET", "notify-keyspace-events")).toContain("");
  expect(await writer.call("CONFIG", "SET", ...events, "appendonly", "no")).toBe("OK");
  expect(await writer.call("CONFIG", "GET", "notify-keyspace-events")).toContain("xE");
});

it("lets only a database's operator change its maxmemory-policy", async () => {
  const setting = "maxmemory-policy";
  using root = await cluster.redis(tokens.get("root"));
  const policyOf = async (database: number) => {
    await root.call("SELECT", database);
    return await root.call("CONFIG", "GET", setting);
  };
  const set = async (user: UserName, policy: string) => {
    using client = await cluster.redis(tokens.get(user));
    return await client.call("CONFIG", "SET", setting, policy);
  };
  for (const user of ["reader", "writer", "all-writer"] as const) {
    expect(await set(user, "volatile-lru"), user).toMatch(/^-NOPERM/);
  }
  expect(await set("writer", "ALLKEYS-LFU")).toBe("OK");
  using other = await cluster.redis(
    await cluster.createUser("two", ["operator default", "writer shop"]),
  );
  expect(await other.call("SELECT", databases.shop)).toBe("OK");
  expect(await other.call("CONFIG", "SET", setting, "volatile-lru")).toMatch(/^-NOPERM/);
  expect(await policyOf(0)).toEqual([setting, "allkeys-lfu"]);
  expect(await set("own-operator", "volatile-lru")).toBe("OK");
  expect(await policyOf(0)).toEqual([setting, "volatile-lru"]);
  expect(await policyOf(databases.shop)).toEqual([setting, "allkeys-lfu"]);
  expect(await set("operator", "allkeys-lfu")).toBe("OK");
});

it("checks all databases of a request before its first effect", async () => {
  const token = await cluster.createUser("two-roles", ["writer default", "reader shop"]);
  using client = await cluster.redis(token);
  const [remove, shop] = [
    ["DEL", "kept"],
    ["SELECT", databases.shop],
  ];
  await client.call("SET", "kept", 1);
  expect(await client.call("FLUSHALL")).toMatch(/^-NOPERM/);
  for (const rest of [[["FLUSHALL"]], [shop, remove], [["SELECT", databases.pay]]]) {
    expect(await client.transaction([remove, ...rest])).toMatch(/^-EXECABORT/);
  }
  for (const path of [`/db/${databases.pay}/flushdb`, `/db/${databases.shop}/flushdb`]) {
    expect(await text(await cluster.http(token, path))).toContain("NOPERM");
  }
  await client.pipeline([["MULTI"], remove, shop, ["GET", "kept"]]);
  await cluster.admin.users.ungrant("two-roles", [{ role: "reader", namespaces: "shop" }]);
  expect(await client.call("EXEC")).toMatch(/^-NOPERM/);
  expect(await client.call("GET", "kept")).toBe("1");
});

it.each(["proxy", "second"] as const)("gives a reader hits but no lease (%s)", async (port) => {
  const reader = await cluster.redis(tokens.get("reader"), 0, port);
  const writer = await cluster.redis(tokens.get("writer"));
  const load = ["HOLDFAST.LOAD", `leased-${port}`, "LEASE", 60_000] as const;
  expect(await reader.call(...load)).toEqual(["MISS", null, "0"]);
  const [, , token = ""] = (await writer.call(...load)) as string[];
  expect(await reader.call(...load)).toEqual(["MISS", null, "0"]);
  const fill = ["HOLDFAST.FILL", load[1], token, "VALUE", "v"];
  expect(await reader.call(...fill)).toMatch(/^-NOPERM/);
  expect(await writer.call(...fill)).toBe(1);
  expect(await reader.call(...load)).toEqual(["HIT", "v", null]);
});

it("shows a gRPC connection only to its user and operators, and counts keys for readers", async () => {
  const seen = async (token: string | undefined): Promise<boolean> => {
    using client = await cluster.redis(token);
    return / user=admin .* protocol=grpc/.test(`${await client.call("CLIENT", "LIST")}`);
  };
  await cluster.admin.status();
  expect(await seen(cluster.root)).toBe(true);
  expect(await seen(tokens.get("operator"))).toBe(true);
  expect(await seen(tokens.get("all-writer"))).toBe(false);
  using stranger = await cluster.redis(tokens.get("other-reader"), 0, "cluster");
  const [count] = await stranger.pipeline([["CLUSTER", "COUNTKEYSINSLOT", 1]]);
  expect(JSON.stringify(count)).toContain("NOPERM");
});
