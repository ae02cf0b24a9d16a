// Redis clients in four languages append numbers to lists on both ports, and resend unanswered
// commands. A rolling restart may cause no error and no duplicate, and a `kill -9` no loss.

import { deepStrictEqual } from "node:assert";
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { Redis } from "ioredis";
import { until } from "../eventually.js";
import { Balancer } from "../queues/balancer.js";
import { ProcessCluster } from "../support/cluster.js";
import { log } from "../support/command-line.js";
import { nodes, type Row, restartNode } from "./restarts.js";

const lists = 16;
const libraries = [
  ["ioredis", process.execPath, "append.mjs"],
  ["redis-py", "/usr/bin/python3", "append.py"],
  ["redis-rb", "ruby", "append.rb"],
  ["phpredis", "php", "append.php"],
] as const;

class Writer {
  readonly name: string;
  readonly acknowledged: string[] = [];
  readonly errors: string[] = [];
  #child: ChildProcess | undefined;
  #failure: string | undefined;
  #crashes = 0;
  #completed = 0;

  constructor([library, program, file]: (typeof libraries)[number], mode: string, ports: number[]) {
    this.name = `${library}/${mode}`;
    const path = fileURLToPath(new URL(`apps/${file}`, import.meta.url));
    this.#start(program, [path, this.name, mode, ...ports.map(String)]);
    process.once("exit", () => this.stop());
  }

  stop(): void {
    this.#child?.kill("SIGKILL");
  }

  #start(program: string, args: string[]): void {
    const child = spawn(program, args, { env: { ...process.env, FIRST: `${this.#completed}` } });
    this.#child = child;
    let lastLog = "";
    createInterface(child.stderr).on("line", (line) => {
      lastLog = line;
    });
    createInterface(child.stdout).on("line", (line) => {
      this.#completed++;
      if (line.startsWith("ok ")) this.acknowledged.push(line.slice(3));
      else this.errors.push(line);
    });
    child.on("error", (error) => log(`${this.name}: ${error.message}`));
    child.on("close", (code, signal) => {
      // phpredis 5 crashes on some redirections, also with Redis; PHP-FPM would restart it too.
      if (program === "php" && signal === "SIGSEGV" && ++this.#crashes < 10)
        this.#start(program, args);
      else this.#failure = `${this.name} exited with ${signal ?? code}: ${lastLog}`;
    });
  }

  /** Waits until it has written to every list again. */
  async awaitProgress(): Promise<void> {
    const goal = this.acknowledged.length + 2 * lists;
    await until(`${this.name} writes`, () => {
      if (this.#failure) throw new Error(this.#failure);
      return this.acknowledged.length >= goal;
    });
  }

  async audit(redis: Redis) {
    const acknowledged = [...this.acknowledged];
    const keys = Array.from({ length: lists }, (_, at) => `${this.name}:${at}`);
    const stored = (await Promise.all(keys.map((key) => redis.lrange(key, 0, -1)))).flat();
    const distinct = new Set(stored);
    for (const error of new Set(this.errors)) log(`  ${this.name}: ${error}`);
    return {
      writes: acknowledged.length,
      lost: acknowledged.filter((number) => !distinct.has(number)).length,
      duplicates: stored.length - distinct.size,
      crashes: this.#crashes,
      errors: this.errors.splice(0).length,
    };
  }
}

export async function checkAppends(basePort: number): Promise<Row[]> {
  await using cluster = await ProcessCluster.start({
    nodes: nodes.length,
    basePort,
    shards: 6,
    redisClusterPorts: true,
  });
  await cluster.client.admin.setNamespace("default", { write_concern: "insync" });
  const ports = (offset: number) => nodes.map((_, at) => basePort + offset + at);
  await using balancer = await Balancer.start(ports(50));
  process.setMaxListeners(32);
  const writers = libraries.flatMap((library) => [
    new Writer(library, "proxy", [balancer.port]),
    new Writer(library, "cluster", ports(150)),
  ]);
  const awaitProgress = () => Promise.all(writers.map((writer) => writer.awaitProgress()));
  const rows = [];
  try {
    await awaitProgress();
    for (const how of ["terminate", "kill"] as const) {
      for (const node of how === "kill" ? nodes.slice(0, 1) : nodes) {
        await restartNode(cluster, node, how);
        await awaitProgress();
      }
      const redis = new Redis(balancer.port, "127.0.0.1");
      for (const one of writers) rows.push({ how, client: one.name, ...(await one.audit(redis)) });
      redis.disconnect();
    }
  } finally {
    for (const writer of writers) writer.stop();
  }
  const violations = rows.filter(
    ({ how, lost, duplicates, errors }) =>
      lost > 0 || (how === "terminate" && duplicates + errors > 0),
  );
  deepStrictEqual(violations, []);
  return rows;
}
