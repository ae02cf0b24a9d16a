// Runs the code blocks of the README, the tutorial and every guide against a three-node cluster:
// SQL, shell commands with the output that the page shows, and snippets with their `// =>` results.
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { slotOfText } from "../../src/model/slot.js";
import { programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually, until } from "../eventually.js";
import { sharedCluster } from "../support/real-cluster.js";
import { hasRedis7, RedisProcess } from "../support/redis-server.js";
import { repoRoot } from "../tooling/scratch.js";
import { postgresBinDir, TestPostgres } from "../workers/origin/own-postgres.js";
import {
  buildProgram,
  codeBlocks,
  type ShellCommand,
  scriptsOf,
  shellCommands,
} from "./code-blocks.js";

const database = `const db = {
  user: async () => ({ name: "Ada", org: 7 }),
  users: async (ids) => ids.map(() => ({ name: "Grace", org: 7 })),
};`;
const pool = `import pg from "pg";
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });`;

/** What each page assumes that the reader's application already has. */
const preambles: Readonly<Record<string, string>> = {
  "stampede-protection": database,
  "cdn-purge": `import { ServerResponse } from "node:http";
    const response = new ServerResponse({ method: "GET" });`,
  locks: `${pool} async function pay() {} async function runJobs() {}`,
  "rate-limiting": `import express from "express";
    import Fastify from "fastify";
    const [app, fastify] = [express(), Fastify()];`,
  "query-caching": `${pool}
    import { integer, pgTable, text } from "drizzle-orm/pg-core";
    import { tsImport } from "tsx/esm/api";
    const users = pgTable("users", { id: integer().primaryKey(), name: text() });
    const { newPrisma } = await tsImport("./test/adapters/prisma-client.ts", import.meta.url);
    const adapter = process.env.DATABASE_URL;
    function PrismaClient({ adapter }) { return newPrisma(adapter); }`,
};

/** These pages have fragments of long-running servers. The others must exit by themselves. */
const longRunning = new Set(["client", "frameworks", "query-caching"]);

/** The migration comes first, because it needs an empty default namespace. */
const guides = new Set(["migrate-from-redis.md", ...readdirSync(join(repoRoot, "docs/guides"))]);
/** The tutorial comes last, because it kills a node. */
const pages = [
  ...[...guides].map((name) => `docs/guides/${name}`),
  "README.md",
  "docs/tutorial.md",
];

const lacksServers = postgresBinDir() === undefined || !hasRedis7();
if (lacksServers)
  process.stderr.write("skipped: the guides' examples need PostgreSQL and Redis 7\n");

