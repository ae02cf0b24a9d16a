// Blocks requests for unevictable namespaces while their shard awaits recovery from disk, and for
// durable ones while its primary's write-ahead log is not ready (PROTOCOL §21). Caches are served
// as usual.

import type { ControlState } from "../../core/control/state/control-state.js";
import { durableIdsIn } from "../../core/control/state/durable-namespaces.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataRecord } from "../../model/data-record.js";
import type { DataRequest } from "../../model/data-request.js";
import { isUnevictable } from "../../model/namespace-config.js";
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
    return shard?.recovery === undefined && this.#deps.journal.isReady;
  }

  /** The restore clears the shard again, which would lose the items that are written meanwhile. */
  isClosed(namespace: string, { recovery }: Shard): boolean {
    if (recovery === undefined) return false;
    const config = this.#deps.state().namespaces.get(namespace)?.config;
    // ⚑ interim-stores-only-copies
    return config !== undefined && isUnevictable(config);
  }

  /** Why the primary cannot run a request; `wait` means that it soon can. */
  blocker({ kind, namespace }: DataRequest, shard?: Shard): CacheError | "wait" | undefined {
    if (shard === undefined || this.isOpen(shard)) return undefined;
    const { store, journal } = this.#deps;
    // ⚑ closed-namespace-refuses
    if (this.isClosed(namespace, shard) || (shard.recovery && kind === "behind")) {
      return refusal(namespace, `shard ${shard.id} is recovering its durable data`);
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
}

function refusal(namespace: string, why: string): CacheError {
  const message = `namespace ${namespace} is unavailable: ${why}; see cachectl status`;
  return new CacheError("NOT_ENOUGH_REPLICAS", message);
}
