// The terminal output of `holdfast dev`.

import { join } from "node:path";
import pc from "picocolors";
import type { PlannedNode } from "./cluster-plan.js";
import { credentialsFolder } from "./credential-paths.js";
import {
  cachectlCommand,
  displayPath,
  exportCredentials,
  secureRedisCli,
  shellName,
  shellQuote,
  withEmptyDirectory,
} from "./shell-commands.js";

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
  const target = info.basePort === defaultBasePort ? "" : ` --endpoints ${endpoints}`;
  const ctl = cachectlCommand() + target;
  const scheme = info.secure ? "https" : "http";
  const rows = nodes.map(
    (node) => `  ${pc.bold(node.id)}  ${node.address}  ${scheme}://${node.httpAddress}/`,
  );
  const [redisPort] = nodes.flatMap(
    ({ redisAddresses }) => /:(\d+)$/.exec(redisAddresses?.redisProxy ?? "")?.[1] ?? [],
  );
  const redisCli = info.secure ? secureRedisCli : "redis-cli";
  return [
    `${pc.green("Holdfast is up:")} ${nodeCount}, ${shards} shards, in ${seconds.toFixed(1)} s`,
    ...rows,
    "",
    ...(info.secure ? environmentHelp(info.data) : []),
    "Try these commands (npx cachectl also works, but starts more slowly):",
    `  ${ctl} set greeting hello`,
    `  ${ctl} get greeting`,
    `  ${ctl} status`,
    ...(redisPort === undefined ? [] : [`  ${redisCli} -p ${redisPort} get greeting`]),
    "",
    "",
  ].join("\n");
}

export function foregroundHint(data: string): string {
  const hint = "Ctrl-C stops everything; starting again keeps the data.";
  return `${pc.dim(`Data in ${displayPath(data)}. ${hint}`)}\n`;
}

export function backgroundHint(data: string): string {
  const command = `npx holdfast dev --stop --data ${shellQuote(displayPath(data))}`;
  return `Running in the background. To stop everything and keep the data, run\n  ${command}\n`;
}

/** The environment variables that `cachectl` and applications need. */
function environmentHelp(data: string): string[] {
  const ca = shellQuote(join(credentialsFolder(data), "ca.pem"));
  return [
    `TLS and authentication are required. In each ${shellName}, run`,
    ...exportCredentials(data).map((line) => `  ${line}`),
    `The web console asks for the same token. Browsers show a warning until you import ${ca}`,
    "as a trusted CA.",
    "",
  ];
}

/** Reports that a node has ended, why, and how to restart it. */
export function exitNotice(node: PlannedNode, reason: string, storeIsLost: boolean): string {
  const headline = `${pc.yellow(`${node.id} has ended`)} (${reason}).`;
  if (!storeIsLost) return `${headline} Start it again with\n  ${restartCommand(node)}\n`;
  return (
    `${headline} Its data directory is unusable. ` +
    "To set it aside, and rejoin with an empty one as a learner:\n  " +
    `${withEmptyDirectory(displayPath(node.directory), restartCommand(node))}\n`
  );
}

function restartCommand(node: PlannedNode): string {
  return `npx holdfast --config ${shellQuote(displayPath(node.config))}`;
}
