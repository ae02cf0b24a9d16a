// An atomic operation's view of the pages that store one large collection, including its pending
// changes (PROTOCOL §18). Stored pages are never modified here. Edits are only recorded, and a page
// is copied if it is read again. Hot path: `npm run bench -- mix`.

import { emptyBytes } from "../../../base/bytes.js";
import type { StepPages } from "../../../model/atomic-operation.js";
import { CacheError } from "../../../model/cache-error.js";
import type { PageChange, PageEdit, PageRef } from "../../../model/data-record.js";
import type { Sequence } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { pageKey } from "../../../model/page-key.js";
import { type Handle, none } from "../eviction/item-access.js";
import { plainFootprint } from "../footprint.js";
import type { Namespace } from "../namespace.js";
import type { NewItem } from "../node-memory.js";
import {
  fitsInPlace,
  pageBuffer,
  pageItem,
  persistentPage,
  viewOf,
  withEdits,
} from "../page-edits.js";
import type { ShardState } from "../shard-state.js";

/** A page that the step has used. */
class Page {
  readonly number: number;
  /** The stored page, if this thread has it. Items do not move while a step runs. */
  handle: Handle = none;
  /** The contents after the first `applied` edits; undefined means that there is no such page. */
  bytes: Uint8Array | undefined = undefined;
  /** Whether `bytes` may be overwritten. */
  isOwn = false;
  /** The length after all edits. */
  length = 0;
  edits: PageEdit[] | undefined = undefined;
  applied = 0;
  /** The encoded size of the edits. */
  editBytes = 0;
  /** The page's change in the record; undefined if it was only read. */
  change: PageChange["kind"] | undefined = undefined;
  /** The page's footprint before the step. Set by the first change. */
  charged = 0;

  constructor(number: number) {
    this.number = number;
  }
}

/** Returns a page's stored contents, which must not be retained or modified. */
type ReadPage = (page: Pick<Page, "number" | "handle">) => Uint8Array | undefined;

/** How many earlier edits are searched for one that a new edit overwrites. */
const lookBackMax = 8;
/** The limit on unapplied edits of a page that will be logged in full. */
const pendingMax = 32;
const lookupKey = pageKey(emptyBytes, 0);
/** The overhead per edit, excluding inserted bytes. */
const editHeadBytes = 8;

export function tooManyPages(pagesMax: number): CacheError {
  const text = `an atomic operation can change at most ${pagesMax} collection pages`;
  return new CacheError("ITEM_TOO_LARGE", `${text}: change fewer elements at once`);
}

/** The pages of an item as a shard stores them. */
export function storedPages(state: ShardState, namespace: Namespace, pages: PageRef): DraftPages {
  return new DraftPages(pages, (page) => {
    page.handle = state.find(namespace, pageKey(pages.id, page.number, lookupKey));
    return page.handle === none ? undefined : viewOf(state, page.handle);
  });
}

export class DraftPages implements StepPages {
  readonly #id: Uint8Array;
  readonly #footprint: number;
  readonly #read: ReadPage | undefined;
  readonly #allocate: (length: number) => Uint8Array;
  readonly #used = new Map<number, Page>();
  readonly #changed: Page[] = [];
  #lastUsed: Page | undefined = undefined;

  /** @param read undefined means that no page is stored yet */
  constructor({ id, footprint }: PageRef, read: ReadPage | undefined, allocate = pageBuffer) {
    this.#allocate = allocate;
    this.#id = id;
    this.#footprint = footprint;
    this.#read = read;
  }

  get(number: number): Uint8Array | undefined {
    return this.#contents(this.#page(number));
  }

  length(number: number): number | undefined {
    const page = this.#page(number);
    return page.bytes === undefined ? undefined : page.length;
  }

  write(number: number, bytes: Uint8Array): void {
    this.#replace(number, bytes);
  }

  remove(number: number): void {
    this.#replace(number, undefined);
  }

  edit(number: number, at: number, removed: number, added: Uint8Array): void {
    this.#add(this.#existing(number), { at, removed, added });
  }

  patch(number: number, edits: readonly PageEdit[]): void {
    const page = this.#existing(number);
    for (const edit of edits) this.#add(page, edit);
  }

