// A steady load through any release's SDK. It records acknowledged results, and detects errors and
// lost or changed data.
import { setTimeout as delay } from "node:timers/promises";
import type * as Library from "../../../src/sdk/index.js";

/** The part of the library that every release has. */
type Sdk = Pick<typeof Library, "connect" | "text">;
type Items = Library.NamespaceClient<string>;

const workers = 4;
const keysPerWorker = 25;
/** The pause between a worker's rounds, so that the load does not saturate a small machine. */
const pauseMs = 20;
/** Generous, so that results do not depend on the machine's load. */
const timeoutMs = 30_000;
const findingsMax = 20;

/** The namespaces that it uses. */
export const namespaces = {
  /** Every acknowledged write survives a crash. */
  ledger: { write_concern: "insync", eviction: "none", max_bytes: "16mb" },
  /** Acknowledged writes survive every planned change. */
  notes: { write_concern: "async", max_bytes: "16mb" },
  /** Read from near caches. */
  catalogue: { max_bytes: "16mb" },
} as const;

/** One application. */
export class VerifyingLoad {
  /** Errors that the client did not recover from, and reads that contradict an acknowledgement. */
  readonly errors: string[] = [];
  readonly lost: string[] = [];
  /** The number of operations attempted. */
  operations = 0;
  readonly #name: string;
  readonly #client: Library.CacheClient;
  readonly #sdk: Sdk;
  readonly #ledger = new Map<string, string>();
  readonly #notes = new Map<string, string>();
  #verifiesNotes = true;
  #running: Promise<unknown> = Promise.resolve();
  #isStopping = false;

  private constructor(name: string, sdk: Sdk, client: Library.CacheClient) {
    this.#name = name;
    this.#sdk = sdk;
    this.#client = client;
  }

  /** Connects and starts the workers. */
  static async start(name: string, sdk: Sdk, endpoints: readonly string[]): Promise<VerifyingLoad> {
    const near = { maxBytes: "8mb", namespaces: ["catalogue"] };
    const load = new VerifyingLoad(name, sdk, await sdk.connect({ endpoints, timeoutMs, near }));
    const all = Array.from({ length: workers }, (_, worker) => load.#work(worker));
    load.#running = Promise.all(all);
    return load;
  }

  /** Whether acknowledged writes to `notes` must survive. Turned off while a node is killed. */
  set verifiesNotes(isEnabled: boolean) {
    this.#verifiesNotes = isEnabled;
    this.#notes.clear();
  }

  /** Stops the load and verifies all acknowledged writes. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
    for (const [key, value] of this.#ledger) await this.#expect("ledger", key, value);
    for (const [key, value] of this.#notes) await this.#expect("notes", key, value);
    await this.#client.close();
  }

  async #work(worker: number): Promise<void> {
    const [ledger, notes, catalogue] = [
      this.#items("ledger"),
      this.#items("notes"),
      this.#items("catalogue"),
    ];
    for (let round = 0; !this.#isStopping; round++) {
      const key = `${this.#name}-${worker}-${round % keysPerWorker}`;
      await this.#write("ledger", key, String(round));
      await this.#write("notes", key, String(round));
      await this.#count(`${this.#name}-${worker}-count`, round + 1);
      await this.#try("getOrLoad", () => catalogue.getOrLoad(key, () => key, { ttl: "10s" }));
      if (round % 5 === 4) await this.#invalidate(ledger, key);
      if (round % 7 === 6) {
        await this.#try("delete", () => notes.delete(key));
        this.#notes.delete(key);
      }
      await delay(pauseMs);
    }
  }

  #items(namespace: keyof typeof namespaces): Items {
    return this.#client.namespace(namespace, { codec: this.#sdk.text });
  }

  async #write(namespace: "ledger" | "notes", key: string, value: string): Promise<void> {
    const records = namespace === "ledger" ? this.#ledger : this.#notes;
    // Until it is acknowledged, both the old value and the new one are valid.
    records.delete(key);
    const done = await this.#try("set", () => this.#items(namespace).set(key, value));
    if (done === undefined || (namespace === "notes" && !this.#verifiesNotes)) return;
    records.set(key, value);
    await this.#expect(namespace, key, value);
  }

  /** Increments a counter, which reveals both duplicated and lost writes. */
  async #count(key: string, expected: number): Promise<void> {
    const counted = await this.#try("increment", () => this.#items("ledger").increment(key, 1));
    if (counted !== undefined && counted.value !== expected) {
      this.#report(this.lost, `${key} counts ${counted.value} of ${expected}`);
    }
  }

  /** Checks that a tag invalidation removes its item. */
  async #invalidate(ledger: Items, key: string): Promise<void> {
    const tagged = `${key}-tagged`;
    await this.#try("set", () => ledger.set(tagged, "old", { tags: [key] }));
    const receipt = await this.#try("invalidateTags", () => ledger.invalidateTags([key]));
    if (receipt === undefined) return;
    const left = await this.#try("get", () => ledger.get(tagged));
    if (left !== undefined) this.#report(this.lost, `the invalidation of ${tagged}`);
  }

  async #expect(namespace: "ledger" | "notes", key: string, value: string): Promise<void> {
    const records = namespace === "ledger" ? this.#ledger : this.#notes;
    const result = await this.#try("get", async () => ({
      value: await this.#items(namespace).get(key),
    }));
    // The expectation may have been cleared during the read.
    if (result === undefined || result.value === value || records.get(key) !== value) return;
    this.#report(this.lost, `${namespace} ${key} holds ${result.value}, acknowledged was ${value}`);
  }

  async #try<Result>(what: string, work: () => Promise<Result>): Promise<Result | undefined> {
    this.operations++;
    try {
      return await work();
    } catch (error) {
      const { code = "" } = error as { readonly code?: string };
      this.#report(this.errors, `${what}: ${code} ${(error as Error).message}`);
      return undefined;
    }
  }

  #report(findings: string[], text: string): void {
    findings.push(findings.length < findingsMax ? `${this.#name}: ${text}` : "…");
  }
}
