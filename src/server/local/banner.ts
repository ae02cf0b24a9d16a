// The terminal output of `holdfast dev`.

import { join, relative } from "node:path";
import pc from "picocolors";
import type { PlannedNode } from "./cluster-plan.js";
import { credentialsFolder } from "./credential-paths.js";

/** The default first port, also the default of cachectl. */
export const defaultBasePort = 7401;

export type BannerFacts = {
  /** The live nodes. */
  readonly nodes: readonly PlannedNode[];
  readonly started: number;
  readonly shards: number;
  readonly seconds: number;
  readonly data: string;
  readonly basePort: number;
  /** Whether the cluster requires credentials. Default: false. */
  readonly secure?: boolean;
};

/** Printed once every shard serves. */
export function banner(facts: BannerFacts): string {
  const { nodes, started, shards, seconds } = facts;
  const count = nodes.length === started ? `${started}` : `${nodes.length} of ${started}`;
  const many = started === 1 ? "1 node" : `${count} nodes`;
  const endpoints = nodes.map((node) => node.address).join(",");
  const ctl =
    facts.basePort === defaultBasePort ? "npx cachectl" : `npx cachectl --endpoints ${endpoints}`;
  const scheme = facts.secure ? "https" : "http";
  const rows = nodes.map(
    (node) => `  ${pc.bold(node.id)}  ${node.address}  ${scheme}://${node.httpAddress}/`,
  );
  const [listener] = nodes.flatMap(
    ({ redisAddresses }) => /:(\d+)$/.exec(redisAddresses?.redisProxy ?? "")?.[1] ?? [],
  );
  const redisCli = facts.secure
    ? 'REDISCLI_AUTH="$HOLDFAST_TOKEN" redis-cli --tls --cacert "$HOLDFAST_CA"'
    : "redis-cli";
  return [
    `${pc.green("Holdfast is up:")} ${many}, ${shards} shards, in ${seconds.toFixed(1)} s`,
    ...rows,
    "",
    ...(facts.secure ? environment(facts.data) : []),
    "Try",
    `  ${ctl} set greeting hello`,
    `  ${ctl} get greeting`,
    `  ${ctl} status`,
    ...(listener === undefined ? [] : [`  ${redisCli} -p ${listener} get greeting`]),
    "",
    pc.dim(
      `Data in ${shownPath(facts.data)}. Ctrl-C stops everything; starting again keeps the data.`,
    ),
    "",
  ].join("\n");
}

/**
 * The environment variables that `cachectl` and applications need. The token stays out of the
 * terminal's history.
 */
function environment(data: string): string[] {
  const [ca, token] = ["ca.pem", "admin.token"].map((file) => {
    return quoted(join(credentialsFolder(data), file));
  });
  return [
    "TLS and authentication are required. In each shell, run",
    `  export HOLDFAST_CA=${ca}`,
    `  export HOLDFAST_TOKEN="$(cat ${token})"`,
    `The web console asks for the same token. Browsers show a warning until you import ${ca}`,
    "as a trusted CA.",
    "",
  ];
}

/** Reports that a node has ended, why, and how to restart it. */
export function exitNotice(node: PlannedNode, reason: string, storeIsLost: boolean): string {
  const ended = `${pc.yellow(`${node.id} has ended`)} (${reason}).`;
  if (!storeIsLost) return `${ended} Start it again with\n  ${restartCommand(node)}\n`;
  const directory = quoted(shownPath(node.directory));
  const aside = `old=${directory}.$(date +%s) && mv ${directory} "$old" && mkdir ${directory}`;
  return (
    `${ended} Its data directory is unusable. To rejoin with an empty one as a learner:\n  ` +
    `${aside} && cp "$old"/config.json ${directory}/ && ${restartCommand(node)}\n`
  );
}

function restartCommand(node: PlannedNode): string {
  return `npx holdfast --config ${quoted(shownPath(node.config))}`;
}

/** Quotes a path for a shell if necessary. */
function quoted(path: string): string {
  return /[^\w@%+=:,./-]/.test(path) ? `'${path}'` : path;
}

/** The path relative to the working directory if it lies inside it, otherwise unchanged. */
function shownPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith("..") || short === "" ? path : short;
}
