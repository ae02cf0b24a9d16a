// Reports the losses during a live migration that only a shard's primary knows of: items that an
// outage made stale, that a checkpoint lacked, or whose last write a failover lost (PROTOCOL §19).
// The shard serves nothing until the report is committed, so an importer that reads a key and then
// the control state cannot mistake such a loss for a delete.

import { after, type Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import { clientSlotsOf } from "../../core/control/commands/import-losses.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import type { DataRecord } from "../../model/data-record.js";
import { isImporting } from "../../model/import-losses.js";
import { isWithin, type SlotRange } from "../../model/shard-map.js";
import type { StoreReports } from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import type { Range } from "../../model/slot-ranges.js";
import type { Clock } from "../../ports/clock.js";

export type ImportLossDeps = {
  readonly clock: Pick<Clock, "now">;
  readonly store: Pick<StoreReports, "countStale">;
  readonly state: () => ControlState;
  readonly submit: (command: Command, retry: boolean) => void;
  /** Called when the shard stops serving. */
  readonly onPause: () => void;
};

type Report = {
  readonly name: string;
  readonly slots: readonly Range[];
  /** The log index that was applied when the loss happened. */
  readonly after: number;
  readonly deadline: Instant;
};

/** A shard with a lease has a leader, which commits the report long before this. */
const waitMsMax = 10_000;
/** A loss of more keys than this is reported for the whole shard. */
const keysMax = 256;

export class ImportLossReports {
  readonly #deps: ImportLossDeps;
  #unrecorded: readonly Report[] = [];

  constructor(deps: ImportLossDeps) {
    this.#deps = deps;
  }

  /** Whether the shard must wait for a report to be committed. */
  isPending(): boolean {
    if (this.#unrecorded.length === 0) return false;
    const now = this.#deps.clock.now();
    this.#unrecorded = this.#unrecorded.filter(
      (report) => now < report.deadline && !isRecorded(report, this.#deps.state()),
    );
    return this.#unrecorded.length > 0;
  }

  /** Call after logging the records of an outage or an interruption. */
  onStale(records: readonly DataRecord[], slots: SlotRange): void {
    const ids = records.flatMap((record) => ("namespaces" in record ? record.namespaces : []));
    const named = this.#importing().filter(({ id }) => ids.includes(id));
    if (named.length === 0) return;
    const counts = this.#deps.store.countStale(new Set(named.map(({ id }) => id)), "all");
    for (const namespace of named) if (counts.has(namespace.id)) this.#report(namespace, [slots]);
  }

  /** Call when a replica takes over without some of its evictable items. */
  onPartialTakeover(slots: SlotRange): void {
    for (const namespace of this.#importing()) {
      if (namespace.config.eviction !== "none") this.#report(namespace, [slots]);
    }
  }

  /** Call after logging the invalidations that replace lost writes. */
  onLostWrites(records: readonly DataRecord[], slots: SlotRange): void {
    for (const namespace of this.#importing()) {
      const own = records.filter((one) => "namespace" in one && one.namespace === namespace.id);
      const keySlots = own.flatMap((one) => (one.kind === "delete" ? [slotOf(one.key)] : []));
      const isListed = keySlots.length === own.length && own.length <= keysMax;
      this.#report(namespace, isListed ? keySlots.map((lo) => ({ lo, hi: lo })) : [slots]);
    }
  }

  #importing(): NamespaceRecord[] {
    const { namespaces } = this.#deps.state();
    return [...namespaces.values()].filter(({ config }) => isImporting(config.import));
  }

  #report(namespace: NamespaceRecord, stored: readonly SlotRange[]): void {
    const { clock, state, submit, onPause } = this.#deps;
    const [{ name }, slots] = [namespace, clientSlotsOf(namespace, stored)];
    if (slots.length === 0) return;
    submit({ kind: "report-import-loss", name, slots: stored }, true);
    const deadline = after(clock.now(), waitMsMax);
    // ⚑ import-loss-precedes-reads
    this.#unrecorded = [
      ...this.#unrecorded,
      { name, slots, after: state().appliedIndex, deadline },
    ];
    onPause();
  }
}

function isRecorded(report: Report, { namespaces }: ControlState): boolean {
  const namespace = namespaces.get(report.name);
  if (namespace === undefined || !isImporting(namespace.config.import)) return true;
  const { at = 0, slots = [] } = namespace.importLoss ?? {};
  if (at <= report.after) return false;
  const isAccepted = slots.length === 0;
  const isCovered = (one: Range): boolean => slots.some((lost) => isWithin(one as SlotRange, lost));
  return isAccepted || report.slots.every(isCovered);
}
