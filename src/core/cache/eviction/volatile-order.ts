// The eviction policies `volatile-lru` and `volatile-lfu`. Items without a TTL are kept in a list
// of their own, so that choosing a victim never has to skip them.

import { assert } from "../../../base/assert.js";
import type { AccessBuffer } from "./access-buffer.js";
import type { Visit } from "./algorithm.js";
import type { PolicyOrder } from "./eviction-order.js";
import { HandleList } from "./handle-list.js";
import type { Handle, ItemAccess } from "./item-access.js";

/** The mark of an item without a TTL. The order of the others uses only lower ones. */
export const persistentMark = 64;

export class VolatileOrder implements PolicyOrder {
  readonly #items: ItemAccess;
  readonly #expiring: PolicyOrder;
  readonly #persistent: HandleList;

  constructor(items: ItemAccess, expiring: PolicyOrder) {
    this.#items = items;
    this.#expiring = expiring;
    this.#persistent = new HandleList(items);
  }

  get size(): number {
    return this.#expiring.size + this.#persistent.size;
  }

  get tableBytes(): number {
    return this.#expiring.tableBytes;
  }

  insert(item: Handle): void {
    if (this.#hasTtl(item)) this.#expiring.insert(item);
    else this.#addPersistent(item);
  }

  seed(item: Handle, frequency: number, isUnordered?: boolean): void {
    if (this.#hasTtl(item)) this.#expiring.seed(item, frequency, isUnordered);
    else this.#addPersistent(item);
  }

  adopt(item: Handle, frequency: number): void {
    if (this.#hasTtl(item)) this.#expiring.adopt(item, frequency);
    else this.#addPersistent(item);
  }

  /** Every TTL change is also an access, so items move between the two orders here. */
  hit(item: Handle): void {
    const isPersistent = this.#isPersistent(item);
    if (isPersistent === this.#hasTtl(item)) {
      this.remove(item, false);
      this.insert(item);
    } else if (isPersistent) this.#persistent.moveToHottest(item);
    else this.#expiring.hit(item);
  }

  hitAll(accesses: AccessBuffer): void {
    accesses.visitAll((item) => this.hit(item));
  }

  remove(item: Handle, evicted: boolean): void {
    if (this.#isPersistent(item)) this.#persistent.remove(item);
    else this.#expiring.remove(item, evicted);
  }

  onMoved(from: Handle, to: Handle): void {
    if (this.#isPersistent(to)) this.#persistent.onMoved(to);
    else this.#expiring.onMoved(from, to);
  }

  onResized(item: Handle, bytes: number): void {
    if (this.#isPersistent(item)) this.#persistent.onResized(bytes);
    else this.#expiring.onResized(item, bytes);
  }

  visit(visit: Visit): void {
    this.#expiring.visit(visit);
  }

  visitExempt(visit: Visit): void {
    for (let item = this.#persistent.coldest; item && visit(item); )
      item = this.#items.hotter(item);
  }

  hottest(): Handle {
    return this.#persistent.hottest || this.#expiring.hottest();
  }

  visitHottest(visit: Visit): void {
    if (this.#persistent.visitHottest(visit)) this.#expiring.visitHottest(visit);
  }

  uses(item: Handle): number {
    return this.frequency(item) - 1;
  }

  frequency(item: Handle): number {
    return this.#isPersistent(item) ? 1 : this.#expiring.frequency(item);
  }

  checkInvariants(): void {
    this.#expiring.checkInvariants();
    this.#persistent.checkInvariants((item) => {
      assert(
        this.#isPersistent(item) && !this.#hasTtl(item),
        "only items without a TTL are exempt",
      );
    });
  }

  #hasTtl(item: Handle): boolean {
    return this.#items.expiresAt?.(item) !== 0;
  }

  #isPersistent(item: Handle): boolean {
    return this.#items.mark(item) === persistentMark;
  }

  #addPersistent(item: Handle): void {
    this.#items.setMark(item, persistentMark);
    this.#persistent.addHottest(item);
  }
}
