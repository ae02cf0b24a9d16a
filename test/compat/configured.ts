// Node configuration files with every field, and their parsed form.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseFlags } from "../../src/server/config/flags.js";
import { type NodeConfig, nodeFlags, readNodeConfig } from "../../src/server/config/node-config.js";

type JsonObject = Readonly<Record<string, unknown>>;

/** A file or a command line, and the configuration that results from it. */
export type ConfigSample = {
  readonly file?: JsonObject;
  readonly words?: readonly string[];
  readonly config: JsonObject;
};

const store = (digit: string): string => digit.repeat(32);

/** Sample files. The second matches what `npm start` writes. */
export const nodeFiles: readonly JsonObject[] = [
  { id: "n1", data: "/srv/n1" },
  {
    region: "local",
    zone: "n1",
    memory: "1gb",
    leaseMs: 1000,
    shards: 64,
    peers: {},
    id: "n1",
    data: "/srv/cluster/n1",
    listen: "127.0.0.1:7401",
    http: "127.0.0.1:7501",
    voters: [
      { id: "n1", storeId: store("1"), address: "127.0.0.1:7401" },
      { id: "n2", storeId: store("2"), address: "127.0.0.1:7402" },
    ],
    nodes: 2,
    log: "/srv/cluster/n1/node.log",
  },
  {
    id: "n4",
    data: "/srv/n4",
    listen: "0.0.0.0:8401",
    advertise: "cache-4.example:8401",
    http: "none",
    join: "cache-1.example:8401",
    peers: { n1: "10.0.0.1:8401" },
    memory: 1_073_741_824,
    region: "eu",
    zone: "a",
    splitAbove: 4,
    insecureListen: true,
  },
];

const voters = `n1=${store("1")}@127.0.0.1:7401,n2=${store("2")}@127.0.0.1:7402`;

/** Command lines of `holdfast` with the flags whose values have a special syntax. */
export const commandLines: readonly (readonly string[])[] = [
  ["--id", "n1", "--data", "/srv/n1", "--voters", voters, "--lease-ms", "800", "--nodes", "3"],
  ["--id", "n4", "--data", "/srv/n4", "--join", "127.0.0.1:7401", "--http", "none"],
  ["--id=n4", "--data=/srv/n4", "--peers=n1=10.0.0.1:8401", "--memory=2gb", "--split-above=3"],
];

/** A node's settings from a command line. */
export function configOfArgs(args: readonly string[]): JsonObject {
  return toJson(readNodeConfig(parseFlags(args, nodeFlags), "/"));
}

/** The configuration as plain JSON. */
function toJson(config: NodeConfig): JsonObject {
  return JSON.parse(JSON.stringify({ ...config, peers: Object.fromEntries(config.peers) }));
}

/** A node's settings from a file. */
export function configOf(file: JsonObject): JsonObject {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-config-"));
  try {
    const path = join(folder, "config.json");
    writeFileSync(path, JSON.stringify(file));
    return toJson(readNodeConfig(new Map([["config", path]]), folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
