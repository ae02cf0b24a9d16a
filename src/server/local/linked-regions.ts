// `holdfast dev --linked`: one local cluster and one link worker for each region. Each is an
// ordinary process with an ordinary file, so that users can kill it or copy its configuration.

import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import pc from "picocolors";
import { stringify } from "yaml";
import { adminServiceDefinition, invalidationServiceDefinition } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { linkNamePattern } from "../../model/cluster-settings.js";
import { selfLink } from "../../model/links.js";
import { defaultNamespaceName } from "../../model/namespace-config.js";
import { defaultMemory } from "../../platform/default-memory.js";
import { type Flags, UsageError } from "../config/flags.js";
import { planLaunch } from "../local-members.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";
import { type ClusterSpec, planCluster } from "./cluster-plan.js";
import { credentialsFolder, isSecured } from "./credential-paths.js";
import { awaitReady, notifyChild, onStop, reportReady, startChild } from "./launcher-process.js";
import { adminCredentials } from "./local-credentials.js";
import { cachectlCommand, shellQuote, withCredentials } from "./shell-commands.js";
import { acceptStartRequests, requestStart, type StartReply } from "./start-request.js";
import { acceptStopRequests, exitAfterStop, markLocalCluster } from "./stop-request.js";

type Region = {
  readonly name: string;
  readonly spec: ClusterSpec;
  readonly addresses: readonly string[];
};

/** The distance between the regions' ports. A cluster's Redis ports begin 50 above its first. */
const portsPerRegion = 10;
const regionsMax = 5;
const setupMsMax = 60_000;

/** Starts everything, and stops it on a signal. @throws {UsageError} */
export async function runLinkedRegions(flags: Flags, base: ClusterSpec): Promise<void> {
  const regions = await regionsOf(flags, base);
  const clusters: ChildProcess[] = [];
  const workers: ChildProcess[] = [];
  const stopOnce = onStop(() => {
    for (const cluster of clusters) notifyChild(cluster, "stop");
    for (const worker of workers) if (worker.connected) worker.disconnect();
    const running = [...clusters, ...workers].filter(
      (one) => one.exitCode === null && !one.signalCode,
    );
    void Promise.all(running.map((child) => once(child, "exit"))).then(() => {
      const failures = clusters.flatMap((cluster, at) => {
        const hasFailed = running.includes(cluster) && cluster.exitCode !== 0;
        return hasFailed ? `the cluster of ${regions[at]?.name} did not stop cleanly` : [];
      });
      exitAfterStop(failures);
    });
  });
  await Promise.all(regions.map((region) => startCluster(region, clusters)));
  markLocalCluster(base.data);
  acceptStopRequests(base.data, stopOnce);
  acceptStartRequests(base.data, () => startMissing(regions));
  await Promise.all(regions.map((region) => link(region, regions, workers)));
  reportReady(banner(regions), base.data);
}

async function startMissing(regions: readonly Region[]): Promise<StartReply> {
  const [started, failures]: [string[], string[]] = [[], []];
  for (const { name, spec } of regions) {
    const reply = await requestStart(spec.data);
    const problems = reply?.failures ?? ["its launcher has ended; use --stop, and start again"];
    started.push(...(reply?.started ?? []).map((id) => `${id} of ${name}`));
    failures.push(...problems.map((text) => `${name}: ${text}`));
  }
  return { started, failures };
}

async function regionsOf(flags: Flags, base: ClusterSpec): Promise<Region[]> {
  const text = flags.get("linked") ?? "";
  const names = [...new Set(text.split(",").map((name) => name.trim()))];
  const areValid = names.every((name) => linkNamePattern.test(name) && name !== selfLink);
  if (!areValid || names.length < 2 || names.length > regionsMax) {
    throw new UsageError(
      `--linked is "${text}"; expected 2 to ${regionsMax} names such as eu,us,ap`,
    );
  }
  if (flags.has("regions")) throw new UsageError("use either --linked or --regions");
  const nodes = flags.has("nodes") ? base.nodes : 1;
  if (nodes > portsPerRegion)
    throw new UsageError(`with --linked, --nodes is at most ${portsPerRegion}`);
  const requested = { count: nodes, flag: flags.has("nodes") ? `--nodes ${nodes}` : undefined };
  const regions: Region[] = [];
  for (const [at, name] of names.entries()) {
    const data = join(base.data, name);
    const own = { ...base, data, basePort: base.basePort + at * portsPerRegion };
    // This refuses before any region starts. Each region's launcher prints its own warning.
    const { count } = await planLaunch(planCluster({ ...own, nodes: portsPerRegion }), requested);
    const memory = base.memory ?? defaultMemory(count * names.length);
    const spec = { ...own, nodes: count, memory, secure: base.secure || isSecured(data) };
    regions.push({ name, spec, addresses: planCluster(spec).map(({ address }) => address) });
  }
  return regions;
}

