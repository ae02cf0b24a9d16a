// The operations of Redis clients and of cachectl.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Random } from "../../src/base/random.js";
import { allItemCommands } from "../../src/redis/commands/item-commands.js";
import { cachectl } from "../cli/run-cachectl.js";
import { generators } from "../redis/differential/generators.js";
import { expand } from "../redis/differential/syntax.js";
import { placeholders } from "../redis/differential/values.js";
import { type Clients, loaded, type Operation, operations, wideOperations } from "./operation.js";

const keyNames = "key own string counter float hll hash set list zset lexset geo stream".split(" ");

/** Every data command, with seeded arguments from the differential test's grammar. */
const dataCommands = allItemCommands.flatMap(({ name, writes }, seed) => {
  const syntax = generators[name];
  if (syntax === undefined) return [];
  const random = new Random(seed);
  const args = expand(syntax, random, {
    ...placeholders(random, "string", Date.now()),
    ...Object.fromEntries(keyNames.map((one) => [one, () => "KEY"])),
    ...Object.fromEntries(["value", "text", "integer", "offset"].map((one) => [one, () => "3"])),
  });
  return operations(writes ? "change" : "read", { [`redis ${name}`]: redis(name, ...args) });
});

function redis(command: string, ...args: string[]): Operation["run"] {
  return (clients, key) =>
    clients.redis.call(command, ...args.map((arg) => (arg === "KEY" ? key : arg)));
}

async function loadAndFill({ redis }: Clients, key: string): Promise<void> {
  const [, , token] = (await redis.call("HOLDFAST.LOAD", key)) as (string | null)[];
  if (token) await redis.call("HOLDFAST.FILL", key, token, "VALUE", loaded);
}

const otherCommands = [
  ...operations("read", {
    "redis eval_ro": redis("EVAL_RO", "return redis.call('GET', KEYS[1])", "1", "KEY"),
    "redis holdfast.limit": redis("HOLDFAST.LIMIT", "KEY", "1", "60000"),
    "redis holdfast.load": redis("HOLDFAST.LOAD", "KEY", "LEASE", "1"),
    "redis holdfast.fill": loadAndFill,
  }),
  ...operations("invalidate", {
    "redis holdfast.invalidate": redis("HOLDFAST.INVALIDATE", "TAG", "KEY"),
  }),
  ...operations("change", {
    "redis set: plain": redis("SET", "KEY", "5"),
    "redis del: one key": redis("DEL", "KEY"),
    "redis eval": redis("EVAL", "return redis.call('DEL', KEYS[1])", "1", "KEY"),
    "redis exec": async (clients, key) => {
      const [[error] = []] = (await clients.redis.multi().set(key, "5").exec()) ?? [];
      if (error) throw error;
    },
  }),
  ...wideOperations("read", {
    "redis scan": redis("SCAN", "0"),
    "redis keys": redis("KEYS", "*"),
    "redis dbsize": redis("DBSIZE"),
    "redis randomkey": redis("RANDOMKEY"),
  }),
  ...wideOperations("invalidate", { "redis flushdb": redis("FLUSHDB") }),
];

/** Runs command lines in which KEY, NAME and FILE stand for a key, its namespace and a trace. */
function cli(...lines: string[]): Operation["run"] {
  return async ({ endpoint, namespace }, key) => {
    const folder = mkdtempSync(join(tmpdir(), "holdfast-data-safety-"));
    using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
    const files = { FILE: join(folder, "trace"), RDB: join(folder, "dump.rdb") };
    writeFileSync(files.FILE, `${key}\nother\n`);
    const values: Record<string, string> = { KEY: key, NAME: namespace, ...files };
    for (const line of lines) {
      const args = line.split(" ").map((arg) => values[arg] ?? arg);
      const { code, err } = await cachectl(["--endpoints", endpoint, ...args], { input: key });
      if (code !== 0) throw new Error(err);
    }
  };
}

const verbs = [
  ...operations("read", {
    "cachectl get": cli("-n NAME get KEY"),
    "cachectl ttl": cli("-n NAME ttl KEY"),
  }),
  ...operations("invalidate", {
    "cachectl invalidate": cli("-n NAME invalidate KEY"),
    "cachectl invalidate: list": cli("-n NAME invalidate --keys-from -"),
  }),
  ...operations("change", {
    "cachectl set": cli("-n NAME set KEY 5"),
    "cachectl delete": cli("-n NAME delete KEY"),
    "cachectl delete: list": cli("-n NAME delete --keys-from - --yes"),
  }),
  ...wideOperations("read", {
    "cachectl keys": cli("-n NAME keys"),
    "cachectl memory": cli("-n NAME memory"),
    "cachectl replay": cli("-n NAME replay FILE"),
    "cachectl bench": cli("-n NAME bench --seconds 0.1 --concurrency 1 --keys 5"),
    "cachectl export rdb": cli("-n NAME export rdb RDB"),
    "cachectl origin inspect": cli("origin inspect NAME --sample 2"),
    "cachectl origin retry": cli("origin retry NAME --all"),
    "cachectl origin drop": cli("origin drop NAME --all"),
  }),
  ...wideOperations("invalidate", {
    "cachectl namespace flush": cli("namespace flush NAME --yes"),
    "cachectl import from": cli(
      "-n NAME export rdb RDB",
      "namespace flush NAME --yes",
      "import RDB",
    ),
  }),
];

export const commandOperations: readonly Operation[] = [
  ...dataCommands,
  ...otherCommands,
  ...verbs,
];
