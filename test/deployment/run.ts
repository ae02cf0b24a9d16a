// `npm run acceptance -- deployment [kubernetes] [helm] [restore] [compose] [systemd] [--lease-ms
// N]`: runs the commands of ops/ on separate machines, as Kubernetes, Docker Compose and systemd
// would. Nodes start in reverse order, are updated one by one under new addresses while an
// application runs, and then all stop and start again. The chart's cluster also grows and shrinks
// (scaling.ts). Needs root; the first three parts also need Helm and KUBERNETES_BIN.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { parse } from "yaml";
import { connect } from "../../src/sdk/index.js";
import {
  initAuthority,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { repoRoot } from "../support/machine.js";
import { plainManifest } from "./chart.js";
import { ControlPlane, hasKubernetes, Release } from "./control-plane.js";
import { Kubelet, secretFolder } from "./kubelet.js";
import { Lan, type Machine } from "./machine.js";
import { Program } from "./program.js";
import { restore } from "./restore.js";
import { scale, update } from "./scaling.js";
import { untilUnblocked } from "./wait.js";

const days = 10;
const nodes = [0, 1, 2];
const reversed = [2, 1, 0];
const stopMsMax = 35_000;
const { positionals: selected, values } = parseArgs({
  allowPositionals: true,
  // On a busy machine, nodes would lose the default one-second lease, and the result would depend
  // on the machine's speed.
  options: { "lease-ms": { type: "string", default: "10000" } },
});
const leaseMs = Number(values["lease-ms"]);

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** The nodes of one kind of deployment. */
type Cluster = {
  start(node: number): Promise<void>;
  /** Waits until it is ready and all shards are fully replicated. */
  untilReady(node: number): Promise<void>;
  stop(node: number): Promise<void>;
};

/** An application on its own machine. */
class Application {
  readonly #machine: Machine;
  readonly #program: Program;

  private constructor(machine: Machine, program: Program) {
    this.#machine = machine;
    this.#program = program;
  }

  static async start(lan: Lan, endpoints: readonly string[], tls?: string): Promise<Application> {
    const folders = {
      "/opt/application": join(repoRoot, "test/deployment"),
      ...(tls === undefined ? {} : { "/run/holdfast/tls": tls }),
    };
    const machine = await lan.start("application", folders);
    const mode = tls === undefined ? "open" : "secure";
    const args = ["node", "/opt/application/application.mjs", endpoints.join(","), mode];
    const program = new Program(machine, args);
    await untilUnblocked("the application does not begin", async () => {
      if (program.hasExited) throw new Error(program.output);
      return program.output.includes("working") ? undefined : program.output;
    });
    return new Application(machine, program);
  }

  /** @throws {Error} when any operation failed */
  async stop(isFirst: boolean): Promise<void> {
    const output = (await this.#program.stop(stopMsMax))
      .split("\n")
      .find((line) => line[0] === "{");
    this.#machine.stop();
    const { operations, errors, foundKept } = JSON.parse(output ?? "{}");
    print(`  ${operations} operations, ${errors?.length} errors`);
    if (errors?.length !== 0) throw new Error(errors?.slice(0, 5).join("\n"));
    if (!isFirst && !foundKept) throw new Error("what was written before the stop is gone");
  }
}

/** The lifecycle test shared by Compose and systemd. */
async function runLifecycle(
  cluster: Cluster,
  application: () => Promise<Application>,
): Promise<void> {
  for (const node of reversed) await cluster.start(node);
  for (const node of nodes) await cluster.untilReady(node);
  print("  all are ready, started in reverse order");
  const first = await application();
  for (const node of reversed) {
    await cluster.stop(node);
    await cluster.start(node);
    await cluster.untilReady(node);
  }
  print("  updated one by one, each with a new address");
  await first.stop(true);
  await Promise.all(nodes.map((node) => cluster.stop(node)));
  for (const node of nodes) await cluster.start(node);
  for (const node of nodes) await cluster.untilReady(node);
  print("  stopped and started as a whole, all with new addresses");
  await (await application()).stop(false);
}

/** A certificate authority and the certificates that it issues. */
class Certificates {
  readonly ca: string;
  /** The folder with the credentials of an application. */
  readonly admin: string;
  readonly #folder: string;

  private constructor(folder: string, ca: string, admin: string) {
    this.#folder = folder;
    this.ca = ca;
    this.admin = admin;
  }

  static async make(lan: Lan): Promise<Certificates> {
    const folder = join(lan.folder, "certificates");
    mkdirSync(folder);
    const ca = await initAuthority(folder, days);
    const user = { kind: "user", name: "admin" } as const;
    await writeCertificate(folder, user, { days, file: "client-admin" });
    const own = ["pem", "key"].map((kind) => join(folder, `client-admin.${kind}`));
    return new Certificates(folder, ca, secretFolder(join(lan.folder, "admin"), [ca, ...own]));
  }

  /** The certificate and the key of a node. */
  async node(name: string, host: string): Promise<[string, string]> {
    const file = `node-${name}`;
    await writeCertificate(this.#folder, { kind: "node", name, hosts: [host] }, { days, file });
    return [join(this.#folder, `${file}.pem`), join(this.#folder, `${file}.key`)];
  }
}

async function kubernetes(lan: Lan, certificates: Certificates): Promise<void> {
  print("ops/kubernetes");
  if (!hasKubernetes) return print("  skipped: needs Helm and KUBERNETES_BIN");
  await using plane = await ControlPlane.start();
  const release = new Release(plane, "holdfast");
  await using kubelet = new Kubelet(lan, release, [`--lease-ms=${leaseMs}`]);
  const { ca, admin } = certificates;
  const hosts = nodes.map((pod) => `cache-${pod}.cache.holdfast.svc`);
  const pairs = await Promise.all(
    hosts.map((host, pod) => certificates.node(`cache-${pod}`, host)),
  );
  await release.kubectl("create", "namespace", "holdfast");
  for (const [name, files] of Object.entries({ tls: [ca, ...pairs.flat()], admin: [admin] })) {
    await release.kubectl(
      "create",
      "secret",
      "generic",
      `holdfast-${name}`,
      `--from-file=${files}`,
    );
  }
  await release.kubectl("apply", "-f", plainManifest);
  const endpoints = hosts.map((host) => `${host}:7401`);
  await update({
    release,
    kubelet,
    print,
    application: () => Application.start(lan, endpoints, admin),
  });
}

async function chart(lan: Lan, use: typeof scale): Promise<void> {
  print(`ops/helm: ${use.name}`);
  if (!hasKubernetes) return print("  skipped: needs Helm and KUBERNETES_BIN");
  await using plane = await ControlPlane.start();
  const release = new Release(plane, "data");
  await using kubelet = new Kubelet(lan, release, [`--lease-ms=${leaseMs}`]);
  await release.upgrade("--set=memoryMb=128,policy.namespaces.orders.max_bytes=16mb");
  await kubelet.exec(["cachectl", "namespace", "get", "orders"]);
  print("  installed, with its policy");
  const admin = kubelet.folderOfSecret("cache-admin");
  const application = () => Application.start(lan, ["cache.data.svc:7401"], admin);
  await use({ release, kubelet, application, print });
}

/** Nodes that each run as a single command on their own machine. */
class Hosts implements Cluster {
  readonly #lan: Lan;
  readonly #nameOf: (node: number) => string;
  readonly #command: (node: number, machine: Machine) => readonly string[];
  readonly #running = new Map<number, { machine: Machine; program: Program }>();

  constructor(
    lan: Lan,
    nameOf: (node: number) => string,
    command: (node: number, machine: Machine) => readonly string[],
  ) {
    this.#lan = lan;
    this.#nameOf = nameOf;
    this.#command = command;
  }

  async start(node: number): Promise<void> {
    const name = this.#nameOf(node);
    const data = secretFolder(join(this.#lan.folder, `data-${name}`), []);
    execFileSync("chown", ["10001:10001", data]);
    const machine = await this.#lan.start(name, { "/var/lib/holdfast": data });
    const program = new Program(machine, this.#command(node, machine), { HOSTNAME: name });
    this.#running.set(node, { machine, program });
  }

  async untilReady(node: number): Promise<void> {
    const { machine, program } = this.#instanceOf(node);
    await untilUnblocked(`${this.#nameOf(node)} is not ready`, async () => {
      if (program.hasExited) throw new Error(program.output);
      const check = new Program(machine, ["node", "/opt/holdfast/ready.mjs", "copies", "10"]);
      return await check.end().then(
        () => undefined,
        (error) => String(error),
      );
    });
  }

  async stop(node: number): Promise<void> {
    const { machine, program } = this.#instanceOf(node);
    await program.stop(stopMsMax);
    machine.stop();
  }

  addressOf(node: number): string {
    return this.#instanceOf(node).machine.address;
  }

  #instanceOf(node: number): { machine: Machine; program: Program } {
    const running = this.#running.get(node);
    if (running === undefined) throw new Error(`${this.#nameOf(node)} does not run`);
    return running;
  }
}

async function compose(lan: Lan): Promise<void> {
  print("ops/docker/compose.yaml");
  const text = readFileSync(join(repoRoot, "ops/docker/compose.yaml"), "utf8");
  const { services } = parse(text, { merge: true });
  const names = Object.keys(services);
  const hosts = new Hosts(
    lan,
    (node) => services[names[node] ?? ""].hostname,
    (node) => {
      const { entrypoint, command } = services[names[node] ?? ""];
      const args = [...entrypoint, ...command].map((arg: string) => arg.replaceAll("$$", "$"));
      return [...args.slice(0, -1), `${args.at(-1)} --lease-ms ${leaseMs}`];
    },
  );
  await runLifecycle(hosts, () =>
    Application.start(
      lan,
      names.map((name) => `${name}:7401`),
    ),
  );
  await useFromHost(hosts.addressOf(0));
  await Promise.all(nodes.map((node) => hosts.stop(node)));
}

/** Uses one node's published ports from the host, where the containers' names do not resolve. */
async function useFromHost(address: string): Promise<void> {
  await using cache = await connect({ endpoints: [`${address}:7401`], timeoutMs: 60_000 });
  const redis = new Redis(7451, address);
  for (const key of "abcdefghijklmnop") {
    await cache.namespace("default").set(key, Buffer.from(key));
    if ((await redis.get(key)) !== key) throw new Error(`the host cannot read ${key}`);
  }
  redis.disconnect();
  print("  the SDK and a Redis client work from the host");
}

async function systemd(lan: Lan, certificates: Certificates): Promise<void> {
  print("ops/systemd");
  const unit = readFileSync(join(repoRoot, "ops/systemd/holdfast.service"), "utf8");
  const args = /^ExecStart=(.*)$/m.exec(unit)?.[1]?.split(" ") ?? [];
  const example = readFileSync(join(repoRoot, "ops/systemd/node.json"), "utf8");
  const { voters } = JSON.parse(example) as { voters: { id: string; address: string }[] };
  const hostOf = (node: number) => voters[node]?.address.replace(/:\d+$/, "") ?? "";
  const pairs = await Promise.all(
    voters.map(({ id }, node) => certificates.node(id, hostOf(node))),
  );
  const hosts = new Hosts(lan, hostOf, (node, machine) => {
    const id = voters[node]?.id ?? "";
    const folder = secretFolder(join(machine.etc, "holdfast"), [
      certificates.ca,
      ...(pairs[node] ?? []),
    ]);
    const own = {
      ...JSON.parse(example),
      id,
      advertise: voters[node]?.address,
      zone: `rack-${node}`,
      leaseMs,
      tlsCert: `node-${id}.pem`,
      tlsKey: `node-${id}.key`,
    };
    writeFileSync(join(folder, "node.json"), JSON.stringify(own));
    return args;
  });
  await runLifecycle(hosts, () =>
    Application.start(
      lan,
      voters.map(({ address }) => address),
      certificates.admin,
    ),
  );
  await Promise.all(nodes.map((node) => hosts.stop(node)));
}

if (process.getuid?.() !== 0) {
  print("only root can make machines: sudo npm run acceptance -- deployment");
  process.exit(1);
}
const parts = {
  kubernetes,
  helm: (lan: Lan) => chart(lan, scale),
  restore: (lan: Lan) => chart(lan, restore),
  compose,
  systemd,
};
for (const [name, part] of Object.entries(parts)) {
  if (selected.length > 0 && !selected.includes(name)) continue;
  const lan = new Lan(part === systemd ? "bridge" : "loopback");
  await part(lan, await Certificates.make(lan));
  lan.stop();
}
