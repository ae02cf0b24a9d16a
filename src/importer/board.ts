// Coordination of imports through the namespace `imports`, which holds each importer's claim and
// progress, the source server's address, and operators' requests to switch or go back.

import { CacheError } from "../model/cache-error.js";
import type { ImportPhase } from "../model/namespace-config.js";
import type { CacheClient } from "../sdk/cache-client.js";
import { json } from "../sdk/codec.js";

/** The state of one namespace's import, as its importer last told it. */
export type ImportStatus = {
  readonly namespace: string;
  readonly importer: string;
  /** "host:port/database". */
  readonly source: string;
  readonly phase: ImportPhase;
  /** Whether every key has been copied since changes were last missed. */
  readonly isComplete: boolean;
  /** Keys that the present or last pass has seen, and how many the deciding side has. */
  readonly scanned: number;
  readonly keys: number;
  /** Changed keys that the other side still lacks. */
  readonly pending: number;
  /** Keys that cannot be copied, and some of them with the reason. */
  readonly skipped: number;
  readonly skippedKeys: readonly string[];
  /** Keys that were compared on both sides, those that differed, and the last of them. */
  readonly compared: number;
  readonly different: number;
  readonly differentKeys: readonly string[];
  /** Requests of the cluster's clients that the old server has answered. */
  readonly relayed: number;
  /** Other clients that have just used the old server; null = it does not tell. */
  readonly oldClients: readonly string[] | null;
  /** Since when the old server is no longer asked, as an ISO date. */
  readonly switchedAt: string | null;
  /** Why the old server tells of no changes. */
  readonly deafness: string | null;
  readonly trouble: string | null;
  /** The last wish that it has ended, and why it was refused. */
  readonly answer: { readonly id: string; readonly refusal: string | null } | null;
};

/** What an operator wants. */
export type Wish = {
  readonly id: string;
  readonly turn: "switch" | "back";
  readonly isForced: boolean;
};

/** What outlasts an importer. */
export type ImportRecord = { readonly source: string; readonly switchedAt: string | null };

const boardName = "imports";
const boardConfig = {
  max_bytes: "4mb",
  write_concern: "insync",
  near_allowed: "false",
  trusted_outage: "none",
};
/** Milliseconds after which a silent importer is replaced. Requests wait longer than that. */
const claimMs = 3000;
const claimTriesMax = 3;
/** Milliseconds for which a wish counts unless its operator repeats it. */
const wishMs = 5000;

export class Board {
  readonly #cache: CacheClient;

  constructor(cache: CacheClient) {
    this.#cache = cache;
  }

  async create(): Promise<void> {
    const { admin } = this.#cache;
    if ((await admin.namespaces()).some(({ name }) => name === boardName)) return;
    await admin.createNamespace(boardName, boardConfig).catch((error: unknown) => {
      if (!(error instanceof CacheError) || error.code !== "NAMESPACE_EXISTS") throw error;
    });
  }

  /**
   * Says that this importer has the namespace. Returns the version of its claim, which grows from
   * claim to claim; undefined = another importer has it.
   */
  async claim(status: ImportStatus): Promise<number | undefined> {
    const key = `status:${status.namespace}`;
    const items = this.#items<ImportStatus>();
    // A refused write may only mean that the claim has expired, or that an earlier one came late.
    for (let tries = 0; tries < claimTriesMax; tries++) {
      const present = await items.lookup(key);
      const isHeld = present.status === "HIT";
      if (isHeld && present.value.importer !== status.importer) return undefined;
      const condition = isHeld ? { ifVersion: present.version } : { ifAbsent: true };
      const { stored, version } = await items.set(key, status, { ttl: claimMs, ...condition });
      if (stored) return version;
    }
    throw new CacheError(
      "CONFLICT",
      "cannot claim the import: the cluster is responding too slowly",
    );
  }

  /** Lets the next importer begin at once. */
  async release(namespace: string, importer: string): Promise<void> {
    if ((await this.status(namespace))?.importer !== importer) return;
    await this.#items().delete(`status:${namespace}`);
  }

  /** undefined = no importer runs. */
  status(namespace: string): Promise<ImportStatus | undefined> {
    return this.#get(`status:${namespace}`);
  }

  record(namespace: string): Promise<ImportRecord | undefined> {
    return this.#get(`record:${namespace}`);
  }

  async setRecord(namespace: string, record: ImportRecord): Promise<void> {
    await this.#items().set(`record:${namespace}`, record, { ttl: "none" });
  }

  wish(namespace: string): Promise<Wish | undefined> {
    return this.#get(`wish:${namespace}`);
  }

  async setWish(namespace: string, wish: Wish | undefined): Promise<void> {
    if (wish === undefined) await this.#items().delete(`wish:${namespace}`);
    else await this.#items().set(`wish:${namespace}`, wish, { ttl: wishMs });
  }

  #items<Value>() {
    return this.#cache.namespace(boardName, { codec: json<Value>() });
  }

  async #get<Value>(key: string): Promise<Value | undefined> {
    try {
      return await this.#items<Value>().get(key);
    } catch (error) {
      if (error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE") return undefined;
      throw error;
    }
  }
}
