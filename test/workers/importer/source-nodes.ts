// The primaries of a source: one standalone server, or a cluster of three.
import type { Redis } from "ioredis";
import { expect } from "vitest";
import { clientName } from "../../../src/workers/importer/source-address.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import { RedisProcess } from "../../support/redis-server.js";

export type SourceKind = {
  readonly program?: string | undefined;
  readonly isCluster: boolean;
  readonly databases: readonly number[];
};

export class SourceNodes implements AsyncDisposable {
  readonly servers: readonly RedisProcess[];
  /** By database, a client of each node that does not block a cutover. */
  readonly #clients: ReadonlyMap<number, readonly Redis[]>;

  private constructor(servers: readonly RedisProcess[], databases: readonly number[]) {
    this.servers = servers;
    const clientsOf = (db: number) =>
      servers.map((one) => one.client({ db, protocol: 2, connectionName: clientName }));
    this.#clients = new Map(databases.map((db) => [db, clientsOf(db)]));
  }

  static async start({ program, isCluster, databases }: SourceKind): Promise<SourceNodes> {
    if (!isCluster) return new SourceNodes([await RedisProcess.start({ program })], databases);
    const busPorts = [await freePort(), await freePort(), await freePort()];
    const many = databases.length > 1 ? ["--cluster-databases", "16"] : [];
    const servers: RedisProcess[] = [];
    for (const port of busPorts) {
      const flags = ["--cluster-enabled", "yes", "--cluster-port", `${port}`, ...many];
      servers.push(await RedisProcess.start({ program, flags }));
    }
    const source = new SourceNodes(servers, databases);
    for (const [at, node] of source.clients().entries()) {
      const [lo, end] = [at, at + 1].map((third) => Math.ceil((third * 16_384) / 3));
      await node.call("CLUSTER", "ADDSLOTSRANGE", `${lo}`, Number(end) - 1);
      await node.call("CLUSTER", "SET-CONFIG-EPOCH", at + 1);
    }
    for (const node of source.clients())
      await node.call("CLUSTER", "MEET", "127.0.0.1", `${servers[0]?.port}`, `${busPorts[0]}`);
    await source.untilUp();
    return source;
  }

  url(user?: string): string {
    const url = this.servers[0]?.url ?? "";
    return user === undefined ? url : url.replace("//", `//${user}:PASSWORD@`);
  }

  clients(database = 0): readonly Redis[] {
    return this.#clients.get(database) ?? [];
  }

  callAll(name: string, ...args: readonly (string | number)[]): Promise<unknown[]> {
    return Promise.all(this.clients().map((node) => node.call(name, ...args)));
  }

  async untilUp(): Promise<void> {
    for (const node of this.clients())
      await eventually(async () => expect(await node.cluster("INFO")).toContain("state:ok"), 100);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map((one) => one[Symbol.asyncDispose]()));
  }
}
