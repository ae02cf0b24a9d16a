// A simulated database table for write-behind, which rejects outdated batches as
// src/workers/origin/sources/fence.ts does. A transaction takes time, and may commit after its
// sender has crashed.

import { fromUtf8, toHex } from "../../../src/base/bytes.js";
import type { Flushed, FlushPart, FlushRow, TableMapping } from "../../../src/model/flush.js";
import { slotOf } from "../../../src/model/slot.js";
import type { Scheduler } from "./scheduler.js";

export class SimTable {
  /** How long a transaction takes until it commits, in milliseconds. */
  lateMs = 1;
  /** Transactions that have begun and not ended. */
  running = 0;
  /** Undefined for the single column of a worker that declares nothing. */
  readonly mapping: TableMapping | undefined;
  /** How many rows were deleted. */
  deleted = 0;
  /** By key, the rows that a trigger stores instead of the flushed ones. */
  readonly computed = new Map<string, string>();
  /** The cluster's registration. It is empty until the fence is first created again. */
  #registration = "";
  readonly #scheduler: Scheduler;
  readonly #rows = new Map<string, string>();
  readonly #fence = new Map<number, number>();

  constructor(scheduler: Scheduler, mapping?: TableMapping) {
    this.mapping = mapping;
    this.#scheduler = scheduler;
  }

  read(key: Uint8Array): string | undefined {
    return this.#rows.get(toHex(key));
  }

  /** A row keeps the columns that the value does not name. */
  write({ key, value }: FlushRow): void {
    if (value === undefined) this.deleted += Number(this.#rows.delete(toHex(key)));
    else if (!this.mapping?.isRow) this.#rows.set(toHex(key), fromUtf8(value));
    else {
      const row = { ...JSON.parse(this.read(key) ?? "{}"), ...JSON.parse(fromUtf8(value)) };
      this.#rows.set(toHex(key), JSON.stringify(row, [...this.mapping.columns]));
    }
  }

  /** As after a restore without the fence tables. */
  recreateFence(): void {
    this.#fence.clear();
    this.#registration += "+";
  }

  /** Commits later, whatever happens to the caller. */
  flush(parts: readonly FlushPart[], done: (flushed: Flushed) => void): void {
    this.running++;
    this.#scheduler.after(this.lateMs, () => {
      this.running--;
      done(this.#commit(parts));
    });
  }

  #commit(parts: readonly FlushPart[]): Flushed {
    const registration = this.#registration;
    if (parts.some((part) => (part.registration ?? registration) !== registration)) {
      return { outdated: [...parts.keys()], refused: [], delayed: [], registration };
    }
    const raised = parts.map((part) => ({ part, slots: slotsOf(part) }));
    const isOutdated = ({ part: { batch }, slots }: (typeof raised)[0]): boolean =>
      slots.some((slot) => (this.#fence.get(slot) ?? 0) >= batch);
    const outdated = raised.flatMap((one, at) => (isOutdated(one) ? at : []));
    if (outdated.length > 0) return { outdated, refused: [], delayed: [] };
    for (const { part, slots } of raised) {
      for (const slot of slots) this.#fence.set(slot, part.batch);
    }
    // A worker groups the rows by their columns, so it does not keep the order of the batches.
    for (const { rows } of parts.toReversed()) for (const row of rows) this.write(row);
    const altered = parts.flatMap(({ rows }, part) =>
      rows.flatMap(({ key, value }, row) => {
        const computed = value && this.computed.get(fromUtf8(key));
        if (computed === undefined) return [];
        this.#rows.set(toHex(key), computed);
        return { part, row };
      }),
    );
    return { outdated: [], refused: [], delayed: [], altered };
  }
}

function slotsOf({ rows, fence }: FlushPart): readonly number[] {
  const slots = new Set<number>(rows.map(({ key }) => slotOf(key)));
  if (fence) for (let slot = fence.lo; slot <= fence.hi; slot++) slots.add(slot);
  return [...slots];
}
