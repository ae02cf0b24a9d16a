// The model of an origin worker beside PostgreSQL. Clients set and delete rows, and with
// write-behind also increment counters and add rows that refer to a new one on another node.

import { utf8 } from "../../../src/base/bytes.js";
import { getOrCreate } from "../../../src/base/maps.js";
import type { Random } from "../../../src/base/random.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import type { SlotRange } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import { type CacheClient, CacheError, connect, json } from "../../../src/sdk/index.js";
import type { TestPostgres } from "../../../test/workers/origin/own-postgres.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import type { WorkerFile } from "../../world/live/live-worker.js";
import { backlogOf } from "../faults.js";
import type { ModelContext, WorkerAddresses, WorkerFault, WorkerModel } from "../model.js";
import { CounterModel } from "./counter-model.js";
import { hasOpenWrite, slowRowMs, startDatabase, takeCommits, validOwner } from "./database.js";
import { fenceFaults } from "./fence-faults.js";
import { type Outcome, RowModel } from "./row-model.js";
import { createNamespaces, isServed, type WritePolicy, workerFileOf } from "./setup.js";

type Item = { readonly n: number; readonly owner: number; readonly parent: string | null };

const keysPerClient = 8;
const counterCount = 6;
const timeoutMs = 2000;
/** Either kind keeps one transaction of each node busy for longer than the flush timeout. */
const backlogRows = { invalid: 8000, slow: 3300 };
const backlogRowsAtOnce = 250;

export class OriginModel implements WorkerModel {
  /** A silent connection is given up after 30 s, and so is the next one that was open then. */
  readonly progressMs = { fixed: 75_000, each: slowRowMs };
  readonly faults: Readonly<Record<string, WorkerFault>>;
  readonly #policy: WritePolicy;
  readonly #cluster: LiveCluster;
  readonly #random: Random;
  readonly #postgres: TestPostgres;
  readonly #cache: CacheClient;
  readonly #rows = new Map<string, RowModel>();
  readonly #counters = new Map<string, CounterModel>();
  /** The row that each child refers to. */
  readonly #parents = new Map<RowModel, RowModel>();

  private constructor(
    policy: WritePolicy,
    { cluster, random }: ModelContext,
    postgres: TestPostgres,
    cache: CacheClient,
  ) {
    this.#policy = policy;
    this.#cluster = cluster;
    this.#random = random;
    this.#postgres = postgres;
    this.#cache = cache;
    const rejectedRows = backlogOf(() => this.#addInvalidRows());
    this.faults = { ...fenceFaults(postgres), "rejected-rows": rejectedRows };
  }

  static async start(policy: WritePolicy, context: ModelContext): Promise<OriginModel> {
    await createNamespaces(context.cluster, policy);
    const postgres = await startDatabase();
    const endpoints = [...context.cluster.clientAddresses().values()];
    const cache = await connect({ endpoints, shared: false, timeoutMs });
    return new OriginModel(policy, context, postgres, cache);
  }

  get serverPort(): number {
    return this.#postgres.port;
  }

  get #isWriteBehind(): boolean {
    return this.#policy === "write_behind";
  }

