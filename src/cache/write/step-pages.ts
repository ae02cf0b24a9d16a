// An atomic operation's view of the pages that store one large collection, including its pending
// changes (PROTOCOL §18).

import { CacheError } from "../../model/cache-error.js";
import type { PageChange, PageEdit, PagesOf } from "../../model/data-record.js";
import { limits } from "../../model/limits.js";
import { pageKey } from "../../model/page-key.js";
import type { StepPages } from "../../model/step.js";
import { none } from "../eviction/item-access.js";
import { plainFootprint } from "../footprint.js";
import type { Namespace } from "../namespace.js";
import { edited, lastingPage, pageBuffer, viewOf } from "../page-edits.js";
import type { ShardState } from "../shard-state.js";

/** A page that was changed. */
type Draft = {
  /** Bytes that its item was charged for it before the step. */
  readonly charged: number;
  /** undefined = removed. */
  bytes: Uint8Array | undefined;
  /** What was done to the page as it was; undefined = it is written anew. */
  edits: PageEdit[] | undefined;
  /** Bytes that the edits take in a record. */
  editBytes: number;
};

/** A changed page, and its new contents unless it is removed. */
export type WrittenPage = { readonly change: PageChange; readonly value: Uint8Array | undefined };

/** Returns a page by its key, to be neither kept nor changed. */
type ReadPage = (key: Uint8Array) => Uint8Array | undefined;

/** Bytes of an edit besides what it adds. */
const editHeadBytes = 8;

export function tooManyPages(pagesMax: number): CacheError {
  const text = `an atomic operation can change at most ${pagesMax} collection pages`;
  return new CacheError("ITEM_TOO_LARGE", `${text}: change fewer elements at once`);
}

/** The pages of an item as a shard stores them. */
export function storedPages(state: ShardState, namespace: Namespace, pages: PagesOf): DraftPages {
  return new DraftPages(pages, (key) => {
    const page = state.find(namespace, key);
    return page === none ? undefined : viewOf(state, page);
  });
}

export class DraftPages implements StepPages {
  readonly #id: Uint8Array;
  readonly #footprint: number;
  readonly #read: ReadPage | undefined;
  readonly #allocate: (length: number) => Uint8Array;
  /** Unchanged pages, as views that are valid during the step. */
  readonly #seen = new Map<number, Uint8Array>();
  readonly #drafts = new Map<number, Draft>();

  /** @param read undefined = no page is stored yet */
  constructor({ id, footprint }: PagesOf, read: ReadPage | undefined, allocate = pageBuffer) {
    this.#allocate = allocate;
    this.#id = id;
    this.#footprint = footprint;
    this.#read = read;
  }

  get(page: number): Uint8Array | undefined {
    const draft = this.#drafts.get(page);
    return draft === undefined ? this.#unchanged(page) : draft.bytes;
  }

  write(page: number, bytes: Uint8Array): void {
    const draft = this.#draftOf(page);
    draft.bytes = bytes;
    draft.edits = undefined;
  }

  edit(page: number, at: number, removed: number, added: Uint8Array): void {
    this.patch(page, [{ at, removed, added }]);
  }

  patch(page: number, edits: readonly PageEdit[]): void {
    const bytes = this.get(page);
    if (bytes === undefined)
      throw new CacheError("INTERNAL", `page ${page} of a collection is missing`);
    const isFirst = !this.#drafts.has(page);
    const draft = this.#draftOf(page);
    draft.bytes = edited(bytes, edits, !isFirst, this.#allocate);
    if (draft.edits === undefined) return;
    for (const edit of edits) {
      draft.edits.push(edit);
      draft.editBytes += edit.added.length + editHeadBytes;
    }
    if (draft.editBytes > draft.bytes.length) draft.edits = undefined;
  }

  remove(page: number): void {
    const draft = this.#draftOf(page);
    draft.bytes = undefined;
    draft.edits = undefined;
  }

  /** What their item says of them after the step. */
  state(): PagesOf {
    let footprint = this.#footprint;
    for (const { charged, bytes } of this.#drafts.values()) {
      footprint += (bytes === undefined ? 0 : this.#chargeOf(bytes)) - charged;
    }
    return { id: this.#id, footprint };
  }

  /** The changes, with the present contents of pages that are not removed. */
  changes(): WrittenPage[] {
    const written: WrittenPage[] = [];
    for (const [page, { charged, bytes: value, edits }] of this.#drafts) {
      const key = pageKey(this.#id, page);
      if (value === undefined) {
        if (charged > 0) written.push({ change: { kind: "remove", key }, value });
      } else if (edits === undefined) {
        // The record outlives the buffers of edited pages.
        written.push({ change: { kind: "write", key, value: lastingPage(value) }, value });
      } else written.push({ change: { kind: "edit", key, edits }, value });
    }
    return written;
  }

  #unchanged(page: number): Uint8Array | undefined {
    let bytes = this.#seen.get(page);
    if (bytes !== undefined) return bytes;
    bytes = this.#read?.(pageKey(this.#id, page));
    if (bytes !== undefined) this.#seen.set(page, bytes);
    return bytes;
  }

  #draftOf(page: number): Draft {
    let draft = this.#drafts.get(page);
    if (draft !== undefined) return draft;
    if (this.#drafts.size >= limits.longStepPagesMax) throw tooManyPages(limits.longStepPagesMax);
    const bytes = this.#unchanged(page);
    const charged = bytes === undefined ? 0 : this.#chargeOf(bytes);
    draft = { charged, bytes, edits: bytes === undefined ? undefined : [], editBytes: 0 };
    this.#drafts.set(page, draft);
    return draft;
  }

  #chargeOf(bytes: Uint8Array): number {
    return plainFootprint(this.#id.length + 4 + bytes.length);
  }
}
