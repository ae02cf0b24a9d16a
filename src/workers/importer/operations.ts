// Operator actions on running imports, usable from any machine: show status, cut over, roll back
// and finish.

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import type { ImportPhase } from "../../model/namespace-config.js";
import type { Range } from "../../model/slot-ranges.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { isInProgress } from "./enrollment.js";
import {
  type CopyStop,
  ImportStateStore,
  type ImportStatus,
  type PhaseRequest,
} from "./import-state-store.js";
import { evictionWarning } from "./source-eviction.js";

export type ImportView = {
  readonly namespace: string;
  readonly phase: ImportPhase;
  /** Null if no importer is running. */
  readonly status: ImportStatus | null;
  /** The slots that are no longer copied, because the cluster lost data there after the cutover. */
  readonly lostSlots?: readonly Range[] | undefined;
  /** Present if copying has stopped, even if no importer is running. */
  readonly stop?: CopyStop | undefined;
  /** Present if the namespace evicts keys that the source would keep. */
  readonly evictionWarning?: string | undefined;
};

const pollIntervalMs = 100;
/** How long callers wait while no importer is running. */
const importerTimeoutMs = 6000;

/** Lists the imports in progress, optionally for one namespace. */
export async function listImports(cache: CacheClient, only?: string): Promise<ImportView[]> {
  const stateStore = new ImportStateStore(cache);
  const namespaces = (await cache.admin.namespaces()).filter(isInProgress);
  const views = namespaces
    .filter(({ name }) => (only ?? name) === name)
    .map(async (view) => {
      const status = (await stateStore.status(view.name)) ?? null;
      const gate = await stateStore.gateRecord(view.name);
      const isCurrent = gate?.isForward === (view.config.import === "following");
      return {
        namespace: view.name,
        phase: view.config.import,
        status,
        lostSlots: view.lostSlots,
        stop: status?.stop ?? ((isCurrent && gate.stop) || undefined),
        evictionWarning: evictionWarning(view, status?.sourceEviction?.policy),
      };
    });
  return Promise.all(views);
}

/**
 * Asks the importer to switch the authoritative side, and waits while it has keys to copy.
 * @throws {CacheError} CONFLICT when the importer refuses, ORIGIN_FAILED when none is running
 */
export async function changeImportPhase(
  cache: CacheClient,
  namespace: string,
  {
    onStatus,
    ...change
  }: Omit<PhaseRequest, "id"> & { readonly onStatus?: (now: ImportStatus) => void },
): Promise<void> {
  const stateStore = new ImportStateStore(cache);
  const request = { id: randomUUID(), ...change };
  for (let seenAt = performance.now(); performance.now() - seenAt < importerTimeoutMs; ) {
    await stateStore.setPhaseRequest(namespace, request);
    await delay(pollIntervalMs);
    const status = await stateStore.status(namespace);
    if (status === undefined) continue;
    seenAt = performance.now();
    onStatus?.(status);
    if (status.answer?.id !== request.id) continue;
    await stateStore.setPhaseRequest(namespace, undefined);
    const { refusal } = status.answer;
    if (refusal === null) return;
    throw new CacheError(
      "CONFLICT",
      `the import phase of namespace ${namespace} was not changed: ${refusal}`,
    );
  }
  await stateStore.setPhaseRequest(namespace, undefined);
  const fix = "restart cachectl import --follow or holdfast origin";
  throw new CacheError(
    "ORIGIN_FAILED",
    `no importer is running for namespace ${namespace}; ${fix}`,
  );
}

/**
 * Ends a stop of the copy, so that the authoritative side overwrites the other again.
 * @throws {CacheError} ORIGIN_FAILED if no importer confirms it
 */
export async function resumeCopy(
  cache: CacheClient,
  namespace: string,
  stop: CopyStop,
): Promise<void> {
  const stateStore = new ImportStateStore(cache);
  await stateStore.requestResume(namespace, stop.id);
  for (const end = performance.now() + importerTimeoutMs; performance.now() < end; ) {
    await delay(pollIntervalMs);
    const record = await stateStore.gateRecord(namespace);
    if (record !== undefined && record.stop?.id !== stop.id) return;
  }
  const text = `no importer has resumed copying namespace ${namespace}; see cachectl import status`;
  throw new CacheError("ORIGIN_FAILED", text);
}

/**
 * Detaches from the source. Before the cutover, this aborts the import and empties the namespace.
 * @throws {CacheError} CONFLICT before the switch, unless it is forced
 */
export async function finishImport(
  { admin }: CacheClient,
  namespace: string,
  isForced: boolean,
): Promise<"finished" | "aborted"> {
  const { config, configVersion: expectVersion } = await admin.namespace(namespace);
  const isAborted = config.import === "following";
  if (isAborted && !isForced) throw notCutOverError(namespace);
  if (!isAborted) {
    await admin.setNamespace(namespace, { import: "finished" }, { expectVersion });
    return "finished";
  }
  // The first flush hides outdated keys; the second removes keys copied in the meantime.
  await admin.flushNamespace(namespace, { acceptLoss: true });
  await admin.setNamespace(namespace, { import: "finished" });
  await admin.flushNamespace(namespace, { acceptLoss: true });
  return "aborted";
}

export function notCutOverError(namespace: string): CacheError {
  const fix =
    "run cachectl import switch first, or use --force to abort the import and empty the namespace";
  const text = `namespace ${namespace} has not been cut over from the source server; ${fix}`;
  return new CacheError("CONFLICT", text);
}
