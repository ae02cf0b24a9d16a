// One job on one side: its preparation, warm-up and turns. Lengths are in CPU time, so that a busy
// machine does as much work as an idle one.

import { setTimeout as delay } from "node:timers/promises";
import { repoRoot } from "../../support/machine.js";
import { cpuTimeOf, familyOf } from "./cpu.js";
import { viaSdk } from "./holdfast-clients.js";
import { type Cache, concurrently, type Job, type Open, type Servers, type Side } from "./job.js";
import { cachectl } from "./programs.js";
import { viaConnections, viaPipeline } from "./redis-clients.js";
import { flush } from "./servers.js";

/** CPU microseconds per call. */
export type Cost = { readonly servers: number; readonly client: number };
type Turn = Cost & { readonly spentMs: number; readonly mainShare: number };

/** Below this share of the main threads, V8 is still compiling in the background. */
const warmMainShare = 0.93;
const turnMsMax = 300_000;
let namespaces = 0;

export class Subject {
  readonly side: Side;
  readonly #job: Job;
  readonly #width: number;
  readonly #open: Open;
  readonly #turnMs: number;
  #cache!: Cache;
  #helper!: Cache;
  #next = 0;
  #count: number;

  constructor(servers: Servers, job: Job, open: Open, turnMs: number) {
    const db = servers.build && job.settings ? ++namespaces : 0;
    const namespace = db > 0 ? `case${db}` : (job.table ?? "default");
    this.side = { ...servers, namespace, db, cleanUps: [] };
    this.#job = job;
    this.#width = job.width ?? 32;
    this.#count = this.#width;
    this.#open = open;
    const { nodes, processes = nodes } = servers.stage;
    // A turn that waits for background work is longer, so that idle work counts for little.
    this.#turnMs = turnMs * (job.settleMs ? 3 : 1) * (servers.build ? Math.sqrt(processes) : 0.5);
  }

  async prepare(): Promise<void> {
    const { side } = this;
    if (side.db > 0) await this.#createNamespace();
    else side.cleanUps.push(() => flush(side));
    if (!side.build) await this.#configureRedis();
    this.#cache = await this.#open(side, this.#width);
    this.#helper = await (side.build && this.#open !== viaPipeline ? viaSdk : viaPipeline)(side);
    side.cleanUps.unshift(...[this.#cache, this.#helper].map((cache) => () => cache.close()));
    await this.#job.data?.(this.#helper, side);
  }

  /** Returns whether compilation settled for two turns within the limit. */
  async warmUp(msMax: number): Promise<boolean> {
    if (this.#job.isOnce) return true;
    let calmTurns = 0;
    for (let spent = 0; calmTurns < 2 && spent < msMax; ) {
      const { spentMs, mainShare } = await this.turn();
      const isCalm = mainShare > warmMainShare || !this.side.build || this.#job.isCold;
      calmTurns = isCalm && spentMs > this.#turnMs / 2 ? calmTurns + 1 : 0;
      spent += spentMs;
    }
    return calmTurns >= 2;
  }

  /** Measures one turn, and adjusts the length of the next one. */
  async turn(): Promise<Turn> {
    const [job, width, first, count] = [this.#job, this.#width, this.#next, this.#count];
    this.#next += count;
    const begun = this.#clocks();
    if (job.before) {
      const range = { width: width > 4 ? 128 : 4, first, count };
      await concurrently(range, async (i) => job.before?.(this.#helper, i, this.side));
      await delay(job.settleMs ?? 20);
    }
    const before = this.#clocks();
    await Promise.race([
      this.#calls(first, count),
      delay(turnMsMax, 0, { ref: false }).then(() => Promise.reject(new Error("no reply"))),
    ]);
    // Replicas and background work finish after the last reply.
    await delay(job.settleMs ?? 10);
    const after = this.#clocks();
    const spentMs = (after.all + after.client - begun.all - begun.client) / 1000;
    const growth = job.isOnce ? 1 : Math.min(8, this.#turnMs / spentMs);
    this.#count = width * Math.ceil((count * growth) / width);
    return {
      servers: (after.all - before.all) / count,
      client: (after.client - before.client) / count,
      spentMs,
      mainShare: (after.main - before.main) / (after.all - before.all),
    };
  }

  async cleanUp(): Promise<void> {
    for (const cleanUp of this.side.cleanUps.splice(0)) await cleanUp();
  }

  async #calls(first: number, count: number): Promise<void> {
    const [job, cache, side, open] = [this.#job, this.#cache, this.side, this.#open];
    await concurrently({ width: this.#width, first, count }, (i) => job.call(cache, i, side, open));
    await job.after?.(cache, first + count, side);
  }

  #clocks(): { all: number; main: number; client: number } {
    const servers = cpuTimeOf(this.side.pids.flatMap(familyOf));
    return { ...servers, client: cpuTimeOf([process.pid]).all };
  }

  async #createNamespace(): Promise<void> {
    const { side } = this;
    const settings = [`redis_db=${side.db}`, ...`${this.#job.settings}`.split(" ")];
    await cachectl(side, ["namespace", "create", side.namespace, ...settings, "--wait"]);
    // The baseline's cachectl may lack `--yes`.
    const deletion = ["namespace", "delete", side.namespace, "--wait", "--yes"];
    side.cleanUps.push(() => cachectl({ ...side, build: repoRoot }, deletion));
  }

  async #configureRedis(): Promise<void> {
    const { side } = this;
    const settings = this.#job.redisSettings;
    if (settings === undefined) return;
    const replicas = side.stage.hasReplicas ? side.redisPorts.map((port) => port + 1) : [];
    for (const port of [...side.redisPorts, ...replicas]) {
      const { redis } = await viaConnections({ ...side, redisPorts: [port] });
      const old = (await redis.call("CONFIG", "GET", ...Object.keys(settings))) as object;
      const restored = Array.isArray(old) ? old : Object.entries(old).flat();
      await redis.call("CONFIG", "SET", ...Object.entries(settings).flat());
      side.cleanUps.push(async () => {
        await redis.call("CONFIG", "SET", ...restored);
        redis.disconnect();
      });
    }
  }
}
