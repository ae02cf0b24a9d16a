// Coordinates live migrations from Redis through the namespace `imports`, which holds each
// importer's claim and progress, the source server's address, and operators' cutover and rollback
// requests. Exports recognize these keys in exporter/importer-keys.ts.

import { isDeepStrictEqual } from "node:util";
import { CacheError } from "../../model/cache-error.js";
import type { ImportPhase } from "../../model/namespace-config.js";
import { importMarkerKey, importsNamespace } from "../../model/relay.js";
import type { Range } from "../../model/slot-ranges.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { json } from "../../sdk/codec.js";
import type { SourceOnlyRecord } from "./source-only-keys.js";

/** The progress of one namespace's live import from Redis, as last reported by its importer. */
export type ImportStatus = {
  readonly namespace: string;
  /** The name of the importer that has claimed the namespace. */
  readonly importer: string;
  /** The source server, as "host:port/database". */
  readonly source: string;
  readonly phase: ImportPhase;
  /** Whether a full scan has copied every key since changes were last missed. */
  readonly isComplete: boolean;
  /** Keys visited by the current or last full scan. */
  readonly scanned: number;
  /** Keys on the authoritative side: the source before the cutover, the cluster after it. */
  readonly keys: number;
  /** Changed keys that are not yet copied to the other side. */
  readonly pending: number;
  /** Keys that cannot be copied. */
  readonly skipped: number;
  /** Examples of skipped keys, each with the reason. */
  readonly skippedKeys: readonly string[];
  /** Sampled keys that were compared on both sides. */
  readonly compared: number;
  /** Compared keys that differed. */
  readonly different: number;
  /** The most recent keys that differed. */
  readonly differentKeys: readonly string[];
  /** Client requests that the cluster relayed to the source server. */
  readonly relayed: number;
  /** Clients that recently used the source server directly; `null` if it does not list them. */
  readonly oldClients: readonly string[] | null;
  /** The source's `maxmemory-policy`, and its keys without a TTL. Absent or `null` if unknown. */
  readonly sourceEviction?: { readonly policy: string; readonly keysWithoutTtl: number } | null;
  /** Only for `cachectl` of release 1.0.0-rc.3, which distrusts an importer without it. */
  readonly checksLosses?: true;
  /** The slots that are no longer copied, because the cluster lost data there after the cutover. */
  readonly lostSlots?: readonly Range[];
  /** Set while nothing is copied, until the operator chooses the data of one side. */
  readonly stop?: CopyStop;
  /** After the cutover, the known keys of the source that the cluster never had. */
  readonly sourceOnly?: number;
  /** Set if keys that are deleted while changes are not tracked may stay in the source. */
  readonly mayKeepDeletedKeys?: boolean;
  /** The error with which the source refused to let importers close each other's connections. */
  readonly fencingError?: string;
  /** The time of the cutover in ISO 8601 format; `null` before it. */
  readonly switchedAt: string | null;
  /** The error with which the authoritative side refused change tracking, if it did. */
  readonly deafness: string | null;
  /** The current error, if any. */
  readonly trouble: string | null;
  /** The last completed cutover or rollback request, with the reason if it was refused. */
  readonly answer: { readonly id: string; readonly refusal: string | null } | null;
};

/** Why nothing is copied. */
export type CopyStop = { readonly id: string; readonly reason: string };

/** The state of a `CopyGate`, which the next importer continues from. */
export type GateRecord = {
  readonly isForward: boolean;
  readonly stop: CopyStop | null;
  /** The conditions that its check has last seen. */
  readonly baseline: string | null;
  /** Unix time in milliseconds at which an importer last knew that copying was safe or stopped. */
  readonly checkedAt: number;
};

/** Each waives one check of a phase change. Most are named after their flag. */
export type Overrides = {
  readonly ignoreClients?: boolean | undefined;
  readonly ignoreScripts?: boolean | undefined;
  readonly allowEviction?: boolean | undefined;
  readonly allowIncomplete?: boolean | undefined;
  readonly skipCount?: boolean | undefined;
  /** Cuts over with the cluster's copy as it is, if copying has stopped. */
  readonly keepCopy?: boolean | undefined;
  /** Rolls back without changing the source's keys where they may be the better ones. */
  readonly keepSource?: boolean | undefined;
};

/** An operator's request to change the phase. */
export type PhaseRequest = {
  readonly id: string;
  readonly turn: "switch" | "back";
  /** `--force`: `ignoreClients` for a cutover, and `keepSource` for a rollback. */
  readonly isForced: boolean;
  readonly overrides?: Overrides | undefined;
  /** How long clients' requests may be held. */
  readonly maxPauseMs?: number | undefined;
};

/** The import state that persists across importers. */
export type ImportRecord = { readonly source: string; readonly switchedAt: string | null };

/** Identifies the latest flushes of a namespace. Each number grows with a flush of its kind. */
export type FlushVersions = {
  /** For `cachectl namespace flush`. */
  readonly generation: number;
  /** For flushes by clients: the version of the nodes' flush marker, or 0. */
  readonly note: number;
};

const namespaceSettings = {
  max_bytes: "4mb",
  write_concern: "insync",
  near_allowed: "false",
  trusted_outage: "none",
};
/**
 * Milliseconds after which an unresponsive importer is replaced. Requests wait longer than that.
 */
const claimTtlMs = 3000;
const claimTriesMax = 3;
/** Milliseconds for which a request is valid unless it is renewed. */
const requestTtlMs = 5000;

export class ImportStateStore {
  readonly #cache: CacheClient;

  constructor(cache: CacheClient) {
    this.#cache = cache;
  }

