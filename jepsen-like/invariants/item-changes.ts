// Remembers which items each record of a run may have changed. It shares no code with the notes of
// a standby, which it is used to check.

import { byteText } from "../../src/base/bytes.js";
import { appendTo } from "../../src/base/maps.js";
import type { ItemView } from "../../src/core/cache/store-view.js";
import { isLockInUse } from "../../src/model/coordination/coordinate.js";
import type { DataRecord } from "../../src/model/data-record.js";
import type { SlotRange } from "../../src/model/shard-map.js";
import { slotOf } from "../../src/model/slot.js";

/** A record that changed an item. If it is not `isCertain`, it may have spared it. */
export type ItemChange = {
  readonly sequence: number;
  readonly kind: DataRecord["kind"];
  readonly isCertain: boolean;
};

type BulkChange = ItemChange & {
  readonly slots: SlotRange;
  readonly namespace: number;
  /** Empty means all items. */
  readonly tag: string;
};

export class ItemChanges {
  readonly #byKey = new Map<string, ItemChange[]>();
  readonly #bulk: BulkChange[] = [];
  /** The changes of single keys, by namespace and slot. */
  readonly #bySlot = new Map<string, ItemChange[]>();
  /** The records that only cast doubt on a namespace's items. */
  readonly #doubts: BulkChange[] = [];

  /** Call this once for each record. */
  add(slots: SlotRange, sequence: number, record: DataRecord): void {
    const { kind } = record;
    const change = { sequence, kind, isCertain: true };
    if ("key" in record) this.#addKey(record.namespace, record.key, change);
    else if ("changes" in record) {
      for (const { key } of record.changes) this.#addKey(record.namespace, key, change);
    } else if (kind === "invalidate-tag" || kind === "soften") {
      this.#bulk.push({ slots, namespace: record.namespace, tag: record.tag, ...change });
    } else if (kind === "invalidate-namespace" || kind === "fence") {
      this.#bulk.push({ slots, namespace: record.namespace, tag: "", ...change });
    } else if (kind === "link-gap") {
      this.#bulk.push({ slots, namespace: record.namespace, tag: "", ...change, isCertain: false });
    } else if (kind.startsWith("distrust") && "namespaces" in record) {
      for (const namespace of record.namespaces) {
        this.#doubts.push({ slots, namespace, tag: "", ...change, isCertain: false });
      }
    }
  }

  /** The records of any epoch that name a key in an item's slot and namespace, or name no key. */
  inSlotOf({ namespace, key }: ItemView): ItemChange[] {
    const slot = slotOf(key);
    const keyless = [...this.#bulk, ...this.#doubts].filter(
      (one) => one.namespace === namespace && one.slots.lo <= slot && slot <= one.slots.hi,
    );
    return [...(this.#bySlot.get(`${namespace}/${slot}`) ?? []), ...keyless];
  }

  /** The records of any epoch that name an item, by its key, a tag or its namespace. */
  of({ namespace, key, fields }: ItemView): ItemChange[] {
    const slot = slotOf(key);
    const bulk = this.#bulk.filter((one) => {
      if (one.namespace !== namespace || slot < one.slots.lo || slot > one.slots.hi) return false;
      return one.tag === "" || fields.tags.includes(one.tag);
    });
    // A flush spares locks.
    const isLock = isLockInUse(fields.value);
    return [
      ...(this.#byKey.get(`${namespace}/${byteText(key)}`) ?? []),
      ...bulk.map((one) => (isLock ? { ...one, isCertain: false } : one)),
    ];
  }

  #addKey(namespace: number, key: Uint8Array, change: ItemChange): void {
    appendTo(this.#byKey, `${namespace}/${byteText(key)}`, change);
    appendTo(this.#bySlot, `${namespace}/${slotOf(key)}`, change);
  }
}
