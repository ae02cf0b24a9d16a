// Allocates the hash index's fixed-size pages. When a page is freed, the last one moves into its
// place, so the index causes neither fragmentation nor garbage.
// Hot path: `npm run bench -- engine`.

export const pageSlots = 128;
/** A slot has two words. */
const pageWords = 2 * pageSlots;
const regionPages = 16;
/** The minimum number of pages in the first region, while it is the only one. */
const pagesMin = 2;

/** Pages by number, 16 in each region. */
export class IndexPages {
  readonly regions: Uint32Array[] = [new Uint32Array(pagesMin * pageWords)];
  /** The owner of each page. */
  #owners = new Uint32Array(pagesMin);
  #count = 0;

  get bytes(): number {
    const last = this.regions[this.regions.length - 1]!.byteLength;
    return (this.regions.length - 1) * regionPages * pageWords * 4 + last + this.#owners.byteLength;
  }

  regionOf(page: number): Uint32Array {
    return this.regions[page >>> 4]!;
  }

  /** The offset of a page in its region. */
  wordOf(page: number): number {
    return (page & (regionPages - 1)) * pageWords;
  }

  /** Adds a page. `owner` is what {@link IndexPages.remove} returns when the page moves. */
  add(owner: number): number {
    const page = this.#count++;
    if (page === this.#owners.length) this.#resizeOwners(2 * page);
    this.#owners[page] = owner;
    const region = this.regions[page >>> 4];
    if (region === undefined) this.regions.push(new Uint32Array(regionPages * pageWords));
    else if (this.wordOf(page) === region.length) this.#resizeFirstRegion(2 * page);
    return page;
  }

  /** Removes a page. Returns the owner of the page that took its number, or 0. */
  remove(page: number): number {
    const last = --this.#count;
    const owner = this.#owners[last]!;
    if (page !== last) {
      const from = this.wordOf(last);
      const words = this.regionOf(last).subarray(from, from + pageWords);
      this.regionOf(page).set(words, this.wordOf(page));
      this.#owners[page] = owner;
    }
    // Keep half a region free, to avoid reallocating it for the next page.
    if (this.regions.length > ((last + regionPages / 2) >>> 4) + 1) this.regions.pop();
    const first = this.regions[0]!.length / pageWords;
    if (this.regions.length === 1 && last >= pagesMin && 4 * last <= first) {
      this.#resizeFirstRegion(first / 2);
    }
    if (4 * last <= this.#owners.length && last >= pagesMin) {
      this.#resizeOwners(this.#owners.length / 2);
    }
    return page === last ? 0 : owner;
  }

  #resizeFirstRegion(pages: number): void {
    const region = new Uint32Array(pages * pageWords);
    region.set(this.regions[0]!.subarray(0, region.length));
    this.regions[0] = region;
  }

  #resizeOwners(pages: number): void {
    const owners = new Uint32Array(pages);
    owners.set(this.#owners.subarray(0, pages));
    this.#owners = owners;
  }
}