/** Resolves once the cluster is up. */
async function startCluster({ name, spec }: Region, children: ChildProcess[]): Promise<void> {
  const { data, basePort, nodes, memory, shards, leaseMs, secure } = spec;
  const given = { data, regions: `${name}:${nodes}`, memory, shards };
  const args = Object.entries({ ...given, "base-port": basePort, "lease-ms": leaseMs })
    .filter(([, value]) => value !== undefined)
    .map(([flag, value]) => `--${flag}=${value}`);
  if (spec.oneSlot) args.push("--one-slot");
  const child = startChild(["dev", ...args, ...(secure ? ["--secure"] : [])], "pipe");
  children.push(child);
  child.stderr?.pipe(process.stderr);
  if (child.stdout !== null) {
    createInterface(child.stdout).on("line", (line) => process.stdout.write(`${name}: ${line}\n`));
  }
  if (!(await awaitReady(child))) throw new UsageError(`the cluster of ${name} did not start`);
}

/** Links the default namespace of a new cluster, starts the worker, and waits until it delivers. */
async function link(region: Region, all: readonly Region[], children: ChildProcess[]) {
  const { data, secure } = region.spec;
  const client = createNodeClient(
    region.addresses[0] ?? "",
    secure ? await adminCredentials(data) : undefined,
  );
  const { getCluster, setNamespace } = adminServiceDefinition;
  const [file, log] = [join(data, "link.yaml"), join(data, "link.log")];
  await retry(`configure ${region.name}`, async () => {
    const cluster = await queryNode(client, getCluster, {}, 1000);
    if (cluster instanceof NoResponse) return cluster.reason;
    if (cluster.links.length > 0) return undefined;
    const request = { name: defaultNamespaceName, config: { link: "deletes", ttl_max: "1h" } };
    const changed = await queryNode(client, setNamespace, request, 5000);
    return changed instanceof NoResponse ? changed.reason : undefined;
  });
  const targets = all
    .filter((one) => one !== region)
    .map((one) => [one.name, connectionConfig(one)]);
  const config = {
    name: region.name,
    state: join(data, "link.json"),
    targets: Object.fromEntries(targets),
  };
  writeFileSync(file, stringify({ ...connectionConfig(region), ...config }), { mode: 0o600 });
  const output = openSync(log, "a");
  const worker = startChild(["link", "--config", file], output);
  children.push(worker);
  worker.once("exit", (code) => {
    if (code === 0) return;
    process.stdout.write(
      `The link worker of ${region.name} exited; see ${log}. Start it again with\n`,
    );
    process.stdout.write(`  npx holdfast link --config ${shellQuote(file)}\n`);
  });
  closeSync(output);
  await retry(`link ${region.name}`, async () => {
    const status = await queryNode(client, invalidationServiceDefinition.listLinks, {}, 2000);
    const links = status instanceof NoResponse ? [] : status.links;
    const ready = links.filter(({ connected, pending }) => connected && pending === 0);
    return ready.length >= targets.length ? undefined : `see ${log}`;
  });
  client.close();
}

function connectionConfig({ addresses, spec: { data, secure } }: Region): object {
  const cache = addresses.join(",");
  if (!secure) return { cache, tls: false };
  const folder = credentialsFolder(data);
  const token = readFileSync(join(folder, "admin.token"), "utf8").trim();
  return { cache, tls: { ca: join(folder, "ca.pem") }, token };
}

/** @param attempt returns why it failed */
async function retry(action: string, attempt: () => Promise<string | undefined>): Promise<void> {
  const deadline = performance.now() + setupMsMax;
  for (let reason = await attempt(); reason !== undefined; reason = await attempt()) {
    if (performance.now() > deadline)
      throw new CacheError("CONFLICT", `cannot ${action}: ${reason}`);
    await delay(100);
  }
}

function banner(regions: readonly Region[]): string {
  const [first, second] = regions.map(({ addresses, spec: { data, secure } }) => {
    const command = `${cachectlCommand()} --endpoints ${addresses[0]}`;
    return secure ? withCredentials(data, command) : command;
  });
  return [
    `${pc.green("Holdfast is up:")} ${regions.length} linked clusters`,
    ...regions.map(({ name, addresses }) => `  ${pc.bold(name)}  ${addresses.join(",")}`),
    "",
    "Values stay in their region. Deletes in the namespace default reach all regions. Try",
    `  ${second} set greeting hello`,
    `  ${first} invalidate greeting --wait all`,
    `  ${second} get greeting`,
    `  ${first} link status`,
    "",
    "",
  ].join("\n");
}