  async create(): Promise<void> {
    const { admin } = this.#cache;
    if ((await admin.namespaces()).some(({ name }) => name === importsNamespace)) return;
    await admin.createNamespace(importsNamespace, namespaceSettings).catch((error: unknown) => {
      if (!(error instanceof CacheError) || error.code !== "NAMESPACE_EXISTS") throw error;
    });
  }

  /**
   * Claims the namespace for this importer. Returns the claim's version, which increases with each
   * claim, or undefined if another importer holds it.
   * @param isRenewal whether it must be held already. After a lapse, another importer may have had
   * a later term.
   */
  async claim(status: ImportStatus, isRenewal = false): Promise<number | undefined> {
    const key = `status:${status.namespace}`;
    const items = this.#items<ImportStatus>();
    // A rejected write may only mean that the claim has expired, or that an earlier one was
    // delayed.
    for (let tries = 0; tries < claimTriesMax; tries++) {
      const current = await items.lookup(key);
      const isHeld = current.status === "HIT";
      // ⚑ lapsed-claim-ends-term
      if (!isHeld && isRenewal) return undefined;
      if (isHeld && current.value.importer !== status.importer) return undefined;
      const condition = isHeld ? { ifVersion: current.version } : { ifAbsent: true };
      const { stored, version } = await items.set(key, status, { ttl: claimTtlMs, ...condition });
      if (stored) return version;
    }
    throw new CacheError(
      "CONFLICT",
      "cannot register as the active importer: the cluster is responding too slowly",
    );
  }

  /** Releases the claim, so that the next importer can start immediately. */
  async release(namespace: string, importer: string): Promise<void> {
    if ((await this.status(namespace))?.importer !== importer) return;
    await this.#items().delete(`status:${namespace}`);
  }

  /** Returns undefined if no importer runs. */
  status(namespace: string): Promise<ImportStatus | undefined> {
    return this.#get(`status:${namespace}`);
  }

  getRecord(namespace: string): Promise<ImportRecord | undefined> {
    return this.#get(`record:${namespace}`);
  }

  async setRecord(namespace: string, record: ImportRecord): Promise<void> {
    await this.#items().set(`record:${namespace}`, record, { ttl: "none" });
  }

  /** Records a new migration, and discards the state of any earlier one. */
  async begin(namespace: string, source: string): Promise<void> {
    const stale = [
      importMarkerKey("script", namespace),
      importMarkerKey("flush", namespace),
      `flushed:${namespace}`,
      `source-only:${namespace}`,
      `gate:${namespace}`,
    ];
    await Promise.all(stale.map((key) => this.#items().delete(key)));
    await this.setRecord(namespace, { source, switchedAt: null });
  }

  /** The databases of a source that were empty on both sides when its migration began. */
  unusedDatabases(address: string): Promise<readonly number[] | undefined> {
    return this.#get(`unused:${address}`);
  }

  async setUnusedDatabases(address: string, databases: readonly number[]): Promise<void> {
    await this.#items().set(`unused:${address}`, databases, { ttl: "none" });
  }

  /** Why a relayed script would fail after the cutover, and how to dismiss the finding. */
  async scriptProblem(namespace: string): Promise<string | undefined> {
    const key = importMarkerKey("script", namespace);
    const problem = await this.#get<string>(key);
    return (
      problem && `${problem}; after fixing it, run cachectl delete -n ${importsNamespace} ${key}`
    );
  }

  async latestFlushes(namespace: string): Promise<FlushVersions> {
    const [{ generation }, note] = await Promise.all([
      this.#cache.admin.namespace(namespace),
      this.#items().lookup(importMarkerKey("flush", namespace)),
    ]);
    return { generation, note: note.status === "HIT" ? note.version : 0 };
  }

  /** The flushes that have reached the source server. */
  appliedFlushes(namespace: string): Promise<FlushVersions | undefined> {
    return this.#get(`flushed:${namespace}`);
  }

  async setAppliedFlushes(namespace: string, flushes: FlushVersions): Promise<void> {
    await this.#items().set(`flushed:${namespace}`, flushes, { ttl: "none" });
  }

  /** Returns undefined if the cutover stored none, or the cluster has lost it. */
  sourceOnlyKeys(namespace: string): Promise<SourceOnlyRecord | undefined> {
    return this.#get(`source-only:${namespace}`);
  }

  async setSourceOnlyKeys(namespace: string, record: SourceOnlyRecord): Promise<void> {
    if (isDeepStrictEqual(await this.sourceOnlyKeys(namespace), record)) return;
    await this.#items().set(`source-only:${namespace}`, record, { ttl: "none" });
  }

  /** Returns undefined if no importer has stored one, or the cluster has lost it. */
  gateRecord(namespace: string): Promise<GateRecord | undefined> {
    return this.#get(`gate:${namespace}`);
  }

  async setGateRecord(namespace: string, record: GateRecord): Promise<void> {
    await this.#items().set(`gate:${namespace}`, record, { ttl: "none" });
  }

  /** The ID of the stop that an operator wants to end. */
  async resumedStop(namespace: string): Promise<string | undefined> {
    return (await this.#get<{ resumedStop: string }>(`resume:${namespace}`))?.resumedStop;
  }

  async requestResume(namespace: string, resumedStop: string): Promise<void> {
    await this.#items().set(`resume:${namespace}`, { resumedStop }, { ttl: requestTtlMs });
  }

  phaseRequest(namespace: string): Promise<PhaseRequest | undefined> {
    return this.#get(`wish:${namespace}`);
  }

  async setPhaseRequest(namespace: string, request: PhaseRequest | undefined): Promise<void> {
    if (request === undefined) await this.#items().delete(`wish:${namespace}`);
    else await this.#items().set(`wish:${namespace}`, request, { ttl: requestTtlMs });
  }

  #items<Value>() {
    return this.#cache.namespace(importsNamespace, { codec: json<Value>() });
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
