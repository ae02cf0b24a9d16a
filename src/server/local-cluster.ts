// `npm start` and `holdfast dev`: runs a local cluster with one process per node. It reports when
// the cluster is ready and when a node exits, and stops all nodes on exit. It restarts a node
// only when the command is repeated.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { CacheError } from "../model/cache-error.js";
import { shardCountHelp } from "../model/first-shards.js";
import { limits } from "../model/limits.js";
import { DataDirectoryError } from "../platform/data-directory-error.js";
import { onTerminationSignal } from "../platform/end-signals.js";
import { AddressInUseError, busyAddresses } from "../platform/free-ports.js";
import { printFailure } from "./config/failure.js";
import {
  type FlagSpecs,
  type Flags,
  helpFlag,
  helpText,
  integerFlag,
  parseFlags,
  startupExitCode,
  UsageError,
} from "./config/flags.js";
import { parseMemory, requireAddressable } from "./config/node-config.js";
import { banner, defaultBasePort, exitNotice } from "./local/banner.js";
import { awaitHealthy } from "./local/cluster-health.js";
import {
  type ClusterSpec,
  type PlannedNode,
  planCluster,
  prepareCluster,
  withoutBusyRedisPorts,
} from "./local/cluster-plan.js";
import { isSecured } from "./local/credential-paths.js";
import { runDetached } from "./local/detach.js";
import { isLauncherChild, onStop, reportReady } from "./local/launcher-process.js";
import { runLinkedRegions } from "./local/linked-regions.js";
import { adminCredentials, ensureToken, prepareCredentials } from "./local/local-credentials.js";
import {
  awaitJoined,
  configuredNodes,
  missingNodes,
  removedNodes,
  runningNodes,
} from "./local/missing-nodes.js";
import { NodeProcess } from "./local/node-process.js";
import { regionsOf, setHomeRegion } from "./local/regions.js";
import {
  acceptStartRequests,
  reportStart,
  requestStart,
  type StartReply,
} from "./local/start-request.js";
import {
  acceptStopRequests,
  exitAfterStop,
  markLocalCluster,
  ownerOf,
  stopCluster,
} from "./local/stop-request.js";
import { planLaunch } from "./local-members.js";

const flagSpecs: FlagSpecs = {
  nodes: {
    value: "N",
    help: "number of nodes (default: 3, or all members of an existing cluster)",
  },
  regions: { value: "NAME:N,…", help: "nodes per region, such as eu:2,us:2; home region first" },
  linked: {
    value: "NAME,…",
    help: "run one single-node cluster per region, such as eu,us,ap, sharing invalidations",
  },
  shards: { value: "N", help: shardCountHelp },
  "one-slot": {
    help: "create a cluster whose Redis databases are single-slot, like a standalone Redis",
  },
  data: { value: "DIR", help: "data directory (default: ./.holdfast)" },
  "base-port": { value: "PORT", help: `gRPC port of n1 (default: ${defaultBasePort})` },
  memory: { value: "SIZE", help: "memory per node (default: 1gb, less on a small machine)" },
  "lease-ms": { value: "MS", help: "lease duration of a new cluster (default: 1000)" },
  secure: { help: "enable TLS and authentication; credentials are written to DATA/credentials" },
  detach: { help: "run in the background, and return once the cluster is ready" },
  stop: { help: "stop all nodes that run in the data directory, and wait until they have ended" },
  help: helpFlag,
};

/**
 * The maximum number of nodes of a local cluster, since HTTP ports start 100 above the gRPC ports.
 */
const nodesMax = 64;
/** Milliseconds before the launcher reports that the cluster is not complete yet. */
const timeoutMs = 15_000;
/** Milliseconds after their own stop timeout at which the nodes are killed. */
const stopGraceMs = 3000;
/** The delay before the launcher explains a slow shutdown. */
const slowStopMs = 1500;

function main(): void {
  onTerminationSignal(() => process.exit(0));
  const args = process.argv.slice(2);
  run(args[0] === "dev" ? args.slice(1) : args).catch((error: unknown) => {
    const isExpected =
      error instanceof UsageError ||
      error instanceof DataDirectoryError ||
      error instanceof AddressInUseError ||
      error instanceof CacheError;
    const text = error instanceof Error && !isExpected ? error.stack : (error as Error).message;
    printFailure(text);
    process.exit(startupExitCode(error));
  });
}

async function run(args: readonly string[]): Promise<void> {
  const flags = parseFlags(args, flagSpecs);
  if (flags.has("help")) {
    process.stdout.write(
      helpText(
        "dev",
        "Run a local development cluster. In a checkout: npm start -- [options]",
        flagSpecs,
      ),
    );
    return;
  }
  const options = optionsOf(flags);
  const { data } = options;
  if (flags.has("stop")) {
    if (flags.has("detach")) throw new UsageError("use either --detach or --stop");
    const result = await stopCluster(data);
    const text = result === "not-running" ? "No cluster is running" : "Stopped the cluster";
    process.stdout.write(`${text} in ${data}.\n`);
    if (result === "failed") {
      printFailure(`some nodes could not save their data; see their node.log files in ${data}`);
      process.exitCode = 1;
    }
    return;
  }
  const reply = isLauncherChild ? undefined : await requestStart(data);
  if (reply !== undefined) process.exitCode = reportStart(data, reply);
  else if (flags.has("detach") && !isLauncherChild) {
    process.exitCode = await runDetached(args, data);
  } else if (flags.has("linked")) await runLinkedRegions(flags, options);
  else await runCluster(flags, options);
}

