// Decides on the client's node whether the cluster or the source Redis serves a request during an
// import (PROTOCOL §19). It also notifies the importer once this node has finished all writes that
// began in an earlier phase.

import { utf8 } from "../../base/bytes.js";
import type { Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import type { ImportPhase, LinkMode, NamespaceConfig } from "../../model/namespace-config.js";
import {
  type ImportMarker,
  importMarkerKey,
  importsNamespace,
  type RelayRequest,
  type RelayResponse,
  relayRequest,
  relayResponse,
} from "../../model/relay.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";
import type { ClientCache } from "../client-cache.js";
import type { OriginWorkers, TaskOutcome, TaskScope } from "../origin/origin-workers.js";

type Namespaces = ReadonlyMap<
  string,
  { readonly config: NamespaceConfig; readonly version: number }
>;

export type ImportGateDeps = {
  /** Returns the same object until a namespace changes. */
  readonly namespaces: () => Namespaces;
  readonly workers: Pick<OriginWorkers, "submit" | "views">;
  readonly cache: Pick<ClientCache, "execute">;
  readonly clock: Clock;
  readonly timers: Timers;
};

export type RelayOptions = TaskScope & { readonly isRead: boolean };

/** The source server's reply. */
export type RelayedReply = Extract<RelayResponse, { kind: "replies" | "item" | "keys" }>;

/** The polling interval, in milliseconds, for conditions that have no event. */
const pauseMs = 10;
/** The minimum remaining time for resending a request to an importer. */
const resendMsMin = 300;

export class ImportGate {
  readonly #deps: ImportGateDeps;
  /** In-flight local writes to namespaces that are being imported. */
  readonly #writes = new Set<{ readonly namespace: string }>();
  #lastNamespaces: Namespaces | undefined;
  #phases: ReadonlyMap<string, ImportPhase> = new Map();

  constructor(deps: ImportGateDeps) {
    this.#deps = deps;
  }

  /** Returns undefined if no import is in progress in the namespace. */
  phaseOf(namespace: string): ImportPhase | undefined {
    const namespaces = this.#deps.namespaces();
    if (this.#lastNamespaces !== namespaces) {
      this.#lastNamespaces = namespaces;
      const phases = [...namespaces].map(([name, { config }]) => [name, config.import] as const);
      this.#phases = new Map(phases.filter(([, one]) => one !== "none" && one !== "finished"));
    }
    if (this.#phases.size === 0) return undefined;
    if (namespaces.has(namespace)) return this.#phases.get(namespace);
    return this.#isReserved(namespace) ? "following" : undefined;
  }

  /**
   * Whether an importer has offered to create this namespace on its first request. Otherwise a
   * database that is still empty on the source would have two authoritative sides.
   */
  #isReserved(namespace: string): boolean {
    if (![...this.#phases.values()].includes("following")) return false;
    const views = this.#deps.workers.views();
    return views.some(({ relaysFor = {} }) => Object.hasOwn(relaysFor, namespace));
  }

  /**
   * Stores a marker for the importer. A failure is ignored, because the client's request has
   * already succeeded.
   */
  storeMarker(
    note: ImportMarker,
    text: string,
    { namespace, deadline }: Omit<RelayOptions, "isRead">,
    done: () => void,
  ): void {
    const request = {
      kind: "set",
      namespace: importsNamespace,
      key: utf8(importMarkerKey(note, namespace)),
      value: utf8(JSON.stringify(text)),
      ttl: "none",
      ttlJitterPct: 0,
      tags: [],
      graceMs: undefined,
      condition: { kind: "none" },
      writeConcern: undefined,
      loadStamp: undefined,
      identity: undefined,
    } as const;
    this.#deps.cache.execute(request, { deadline, mayForward: true, epoch: 0 }, () => done());
  }

  /** Which relayed changes need {@link invalidateLinked}. */
  linkOf(namespace: string): LinkMode {
    return this.#deps.namespaces().get(namespace)?.config.link ?? "none";
  }

  /** Logs invalidations for linked clusters, after the source server has changed these keys. */
  invalidateLinked(
    keys: readonly Uint8Array[],
    { namespace, deadline }: TaskScope,
    done: (error: CacheError | undefined) => void,
  ): void {
    let left = keys.length;
    let error: CacheError | undefined;
    if (left === 0) done(undefined);
    for (const key of keys) {
      const request = { kind: "delete", namespace, key, linksOnly: true } as const;
      this.#deps.cache.execute(request, { deadline, mayForward: true, epoch: 0 }, ({ ok }) => {
        if (!ok) error ??= new CacheError("INDETERMINATE", "linked clusters may miss this change");
        if (--left === 0) done(error);
      });
    }
  }

  /** Whether requests go to the importer. */
  relays(namespace: string): boolean {
    const phase = this.phaseOf(namespace);
    return phase === "following" || phase === "returning";
  }

  /**
   * Relays a request to the source server, waiting until the deadline for an importer.
   * @param respond receives undefined if the cluster is authoritative, and must then run the
   * request immediately
   */
  relay(
    request: RelayRequest,
    options: RelayOptions,
    respond: (response: RelayedReply | CacheError | undefined) => void,
  ): void {
    const { namespace, deadline, isRead } = options;
    const { workers, clock, timers } = this.#deps;
    const task = { kind: "relay", payload: relayRequest.encode(request), isRead } as const;
    const attempt = (): void => {
      if (!this.relays(namespace)) respond(undefined);
      else workers.submit(task, options, (outcome) => onResponse(responseOf(outcome)));
    };
    const onResponse = (response: RelayResponse): void => {
      if (response.kind === "failed") respond(new CacheError(response.code, response.message));
      else if (response.kind === "switched") {
        if (this.#versionOf(namespace) <= response.configVersion) respond(undefined);
        // A rollback may have started since the importer's response.
        else timers.after(pauseMs, attempt);
      } else if (response.kind !== "again") respond(response);
      else if (deadline - clock.now() >= resendMsMin && options.isAwaited?.() !== false)
        timers.after(pauseMs, attempt);
      else {
        const what = `namespace ${namespace} is being imported, and ${response.reason}`;
        respond(new CacheError("ORIGIN_FAILED", `${what}; see cachectl import status`));
      }
    };
    attempt();
  }

  /** Records a write that runs in the cluster. Call the returned function when it has ended. */
  beginWrite(namespace: string): () => void {
    const write = { namespace };
    this.#writes.add(write);
    return () => void this.#writes.delete(write);
  }

  /** Whether an importer with at least this term is among this node's workers. */
  hasImporter(namespace: string, term: number): boolean {
    return this.#deps.workers
      .views()
      .some(({ relaysFor }) => (relaysFor?.[namespace] ?? 0) >= term);
  }

  /**
   * Responds once this node has the given settings version and all earlier writes have finished, or
   * with false at the deadline. An importer, which has a term, must also have been accepted as a
   * worker. Otherwise a refused one could still roll back, and delete lost keys from its source.
   */
  awaitSettled(
    {
      namespace,
      configVersion,
      term,
    }: { readonly namespace: string; readonly configVersion: number; readonly term: number },
    deadline: Instant,
    respond: (isSettled: boolean) => void,
  ): void {
    const { clock, timers } = this.#deps;
    const pollUntil = (condition: () => boolean, then: () => void): void => {
      if (condition()) then();
      else if (clock.now() >= deadline) respond(false);
      else timers.after(pauseMs, () => pollUntil(condition, then));
    };
    const awaitWrites = (): void => {
      const earlier = [...this.#writes].filter((write) => write.namespace === namespace);
      const haveEnded = (): boolean => !earlier.some((write) => this.#writes.has(write));
      pollUntil(haveEnded, () => respond(true));
    };
    const isAccepted = (): boolean => term === 0 || this.hasImporter(namespace, term);
    pollUntil(() => this.#versionOf(namespace) >= configVersion && isAccepted(), awaitWrites);
  }

  #versionOf(namespace: string): number {
    return this.#deps.namespaces().get(namespace)?.version ?? 0;
  }
}

function responseOf(outcome: TaskOutcome): RelayResponse {
  if (outcome.kind === "failed") {
    const { code, message } = outcome.error;
    if (outcome.isUnused !== true) return { kind: "failed", code, message };
    const reason = code === "OVERLOADED" ? message : "no importer is connected to this node";
    return { kind: "again", reason };
  }
  try {
    if (outcome.kind === "item") return relayResponse.decode(outcome.value);
  } catch {
    // Treat it like any other unexpected response.
  }
  return { kind: "failed", code: "INTERNAL", message: "the importer's response is malformed" };
}
