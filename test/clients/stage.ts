// What the table of cases runs on: a secured cluster, an origin, and one application per client.

import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  renewAuthority,
  retireAuthorities,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { ProcessCluster } from "../support/cluster.js";
import { type ExampleApp, startClients } from "./example-apps.js";
import { Origin } from "./origin.js";

export const itemBytesMax = 6 * 2 ** 20;
export const originConcurrency = 2;
/** A node rereads its certificates every second. */
const reloadMs = 2500;

export class Stage implements AsyncDisposable {
  readonly cluster: ProcessCluster;
  readonly origin: Origin;
  readonly nodes: readonly string[];
  apps: readonly ExampleApp[] = [];
  #credentials = "";
  readonly #tokenIds = new Map<string, string>();

  private constructor(cluster: ProcessCluster, origin: Origin) {
    this.cluster = cluster;
    this.origin = origin;
    this.nodes = cluster.addresses.map((_, at) => `n${at + 1}`);
  }

  /** @param userRate with this rate limit, there is one node, so that one batch exhausts it */
  static async start(basePort: number, userRate?: number): Promise<Stage> {
    const cluster = await ProcessCluster.start({
      nodes: userRate === undefined ? 3 : 1,
      basePort,
      shards: 6,
      secure: true,
      fieldsOf: () => ({ userRate }),
    });
    const stage = new Stage(cluster, await Origin.start());
    await stage.#prepare().catch(async (error: unknown) => {
      await stage[Symbol.asyncDispose]();
      throw error;
    });
    return stage;
  }

  async #prepare(): Promise<void> {
    const { cluster, origin } = this;
    const { admin } = cluster.client;
    const { HOLDFAST_CA = "" } = await cluster.environment();
    this.#credentials = dirname(HOLDFAST_CA);
    await admin.setNamespace("default", { max_item_bytes: `${itemBytesMax}`, ttl_negative: "1m" });
    const roles = { app: "writer", certified: "writer", viewer: "reader" } as const;
    for (const [user, role] of Object.entries(roles)) {
      await admin.users.create(user, [{ role, namespaces: "*" }]);
      await this.issueToken(user);
    }
    await this.#issueCertificate("certified", "certified");
    this.apps = startClients({
      HOLDFAST_CA,
      NODES: cluster.addresses.join(),
      URLS: this.nodes.map((id) => `https://${cluster.program(id).planned.httpAddress}`).join(),
      ORIGIN: origin.url,
      no_proxy: "localhost,127.0.0.1",
    });
    for (const app of this.apps) {
      const limit = { origin_concurrency: `${originConcurrency}`, origin_timeout: "1m" };
      await admin.createNamespace(limitedNamespaceOf(app), { max_bytes: "1mb", ...limit });
    }
    await this.untilCaching();
  }

  async untilCaching(): Promise<void> {
    // More would exceed the rate limit of a single node.
    const keys = this.nodes.length === 1 ? 1 : undefined;
    for (const app of this.apps) await this.origin.untilCaching(app, {}, keys);
  }

  /** Replaces the user's token file, as `cachectl user token` does, and revokes the old token. */
  async issueToken(user: string): Promise<void> {
    const { users } = this.cluster.client.admin;
    const { id, token } = await users.newToken(user);
    writeFileSync(this.fileOf(`${user}.token`), `${token}\n`);
    const old = this.#tokenIds.get(user);
    this.#tokenIds.set(user, id);
    if (old === undefined) return;
    // Calls in flight may finish, but the Go and Python clients need not have reread the file yet.
    await delay(700);
    await users.revoke(user, { tokens: [old] });
  }

  fileOf(name: string): string {
    return join(this.#credentials, name);
  }

  async #issueCertificate(name: string, file: string): Promise<void> {
    await writeCertificate(this.#credentials, { kind: "user", name }, { days: 10, file });
  }

  /** Follows the manual's procedure. Open connections are unaffected until the nodes restart. */
  async rotateAuthority(): Promise<void> {
    await renewAuthority(this.#credentials, 10);
    await delay(reloadMs);
    for (const name of this.nodes) {
      const subject = { kind: "node", name, hosts: ["localhost", "127.0.0.1"] } as const;
      const place = { days: 10, to: this.cluster.folderOf(name), file: "node" };
      await writeCertificate(this.#credentials, subject, place);
    }
    await this.#issueCertificate("admin", "client");
    await this.#issueCertificate("certified", "certified");
    await delay(reloadMs);
    retireAuthorities(this.#credentials);
  }

  signalAll(signal: NodeJS.Signals): void {
    for (const node of this.nodes) this.cluster.program(node).signal(signal);
  }

  async killAll(): Promise<void> {
    this.signalAll("SIGKILL");
    await Promise.all(this.nodes.map((node) => this.cluster.program(node).ended()));
  }

  /** Resumes or starts every node, and waits until all applications use the cache again. */
  async recover(): Promise<void> {
    for (const node of this.nodes) {
      const program = this.cluster.program(node);
      if (!program.signal("SIGCONT")) program.start();
    }
    await this.cluster.untilHealthy();
    await this.untilCaching();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const app of this.apps) app.stop();
    await this.origin[Symbol.asyncDispose]();
    await this.cluster[Symbol.asyncDispose]();
  }
}

/** The client's own namespace with an origin limit. */
export function limitedNamespaceOf({ name }: ExampleApp): string {
  return `limited-${name.toLowerCase()}`;
}
