// Real nodes that a test operates with the manual's commands. They hold one namespace for each kind
// of data that cannot be loaded again: durable, unevictable and write-behind. The manual's command
// lines start the nodes, so it cannot use the shared fixtures, which write configuration files.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { codeBlocks, shellCommands } from "../docs/code-blocks.js";
import { eventually } from "../eventually.js";
import { untilHealthy } from "../support/cluster-health.js";
import { PortBlock } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

const namespaces = {
  orders: "eviction=none write_concern=insync durable=true",
  sessions: "eviction=none write_concern=insync",
  carts: "origin=read_through write_policy=write_behind",
};
export const keys = Array.from({ length: 200 }, (_, at) => `k${at}`);

export class OperatedCluster implements AsyncDisposable {
  /** The working directory of all commands. A node's data directory there is named after it. */
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-procedure-"));
  readonly #ports: PortBlock;
  readonly #nodes = new Map<string, CapturedProcess>();

  private constructor(ports: PortBlock) {
    this.#ports = ports;
  }

  static async create(): Promise<OperatedCluster> {
    return new OperatedCluster(await PortBlock.reserve());
  }

  get endpoints(): string[] {
    return [...this.#nodes].flatMap(([id, node]) => (node.hasExited() ? [] : this.addressOf(id)));
  }

  addressOf(id: string): string {
    return `127.0.0.1:${this.#ports.base + Number(id.slice(1)) - 1}`;
  }

  /** Starts these voters, and sets all keys to "old". */
  async bootstrap(...ids: string[]): Promise<void> {
    const voters = ids.map((id) => `${id}@${this.addressOf(id)}`).join();
    for (const id of ids) this.start(`--id ${id} --data ${id} --voters ${voters} --shards 6`);
    await this.untilHealthy();
    for (const [name, settings] of Object.entries(namespaces)) {
      await this.run(`namespace create ${name} ${settings} max_bytes=8mb --wait`);
    }
    await this.write("old");
  }

  start(flags: string): CapturedProcess {
    const id = /--id (\S+)/.exec(flags)?.[1] ?? "";
    const listeners = `--listen ${this.addressOf(id)} --http none`;
    const line = `${flags} ${listeners} --memory 256mb --lease-ms 2000`;
    const node = launch(programs.node, line.split(" "), this.folder);
    this.#nodes.set(id, node);
    return node;
  }

  async stop(signal: NodeJS.Signals, ...ids: string[]): Promise<void> {
    const nodes = ids.flatMap((id) => this.#nodes.get(id) ?? []);
    for (const { child } of nodes) child.kill(signal);
    await Promise.all(nodes.map(exitStatusOf));
  }

  /** Runs a command of cachectl that must succeed, and returns all that it prints. */
  async run(line: string): Promise<string> {
    const endpoints = this.endpoints.join() || this.addressOf("n1");
    const args = [...line.split(" "), "--endpoints", endpoints, "--timeout", "120s"];
    const command = launch(programs.cachectl, args, this.folder);
    const status = await exitStatusOf(command);
    const printed = command.output() + command.errors();
    expect(status, `${line}: ${printed}`).toBe(0);
    return printed;
  }

  /**
   * Runs a code block of the operations manual in its printed order, and returns all output.
   * @param names replacements for the names in the example
   */
  async follow(
    [page, heading, block = 0]: readonly [string, string, number?],
    names: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const manual = readFileSync(join(repoRoot, `docs/operations/${page}.md`), "utf8");
    let code = codeBlocks(manual.split(`\n## ${heading}\n`)[1] ?? "")[block]?.code ?? "";
    expect(code).not.toBe("");
    for (const [from, to] of Object.entries(names)) code = code.replaceAll(from, to);
    let printed = "";
    for (const { line, output } of shellCommands(code)) {
      const [program, ...args] = line.replace(/ --listen \S+| …/g, "").split(" ");
      if (program === "holdfast") {
        this.start(args.join(" "));
        await this.untilHealthy();
      } else {
        printed += await this.run(args.join(" "));
        expect(printed).toMatch(output);
      }
    }
    return printed;
  }

  connect(): Promise<CacheClient> {
    const options = { endpoints: this.endpoints, timeoutMs: 60_000, shared: false };
    return eventually(() => connect(options), 200);
  }

  async untilHealthy(): Promise<void> {
    await using cache = await this.connect();
    await untilHealthy(cache, this.endpoints.length);
  }

  async write(value: string, names: readonly string[] = Object.keys(namespaces)): Promise<void> {
    await using cache = await this.connect();
    for (const name of names) {
      const items = cache.namespace(name, { codec: text });
      await eventually(() => Promise.all(keys.map((key) => items.set(key, value))), 200);
    }
  }

  /** How many keys have each value. */
  async valuesOf(name: string): Promise<Record<string, number>> {
    await using cache = await this.connect();
    const items = cache.namespace(name, { codec: text });
    const counts: Record<string, number> = {};
    for (const value of await eventually(() => items.getMany(keys), 200)) {
      if (value !== undefined) counts[value] = (counts[value] ?? 0) + 1;
    }
    return counts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop("SIGKILL", ...this.#nodes.keys());
    await this.#ports[Symbol.asyncDispose]();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
