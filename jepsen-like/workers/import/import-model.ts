// The model of a live migration from a real Redis. Clients write keys of every type through the
// cluster, while an operator cuts over and rolls back.

import { setTimeout as delay } from "node:timers/promises";
import { Redis } from "ioredis";
import { utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import type { SlotRange } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import { includes } from "../../../src/model/slot-ranges.js";
import { clientName } from "../../../src/workers/importer/source-address.js";
import { documentedAcl } from "../../../test/support/documented-users.js";
import { RedisProcess } from "../../../test/support/redis-server.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import type { WorkerFile } from "../../world/live/live-worker.js";
import { workerFaults } from "../faults.js";
import type { ModelContext, WorkerAddresses, WorkerFault, WorkerModel } from "../model.js";
import { KeyHistory } from "./key-history.js";
import { type KeyShape, largeShapes, smallShapes, stringShape, transact } from "./key-shapes.js";
import { nodeFaults } from "./node-faults.js";

type Key = {
  readonly name: string;
  readonly shape: KeyShape;
  readonly history: KeyHistory;
  /** The client that writes it; undefined if none does. */
  readonly client: number | undefined;
  readonly use: "rewritten" | "deleted-once" | "large";
};

const clientCount = 4;
/** Each is deleted at most once, so that no later write repairs a delete that was not copied. */
const sessionCount = 1200;
const backlogKeys = 10_000;
const phaseChangeMsMax = 120_000;

export class ImportModel implements WorkerModel {
  /** A silent connection is given up after 15 s, and so is the next one that was open then. */
  readonly progressMs = { fixed: 75_000, each: 5 };
  readonly needsOneAddress = true;
  readonly faults: Readonly<Record<string, WorkerFault>> = {
    ...nodeFaults,
    "freeze-phase-change": async (context) => {
      const fault = await workerFaults["freeze"]?.(context);
      if (fault === undefined) throw new HarnessFailure("there is no fault freeze");
      await (this.#side === "source" ? this.#cutOver() : this.#rollBack());
      return fault;
    },
  };
  readonly #context: ModelContext;
  /** Separate from the clients' choices, whose number depends on timing. */
  readonly #operator: Random;
  readonly #server: RedisProcess;
  readonly #source: Redis;
  readonly #nodes: readonly Redis[];
  readonly #keys: readonly Key[] = planKeys();
  /** Keys that must stay in the source once they have arrived there. */
  readonly #permanent: string[] = [];
  #side: "source" | "changing" | "cluster" = "source";
  #phaseChanges = 0;
  /** The slots whose replicas were killed since the cutover. */
  #lost: readonly SlotRange[] = [];

  private constructor(context: ModelContext, server: RedisProcess) {
    const { cluster } = context;
    this.#context = context;
    this.#operator = context.random.fork();
    this.#server = server;
    // Any other name would count as an application that still uses the source.
    this.#source = server.client({
      protocol: 2,
      connectionName: clientName,
      retryStrategy: () => 50,
    });
    this.#nodes = [...cluster.nodes.keys()].map((id) => clientOf(cluster.redisPort(id, "proxy")));
  }

  static async start(context: ModelContext): Promise<ImportModel> {
    const settings = ["eviction=none", "write_concern=insync", "--wait"];
    const set = await context.cluster.runCachectl("namespace", "set", "default", ...settings);
    if (set.code !== 0) throw new HarnessFailure(set.output);
    const acl = documentedAcl("mover");
    // With its append-only file, the server loses nothing when its process is killed.
    const server = await RedisProcess.start({ flags: ["--appendonly", "yes", "--user", ...acl] });
    const model = new ImportModel(context, server);
    await Promise.all(
      model.#keys.map(({ name, shape }) => transact(model.#source, shape.write(name, 0))),
    );
    return model;
  }

  get serverPort(): number {
    return this.#server.port;
  }

  async restartServer(): Promise<void> {
    process.kill(this.#server.pid, "SIGKILL");
    await this.#server.restart();
  }

  workerFile({ endpoints, serverPort }: WorkerAddresses): WorkerFile {
    const url = `redis://mover:PASSWORD@127.0.0.1:${serverPort}/0`;
    return { kind: "origin", config: { cache: endpoints, import: url } };
  }

  async isReady(): Promise<boolean> {
    const { code, output } = await this.#context.cluster.runCachectl("import", "status", "--json");
    return code === 0 && /"isComplete": ?true/.test(output);
  }

  /** A collection that is being written has a TTL, and no other key does. */
  async isMidway(): Promise<boolean> {
    return this.#side === "source" || /expires=[1-9]/.test(await this.#source.info("keyspace"));
  }

  async request(client: number): Promise<void> {
    const { random } = this.#context;
    const use = random.pick(["rewritten", "rewritten", "deleted-once", "large"] as const);
    const keys = this.#keys.filter((key) => key.client === client && key.use === use);
    const nodes = this.#nodes.filter(({ status }) => status === "ready");
    if (keys.length === 0 || nodes.length === 0) return;
    const { name, shape, history } = random.pick(keys);
    if (use === "deleted-once" && history.due > 0) return;
    const isDelete = use === "deleted-once" || (use === "rewritten" && random.chance(0.2));
    const [n, phaseChanges] = [history.begin(isDelete), this.#phaseChanges];
    const commands = isDelete ? [["DEL", name] as const] : shape.write(name, n);
    // Any error leaves the outcome unknown.
    const replies = await transact(random.pick(nodes), commands).catch(() => []);
    const isInSource = this.#side === "source" && phaseChanges === this.#phaseChanges;
    if (replies.length > 0) history.acknowledge(n, isInSource);
  }

  async addBacklog(): Promise<void> {
    const prefix = `bulk-${this.#permanent.length}`;
    for (let first = 0; first < backlogKeys; first += 500) {
      const names = Array.from({ length: 500 }, (_, at) => `${prefix}-${first + at}`);
      const node = this.#context.random.pick(this.#nodes);
      const write = (name: string) =>
        node.set(name, 1).then(
          () => [name],
          () => [],
        );
      const written = (await Promise.all(names.map(write))).flat();
      this.#permanent.push(...written.filter((name) => !this.#isLost(name)));
    }
  }

  noteLoss(slots: readonly SlotRange[]): void {
    if (this.#side !== "source") this.#lost = [...this.#lost, ...slots];
  }

  /** Most faults fall after the cutover, where the importer writes to the source. */
  async beforeFault(round: number): Promise<void> {
    if (round > 0 && this.#side === "cluster" && this.#operator.chance(0.3)) {
      await this.#rollBack();
    }
    if (this.#side === "source" && this.#operator.chance(0.8)) await this.#cutOver();
  }

  async finish(): Promise<void> {
    if (this.#side === "cluster") await this.#rollBack();
    await this.checkSafety();
    // Before the cutover, reads go to the source and would hide a difference.
    await this.#cutOver();
  }

  async checkSafety(): Promise<void> {
    const reads = this.#keys.map(async ({ name, shape, history }) => {
      const { floor } = history;
      const problem = history.observe(await shape.read(this.#source, name), floor);
      demand(problem === undefined, "worker-safety", () => `${name} in the source: ${problem}`);
    });
    await Promise.all(reads);
  }

  async backlog(): Promise<readonly string[]> {
    const nodes = this.#nodes.filter(({ status }) => status === "ready");
    if (nodes.length === 0) return ["no node is reachable"];
    const node = this.#context.random.pick(nodes);
    const differences = this.#keys
      .filter(({ name }) => !this.#isLost(name))
      .map(async ({ name, shape, history }) => {
        const served = await shape.read(node, name).catch((error) => `partial: ${error}` as const);
        const stored = await shape.read(this.#source, name);
        if (history.explain(served, history.due) === undefined)
          return `${name} reads as ${served}, not as request ${history.due}`;
        return served === stored ? [] : `${name} is ${served}, but ${stored} in the source`;
      });
    const values = this.#permanent.length === 0 ? [] : await this.#source.mget(this.#permanent);
    const absent = this.#permanent.filter((_, at) => values[at] === null);
    return [...(await Promise.all(differences)).flat(), ...absent.map((one) => `${one} is absent`)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) node.disconnect();
    await this.#server[Symbol.asyncDispose]();
  }

  #isLost(name: string): boolean {
    return includes(this.#lost, slotOf(utf8(name)));
  }

  async #cutOver(): Promise<void> {
    await this.#changePhase("switch");
    this.#side = "cluster";
    // A client that nobody has moved writes a key, which the cluster never has.
    const name = `forgotten-${this.#phaseChanges}`;
    await this.#source.set(name, 1);
    this.#permanent.push(name);
    await this.#awaitSourceOnlyRecord();
  }

  /** An importer that dies before it has stored such a key cannot pass it on. */
  async #awaitSourceOnlyRecord(): Promise<void> {
    const get = ["get", "-n", "imports", "source-only:default"];
    for (const deadline = performance.now() + 10_000; performance.now() < deadline; ) {
      if (/\[\\?"/.test((await this.#context.cluster.runCachectl(...get)).output)) return;
      await delay(250);
    }
  }

  async #rollBack(): Promise<void> {
    const acknowledged = this.#keys.map(({ history }) => history.due);
    const hasLoss = this.#lost.length > 0;
    if (hasLoss) {
      // Whether it refuses or not, it must not damage the source.
      await this.#tryPhaseChange("back");
      await this.checkSafety();
    }
    await this.#changePhase("back", ...(hasLoss ? ["--force"] : []));
    for (const [at, { history }] of this.#keys.entries()) {
      if (hasLoss) history.due = history.floor;
      else history.floor = Math.max(history.floor, acknowledged[at] ?? 0);
    }
    this.#lost = [];
    this.#side = "source";
    this.#phaseChanges++;
  }

  async #changePhase(...args: readonly string[]): Promise<void> {
    const deadline = performance.now() + phaseChangeMsMax;
    for (;;) {
      const { code, output } = await this.#tryPhaseChange(...args);
      if (code === 0) return;
      demand(performance.now() < deadline, "worker-progress", () => output);
      await delay(500);
    }
  }

  async #tryPhaseChange(...args: readonly string[]): Promise<{ code: number; output: string }> {
    const { cluster, log } = this.#context;
    this.#side = "changing";
    this.#phaseChanges++;
    const result = await cluster.runCachectl("import", ...args);
    log(
      `import ${args.join(" ")}: ${result.output
        .split("\n")
        .filter((line) => !line.startsWith("preparing"))
        .join("; ")}`,
    );
    return result;
  }
}

function planKeys(): Key[] {
  const keys: Key[] = [];
  const add = (name: string, shape: KeyShape, client: Key["client"], use: Key["use"]): void => {
    keys.push({ name, shape, client, use, history: new KeyHistory() });
  };
  for (const client of [...Array(clientCount).keys(), undefined]) {
    for (const [type, shape] of Object.entries(smallShapes)) {
      for (const at of [1, 2]) add(`${type}-${client ?? "idle"}-${at}`, shape, client, "rewritten");
    }
  }
  for (const [at, [type, shape]] of Object.entries(largeShapes).entries()) {
    add(`${type}-1`, shape, at, "large");
    add(`${type}-2`, shape, at + 2, "large");
  }
  for (let at = 0; at < sessionCount; at++) {
    add(`session-${at}`, stringShape, at % clientCount, "deleted-once");
  }
  return keys;
}

/** It never repeats a command, since each request must take effect at most once. */
function clientOf(port: number): Redis {
  return new Redis(port, "127.0.0.1", {
    protocol: 2,
    commandTimeout: 8000,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => 100,
  }).on("error", () => undefined);
}