  /** The page metadata that the owning item stores after the step. */
  state(): PageRef {
    let footprint = this.#footprint;
    for (const page of this.#changed) footprint += this.#footprintOf(page) - page.charged;
    return { id: this.#id, footprint };
  }

  changes(): PageChange[] {
    const changes: PageChange[] = [];
    for (const page of this.#changed) {
      const { change: kind, edits } = page;
      const key = pageKey(this.#id, page.number);
      if (kind === "edit" && edits !== undefined) changes.push({ kind, key, edits });
      else if (kind === "write") {
        // The record outlives the buffers of edited pages.
        changes.push({ kind, key, value: persistentPage(this.#contents(page) ?? emptyBytes) });
      } else if (page.charged > 0) changes.push({ kind: "remove", key });
    }
    return changes;
  }

  /** Adds the pages for which the record after `last` needs memory. */
  addNewItems(state: ShardState, last: Sequence, items: NewItem[]): void {
    for (const page of this.#changed) {
      const { change, edits, handle } = page;
      if (change === "edit" && edits && fitsInPlace(state, handle, edits, last)) continue;
      const value = this.#contents(page);
      if (value) items.push({ key: pageKey(this.#id, page.number), item: pageItem(value, last) });
    }
  }

  #page(number: number): Page {
    if (this.#lastUsed?.number === number) return this.#lastUsed;
    let page = this.#used.get(number);
    if (page === undefined) {
      page = new Page(number);
      page.bytes = this.#read?.(page);
      page.length = page.bytes?.length ?? 0;
      this.#used.set(number, page);
    }
    this.#lastUsed = page;
    return page;
  }

  #existing(number: number): Page {
    const page = this.#page(number);
    if (page.bytes !== undefined) return page;
    throw new CacheError("INTERNAL", `page ${number} of a collection is missing`);
  }

  #contents(page: Page): Uint8Array | undefined {
    const { bytes, edits, applied } = page;
    if (bytes === undefined || edits === undefined || applied === edits.length) return bytes;
    page.bytes = withEdits(bytes, edits, applied, page.isOwn, this.#allocate);
    page.isOwn = true;
    if (page.change === "write") page.edits = undefined;
    page.applied = page.edits?.length ?? 0;
    return page.bytes;
  }

  #add(page: Page, edit: PageEdit): void {
    this.#recordChanged(page);
    const { edits } = page;
    const earlier = edits === undefined ? -1 : findOverwritten(edit, edits);
    if (edits === undefined) page.edits = [edit];
    else if (earlier < 0) edits.push(edit);
    else {
      edits[earlier] = edit;
      // The edits after it move no bytes, so they can be applied twice.
      page.applied = Math.min(page.applied, earlier);
      return;
    }
    page.length += edit.added.length - edit.removed;
    page.editBytes += edit.added.length + editHeadBytes;
    if (page.editBytes > page.length) page.change = "write";
    // Each pending edit takes far more memory than a small element.
    if (page.change === "write" && edits && edits.length > pendingMax) this.#contents(page);
  }

  #replace(number: number, bytes: Uint8Array | undefined): void {
    const page = this.#page(number);
    this.#recordChanged(page);
    page.change = bytes === undefined ? "remove" : "write";
    page.bytes = bytes;
    page.isOwn = true;
    page.length = bytes?.length ?? 0;
    page.edits = undefined;
    page.applied = 0;
  }

  #recordChanged(page: Page): void {
    if (page.change !== undefined) return;
    if (this.#changed.length >= limits.longStepPagesMax)
      throw tooManyPages(limits.longStepPagesMax);
    this.#changed.push(page);
    page.charged = this.#footprintOf(page);
    page.change = "edit";
  }

  #footprintOf({ bytes, length }: Page): number {
    return bytes === undefined ? 0 : plainFootprint(this.#id.length + 4 + length);
  }
}

/** The index of a recent edit of exactly the same bytes, such as a row's count; −1 means none. */
function findOverwritten({ at, removed, added }: PageEdit, edits: readonly PageEdit[]): number {
  if (added.length !== removed) return -1;
  for (let i = edits.length - 1; i >= 0 && i >= edits.length - lookBackMax; i--) {
    const other = edits[i] as PageEdit;
    if (other.added.length !== other.removed) break;
    if (other.at === at && other.removed === removed) return i;
    if (other.at < at + removed && at < other.at + other.removed) break;
  }
  return -1;
}