/** Becomes the launcher of a cluster in which only nodes that were started by hand remain. */
async function resumeCluster(
  options: ClusterSpec,
  possible: readonly PlannedNode[],
): Promise<void> {
  const nodes = configuredNodes(possible);
  const running = await runningNodes(nodes);
  const missing = await missingNodes(options, nodes, running);
  const started = missing.map(({ id }) => id);
  if (reportStart(options.data, { started, failures: [] }) !== 0) process.exit(1);
  const members = nodes.filter((node) => running.includes(node) || missing.includes(node));
  await new LocalCluster({ ...options, regions: undefined }, members).run(missing);
}

async function runCluster(flags: Flags, requested: ClusterSpec): Promise<void> {
  const possible = planCluster({ ...requested, nodes: nodesMax });
  const byHand = possible.filter((one) => existsSync(one.config) && ownerOf(one.directory));
  if ((await runningNodes(byHand)).length > 0) return resumeCluster(requested, possible);
  const name = ["nodes", "regions"].find((one) => flags.has(one));
  const { count, skipped, warning } = await planLaunch(possible, {
    count: requested.nodes,
    flag: name && `--${name} ${flags.get(name)}`,
  });
  if (warning !== undefined) process.stderr.write(`holdfast: ${warning}\n`);
  const options = { ...requested, nodes: count };
  const wanted = planCluster(options).filter(({ id }) => !skipped.includes(id));
  const removed = await removedNodes(wanted);
  for (const id of removed) {
    const advice = "to add it again, delete its directory";
    process.stderr.write(`holdfast: ${id} was removed, and is not started; ${advice}\n`);
  }
  const plan = wanted.filter(({ id }) => !removed.includes(id));
  if (plan.length === 0) throw new UsageError("all requested nodes were removed; omit --nodes");
  const busy = await busyAddresses(plan.flatMap((node) => [node.address, node.httpAddress]));
  if (busy.length > 0) {
    throw new AddressInUseError(
      `${busy.join(", ")} ${busy.length === 1 ? "is" : "are"} in use; ` +
        "stop what listens there, or choose other ports with --base-port",
    );
  }
  const addresses = plan.flatMap((node) => Object.values(node.redisAddresses ?? {}));
  const taken = await busyAddresses(addresses.filter((address) => address !== "none"));
  const planned = withoutBusyRedisPorts(plan, taken);
  if (taken.length > 0) {
    const what = `${taken.join(", ")} ${taken.length === 1 ? "is" : "are"} in use`;
    process.stderr.write(`holdfast: ${what}, so Redis clients cannot connect there\n`);
  }
  const ignored = await prepareCluster(options, planned);
  if (options.secure) await prepareCredentials(options.data, planned);
  for (const line of ignored) process.stderr.write(`holdfast: ${line}\n`);
  await new LocalCluster(options, planned).run(planned);
}

function optionsOf(flags: Flags): ClusterSpec {
  const number = (name: string, fallback: number, low: number, high: number): number => {
    const text = flags.get(name);
    return text === undefined ? fallback : integerFlag(`--${name}`, text, low, high);
  };
  const lease = flags.get("lease-ms");
  const memory = flags.get("memory");
  if (memory !== undefined) requireAddressable(parseMemory(memory, "--memory"));
  const data = resolve(flags.get("data") ?? ".holdfast");
  const regions = flags.has("regions") ? regionsOf(flags.get("regions") ?? "") : undefined;
  const nodes = number("nodes", regions?.length ?? 3, 1, nodesMax);
  if (regions !== undefined && regions.length !== nodes) {
    throw new UsageError(`--regions names ${regions.length} nodes, but --nodes is ${nodes}`);
  }
  return {
    nodes,
    regions,
    shards: flags.has("shards") ? number("shards", 0, 1, limits.shardsMax) : undefined,
    oneSlot: flags.has("one-slot") || undefined,
    data,
    // A cluster that has been secured stays secure.
    secure: flags.has("secure") || isSecured(data),
    basePort: number("base-port", defaultBasePort, 1, 65_535 - 2 * nodesMax),
    memory,
    leaseMs: lease === undefined ? undefined : integerFlag("--lease-ms", lease, 200, 60_000),
  };
}

class LocalCluster {
  readonly #options: ClusterSpec;
  readonly #nodes: readonly PlannedNode[];
  readonly #healthWait = new AbortController();
  #processes: readonly NodeProcess[] = [];
  #isHealthy = false;
  #stopping = false;
  #hasWarned = false;

