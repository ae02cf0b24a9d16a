// Caches the namespace properties that every Redis command looks up, until the cluster state
// changes. Hot path: `npm run bench -- mix`.

import { type ControlState, readModeOf } from "../../core/control/state/control-state.js";
import { limits } from "../../model/limits.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import type { SlotOf } from "../../redis/commands/command.js";
import { hasCommandEvents } from "../../redis/key-events.js";
import type { ImportGate } from "../../service/import/import-gate.js";
import type { SingleSlotNamespaces } from "../../service/single-slot-namespaces.js";
import type { Databases } from "./databases.js";

export type NamespaceMeta = {
  readonly name: string;
  readonly config: NamespaceConfig;
  readonly slotOf: SlotOf;
  /** The hash tag prefixed to the keys of a single-slot namespace. */
  readonly tag: Uint8Array | undefined;
  /** Whether the source server of an import runs its commands. */
  readonly isRelayed: boolean;
  readonly isImported: boolean;
  /** Whether an importer's requests must be steps, which links and closed namespaces recognize. */
  readonly marksCopies: boolean;
  /** Whether the namespace does not exist yet because its database has never been written. */
  readonly isUnused: boolean;
  /** Whether writes produce keyspace notifications that may have subscribers. */
  readonly emitsEvents: () => boolean;
  /** Whether its writes are on disk when a replica acknowledges them. */
  readonly isSynced: boolean;
  /** Whether replicas may serve its reads. */
  readonly isReadNearby: boolean;
  /** Whether write-behind may have cached only the changed columns of a row. */
  readonly hasPartialRows: boolean;
  /** The time limit for scripts that cannot move to the background; 0 means the usual limits. */
  readonly longScriptMs: number;
};

export type NamespaceMetaOptions = {
  readonly state: () => ControlState;
  readonly databases: Pick<Databases, "configOf" | "isUnused">;
  readonly imports: Pick<ImportGate, "phaseOf" | "relays">;
  readonly slots: SingleSlotNamespaces;
  readonly hasEventSubscribers: () => boolean;
};

const never = (): boolean => false;

/** The longest script run time that still lets the request meet its deadline. */
const longScriptMsMax = limits.defaultDeadlineMs / 2;

export class NamespaceMetaCache {
  readonly #options: NamespaceMetaOptions;
  readonly #byName = new Map<string, NamespaceMeta>();
  #state: ControlState | undefined;
  #last: NamespaceMeta | undefined;

  constructor(options: NamespaceMetaOptions) {
    this.#options = options;
  }

  /** Valid until the end of the current turn. */
  of(name: string): NamespaceMeta {
    const state = this.#options.state();
    return state === this.#state && this.#last?.name === name
      ? this.#last
      : this.#find(name, state);
  }

  #find(name: string, state: ControlState): NamespaceMeta {
    if (state !== this.#state) this.#byName.clear();
    this.#state = state;
    this.#last = this.#byName.get(name) ?? this.#compute(name, state);
    // Do not cache unknown names, since HTTP clients can send arbitrary ones.
    if (state.namespaces.has(name)) this.#byName.set(name, this.#last);
    return this.#last;
  }

  #compute(name: string, { namespaces, settings }: ControlState): NamespaceMeta {
    const { databases, imports, slots, hasEventSubscribers } = this.#options;
    const record = namespaces.get(name);
    const config = databases.configOf(name);
    const tag = slots.homeOf(name)?.tag;
    // Job queues move a thousand jobs in one script, and are stuck permanently if it is refused. So
    // their databases get all the time that a node can block without losing its lease.
    const longMs = Math.min(longScriptMsMax, Math.floor(settings.leaseMs / 2));
    return {
      name,
      config,
      slotOf: slots.slotsOf(name),
      tag,
      isRelayed: imports.relays(name),
      isImported: imports.phaseOf(name) !== undefined,
      marksCopies: record?.awaitsImport === true || config.link === "writes",
      isUnused: databases.isUnused(name),
      emitsEvents: hasCommandEvents(config.keyspaceEvents) ? hasEventSubscribers : never,
      isSynced: config.durable && settings.journal === "synced",
      isReadNearby: record !== undefined && readModeOf(record) !== "linearizable",
      hasPartialRows: config.writePolicy === "write_behind" || record?.mayHaveBacklog === true,
      longScriptMs: tag === undefined ? 0 : longMs,
    };
  }
}