  get #items() {
    return this.#cache.namespace("items", { codec: json<Item>() });
  }

  async restartServer(): Promise<void> {
    await this.#postgres.crash();
    await this.#postgres.launch();
  }

  workerFile(addresses: WorkerAddresses): WorkerFile {
    return workerFileOf(this.#policy, addresses);
  }

  async isReady(): Promise<boolean> {
    if (!(await isServed(this.#cluster, this.#policy))) return false;
    if (!this.#isWriteBehind) return true;
    await this.#write("key-0-0", "set");
    return (await this.#postgres.sql("SELECT FROM items")).length > 0;
  }

  isMidway(): Promise<boolean> {
    return hasOpenWrite(this.#postgres);
  }

  async request(client: number): Promise<void> {
    const random = this.#random;
    if (this.#isWriteBehind && random.chance(0.3)) {
      const key = `counter-${random.between(1, counterCount)}`;
      const end = this.#counterOf(key).begin();
      end(await outcomeOf(this.#cache.namespace("counters").increment(key)));
    } else if (this.#isWriteBehind && random.chance(0.02)) {
      await this.#addFamily();
    } else {
      const key = `key-${client}-${random.between(1, keysPerClient)}`;
      await this.#write(key, random.chance(0.1) ? "delete" : "set");
    }
  }

  addBacklog(): Promise<void> {
    return this.#addRows("slow");
  }

  async #addInvalidRows(): Promise<void> {
    await this.#addRows("invalid");
    await this.#write(`later-${this.#rows.size}`, "set");
  }

  async #addRows(kind: keyof typeof backlogRows): Promise<void> {
    const prefix = `${kind}-${this.#rows.size}`;
    // Write-through has no queue but that of concurrent requests.
    const atOnce = this.#isWriteBehind ? backlogRowsAtOnce : backlogRows.slow;
    for (let first = 0; first < backlogRows[kind]; first += atOnce) {
      const keys = Array.from({ length: atOnce }, (_, at) => `${prefix}-${first + at}`);
      const request = kind === "invalid" ? "invalid-set" : "set";
      await Promise.all(keys.map((key) => this.#write(key, request)));
    }
  }

  noteLoss(slots: readonly SlotRange[]): void {
    for (const [key, model] of [...this.#rows, ...this.#counters]) {
      const slot = slotOf(utf8(key));
      if (slots.some(({ lo, hi }) => lo <= slot && slot <= hi)) model.noteLoss();
    }
    this.#excuseOrphans();
  }

  async checkSafety(): Promise<void> {
    for (const { source, id, n } of await takeCommits(this.#postgres)) {
      (source === "items" ? this.#rowOf(id) : this.#counterOf(id)).commits.push(n);
    }
    for (const [key, model] of [...this.#rows, ...this.#counters]) {
      if (model.commits.length === 0) continue;
      const problem = model.unexplainedCommit();
      demand(problem === undefined, "worker-safety", () => `${key}: ${problem}`);
    }
  }

  async backlog(): Promise<readonly string[]> {
    await this.checkSafety();
    const unwritten = [...this.#rows].flatMap(([key, row]) => unwrittenOf(key, row));
    // Write-through acknowledges only what is committed.
    demand(this.#isWriteBehind || unwritten.length === 0, "worker-safety", () => `${unwritten[0]}`);
    for (const [key, { isComplete, state, boundsText }] of this.#counters) {
      if (!isComplete) unwritten.push(`${key} is ${state}, not ${boundsText}`);
    }
    if (unwritten.length > 0) return unwritten;
    return [...(await this.#differingItems()), ...(await this.#failingProbes())];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cache.close();
    await this.#postgres[Symbol.asyncDispose]();
  }

  /** The child's node often flushes first, and the database then rejects a valid row. */
  async #addFamily(): Promise<void> {
    const parent = `parent-${this.#rows.size}`;
    const names = Array.from({ length: 32 }, (_, at) => `child-of-${parent}-${at}`);
    const child = names.find((name) => this.#primaryOf(name) !== this.#primaryOf(parent));
    if ((await this.#write(parent, "set")) !== "acknowledged" || child === undefined) return;
    this.#parents.set(this.#rowOf(child), this.#rowOf(parent));
    await this.#write(child, "set", parent);
    this.#excuseOrphans();
  }

  #primaryOf(key: string): string | undefined {
    const { shards, slotTable } = this.#cache.map;
    return shards[slotTable[slotOf(utf8(key))] ?? 0]?.primary?.node;
  }

  /** A child is never written if its parent was lost. */
  #excuseOrphans(): void {
    for (const [child, parent] of this.#parents) {
      if (parent.requests.some(({ mayBeLost }) => mayBeLost)) child.noteLoss();
    }
  }

  async #write(
    key: string,
    kind: "set" | "delete" | "invalid-set",
    parent: string | null = null,
  ): Promise<Outcome> {
    const row = this.#rowOf(key);
    const item = { n: row.requests.length, owner: kind === "set" ? validOwner : -1, parent };
    const request = row.begin(kind);
    const call = kind === "delete" ? this.#items.delete(key) : this.#items.set(key, item);
    request.outcome = await outcomeOf(call);
    return request.outcome;
  }

  /** The clients' keys that a read does not return as the database has them. */
  async #differingItems(): Promise<readonly string[]> {
    const reads = [...this.#rows]
      .filter(([key]) => key.startsWith("key-"))
      .map(async ([key, { state }]) => {
        const read = await this.#items.get(key).then((item) => item?.n ?? null, String);
        return read === state ? [] : [`${key} is ${state}, but reads as ${read}`];
      });
    return (await Promise.all(reads)).flat();
  }

  /** Write-through refuses what it cannot write, so its progress is that it accepts writes. */
  async #failingProbes(): Promise<readonly string[]> {
    if (this.#isWriteBehind) return [];
    const probes = this.#cache.namespace("probes");
    const writes = Array.from({ length: keysPerClient }, (_, at) =>
      probes.set(`probe-${at}`, "1").then(
        () => [],
        (error) => [`probe-${at} cannot be written: ${error}`],
      ),
    );
    return (await Promise.all(writes)).flat();
  }

  #rowOf(key: string): RowModel {
    return getOrCreate(this.#rows, key, () => new RowModel(this.#isWriteBehind));
  }

  #counterOf(key: string): CounterModel {
    return getOrCreate(this.#counters, key, () => new CounterModel());
  }
}

function unwrittenOf(key: string, row: RowModel): readonly string[] {
  const final = row.finalStates();
  return final.includes(row.state) ? [] : [`${key} is ${row.state}, not ${final.at(-1)}`];
}

async function outcomeOf(call: Promise<unknown>): Promise<Outcome> {
  try {
    await call;
    return "acknowledged";
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    return error.outcome === "refused" ? "refused" : "unknown";
  }
}
