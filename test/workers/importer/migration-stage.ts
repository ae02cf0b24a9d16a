// A real Redis and a node that can restart, with a live migration between them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Redis } from "ioredis";
import { expect } from "vitest";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { ImportStateStore } from "../../../src/workers/importer/import-state-store.js";
import { clusterOf, Importer, listImports } from "../../../src/workers/importer/index.js";
import { clientName } from "../../../src/workers/importer/source-address.js";
import { cachectl, type Run } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { documentedAcl } from "../../support/documented-users.js";
import { freePort } from "../../support/port-block.js";
import { RedisProcess } from "../../support/redis-server.js";

/** The flags that create the guide's user. */
export const documentedUser = ["--user", ...documentedAcl("mover")];

export function names(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}:${at}`);
}

export class MigrationStage implements AsyncDisposable {
  readonly source: RedisProcess;
  /** A client of the source that does not block a cutover. */
  readonly redis: Redis;
  readonly cache: CacheClient;
  holdfast: Redis;
  node: RedisNode;
  readonly #flags: Readonly<Record<"data" | "listen" | "lease-ms", string>>;
  #importer: Importer | undefined;

  private constructor(source: RedisProcess, node: RedisNode, cache: CacheClient, data: string) {
    this.source = source;
    this.redis = source.client({ protocol: 2, connectionName: clientName });
    this.cache = cache;
    this.node = node;
    this.holdfast = node.client({ protocol: 2 });
    this.#flags = flagsOf(data, node.endpoint);
  }

  /** @param settings those of the namespace `default` */
  static async start(
    settings = "eviction=none",
    flags: readonly string[] = [],
  ): Promise<MigrationStage> {
    const data = mkdtempSync(join(tmpdir(), "holdfast-migration-"));
    const source = await RedisProcess.start({ flags: [...flags, ...documentedUser] });
    const node = await startRedisNode(flagsOf(data, `127.0.0.1:${await freePort()}`));
    const cache = await connect({ endpoints: [node.endpoint], shared: false });
    const stage = new MigrationStage(source, node, cache, data);
    await stage.must(`namespace set default ${settings} --wait`);
    return stage;
  }

  get url(): string {
    return this.source.url.replace("//", "//mover:PASSWORD@");
  }

  run(line: string): Promise<Run> {
    return cachectl([...line.split(" "), "--endpoints", this.node.endpoint]);
  }

  /** On a busy machine a phase change may be refused, since requests cannot wait for it. */
  must(line: string): Promise<Run> {
    return eventually(async () => {
      const run = await this.run(line);
      expect(run).toMatchObject({ code: 0 });
      return run;
    });
  }

  async status() {
    return (await listImports(this.cache, "default"))[0]?.status;
  }

  async startImporter(): Promise<void> {
    this.#importer = await Importer.start({ url: `${this.url}/0` }, clusterOf(this.cache));
  }

  /** Starts an importer, and waits until it has copied everything. */
  async follow(): Promise<void> {
    await this.startImporter();
    await this.untilCopied();
  }

  async cutOver(flags = ""): Promise<void> {
    await this.follow();
    await this.must(`import switch${flags}`);
  }

  async untilCopied(): Promise<void> {
    await eventually(() =>
      expect(this.#importer?.statuses()).toMatchObject([{ isComplete: true, pending: 0 }]),
    );
  }

  /** Waits until the importer has handled every earlier change, even if it copies nothing. */
  async untilIdle(): Promise<void> {
    await delay(200);
    await eventually(() => expect(this.#importer?.statuses()).toMatchObject([{ pending: 0 }]));
  }

  /** Waits until a later importer would know of this many keys that only the source has. */
  async untilSourceOnlyStored(count: number): Promise<void> {
    const store = new ImportStateStore(this.cache);
    await eventually(async () =>
      expect((await store.sourceOnlyKeys("default"))?.sourceOnly).toHaveLength(count),
    );
  }

  async stopImporter(): Promise<void> {
    await this.#importer?.close();
  }

  async restartNode(items: "kept" | "lost"): Promise<void> {
    // Only a graceful shutdown writes a checkpoint.
    if (items === "kept") await this.node.running.shutDown({ timeoutMs: 60_000, handsOver: true });
    await this.node[Symbol.asyncDispose]();
    this.node = await startRedisNode(this.#flags);
    this.holdfast = this.node.client({ protocol: 2 });
    await eventually(() => this.cache.admin.namespaces());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopImporter();
    await this.cache.close();
    await this.node[Symbol.asyncDispose]();
    await this.source[Symbol.asyncDispose]();
    rmSync(this.#flags.data, { recursive: true, force: true });
  }
}

/** A shard that starts empty first waits for one lease. */
function flagsOf(data: string, listen: string) {
  return { data, listen, "lease-ms": "2000" };
}
