// `holdfast dev --linked`: one local cluster and one link worker for each region. Each is an
// ordinary process with an ordinary file, so that users can kill it or copy its configuration.

import { type ChildProcess, spawn } from "node:child_process";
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
import { defaultNamespaceName } from "../../model/namespace-config.js";
import { selfLink } from "../../model/settings.js";
import { defaultMemory } from "../../platform/default-memory.js";
import { onStopRequest } from "../../platform/end-signals.js";
import { type Flags, UsageError } from "../config/flags.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";
import { type ClusterSpec, planCluster } from "./cluster-plan.js";
import { credentialsFolder, isSecured } from "./credential-paths.js";
import { adminCredentials } from "./local-credentials.js";
import { mainModule } from "./node-process.js";
import { watchParent } from "./parent-watch.js";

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
  const regions = regionsOf(flags, base);
  const children: ChildProcess[] = [];
  let isStopping = false;
  const stop = (): void => {
    isStopping = true;
    const running = children.filter(({ exitCode, signalCode }) => exitCode === null && !signalCode);
    for (const child of running) child.kill("SIGTERM");
    void Promise.all(running.map((child) => once(child, "exit"))).then(() => process.exit(0));
  };
  onStopRequest(stop);
  watchParent(() => {
    // A second signal would make the clusters discard their caches.
    if (!isStopping) stop();
  });
  process.on("exit", () => {
    for (const child of children) child.kill("SIGTERM");
  });
  await Promise.all(regions.map((region) => startCluster(region, children)));
  await Promise.all(regions.map((region) => link(region, regions, children)));
  process.stdout.write(banner(regions));
}

function regionsOf(flags: Flags, base: ClusterSpec): Region[] {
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
  const memory = base.memory ?? defaultMemory(nodes * names.length);
  return names.map((name, at) => {
    const data = join(base.data, name);
    const overrides = { data, basePort: base.basePort + at * portsPerRegion };
    const spec = { ...base, ...overrides, nodes, memory, secure: base.secure || isSecured(data) };
    return { name, spec, addresses: planCluster(spec).map(({ address }) => address) };
  });
}

/** Resolves once the cluster is up. Only the output after its banner is shown. */
function startCluster({ name, spec }: Region, children: ChildProcess[]): Promise<void> {
  const { data, basePort, nodes, memory, shards, leaseMs, secure } = spec;
  const given = { data, regions: `${name}:${nodes}`, memory, shards };
  const args = Object.entries({ ...given, "base-port": basePort, "lease-ms": leaseMs })
    .filter(([, value]) => value !== undefined)
    .map(([flag, value]) => `--${flag}=${value}`);
  if (spec.oneSlot) args.push("--one-slot");
  const child = start(["dev", ...args, ...(secure ? ["--secure"] : [])], "pipe", children);
  child.stderr?.pipe(process.stderr);
  return new Promise((resolve, reject) => {
    let isInBanner = false;
    if (child.stdout === null) return;
    createInterface(child.stdout).on("line", (line) => {
      isInBanner ||= line.includes("Holdfast is up");
      if (!isInBanner) process.stdout.write(`${name}: ${line}\n`);
      else if (line.includes("Ctrl-C stops")) {
        isInBanner = false;
        resolve();
      }
    });
    child.once("exit", () => reject(new UsageError(`the cluster of ${name} did not start`)));
  });
}

function start(args: readonly string[], output: "pipe" | number, children: ChildProcess[]) {
  // Otherwise a Ctrl-C would reach the children twice, and a second one discards the cache.
  const child = spawn(process.execPath, [...process.execArgv, mainModule(), ...args], {
    stdio: ["ignore", output, output, "ipc"],
    detached: true,
  });
  children.push(child);
  return child;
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
  start(["link", "--config", file], output, children).once("exit", (code) => {
    if (code === 0) return;
    process.stdout.write(
      `The link worker of ${region.name} exited; see ${log}. Start it again with\n`,
    );
    process.stdout.write(`  npx holdfast link --config ${file}\n`);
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
    const folder = credentialsFolder(data);
    const login = `HOLDFAST_CA="${folder}/ca.pem" HOLDFAST_TOKEN="$(cat "${folder}/admin.token")" `;
    return `${secure ? login : ""}npx cachectl --endpoints ${addresses[0]}`;
  });
  return [
    `${pc.green("Holdfast is up:")} ${regions.length} linked clusters`,
    ...regions.map(({ name, addresses }) => `  ${pc.bold(name)}  ${addresses.join(",")}`),
    "",
    "Values stay in their region. Deletes in the namespace default reach all regions. Try",
    `  ${second} set greeting hello`,
    `  ${first} invalidate --key greeting --wait all`,
    `  ${second} get greeting`,
    `  ${first} link status`,
    "",
    pc.dim("Ctrl-C stops everything; starting again keeps the data."),
    "",
  ].join("\n");
}
