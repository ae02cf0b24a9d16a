// Runs the runbooks of a stretched cluster command by command on real nodes, while an application
// creates and deletes sessions. Each loses the home region, and lets it return.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { connect, text } from "../../src/sdk/index.js";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { codeBlocks, shellCommands } from "../docs/code-blocks.js";
import { eventually } from "../eventually.js";
import { untilHealthy } from "../support/cluster-health.js";
import { PortBlock } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

const page = readFileSync(join(repoRoot, "docs/operations/stretched-cluster.md"), "utf8");
const ids = ["eu1", "eu2", "us1", "ap1", "w1"];
const nodes = new Map<string, CapturedProcess>();
let folder = "";
let ports: PortBlock;

beforeEach(async () => {
  build();
  folder = mkdtempSync(join(tmpdir(), "holdfast-regions-"));
  ports = await PortBlock.reserve();
});
afterEach(async () => {
  await stop([...nodes.keys()]);
  await ports[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const addressOf = (id: string) => `127.0.0.1:${ports.base + ids.indexOf(id)}`;

/** Adds the node's usual flags to the given ones. */
function start(id: string, given: readonly string[] = []): void {
  const usual = {
    ...{ id, data: id, region: id.slice(0, 2), listen: addressOf(id), http: "none" },
    ...{ shards: "2", memory: "64mb", ...(id !== "eu1" && { join: addressOf("eu1") }) },
  };
  const flags = Object.entries(usual).filter(([name]) => !given.includes(`--${name}`));
  const args = [...given, ...flags.map(([name, value]) => `--${name}=${value}`)];
  nodes.set(id, launch(programs.node, args, folder));
}

async function stop(names: readonly string[], signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
  const running = names.flatMap((id) => nodes.get(id) ?? []);
  for (const id of names) nodes.delete(id);
  for (const { child } of running) child.kill(signal);
  await Promise.all(running.map(exitStatusOf));
}

/** Repeats a command until it succeeds, as an operator would while the cluster settles. */
function run(line: string, output = /(?:)/, at = "us1"): Promise<void> {
  const args = line.split(" ").map((word, index, words) => {
    const isPath = /^--(?:from-.*|data)$/.test(words[index - 1] ?? "") || word.endsWith(".rdb");
    return isPath ? join(folder, word) : word;
  });
  return eventually(async () => {
    const { code, out, err } = await cachectl([...args, "--endpoints", addressOf(at)]);
    expect(code, `${line}: ${out}${err}`).toBe(0);
    expect(out + err).toMatch(output);
  }, 250);
}

/** Runs a code block of a section. */
async function follow(heading: string, block: number): Promise<void> {
  const [section = ""] = (page.split(`## ${heading}\n`)[1] ?? "").split("\n#");
  const commands = shellCommands(codeBlocks(section)[block]?.code ?? "");
  expect(commands).not.toEqual([]);
  for (const { line } of commands) {
    const local = line.replace(" …", "").replace(/(\w+)\.example:7401/, (_, id) => addressOf(id));
    const [program, ...args] = local.split(" ");
    if (program === "holdfast") start(args[args.indexOf("--id") + 1] ?? "", args);
    else await run(args.join(" "), args[0] === "import" ? /deleted since/ : undefined);
  }
}

/** Waits until the cluster is stable, with all primaries in `eu`. */
async function atHome(): Promise<void> {
  await using client = await eventually(() => connect({ endpoints: [addressOf("us1")] }));
  await eventually(async () => {
    for (const { record } of await client.admin.shards())
      expect(record.primary?.node).toMatch(/^eu/);
  }, 250);
  await untilHealthy(client, nodes.size);
  await run("health", /^(?!.*copying)/s);
}

async function setUp(others: readonly string[]): Promise<void> {
  start("eu1");
  await run("namespace create pages max_bytes=4mb", undefined, "eu1");
  for (const id of others) start(id);
  await run("namespace create carts max_bytes=4mb eviction=none");
  await follow("Local reads", 0);
}

/** The sessions whose login, or logout, was acknowledged. */
type Sessions = { next: number; readonly open: string[]; readonly closed: string[] };

/** An application in `us`. It logs out of every second session. */
async function application(sessions: Sessions) {
  const client = await connect({ endpoints: [addressOf("us1")], shared: false });
  const items = client.namespace("carts", { codec: text });
  const visit = async (number: number) => {
    await items.set(`s${number}`, "user");
    if (number % 2 === 0) await items.delete(`s${number}`);
    (number % 2 === 0 ? sessions.closed : sessions.open).push(`s${number}`);
  };
  let isRunning = true;
  const traffic = (async () => {
    for (; isRunning; await delay(50)) await visit(sessions.next++).catch(() => undefined);
  })();
  const found = async (keys: readonly string[]) =>
    (await Promise.all(keys.map((key) => items.get(key)))).filter(Boolean).length;
  return {
    /** Expects progress, that these sessions are open, and that no logout was undone. */
    async works(open = [...sessions.open]) {
      const goal = sessions.closed.length + 5;
      await eventually(() => expect(sessions.closed.length).toBeGreaterThan(goal));
      const counts = await eventually(() => Promise.all([found(open), found(sessions.closed)]));
      expect(counts).toEqual([open.length, 0]);
    },
    async [Symbol.asyncDispose]() {
      isRunning = false;
      await traffic;
      await client.close();
    },
  };
}

const home = ["eu1", "eu2"];
const noSessions = (): Sessions => ({ next: 0, open: [], closed: [] });

it("with a witness, failing over and back loses no session", async () => {
  await setUp(["eu2", "us1"]);
  await follow("Surviving the loss of a region", 1);
  await follow("Surviving the loss of a region", 0);
  await run("cluster set region_patience=1h");
  await atHome();
  await using app = await application(noSessions());
  await app.works();
  await stop(home);
  await run("status", /in-sync writes wait .*`cachectl region home us --lost`/);
  await follow("Failing over", 0);
  await app.works();
  for (const id of home) start(id);
  await follow("Failing over", 1);
  await atHome();
  await app.works();
});

it("promoting read replicas drops the sessions that are not durable, and says so", async () => {
  await setUp(["eu2", "us1", "ap1"]);
  await run(
    "namespace create kept max_bytes=4mb eviction=none durable=true on_loss=restore --wait",
  );
  await run("set -n kept ada user");
  await atHome();
  await run("raft status", /^ap1 +follower.*^us1 +follower/ms);
  await using app = await application(noSessions());
  await app.works();
  await follow("Invalidation", 0);
  await stop(home);
  await run("status", /^(?!.*(node remove|region_patience)).*<ap\|us> --lost` can lose/s);
  await follow("Failing over", 0);
  await run("losses", /\d+ items of carts dropped/);
  await run("get -n kept ada", /user/);
  await app.works([]);
  for (const id of home) start(id);
  await follow("Failing over", 1);
  await atHome();
  await app.works([]);
});

it("two regions recover from the survivor, and the old home rejoins", async () => {
  await setUp(["eu2", "us1"]);
  await atHome();
  const sessions = noSessions();
  {
    await using app = await application(sessions);
    await app.works();
  }
  // The runbook promises only what has reached the read replicas.
  await follow("Invalidation", 0);
  await stop(home);
  await run("status", /^(?!.*--lost).*without a Raft quorum/s);
  await stop(["us1"], "SIGTERM");
  await follow("Two regions without a witness", 0);
  await using app = await application(sessions);
  await app.works();
  for (const id of home) start(id);
  for (const id of home)
    await eventually(() => expect(nodes.get(id)?.output()).toMatch("was replaced"));
  await stop(home);
  await follow("Two regions without a witness", 1);
  await atHome();
  await app.works();
});
