// The terminal output of `holdfast dev`.

import { join, relative } from "node:path";
import pc from "picocolors";
import type { PlannedNode } from "./cluster-plan.js";
import { credentialsFolder } from "./credential-paths.js";

/** The default first port, also the default of cachectl. */
export const defaultBasePort = 7401;

export type BannerInfo = {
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
export function banner(info: BannerInfo): string {
  const { nodes, started, shards, seconds } = info;
  const count = nodes.length === started ? `${started}` : `${nodes.length} of ${started}`;
  const nodeCount = started === 1 ? "1 node" : `${count} nodes`;
  const endpoints = nodes.map((node) => node.address).join(",");
  const ctl =
    info.basePort === defaultBasePort ? "npx cachectl" : `npx cachectl --endpoints ${endpoints}`;
  const scheme = info.secure ? "https" : "http";
  const rows = nodes.map(
    (node) => `  ${pc.bold(node.id)}  ${node.address}  ${scheme}://${node.httpAddress}/`,
  );
  const [redisPort] = nodes.flatMap(
    ({ redisAddresses }) => /:(\d+)$/.exec(redisAddresses?.redisProxy ?? "")?.[1] ?? [],
  );
  const redisCli = info.secure
    ? 'REDISCLI_AUTH="$HOLDFAST_TOKEN" redis-cli --tls --cacert "$HOLDFAST_CA"'
    : "redis-cli";
  return [
    `${pc.green("Holdfast is up:")} ${nodeCount}, ${shards} shards, in ${seconds.toFixed(1)} s`,
    ...rows,
    "",
    ...(info.secure ? environmentHelp(info.data) : []),
    "Try",
    `  ${ctl} set greeting hello`,
    `  ${ctl} get greeting`,
    `  ${ctl} status`,
    ...(redisPort === undefined ? [] : [`  ${redisCli} -p ${redisPort} get greeting`]),
    "",
    pc.dim(
      `Data in ${displayPath(info.data)}. Ctrl-C stops everything; starting again keeps the data.`,
    ),
    "",
  ].join("\n");
}

/**
 * The environment variables that `cachectl` and applications need. The token stays out of the
 * terminal's history.
 */
function environmentHelp(data: string): string[] {
  const [ca, token] = ["ca.pem", "admin.token"].map((file) => {
    return shellQuote(join(credentialsFolder(data), file));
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
  const headline = `${pc.yellow(`${node.id} has ended`)} (${reason}).`;
  if (!storeIsLost) return `${headline} Start it again with\n  ${restartCommand(node)}\n`;
  const directory = shellQuote(displayPath(node.directory));
  const moveAside = `old=${directory}.$(date +%s) && mv ${directory} "$old" && mkdir ${directory}`;
  return (
    `${headline} Its data directory is unusable. To rejoin with an empty one as a learner:\n  ` +
    `${moveAside} && cp "$old"/config.json ${directory}/ && ${restartCommand(node)}\n`
  );
}

function restartCommand(node: PlannedNode): string {
  return `npx holdfast --config ${shellQuote(displayPath(node.config))}`;
}

/** Quotes a path for a shell if necessary. */
function shellQuote(path: string): string {
  return /[^\w@%+=:,./-]/.test(path) ? `'${path}'` : path;
}

/** The path relative to the working directory if it lies inside it, otherwise unchanged. */
function displayPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith("..") || short === "" ? path : short;
}
