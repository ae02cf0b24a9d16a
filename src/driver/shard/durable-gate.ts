// Blocks requests for unevictable namespaces while their items are yet to be restored: from disk
// (PROTOCOL §21), or by an import after a disaster recovery (§11). Durable ones also need the
// primary's write-ahead log to be ready. Caches are served as usual.

import {
  awaitedImportText,
  namespacesAwaitingImport,
} from "../../core/control/state/awaited-imports.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { durableIdsIn } from "../../core/control/state/durable-namespaces.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataRecord } from "../../model/data-record.js";
import type { DataRequest } from "../../model/data-request.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { unconditionalStamp } from "../../model/sequence.js";
import type { Shard } from "../../model/shard-map.js";
import type { StoreNamespaces } from "../../model/shard-store.js";
import type { ShardJournal } from "../journal/shard-journal.js";

export type DurableGateDeps = {
  readonly store: StoreNamespaces;
  readonly journal: ShardJournal;
  readonly state: () => ControlState;
};

export class DurableGate {
  readonly #deps: DurableGateDeps;

  constructor({ store, journal, state }: DurableGateDeps) {
    this.#deps = { store, journal, state };
  }

  /** Whether requests can skip {@link blocker}. */
  isOpen(shard: Shard | undefined): boolean {
    if (shard?.recovery !== undefined || !this.#deps.journal.isReady) return false;
    return namespacesAwaitingImport(this.#deps.state()).length === 0;
  }

  /** Whether no replica may serve the request. */
  isClosed(request: DataRequest, shard: Shard): boolean {
    return this.#awaitsRestore(request, shard) || this.#awaitsImport(request);
  }

  /** Why the primary cannot run a request; `wait` means that it soon can. */
  blocker(request: DataRequest, shard?: Shard): CacheError | "wait" | undefined {
    if (shard === undefined || this.isOpen(shard)) return undefined;
    const { store, journal } = this.#deps;
    const { namespace } = request;
    // ⚑ closed-namespace-refuses
    if (this.#awaitsRestore(request, shard)) {
      return refusal(namespace, `shard ${shard.id} is recovering its durable data`);
    }
    // ⚑ only-the-importer-is-served
    if (this.#awaitsImport(request)) {
      return new CacheError("NOT_ENOUGH_REPLICAS", awaitedImportText(namespace));
    }
    const id = store.resolve(namespace)?.id;
    // ⚑ unready-journal-refuses
    if (journal.isReady || id === undefined || !store.durable.includes(id)) return undefined;
    if (!journal.hasFailed) return "wait";
    return refusal(namespace, `the primary of shard ${shard.id} cannot write its journal`);
  }

  /** The record that a primary must log so that replicas journal the right namespaces. */
  missingRecord(state: ControlState, { recovery, slots }: Shard): DataRecord | undefined {
    // ⚑ closed-shard-journals-nothing
    const namespaces = recovery === undefined ? durableIdsIn(state, slots) : [];
    const isSame = namespaces.join() === this.#deps.store.durable.join();
    return isSame ? undefined : { kind: "durable", namespaces };
  }

  /** The restore clears the shard again, which would lose what is written meanwhile. */
  #awaitsRestore({ kind, namespace }: DataRequest, { recovery }: Shard): boolean {
    if (recovery === undefined) return false;
    const config = this.#deps.state().namespaces.get(namespace)?.config;
    // ⚑ interim-stores-only-copies
    const isIrreplaceable = config !== undefined && isUnevictable(config);
    return isIrreplaceable || kind === "behind";
  }

  #awaitsImport(request: DataRequest): boolean {
    const state = this.#deps.state();
    if (namespacesAwaitingImport(state).length === 0 || isImport(request)) return false;
    return state.namespaces.get(request.namespace)?.awaitsImport === true;
  }
}

/** An importer copies keys with local steps, and loaded values with an unconditional stamp. */
function isImport(request: DataRequest): boolean {
  if (request.kind === "step") return request.local === true;
  if (request.kind !== "set") return false;
  return request.loadStamp === unconditionalStamp && request.ignoreDeletes === true;
}

function refusal(namespace: string, why: string): CacheError {
  const message = `namespace ${namespace} is unavailable: ${why}; see cachectl status`;
  return new CacheError("NOT_ENOUGH_REPLICAS", message);
}
