// Creates the data directories, configuration files and processes of a cluster on this machine.
// Most callers want cluster.ts. Use this directly if the cluster must have no client of this
// checkout, or needs other waits, as under faults or when its memory is measured.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { targetVoterCount } from "../../src/core/control/leader/voters.js";
import { formatStore } from "../../src/platform/level-log-store.js";
import { type PlannedNode, planNode } from "../../src/server/local/cluster-plan.js";
import { removeOnExit } from "./command-line.js";
import { repoRoot } from "./machine.js";
import { mainModuleOf, NodeProgram } from "./node-program.js";

export type LauncherOptions = {
  readonly nodes: number;
  /** Ports are laid out as by `holdfast dev`. */
  readonly basePort: number;
  /** A directory that the caller removes. Default: a temporary one. */
  readonly data?: string;
  /** The directory whose dist/ the nodes run. Default: this checkout. */
  readonly build?: string;
  /** Whether `build` may be an earlier release, which must format its own stores. */
  readonly isRelease?: boolean;
  /** How many of the first nodes vote. Default: as many as the product would choose. */
  readonly voters?: number;
};

export class ClusterLauncher implements AsyncDisposable {
  readonly data: string;
  readonly programs: NodeProgram[] = [];
  readonly #options: LauncherOptions;

  constructor(options: LauncherOptions) {
    this.#options = options;
    this.data = options.data ?? mkdtempSync(join(tmpdir(), "holdfast-cluster-"));
    if (options.data === undefined) removeOnExit(this.data);
    for (let at = 0; at < options.nodes; at++) this.#add(at);
  }

  get planned(): PlannedNode[] {
    return this.programs.map(({ planned }) => planned);
  }

  get addresses(): string[] {
    return this.programs.map(({ address }) => address);
  }

  program(id: string): NodeProgram {
    const program = this.programs.find((one) => one.id === id);
    if (program === undefined) throw new Error(`there is no node ${id}`);
    return program;
  }

  /** Formats the voters' stores, and writes each node's file with the given fields added. */
  async configure(fieldsOf: (node: PlannedNode, at: number) => object): Promise<void> {
    const { nodes, voters: count = targetVoterCount(nodes) } = this.#options;
    const voters: object[] = [];
    for (const node of this.planned.slice(0, count)) {
      voters.push({ id: node.id, storeId: await this.#format(node), address: node.address });
    }
    for (const [at, node] of this.planned.entries()) {
      writeConfig(node, { voters, nodes, ...fieldsOf(node, at) });
    }
  }

  start(): void {
    for (const program of this.programs) program.start();
  }

  /** Starts another node, such as n4, which joins through the first one. */
  join(id: string, fields: object = {}): NodeProgram {
    const program = this.#add(Number(id.slice(1)) - 1);
    writeConfig(program.planned, { join: this.addresses[0], ...fields });
    program.start();
    return program;
  }

  /** Stops all nodes with a checkpoint, and kills those that take longer than `msMax`. */
  async stop(msMax: number): Promise<void> {
    await Promise.all(this.programs.map((program) => program.stop(msMax)));
  }

  async kill(): Promise<void> {
    for (const program of this.programs) program.kill();
    await Promise.all(this.programs.map((program) => program.ended()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    if (this.#options.data !== undefined) return;
    rmSync(this.data, { recursive: true, force: true, maxRetries: 3 });
  }

  #add(at: number): NodeProgram {
    const { basePort, build = repoRoot } = this.#options;
    const program = new NodeProgram(planNode({ data: this.data, basePort }, at), build);
    this.programs.push(program);
    return program;
  }

  async #format({ id, directory }: PlannedNode): Promise<string> {
    const { build = repoRoot, isRelease } = this.#options;
    mkdirSync(directory, { recursive: true });
    if (!isRelease) return await formatStore(directory);
    const args = [mainModuleOf(build), "--format", "--id", id, "--data", directory];
    return execFileSync(process.execPath, args, { encoding: "utf8" }).trim();
  }
}

/** Writes a node's configuration. The defaults use only fields that every release supports. */
function writeConfig(node: PlannedNode, fields: object): void {
  const { id, directory: data, address: listen, httpAddress: http } = node;
  const defaults = { id, data, listen, http, memory: "256mb", log: join(data, "node.log") };
  mkdirSync(data, { recursive: true });
  writeFileSync(node.config, JSON.stringify({ ...defaults, ...fields }));
}