describe.skipIf(lacksServers)("the examples", () => {
  const cluster = sharedCluster({ flags: ["--lease-ms", "5000"] });
  const run = promisify(execFile);
  const children: ChildProcess[] = [];
  let postgres: TestPostgres;
  let redis: RedisProcess;
  let purges = "";
  // Stands in for Varnish. The server of node:http would reject the method BAN.
  const proxy = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.once("data", (request) => {
      purges += request;
      socket.end("HTTP/1.1 200 OK\r\nconnection: close\r\nholdfast-purged: 1\r\n\r\n");
    });
  });

  /** Effects that a page describes in prose. */
  const effects: Readonly<Record<string, () => unknown>> = {
    "cdn-purge": () => expect(purges).toMatch(/^(BAN|PURGE) /),
    "migrate-from-redis": async () =>
      expect(await cluster().client.namespace("default").get("a")).toBeDefined(),
    "postgres-cdc": async () =>
      expect(await cluster().client.namespace("accounts").get("42")).toBeUndefined(),
    tutorial: async () => {
      const [first] = await cluster().client.admin.shards();
      expect(slotOfText("order:40")).toBeLessThanOrEqual(first?.record.slots.hi ?? -1);
      expect((await cachectl([...cluster().ctl, "health"])).code).toBe(0);
    },
  };

  beforeAll(async () => {
    postgres = await TestPostgres.start();
    // The guide needs no further step for a source that is a pure cache.
    redis = await RedisProcess.start({ flags: ["--maxmemory-policy", "allkeys-lru"] });
    await redis.client().pipeline().mset("a", "1", "b", "2").save().exec();
    await once(proxy.listen(0, "127.0.0.1"), "listening");
  });
  afterEach(() => {
    for (const child of children.splice(0)) child.kill("SIGKILL");
  });
  afterAll(async () => {
    proxy.close();
    await redis?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  function withTestPorts(markdown: string): string {
    return markdown
      .replace(/127\.0\.0\.1:740(\d)\b/g, (_, node) => cluster().addressOf(`n${node}`))
      .replace(/\b745(\d)\b/g, (_, node) => `${cluster().redisPort(`n${node}`, "proxy")}`)
      .replace(/\b6379\b/g, `${redis.port}`)
      .replace(/\b6081\b/g, `${(proxy.address() as AddressInfo).port}`);
  }

  async function runCommand({ line, output }: ShellCommand, env: NodeJS.ProcessEnv): Promise<void> {
    if (line === "npm start") {
      const { err } = await cachectl([...cluster().ctl, "node", "drain", "n3"]);
      expect(err).toMatch(/n3 is FENCED; .*`cachectl node remove n3`/);
      const { stdout } = await run(process.execPath, [programs.starter, "--data", cluster().data]);
      return expect(stdout).toMatch(output);
    }
    // Installing, starting and the fault suite have their own tests.
    if (/\b(npm|docker) /.test(line)) return;
    expect(line).toMatch(
      /^(grpcurl|kill -9|npx cachectl|npx holdfast|redis-cli -p|psql \$DATABASE_URL) /,
    );
    const command = line
      .replaceAll("npx cachectl", `"${process.execPath}" "${programs.cachectl}" --timeout 60s`)
      .replace("npx holdfast", `"${process.execPath}" "${programs.node}"`)
      .replace(/^redis-cli/, "redis-cli --no-raw")
      .replace(/^psql/, `"${postgresBinDir()}/psql"`);
    const args = ["-c", `${command.replace(/^(.*)&$/, "exec $1")} 2>&1`];
    const options = { env, cwd: redis.folder };
    if (!line.endsWith("&")) {
      // A reader types slowly enough for background workers to catch up; this retries instead.
      return eventually(async () => {
        const { stdout } = await run("sh", args, options).catch((error: { stdout: string }) =>
          // An earlier attempt that reported a failure may still have created the namespace.
          error.stdout.includes("exists already") ? error : expect.fail(`${line}\n${error.stdout}`),
        );
        expect(stdout, line).toMatch(output);
      }, 200);
    }
    const worker = spawn("sh", args, options);
    children.push(worker);
    let log = "";
    worker.stdout.on("data", (data: Buffer) => {
      log += data;
    });
    const ready = line.includes("holdfast origin") ? "is following" : "\n";
    await until(`${line} is ready`, () => log.includes(ready) || worker.exitCode !== null);
    expect(worker.exitCode, log).toBeNull();
  }

  async function runProgram(program: string, env: NodeJS.ProcessEnv): Promise<string> {
    const args = ["--input-type=module", "-e", program];
    const result = run(process.execPath, args, { env, cwd: repoRoot });
    children.push(result.child);
    return (await result).stdout.trim();
  }

  it.for(pages)("of %s work", async (page, { skip }) => {
    const name = basename(page, ".md");
    const blocks = codeBlocks(withTestPorts(readFileSync(join(repoRoot, page), "utf8")));
    const scripts = scriptsOf(blocks);
    const snippets = blocks
      .filter(({ language }) => language === "ts" || language === "js")
      .filter(({ code }) => ![...scripts.values()].includes(code));
    expect(blocks).not.toEqual([]);
    if (blocks.some(({ code }) => code.includes("$ grpcurl "))) {
      skip(spawnSync("grpcurl", ["-version"]).error !== undefined, "grpcurl is not installed");
    }
    if (blocks.some(({ language }) => language === "sql")) {
      await postgres.sql(`CREATE DATABASE "${name}"`);
    }
    const env = {
      PATH: process.env["PATH"],
      NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
      HOME: redis.folder,
      HOLDFAST_ENDPOINTS: cluster().endpoints.join(),
      DATABASE_URL: postgres.url.replace(/postgres$/, name),
      SECRET: "secret",
    };
    for (const block of blocks) {
      const { language, code } = block;
      const file = /^# (\w+\.yaml)\n/.exec(code)?.[1];
      if (file !== undefined) writeFileSync(join(redis.folder, file), code);
      else if (language === "sql") {
        const client = await postgres.connect(name);
        await client.query(code).finally(() => client.end());
      } else if (language === "console") {
        for (const command of shellCommands(code)) {
          const script = scripts.get(command.line);
          if (script === undefined) await runCommand(command, env);
          else expect(await runProgram(buildProgram([script], "js"), env)).toBe(command.shown);
        }
      } else if (block === snippets.at(-1)) {
        const program = buildProgram([preambles[name] ?? "", ...snippets.map((one) => one.code)]);
        const exit = longRunning.has(name) ? "process.exit(0);" : "";
        await runProgram(program + exit, env);
      }
    }
    await eventually(() => effects[name]?.());
  });
});
