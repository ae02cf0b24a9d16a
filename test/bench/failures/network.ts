// Three machines and the application on one switch. Each machine is a network namespace, and so is
// the switch, which belongs to this process. The namespaces have no names, so the kernel removes
// them when their processes end, and every process ends with this one.

import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";

/** A program and its arguments. */
export type Command = readonly string[];
/** A machine, or the application. `enter` runs a command in its network namespace. */
export type Host = { readonly address: string; readonly enter: Command };
export type Link = readonly [from: Host, to: Host];

export const machineAddresses: readonly string[] = [1, 2, 3].map((n) => `10.99.0.${n}`);
const application: Host = { address: "10.99.0.100", enter: [] };
const logCharsMax = 1_000_000;

export class Machine implements Host {
  readonly address: string;
  readonly enter: Command;
  /** The latest output of its servers. */
  log = "";
  readonly #servers: readonly Command[];
  readonly #running = new Set<ChildProcessWithoutNullStreams>();

  constructor({ address, enter }: Host, servers: readonly Command[]) {
    this.address = address;
    this.enter = enter;
    this.#servers = servers;
  }

  start(): void {
    for (const server of this.#servers) {
      const child = launch([...this.enter, ...server]);
      this.#running.add(child);
      child.once("exit", () => this.#running.delete(child));
      for (const stream of [child.stdout, child.stderr]) {
        stream.on("data", (text: Buffer) => {
          this.log = `${this.log}${text}`.slice(-logCharsMax);
        });
      }
    }
  }

  signal(signal: NodeJS.Signals): void {
    for (const child of this.#running) child.kill(signal);
  }

  /** Kills the servers. The machine stays up, so it closes and refuses their connections. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await Promise.all([...this.#running].map((child) => once(child, "exit")));
  }

  async pause(ms: number): Promise<void> {
    this.signal("SIGSTOP");
    await delay(ms);
    this.signal("SIGCONT");
  }
}

export class Network {
  readonly machines: readonly Machine[];
  #cutLinks: readonly Link[] = [];
  readonly #poweredOff = new Set<Host>();

  private constructor(machines: readonly Machine[]) {
    this.machines = machines;
  }

  /**
   * This process must have a network namespace of its own.
   * @param serversOf the servers of a machine, by its index
   */
  static async create(serversOf: (index: number) => readonly Command[]): Promise<Network> {
    await ip(application, [
      "link set lo up",
      "link add switch type bridge",
      `address add ${application.address}/24 dev switch`,
      "link set switch up",
    ]);
    const machines = machineAddresses.map(
      async (address, index) => new Machine(await addHost(address, index), serversOf(index)),
    );
    return new Network(await Promise.all(machines));
  }

  /** Drops all packets on these links, and repairs the others. */
  async cut(links: readonly Link[]): Promise<void> {
    this.#cutLinks = links;
    await Promise.all([application, ...this.machines].map((host) => this.#filter(host)));
  }

  /** Ends a machine without a packet that would tell the others. */
  async powerOff(machine: Machine): Promise<void> {
    machine.signal("SIGSTOP");
    this.#poweredOff.add(machine);
    await this.cut(this.#cutLinks);
    await machine.kill();
  }

  /** The receiver drops the packets, since a sender's own filter would report an error to it. */
  async #filter(receiver: Host): Promise<void> {
    const cutOff = this.#cutLinks.flatMap(([from, to]) => (to === receiver ? from : []));
    const rules = this.#poweredOff.has(receiver)
      ? ["drop;"]
      : [...this.#poweredOff, ...cutOff].map(({ address }) => `ip saddr ${address} drop;`);
    const reset = "add table ip faults; delete table ip faults;";
    const chain = `chain input { type filter hook input priority 0; ${rules.join(" ")} }`;
    await run([...receiver.enter, "nft", `${reset} table ip faults { ${chain}; }`]);
  }
}

async function addHost(address: string, index: number): Promise<Host> {
  // This process keeps the namespace alive while the machine's servers are down.
  const holder = launch(["unshare", "--net", "sh", "-c", "echo; exec cat"]);
  await once(holder.stdout, "data", { signal: AbortSignal.timeout(10_000) });
  const host = { address, enter: ["nsenter", "--target", `${holder.pid}`, "--net"] };
  await ip(application, [
    `link add port${index} type veth peer name eth0 netns ${holder.pid}`,
    `link set port${index} master switch up`,
  ]);
  await ip(host, ["link set lo up", `address add ${address}/24 dev eth0`, "link set eth0 up"]);
  return host;
}

/** A session of its own gives the process its own scheduling group, as on its own machine. */
function launch(command: Command): ChildProcessWithoutNullStreams {
  return spawn("setpriv", ["--pdeathsig", "KILL", ...command], { detached: true });
}

async function ip({ enter }: Host, lines: readonly string[]): Promise<void> {
  for (const line of lines) await run([...enter, "ip", ...line.split(" ")]);
}

async function run([program = "", ...args]: Command): Promise<void> {
  await promisify(execFile)(program, args, { timeout: 10_000 });
}
