// An intrusive doubly linked list of items, from coldest to hottest, on which eviction policies are
// built. Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";

/** An item is in at most one list, and does not record which. */
export class HandleList {
  readonly #items: ItemAccess;
  #coldest: Handle = none;
  #hottest: Handle = none;
  #size = 0;
  #bytes = 0;

  constructor(items: ItemAccess) {
    this.#items = items;
  }

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get coldest(): Handle {
    return this.#coldest;
  }

  get hottest(): Handle {
    return this.#hottest;
  }

  addHottest(item: Handle): void {
    this.#linkHottest(item);
    this.#size++;
    this.#bytes += this.#items.bytes(item);
  }

  addColdest(item: Handle): void {
    const items = this.#items;
    items.setHotter(item, this.#coldest);
    items.setColder(item, none);
    if (this.#coldest === none) this.#hottest = item;
    else items.setColder(this.#coldest, item);
    this.#coldest = item;
    this.#size++;
    this.#bytes += items.bytes(item);
  }

  moveToHottest(item: Handle): void {
    if (this.#hottest === item) return;
    this.#unlink(item);
    this.#linkHottest(item);
  }

  remove(item: Handle): void {
    this.#unlink(item);
    this.#size--;
    this.#bytes -= this.#items.bytes(item);
  }

  /**
   * Visits the items from the hottest on while `visit` returns true. Returns whether it finished.
   */
  visitHottest(visit: (item: Handle) => boolean): boolean {
    for (let item = this.#hottest; item !== none; item = this.#items.colder(item)) {
      if (!visit(item)) return false;
    }
    return true;
  }

  /** Relinks the list after an item and its links were copied to `to`. */
  onMoved(to: Handle): void {
    const items = this.#items;
    const colder = items.colder(to);
    const hotter = items.hotter(to);
    if (colder === none) this.#coldest = to;
    else items.setHotter(colder, to);
    if (hotter === none) this.#hottest = to;
    else items.setColder(hotter, to);
  }

  /** Records a change in the size of a listed item. */
  onResized(bytes: number): void {
    this.#bytes += bytes;
  }

  /** @throws {AssertionError} when links, count or bytes are wrong, or `visit` finds a problem */
  checkInvariants(visit: (item: Handle) => void): void {
    const items = this.#items;
    let size = 0;
    let bytes = 0;
    let before = none;
    for (let item = this.#coldest; item !== none; item = items.hotter(item)) {
      assert(items.colder(item) === before, "neighbours in an order's list agree");
      assert(size++ < this.#size, "an order's list ends");
      bytes += items.bytes(item);
      visit(item);
      before = item;
    }
    assert(this.#hottest === before, "an order's list ends at its hottest");
    assert(size === this.#size, "an order's list counts its items");
    assert(bytes === this.#bytes, "an order's list adds up its bytes");
  }

  #linkHottest(item: Handle): void {
    const items = this.#items;
    items.setColder(item, this.#hottest);
    items.setHotter(item, none);
    if (this.#hottest === none) this.#coldest = item;
    else items.setHotter(this.#hottest, item);
    this.#hottest = item;
  }

  #unlink(item: Handle): void {
    const items = this.#items;
    const colder = items.colder(item);
    const hotter = items.hotter(item);
    if (colder === none) this.#coldest = hotter;
    else items.setHotter(colder, hotter);
    if (hotter === none) this.#hottest = colder;
    else items.setColder(hotter, colder);
  }
}
