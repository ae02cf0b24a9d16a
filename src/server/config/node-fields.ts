// Every setting of a node: its flag, its type in the JSON file, its default and its description.
// The build inlines the used parts of zod here, because loading all of it would slow every start.

import * as z from "zod/mini";
import { shardCountHelp } from "../../model/first-shards.js";
import { logLevels } from "../../platform/log-level.js";
import { voterText } from "./configured-voters.js";
import { type FlagSpec, UsageError } from "./flags.js";

/** A JSON type, and its conversion to the text that the flag would have. */
type FieldType = { readonly name: string; readonly schema: z.ZodMiniType<string> };

function fieldType<T>(
  name: string,
  schema: z.ZodMiniType<T>,
  text: (value: T) => string = String,
): FieldType {
  return { name, schema: z.pipe(schema, z.transform(text)) };
}

const string = fieldType("a string", z.string());
const boolean = fieldType("a boolean", z.boolean());
// Templates often leave quotes around a number.
const number = fieldType(
  "a number",
  z.union([z.number(), z.string().check(z.regex(/^\s*\d+\s*$/))]),
);
const numberOrString = fieldType("a number or a string", z.union([z.number(), z.string()]));
const voters = fieldType("a list of {id, address}", z.array(z.unknown()), (list) =>
  list.map(voterText).join(),
);
const peers = fieldType("an object of id: address", z.record(z.string(), z.unknown()), (byId) =>
  Object.entries(byId)
    .map(([id, address]) => `${id}=${String(address)}`)
    .join(),
);

export type NodeField = FlagSpec & {
  readonly type: FieldType;
  /** Whether an empty value is valid, and means none. */
  readonly mayBeEmpty?: boolean;
  /** Whether it is resolved against the directory where it was given. */
  readonly isPath?: boolean;
};

const name = { value: "NAME", type: string };
const count = { value: "N", type: number };
const file = { value: "FILE", type: string, isPath: true };
const hostPort = { value: "HOST:PORT", type: string };
const listener = { ...hostPort, mayBeEmpty: true, default: "none" };
const onOff = { value: "on|off", type: string };
const toggle = { type: boolean };

/** Keyed by the name in the file. The flag has the same name in kebab case. */
export const nodeFields: Readonly<Record<string, NodeField>> = {
  id: { ...name, help: "node ID, such as n1 (required)" },
  data: { ...file, value: "DIR", help: "data directory (required)" },
  listen: { ...hostPort, default: "127.0.0.1:7401", help: "listener for gRPC, the SDK and peers" },
  advertise: {
    ...hostPort,
    help: "address that clients and peers connect to (default: derived from --listen)",
  },
  http: {
    ...listener,
    default: "127.0.0.1:7501",
    help: "HTTP listener for reads and writes, the console, health checks and metrics, or none",
  },
  redis: { ...listener, help: "listener for Redis Cluster clients" },
  redisProxy: { ...listener, help: "listener for standalone Redis clients" },
  voters: {
    value: "ID@HOST:PORT,…",
    type: voters,
    mayBeEmpty: true,
    help: "initial Raft voters, the same on every node; bootstrap needs all (default: this node)",
  },
  join: { value: "HOST:PORT,…", type: string, help: "join the cluster of any of these nodes" },
  rejoin: {
    ...toggle,
    help: "if removed from the cluster, set the items in --data aside, and join as a new node",
  },
  peers: {
    value: "ID=HOST:PORT,…",
    type: peers,
    mayBeEmpty: true,
    help: "override the advertised addresses of other nodes",
  },
  memory: {
    value: "SIZE",
    type: numberOrString,
    help: "memory limit for items (default: 1gb, less on a small machine)",
  },
  processes: {
    value: "N|auto",
    type: numberOrString,
    default: "1",
    help: "run N nodes, or one per CPU core, in one zone; they split --memory",
  },
  leaseMs: { value: "MS", type: number, default: "1000", help: "lease duration of a new cluster" },
  witness: { ...toggle, help: "vote in Raft, but store no items" },
  region: { ...name, default: "local", help: "region of this node" },
  zone: { ...name, help: "failure domain within the region (default: the node ID)" },
  shards: { ...count, help: shardCountHelp },
  oneSlot: {
    ...toggle,
    help: "create a cluster whose Redis databases are single-slot, like a standalone Redis",
  },
  nodes: { ...count, help: "nodes that a new cluster waits for (default: the number of voters)" },
  splitAbove: {
    value: "TIMES",
    type: number,
    help: "in addition to auto_split, split shards above this multiple of the mean size or load",
  },
  autoUpgrade: {
    ...onOff,
    default: "on",
    help: "`off` pins the cluster version, so that a downgrade stays possible",
  },
  stopTimeout: {
    value: "DURATION",
    type: string,
    help: "time limit for graceful shutdown (default: 5s plus 20s per GiB of memory, at least 25s)",
  },
  clientRate: { ...count, help: "requests per second per client on this node (default: no limit)" },
  userRate: { ...count, help: "requests per second per user on this node (default: no limit)" },
  trustOutages: {
    ...onOff,
    default: "off",
    help: "`on` treats restored items as fresh after any downtime, overriding trusted_outage",
  },
  namespaceMetrics: {
    ...onOff,
    default: "on",
    help: "per-namespace series in /metrics; off exports only totals",
  },
  log: { ...file, help: "log file (default: standard output)" },
  logLevel: { value: "LEVEL", type: string, default: "info", help: logLevels.join(", ") },
  tlsCert: { ...file, help: "this node's certificate; see `holdfast cert --help`" },
  tlsKey: { ...file, help: "this node's private key" },
  tlsCa: { ...file, help: "certificate of the cluster's CA" },
  tlsOptional: {
    ...toggle,
    help: "also accept unauthenticated plaintext connections, while migrating to TLS",
  },
  insecure: {
    ...toggle,
    help: "run without TLS or authentication, even with users or remote clients",
  },
  insecureListen: { ...toggle, help: "alias of --insecure" },
};

export function flagNameOf(field: string): string {
  return field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

const fileSchema = z.strictObject(
  Object.fromEntries(
    Object.entries(nodeFields).map(([field, { type }]) => [field, z.exactOptional(type.schema)]),
  ),
);

/**
 * Converts the fields of a configuration file to the text of their flags.
 * @throws {UsageError} naming the file and the first field that is unknown or has the wrong type
 */
export function parseNodeFile(content: object, path: string): Readonly<Record<string, string>> {
  const result = fileSchema.safeParse(content, { jitless: true });
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  if (issue?.code === "unrecognized_keys") {
    const names = Object.keys(nodeFields).join(", ");
    throw new UsageError(`${path}: unknown field "${issue.keys[0]}"; valid fields are ${names}`);
  }
  const field = String(issue?.path[0]);
  throw new UsageError(`${path}: ${field} must be ${nodeFields[field]?.type.name}`);
}