  constructor(options: ClusterSpec, nodes: readonly PlannedNode[]) {
    this.#options = options;
    this.#nodes = nodes;
  }

  /** Starts these nodes. Returns once the cluster is healthy, or cannot become so. */
  async run(missing: readonly PlannedNode[]): Promise<void> {
    const startedAt = Date.now();
    const stopOnce = onStop(() => this.#stop());
    acceptStopRequests(this.#options.data, stopOnce);
    acceptStartRequests(this.#options.data, () => this.#startMissing());
    markLocalCluster(this.#options.data);
    for (const node of missing) this.#start(node);
    const timeout = setTimeout(() => this.#reportUnhealthy(), timeoutMs);
    const credentials = this.#options.secure
      ? await adminCredentials(this.#options.data)
      : undefined;
    const health = {
      addresses: this.#nodes.map((node) => node.address),
      replicated: this.#nodes.length > 1,
      nodes: () => this.#processes.filter((one) => one.alive).map((one) => one.node.id),
      signal: this.#healthWait.signal,
      credentials,
    };
    const initial = await awaitHealthy(health);
    const status =
      initial && (await this.#setHome(credentials)) ? await awaitHealthy(health) : initial;
    clearTimeout(timeout);
    if (status === undefined) return;
    const { data, basePort, secure = false } = this.#options;
    if (secure) {
      await ensureToken(
        data,
        this.#nodes.map((node) => node.address),
      );
    }
    this.#isHealthy = true;
    const shards = status.shards?.total ?? 0;
    const seconds = (Date.now() - startedAt) / 1000;
    const nodes = this.#nodes.filter((node) => !missing.includes(node) || this.#runs(node));
    const started = this.#nodes.length;
    reportReady(banner({ nodes, started, shards, seconds, data, basePort, secure }), data);
  }

  #start(node: PlannedNode): NodeProcess {
    const one = new NodeProcess(node);
    this.#processes = [...this.#processes.filter((other) => other.node !== node), one];
    void one.exited.then((reason) => this.#onNodeExit(one, reason));
    return one;
  }

  #runs(node: PlannedNode): boolean {
    return this.#processes.some((one) => one.node === node && one.alive);
  }

  async #startMissing(): Promise<StartReply> {
    const own = this.#nodes.filter((node) => this.#runs(node));
    const byHand = await runningNodes(this.#nodes.filter((node) => !own.includes(node)));
    const missing = await missingNodes(this.#options, this.#nodes, [...own, ...byHand]);
    if (this.#stopping) return { started: [], failures: ["the cluster is stopping; try again"] };
    const results = await Promise.all(
      missing.map((node) => awaitJoined(this.#options, this.#start(node))),
    );
    return {
      started: missing.filter((_, at) => results[at] === undefined).map(({ id }) => id),
      failures: results.filter((failure) => failure !== undefined),
    };
  }

  /** Sets the home region of a multi-region cluster. Returns whether shards may move for it. */
  async #setHome(credentials: ChannelCredentials | undefined): Promise<boolean> {
    const { regions } = this.#options;
    const [first] = this.#nodes;
    if (regions === undefined || first === undefined) return false;
    const { address } = first;
    const { signal } = this.#healthWait;
    const blocker = await setHomeRegion({ address, regions, credentials, signal });
    if (blocker === undefined) return true;
    process.stderr.write(`holdfast: cannot make ${regions[0]} the home region: ${blocker}\n`);
    return false;
  }

  #onNodeExit(one: NodeProcess, reason: string): void {
    if (this.#stopping) return;
    process.stdout.write(exitNotice(one.node, reason, one.storeIsLost));
    if (this.#isHealthy || this.#processes.some((other) => other.alive)) return;
    process.stderr.write("holdfast: all nodes exited before the cluster was up\n");
    process.exit(1);
  }

  #reportUnhealthy(): void {
    const logs = `${this.#options.data}/n*/node.log`;
    process.stderr.write(`holdfast: some shards are unavailable; still waiting. Logs: ${logs}\n`);
  }

  #stop(): void {
    const kill = (): void => {
      for (const one of this.#processes) one.kill();
    };
    // A second request forces an immediate stop, once the user knows what that costs.
    if (this.#hasWarned) kill();
    if (this.#stopping) return;
    this.#stopping = true;
    this.#healthWait.abort();
    const stopMsMax = Math.max(0, ...this.#processes.map((one) => one.stopMsMax));
    setTimeout(kill, stopMsMax + stopGraceMs);
    setTimeout(() => {
      process.stdout.write("Writing the cache to disk; press Ctrl-C again to discard it.\n");
      this.#hasWarned = true;
    }, slowStopMs);
    void Promise.all(this.#processes.map((one) => one.stop())).then((results) => {
      const failures = results.filter((failure) => failure !== undefined);
      exitAfterStop(failures);
    });
  }
}

main();
