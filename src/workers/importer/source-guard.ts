// After a live migration's cutover, changes are copied back to the old Redis server (the source).
// This file decides which keys may be replaced or deleted there (PROTOCOL §19). The source is no
// cache: after a loss in the cluster, it may have the only copy of a key.
//
// Invariant: a key in the source is replaced only by a whole value, and deleted only if the cluster
// had it and did not lose it.

import { isUnevictable } from "../../model/namespace-config.js";
import { slotOf } from "../../model/slot.js";
import { includes, type Range } from "../../model/slot-ranges.js";
import type { AdminClient } from "../../sdk/admin/admin-client.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { Unreachable } from "./connection.js";
import type { CopyGate } from "./copy-gate.js";
import { DirectWrites } from "./direct-writes.js";
import type { ImportStateStore, ImportStatus } from "./import-state-store.js";
import type { WriteChecks } from "./key-writer.js";
import { LossCheck } from "./loss-check.js";
import type { ServerPair } from "./redis-server.js";
import { SourceMemory } from "./source-memory.js";
import type { SourceOnlyKeys } from "./source-only-keys.js";

export type SourceGuardDeps = {
  /** From the cluster to the source server. */
  readonly sides: ServerPair;
  readonly admin: AdminClient;
  readonly stateStore: ImportStateStore;
  readonly namespace: NamespaceView;
  readonly gate: CopyGate;
  readonly sourceOnly: SourceOnlyKeys;
  /** The source's `maxmemory-policy`; undefined if it is unknown. */
  readonly sourcePolicy: () => string | undefined;
  /** Called when any key of the source may differ. */
  readonly onDiverged: () => void;
  /** Called when a client may have changed a key of the source that the cluster also has. */
  readonly onDirectWrite: () => void;
};

/** The cluster has lost data in the key's slot, so the source keeps what it has. */
export class SlotLost extends Error {
  override readonly name = "SlotLost";
}

export class SourceGuard {
  readonly sourceOnly: SourceOnlyKeys;
  readonly #deps: SourceGuardDeps;
  readonly #losses: LossCheck;
  readonly #memory: SourceMemory;
  readonly #directWrites: DirectWrites;
  #hadStoppedSlots = false;
  #isRollingBack = false;

  constructor(deps: SourceGuardDeps) {
    this.#deps = deps;
    this.sourceOnly = deps.sourceOnly;
    this.#losses = new LossCheck(deps.admin, deps.namespace);
    this.#memory = new SourceMemory(deps.sides.to);
    this.#directWrites = new DirectWrites(deps.sides, deps.sourceOnly, deps);
  }

  /** The namespace according to the last check. */
  get namespace(): NamespaceView {
    return this.#losses.latest;
  }

  /** Whether both sides may evict any key, so that neither can be relied on to have one. */
  get isCache(): boolean {
    const policy = this.#deps.sourcePolicy() ?? "";
    return !isUnevictable(this.#losses.latest.config) && policy.startsWith("allkeys-");
  }

  /** The slots that are not copied, according to the last check. */
  get stoppedSlots(): readonly Range[] {
    return this.isCache ? [] : (this.#losses.latest.lostSlots ?? []);
  }

  isStopped(key: Uint8Array): boolean {
    const slots = this.stoppedSlots;
    return slots.length > 0 && includes(slots, slotOf(key));
  }

  /** Learns of all losses until now. @throws {Unreachable} */
  async refresh(): Promise<void> {
    await this.#losses.refresh();
    const hasStoppedSlots = this.stoppedSlots.length > 0;
    if (this.#hadStoppedSlots && !hasStoppedSlots) this.#deps.onDiverged();
    this.#hadStoppedSlots = hasStoppedSlots;
  }

  /**
   * Call between reading a key and writing it.
   * @throws {SlotLost} @throws {CopyStopped} @throws {Unreachable}
   */
  async confirmRead(key: Uint8Array): Promise<void> {
    await this.refresh();
    // ⚑ lost-slots-are-not-copied
    if (this.isStopped(key)) throw new SlotLost();
    await this.#deps.gate.confirm();
  }

  /** The checks for one attempt to write a key. */
  checksFor(key: Uint8Array): WriteChecks {
    const { to } = this.#deps.sides;
    const { disconnects } = to;
    return {
      withRoom: (part, write) => this.#memory.withRoom(key, part, write),
      beforeCommit: async (isStaged) => {
        await this.confirmRead(key);
        // A restarted server may have loaded an earlier state of the temporary key.
        if (isStaged && to.disconnects !== disconnects)
          throw new Unreachable("a connection to the source server was lost", false);
      },
    };
  }

  /** Call after {@link catchUp}, and after finding that only the source has a key. */
  async wasDeleted(key: Uint8Array): Promise<boolean> {
    await this.refresh();
    // ⚑ source-only-keys-stay
    if (this.sourceOnly.has(key) || this.#directWrites.isUnchecked(key)) return false;
    if (this.#isRollingBack) return !this.isStopped(key);
    const isLost = includes(this.#losses.latest.lostSlots ?? [], slotOf(key));
    return !isLost && this.sourceOnly.isKnown(key);
  }

  /** Until the result is disposed of, doubt spares no key: the operator wants both sides equal. */
  beginRollback(): Disposable {
    this.#isRollingBack = true;
    return {
      [Symbol.dispose]: () => {
        this.#isRollingBack = false;
      },
    };
  }

  /** Why making both sides equal would remove keys that the cluster never had. */
  get rollbackProblem(): string | undefined {
    if (this.isCache || !this.sourceOnly.hasOverflowed) return undefined;
    return "the source has too many keys that Holdfast never had to tell them from deleted ones";
  }

  progress(): Pick<ImportStatus, "lostSlots" | "sourceOnly" | "mayKeepDeletedKeys"> {
    const { stoppedSlots, sourceOnly } = this;
    return {
      ...(stoppedSlots.length > 0 && { lostSlots: stoppedSlots }),
      ...(sourceOnly.size > 0 && { sourceOnly: sourceOnly.size }),
      ...(!sourceOnly.isExact && { mayKeepDeletedKeys: true }),
    };
  }

  /** Resolves once all earlier direct writes to the source are known. @throws {Error} */
  catchUp(): Promise<void> {
    return this.#directWrites.catchUp();
  }

  /** Stores the source-only keys for the next importer, and accepts a loss between two caches. */
  async maintain(): Promise<void> {
    const { admin, stateStore, namespace } = this.#deps;
    await this.refresh();
    const view = this.#losses.latest;
    const accepted = this.isCache ? view.lostSlots : undefined;
    // The source stays warm: the lost keys are not removed from it before a rollback.
    if (accepted !== undefined) this.sourceOnly.doubt(accepted);
    await stateStore.setSourceOnlyKeys(namespace.name, this.sourceOnly.toRecord());
    if (accepted !== undefined) await admin.acceptImportLoss(view);
    await this.catchUp();
  }

  close(): void {
    this.#directWrites.close();
  }
}
