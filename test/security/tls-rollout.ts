// `npm run acceptance -- security`: under load and with rolling restarts, three nodes enable TLS
// and users, then rotate the CA, certificates and tokens. Exits with 1 if any operation failed.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CacheClient, type ConnectOptions, connect } from "../../src/sdk/index.js";
import {
  initAuthority,
  renewAuthority,
  retireAuthorities,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { startMixedCluster } from "../compat/upgrade/mixed-cluster.js";
import { removeOnExit } from "../support/command-line.js";
import { repoRoot } from "../support/machine.js";

const nodes = ["n1", "n2", "n3"];
const days = 10;
const workers = 16;
/** Long enough for nodes to reload their TLS files, which they check once a second. */
const reloadMs = 2500;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** An application that reads and writes until it is stopped. */
class Application {
  readonly #name: string;
  readonly #client: CacheClient;
  readonly #errors: string[] = [];
  #operations = 0;
  #isStopped = false;
  readonly #work: Promise<unknown>;

  private constructor(name: string, client: CacheClient) {
    this.#name = name;
    this.#client = client;
    this.#work = Promise.all(Array.from({ length: workers }, (_, at) => this.#run(at)));
  }

  static async start(name: string, options: ConnectOptions): Promise<Application> {
    return new Application(name, await connect(options));
  }

  async #run(worker: number): Promise<void> {
    const items = this.#client.namespace("default");
    for (let turn = 0; !this.#isStopped; turn++) {
      const key = `${this.#name}.${worker}.${turn % 500}`;
      try {
        await items.set(key, Buffer.from(`${turn}`), { writeConcern: "insync" });
        const cached = await items.get(key);
        if (Buffer.from(cached ?? []).toString() !== `${turn}`) throw new Error("another value");
        this.#operations += 2;
      } catch (error) {
        this.#errors.push(`${new Date().toISOString()} ${String(error)}`);
      }
    }
  }

  /** Stops the load and returns the number of failed operations. */
  async stop(): Promise<number> {
    this.#isStopped = true;
    await this.#work;
    await this.#client.close();
    print(`${this.#name}: ${this.#operations} operations, ${this.#errors.length} errors`);
    for (const error of this.#errors.slice(0, 10)) print(`  ${error}`);
    return this.#errors.length;
  }
}

async function main(): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-certs-"));
  removeOnExit(folder);
  const ca = await initAuthority(folder, days);
  const issueAll = async (): Promise<void> => {
    for (const name of nodes) {
      const subject = { kind: "node", name, hosts: ["localhost", "127.0.0.1"] } as const;
      await writeCertificate(folder, subject, { days, file: name });
    }
    await writeCertificate(folder, { kind: "user", name: "admin" }, { days, file: "admin" });
  };
  await issueAll();
  const flagsOf = (node: string): string[] => {
    const [cert, key] = [join(folder, `${node}.pem`), join(folder, `${node}.key`)];
    return ["--tls-cert", cert, "--tls-key", key, "--tls-ca", ca];
  };
  const [cert, key] = [join(folder, "admin.pem"), join(folder, "admin.key")];

  await using cluster = await startMixedCluster({ build: repoRoot, shards: 16 });
  const endpoints = cluster.addresses;
  print("without security");
  const old = await Application.start("plain", { endpoints, tls: false });

  for (const node of nodes) {
    await cluster.replace(node, repoRoot, [...flagsOf(node), "--tls-optional"]);
    print(`${node} takes both`);
  }
  await cluster.useClient(new CacheClient({ endpoints, tls: { ca, cert, key } }));
  const { users } = cluster.client.admin;
  await users.create("shop", [{ role: "writer", namespaces: "*" }]);
  let { id, token } = await users.newToken("shop");
  const shop = await Application.start("secure", { endpoints, tls: { ca }, token: () => token });
  let errors = await old.stop();

  for (const node of nodes) {
    await cluster.replace(node, repoRoot, flagsOf(node));
    print(`${node} demands credentials`);
  }

  await renewAuthority(folder, days);
  await delay(reloadMs);
  await issueAll();
  await delay(reloadMs);
  const before = id;
  ({ id, token } = await users.newToken("shop"));
  await users.revoke("shop", { tokens: [before] });
  print(`token ${id} replaces ${before}`);
  retireAuthorities(folder);
  await delay(reloadMs);
  for (const node of nodes) {
    await cluster.replace(node, repoRoot, flagsOf(node));
    print(`${node} has only the new authority`);
  }
  errors += await shop.stop();
  return errors;
}

process.exitCode = (await main()) === 0 ? 0 : 1;
