// The examples of docs/examples, run as a reader runs them: in separate processes, against a real
// node and a real PostgreSQL.
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { slotOfText } from "../../src/model/slot.js";
import { connect } from "../../src/sdk/index.js";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { eventually, until } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { repoRoot } from "../tooling/scratch.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "../workers/origin/own-postgres.js";

const example = (path: string): string => join(repoRoot, "docs/examples", path);

let node: OneNode;
let folder: string;
const running: CapturedProcess[] = [];

/** Runs an example, and stops it when the test ends, whatever the outcome. */
function start(path: string): CapturedProcess {
  const output = launch(example(path), []);
  running.push(output);
  return output;
}

afterEach(() => {
  for (const { child } of running.splice(0)) child.kill("SIGKILL");
});
beforeAll(async () => {
  build();
  folder = mkdtempSync(join(tmpdir(), "holdfast-examples-"));
  node = await startOneNode();
  vi.stubEnv("HOLDFAST_ENDPOINTS", node.address);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await node?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: examples with a database; ${noPostgresMessage}\n`);

describe.skipIf(isPostgresMissing)("Fastify in front of PostgreSQL", () => {
  it("reflects external database writes through the origin worker", async () => {
    await using postgres = await TestPostgres.start();
    await postgres.sql(readFileSync(example("fastify/schema.sql"), "utf8"));
    vi.stubEnv("DATABASE_URL", postgres.url);
    vi.stubEnv("PORT", "0");
    const server = start("fastify/server.mjs");
    const worker = start("worker/invalidate.mjs");
    const hasStarted = (one: CapturedProcess): boolean =>
      one.hasExited() || `${one.output()}${one.errors()}` !== "";
    await until("both have started", () => hasStarted(server) && hasStarted(worker));
    expect([server.errors(), worker.errors()]).toEqual(["", ""]);
    expect(worker.output()).toBe("following the database\n");
    const address = new URL(server.output().trim());
    const user = new URL("/users/1", address);
    const read = async () => (await fetch(user)).json();
    expect(await read()).toEqual({ id: 1, name: "Ada", team: "compilers" });
    const headers = { "content-type": "application/json" };
    await fetch(user, { method: "PUT", headers, body: JSON.stringify({ name: "Grace" }) });
    expect(await read()).toMatchObject({ name: "Grace" });
    await postgres.sql("UPDATE users SET name = 'Barbara' WHERE id = 1");
    await eventually(async () => expect(await read()).toMatchObject({ name: "Barbara" }));
    expect((await fetch(new URL("/users/7", address))).status).toBe(404);
    for (const { child } of [server, worker]) child.kill("SIGTERM");
    expect(await Promise.all([exitStatusOf(server), exitStatusOf(worker)])).toEqual([0, 0]);
  });
});

describe.skipIf(isPostgresMissing)("Drizzle queries", () => {
  it("are cached and reflect external database writes", async () => {
    await using postgres = await TestPostgres.start();
    await postgres.sql(readFileSync(example("queries/schema.sql"), "utf8"));
    vi.stubEnv("DATABASE_URL", postgres.url);
    vi.stubEnv("PORT", "0");
    vi.stubEnv("EXPLAIN", "1");
    const worker = launch(programs.node, ["origin", "--config", example("queries/origin.yaml")]);
    const server = start("queries/server.mjs");
    running.push(worker);
    await until("the server listens", () => server.hasExited() || server.output() !== "");
    const read = async (path: string) => {
      return (await fetch(new URL(path, server.output().trim()))).json();
    };
    const team = { id: 1, name: "compilers" };
    await eventually(async () => {
      expect(await read("/users/1")).toEqual({ id: 1, name: "Ada", teamId: 1, team });
      expect(server.errors()).toContain("hit ");
    });
    await postgres.sql("UPDATE teams SET name = 'languages' WHERE id = 1");
    await eventually(async () => {
      expect(await read("/users/1")).toMatchObject({ team: { name: "languages" } });
    });
    expect(await read("/teams")).toMatchObject([{ users: [{ id: 1 }, { id: 3 }] }, { id: 2 }]);
    expect(await read("/users/7")).toEqual({ error: "there is no user 7" });
    for (const { child } of [server, worker]) child.kill("SIGTERM");
    expect(await Promise.all([exitStatusOf(server), exitStatusOf(worker)])).toEqual([0, 0]);
  });
});

describe("Next.js", () => {
  type Handler = new (
    context: object,
  ) => {
    get(key: string, context: object): Promise<object | null>;
    set(key: string, value: object, context: object): Promise<void>;
    revalidateTag(tag: string): Promise<void>;
  };

  it("shares and invalidates data across instances", async () => {
    const serverDistDir = join(folder, "server");
    mkdirSync(serverDistDir);
    writeFileSync(join(folder, "BUILD_ID"), "1");
    const { default: config } = await import(example("next/next.config.mjs"));
    // Each distinct import specifier loads a separate module instance, as in another process.
    const instances = ["one", "two"].map(async (name) => {
      const { default: Handler } = (await import(`${config.cacheHandler}?${name}`)) as {
        default: Handler;
      };
      return new Handler({ serverDistDir });
    });
    const [one, two] = await Promise.all(instances);
    const value = { kind: "FETCH", data: { body: "1", headers: {}, url: "" }, revalidate: 60 };
    await one?.set("posts", value, { fetchCache: true, tags: ["posts"] });
    const context = { kind: "FETCH", tags: ["posts"], softTags: [], revalidate: 60 };
    expect(await two?.get("posts", context)).toMatchObject({ value });
    await two?.revalidateTag("posts");
    expect(await one?.get("posts", context)).toBeNull();
  });
});

/** Debian's packages are for its own Python, which need not be the first on the path. */
const python = ["python3", "/usr/bin/python3"].find((program) => {
  return spawnSync(program, ["-c", "import grpc, google.protobuf"]).status === 0;
});
const hasPython = python !== undefined && spawnSync("protoc", ["--version"]).status === 0;
if (!hasPython) {
  const packages = "python3-grpcio python3-protobuf protobuf-compiler";
  process.stderr.write(`skipped: the example in Python needs apt-get install ${packages}\n`);
}

async function runPython(path: string, ...values: string[]): Promise<string> {
  const flags = ["-I", join(repoRoot, "proto"), `--python_out=${folder}`];
  execFileSync("protoc", [...flags, "cache/v1/cache.proto"]);
  const env = { ...process.env, PYTHONPATH: folder, PYTHONDONTWRITEBYTECODE: "1" };
  const args = [example(path), ...values];
  // The node runs in this process, so the call must not block.
  const { stdout, stderr } = await promisify(execFile)(python ?? "", args, { env });
  expect(stderr).toBe("");
  return stdout;
}

it.skipIf(!hasPython)("Python computes slots and reads on a Session stream", async () => {
  await using client = await connect({ endpoints: [node.address] });
  const keys = ["123456789", "user:{123456789}:name", "{}{a}", "{{a}}", "}{a", "é"];
  for (const key of keys) await client.namespace("default").set(key, "v");
  const lines = keys.map((key) => `${key} in slot ${slotOfText(key)}: HIT\n`);
  expect(await runPython("python/routing.py", ...keys)).toBe(lines.join(""));
});
