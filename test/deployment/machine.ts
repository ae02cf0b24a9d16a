// Container-like test machines: each is a process with its own address, file system and /etc/hosts.
// Creating them requires root.
import { type ChildProcess, execFileSync, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { removeOnExit } from "../support/command-line.js";
import { repoRoot } from "../support/machine.js";

/** The user of the image and of the unit. */
export const user = 10_001;
const subnet = "10.99.0";
/** The files that programs read in /etc. */
const etcFiles = ["group", "ld.so.cache", "localtime", "nsswitch.conf", "passwd"];

const ip = (...args: string[]): void => void execFileSync("ip", args);

/** The network between the machines, and the folder with their files. */
export class Lan {
  readonly folder: string;
  /** Machines have loopback addresses, or else network namespaces that share a bridge. */
  readonly isLoopback: boolean;
  readonly #names = new Map<string, string>();
  readonly #machines = new Set<Machine>();
  #lastOctet = 1;

  constructor(network: "loopback" | "bridge") {
    this.isLoopback = network === "loopback";
    this.folder = mkdtempSync(join(tmpdir(), "holdfast-machines-"));
    removeOnExit(this.folder);
    ip("link", "set", "lo", "up");
    if (this.isLoopback) return;
    ip("link", "add", "lan", "type", "bridge");
    ip("address", "add", `${subnet}.1/24`, "dev", "lan");
    ip("link", "set", "lan", "up");
  }

  /** Allocates a new address. */
  nextAddress(): string {
    return `${this.isLoopback ? "127.0.0" : subnet}.${++this.#lastOctet}`;
  }

  /** Makes a name resolve to this address on all machines. */
  name(name: string, address: string): void {
    this.#names.set(name, address);
    for (const machine of this.#machines) this.writeHosts(machine.etc);
  }

  writeHosts(etc: string): void {
    const lines = [...this.#names].map(([name, address]) => `${address} ${name}`);
    writeFileSync(join(etc, "hosts"), `127.0.0.1 localhost\n${lines.join("\n")}\n`);
  }

  /**
   * Starts a machine under a new address.
   * @param folders keyed by their path on the machine
   */
  async start(name: string, folders: Readonly<Record<string, string>>): Promise<Machine> {
    const machine = await Machine.start(this, name, folders);
    this.#machines.add(machine);
    this.name(name, machine.address);
    return machine;
  }

  forget(machine: Machine): void {
    this.#machines.delete(machine);
  }

  stop(): void {
    for (const machine of [...this.#machines]) machine.stop();
  }
}

export class Machine {
  readonly address: string;
  readonly etc: string;
  readonly #lan: Lan;
  /** Reads from a pipe to this process, so that it exits when this one does. */
  readonly #holder: ChildProcess;

  private constructor(lan: Lan, holder: ChildProcess, address: string, etc: string) {
    this.#lan = lan;
    this.#holder = holder;
    this.address = address;
    this.etc = etc;
  }

  static async start(
    lan: Lan,
    name: string,
    folders: Readonly<Record<string, string>>,
  ): Promise<Machine> {
    const address = lan.nextAddress();
    const directory = join(lan.folder, `${name}-${address}`);
    const [etc, bin] = [join(directory, "etc"), join(directory, "bin")];
    for (const folder of [etc, bin]) mkdirSync(folder, { recursive: true });
    for (const file of etcFiles) {
      if (existsSync(`/etc/${file}`)) copyFileSync(`/etc/${file}`, join(etc, file));
    }
    for (const [program, path] of [
      ["holdfast", "src/server/main.js"],
      ["cachectl", "cli/cachectl.js"],
    ] as const) {
      symlinkSync(`/opt/holdfast/dist/${path}`, join(bin, program));
    }
    lan.writeHosts(etc);
    const binds = Object.entries({ "/opt/bin": bin, ...imageFolders(lan), ...folders }).map(
      ([target, source]) => `mkdir -p ${target} && mount --bind ${source} ${target}`,
    );
    const script = [
      "set -e",
      "for folder in /opt /var/lib /run; do mount -t tmpfs none $folder; done",
      ...binds,
      `mount --bind ${etc} /etc`,
      "echo ready",
      "exec cat >/dev/null",
    ].join("\n");
    const holder = spawn(
      "unshare",
      [...(lan.isLoopback ? [] : ["--net"]), "--mount", "sh", "-c", script],
      {
        stdio: ["pipe", "pipe", "inherit"],
      },
    );
    const [output] = await Promise.race([once(holder.stdout, "data"), once(holder, "exit")]);
    if (!String(output).startsWith("ready")) throw new Error(`no machine ${name}: ${output}`);
    const machine = new Machine(lan, holder, address, etc);
    if (lan.isLoopback) return machine;
    const link = `m${address.split(".").at(-1)}`;
    ip("link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", `${holder.pid}`);
    ip("link", "set", link, "master", "lan", "up");
    const nsenterArgs = ["-t", `${holder.pid}`, "-n", "ip"];
    const nsenter = (...args: string[]) => void execFileSync("nsenter", [...nsenterArgs, ...args]);
    nsenter("address", "add", `${address}/24`, "dev", "eth0");
    nsenter("link", "set", "eth0", "up");
    nsenter("link", "set", "lo", "up");
    return machine;
  }

  /** Runs a command on the machine as the image's user. */
  run(
    argv: readonly string[],
    env: Readonly<Record<string, string>>,
    stdio: SpawnOptions["stdio"],
  ): ChildProcess {
    const [id, path] = [`${user}`, `/opt/bin:${process.env["PATH"]}`];
    const dropPrivileges = [
      "setpriv",
      "--reuid",
      id,
      "--regid",
      id,
      "--clear-groups",
      "--no-new-privs",
    ];
    const nsenterArgs = ["-t", `${this.#holder.pid}`, "-n", "-m"];
    const { isLoopback } = this.#lan;
    const args = isLoopback ? argv.map((arg) => arg.replaceAll("0.0.0.0", this.address)) : argv;
    return spawn("nsenter", [...nsenterArgs, ...dropPrivileges, "--", ...args], {
      cwd: "/",
      // Use a new process group, so that it can be killed with its children.
      detached: true,
      stdio,
      env: { PATH: path, HEALTHCHECK_HOST: isLoopback ? this.address : "", ...env },
    });
  }

  /** All its processes must have exited first. */
  stop(): void {
    this.#lan.forget(this);
    this.#holder.kill("SIGKILL");
  }
}

/** The files of the image: those of a built one in HOLDFAST_IMAGE, or of this checkout. */
function imageFolders({ folder }: Lan): Record<string, string> {
  const scripts = ["kubernetes.js", "leave.mjs", "ready.mjs", "zone.mjs"].map(
    (name) => `ops/docker/${name}`,
  );
  const built = process.env["HOLDFAST_IMAGE"];
  if (built !== undefined) return { "/opt/holdfast": built };
  const imageDir = join(folder, "image");
  mkdirSync(imageDir, { recursive: true });
  for (const file of ["package.json", ...scripts]) {
    cpSync(join(repoRoot, file), join(imageDir, basename(file)));
  }
  return {
    "/opt/holdfast": imageDir,
    "/opt/holdfast/dist": join(repoRoot, "dist"),
    "/opt/holdfast/node_modules": join(repoRoot, "node_modules"),
  };
}
