// `cachectl status` prints an overview of the cluster. `cachectl health` prints one line and sets
// the exit code, for scripts and container health checks.

import { basename } from "node:path";
import type { Command } from "commander";
import { itemsFraction, poolFraction } from "../../src/model/memory/room.js";
import { remedyFor } from "../../src/model/redis-rejections.js";
import { slowNodeProblems } from "../../src/model/slow-nodes.js";
import { CacheError, type ClusterStatus, type NamespaceView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { mixedEndpoints } from "../endpoint-clusters.js";
import { type ExitCode, exitCodes } from "../exit-code.js";
import { clusterHealth, stalenessWarning } from "../output/health.js";
import { bytesText, propertyTable, sizeText, timeText } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";
import { emitNext, watch } from "../watch.js";
import { upgradeText } from "./cluster.js";
import { nodeRecord, nodeTable } from "./node.js";

export function addStatus(program: Command, register: RegisterVerb): void {
  const status = program
    .command("status")
    .description("show cluster health, leader and nodes")
    .option("-w, --watch", "print the status again whenever it changes");
  register<{ watch?: boolean }>(status, async (context, call) => {
    if (call.options.watch) return watchStatus(context);
    const report = await context.withProgress("fetching status", fetchStatus(context));
    const namespaces = await namespacesForAdvice(context, report);
    return context.emit(statusRecord(report), () => statusText(context, report, namespaces));
  });
  const health = program
    .command("health")
    .description("check health; exit code 1 if shards, replicas, nodes or voters are missing");
  register(health, showHealth);
}

async function fetchStatus(context: Context): Promise<ClusterStatus> {
  const [status, mixed] = await Promise.all([
    context.client.admin.status(),
    mixedEndpoints(context),
  ]);
  if (mixed === undefined) return status;
  return { ...status, identityProblem: [mixed, status.identityProblem].filter(Boolean).join("; ") };
}

/** The advice for cross-slot requests names an unused database. */
async function namespacesForAdvice(
  context: Context,
  status: ClusterStatus,
): Promise<readonly NamespaceView[] | undefined> {
  if (status.redisRejections?.["cross_slot"] === undefined) return undefined;
  return await context.client.admin.namespaces().catch(() => undefined);
}

function watchStatus(context: Context): Promise<ExitCode> {
  let previous = "";
  const poll = async (signal: AbortSignal) => {
    const status = await context.client.admin.status({ signal });
    return { status, namespaces: await namespacesForAdvice(context, status) };
  };
  return watch(context, poll, ({ status, namespaces }) => {
    const record = statusRecord(status);
    // `asOf` without a leader, and the time left for a node, differ in every response.
    const current = JSON.stringify({
      ...record,
      asOf: status.asOf.confirmed,
      awaitedNodes: status.awaitedNodes?.map(({ node, waits }) => [node, waits]),
    });
    if (current === previous) return;
    previous = current;
    emitNext(
      context,
      record,
      () => `${timeText(Date.now())}\n${statusText(context, status, namespaces)}\n`,
    );
  });
}

async function showHealth(context: Context): Promise<ExitCode> {
  const pending = fetchStatus(context);
  // If no node responds, scripts still get the same fields.
  const report = await context.withProgress("fetching status", pending).catch((error: unknown) => {
    if (error instanceof CacheError) return error;
    throw error;
  });
  const isUnresponsive = report instanceof CacheError;
  const { isHealthy, summary } = isUnresponsive
    ? { isHealthy: false, summary: report.message }
    : clusterHealth(report);
  const shards = isUnresponsive ? null : report.shards;
  context.emit({ healthy: isHealthy, summary, shards }, () => {
    const { green, red } = context.colours;
    return `${isHealthy ? green("healthy") : red("unhealthy")}: ${summary}`;
  });
  return isHealthy ? exitCodes.ok : exitCodes.failed;
}

/** The status as documented for `--output json`. `asOf` appears only if it may be outdated. */
function statusRecord(status: ClusterStatus) {
  const { clusterId, leader, term, mapVersion, shards, asOf } = status;
  const { version, nextVersion, nextVersionWaitsFor, lostVotes } = status;
  const nodes = status.nodes.map(nodeRecord);
  const freshness = asOf === undefined || asOf.confirmed ? {} : { asOf };
  const versions = { version, nextVersion, nextVersionWaitsFor };
  const regions = status.regions === null ? {} : { regions: status.regions };
  const { recovering, disks = [], linkProblems = [], shardWaits } = status;
  const recovery = recovering.length === 0 ? {} : { recovering };
  const problems = {
    ...(status.identityProblem && { identityProblem: status.identityProblem }),
    ...(disks.length > 0 && { disks }),
    ...(linkProblems.length > 0 && { linkProblems }),
    ...(shardWaits && { shardWaits }),
    ...(status.standbyNotices && { standbyNotices: status.standbyNotices }),
    ...(status.awaitedNodes && { awaitedNodes: status.awaitedNodes }),
    ...(status.warnings && { warnings: status.warnings }),
  };
  const head = { clusterId, leader, term, mapVersion, nodes, shards, ...recovery, ...problems };
  const { redisRejections = {} } = status;
  const slowNodes = slowNodeProblems(status.delays).map(({ text }) => text);
  const slow = slowNodes.length === 0 ? {} : { slowNodes };
  return { ...head, ...versions, lostVotes, redisRejections, ...slow, ...regions, ...freshness };
}

/** What the loss of the home region means now, and what the operator can do. */
function lostHomeText({ leader, nodes, shards, shardWaits }: ClusterStatus): string {
  if (leader === null) return "no failover is possible without a Raft quorum";
  // A witness has no memory, so its region cannot become home.
  const live = nodes.filter(
    ({ state, pid, memoryBytes }) => state !== "GONE" && pid !== null && memoryBytes > 0,
  );
  const others = new Set(live.map(({ region }) => region));
  const target = others.size === 1 ? [...others].join() : `<${[...others].join("|")}>`;
  const command = `\`cachectl region home ${target} --lost\``;
  if (shards.serving < shards.total) {
    // The health line reports the wait for unevictable items, which can be longer.
    const until = shardWaits ? "" : " until the region_patience timeout";
    const risk = "which can lose unevictable items, unflushed changes and recent durable writes";
    return `its shards are unavailable${until}; run ${command} to fail over now, ${risk}`;
  }
  const wait = shards.refusing
    ? `; in-sync writes wait for region_patience, or for ${command}`
    : "";
  return `other regions are serving its shards${wait}`;
}

function homeText(status: ClusterStatus): [string, string][] {
  const { regions, nodes } = status;
  if (regions === null) return [];
  const { home, survive, leftOut } = regions;
  const isAvailable = nodes.some(({ region, state, pid }) => {
    return region === home && state !== "GONE" && pid !== null;
  });
  if (!isAvailable) return [["home", `${home}, unreachable: ${lostHomeText(status)}`]];
  const survived =
    leftOut.length > 0 ? `node only, since region ${leftOut.join(", ")} is out of sync` : survive;
  return [["home", `${home}; writes survive the loss of a ${survived}`]];
}

function standbyText({ standbyNotices = [] }: ClusterStatus): [string, string][] {
  return standbyNotices.map((notice, at) => [at === 0 ? "standbys" : "", notice]);
}

function awaitedText({ awaitedNodes = [] }: ClusterStatus): [string, string][] {
  return awaitedNodes.map(({ node, inMs, waits }, at) => [
    at === 0 ? "awaited" : "",
    `${node}, for ${Math.ceil(inMs / 1000)} s more; waiting: ${waits.join("; ")}`,
  ]);
}

/** Explains why a full cluster holds less than its `--memory`. */
function memoryText({ nodes, itemBytes }: ClusterStatus): [string, string][] {
  const total = nodes.reduce((sum, { pid, memoryBytes }) => sum + (pid ? memoryBytes : 0), 0);
  if (total === 0) return [];
  // Namespaces of a fixed size can use part of the reserve.
  const usable = Math.max(itemBytes, Math.floor(total * itemsFraction * poolFraction));
  const reserved = Math.max(0, Math.round(100 * (1 - usable / total)));
  const used = `${itemBytes === 0 ? 0 : bytesText(itemBytes)} of ${sizeText(usable)} used`;
  const whole = `${sizeText(total)} in total, ${reserved}% reserved`;
  return [["memory", `${used} (${whole}), including backups`]];
}

/** The verdict, followed by one problem per line. */
function healthText({ colours }: Context, status: ClusterStatus): [string, string][] {
  const { isHealthy, isFlawless, problems } = clusterHealth(status);
  const [first, ...others] = problems;
  if (isFlawless) return [["health", colours.green("healthy")]];
  const colour = isHealthy ? colours.yellow : colours.red;
  return [
    ["health", colour(`${isHealthy ? "healthy" : "unhealthy"}: ${first}`)],
    ...others.map((problem): [string, string] => ["", colour(problem)]),
  ];
}

function setAsideTexts({ disks = [] }: ClusterStatus): string[] {
  return disks.flatMap(({ node, setAside }) =>
    setAside.map(({ path, bytes }) => {
      const quoted = /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
      // One export of several folders would take only the newest replica of each slot.
      const file = `${node}-${basename(path)}.rdb`.replace(/[^\w.-]/g, "_");
      return [
        `Data set aside on ${node} (${sizeText(bytes)}). On that machine:`,
        `  export   cachectl export rdb ${file} --from-data ${quoted} --allow-incomplete`,
        `  discard  rm -r ${quoted}`,
        "It may be the only copy of its data, so export it before you discard it.",
      ].join("\n");
    }),
  );
}

function statusText(
  context: Context,
  status: ClusterStatus,
  namespaces: readonly NamespaceView[] | undefined,
): string {
  const { green, red, yellow } = context.colours;
  const { total, serving, underReplicated } = status.shards;
  const warning = stalenessWarning(status.asOf);
  const servingText = `${serving} of ${total} serving`;
  const copies =
    underReplicated === 0
      ? green("none under-replicated")
      : yellow(`${underReplicated} under-replicated`);
  const summary = propertyTable([
    ...healthText(context, status),
    ["cluster", status.clusterId],
    ["leader", status.leader === null ? red("none") : `${status.leader} (term ${status.term})`],
    ["shards", `${serving === total ? green(servingText) : red(servingText)}, ${copies}`],
    ...standbyText(status),
    ...awaitedText(status),
    ...homeText(status),
    ...memoryText(status),
  ]);
  const next = upgradeText(status);
  const text = [
    next === undefined ? summary : `${summary}\n${propertyTable([["upgrade", next]])}`,
    nodeTable(context, status.nodes),
    ...setAsideTexts(status),
  ];
  for (const [reason, count] of Object.entries(status.redisRejections ?? {})) {
    const rejected = `Redis requests rejected in the last hour (${reason}): ${count}`;
    text.push(`${yellow(rejected)}\n  ${remedyFor(reason, namespaces, status.redisUrl)}`);
  }
  if (warning !== undefined) text.splice(1, 0, red(warning));
  return text.join("\n\n");
}
