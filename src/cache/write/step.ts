// Evaluates an atomic operation (a step) without changing the shard (PROTOCOL §16). Its program
// reads and writes through a view, and the buffered changes become one record.

import { byteText, emptyBytes, utf8Length } from "../../base/bytes.js";
import { demand } from "../../model/argument-check.js";
import { CacheError } from "../../model/cache-error.js";
import { needsVersion } from "../../model/cluster-version.js";
import {
  type GroupChange,
  type GroupRecord,
  type PageChange,
  type PagesOf,
  type RareFields,
  rareFields,
} from "../../model/data-record.js";
import type { StepRequest, TtlChoice } from "../../model/data-request.js";
import type { Sequence, ShardTime, Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { pagesId } from "../../model/page-key.js";
import type { Evaluation } from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import type {
  StepItem,
  StepItems,
  StepPages,
  StepProgram,
  StepWait,
  StepWrite,
} from "../../model/step.js";
import { none } from "../eviction/item-access.js";
import { pageItem, viewOf } from "../page-edits.js";
import { type Decision, done, stillDirty, type Target } from "./decision.js";
import {
  checkItemTags,
  checkKey,
  checkTtl,
  checkValue,
  type RequestRefusal,
  refuse,
} from "./request-check.js";
import { roomFor } from "./room.js";
import { freshFields } from "./set.js";
import { DraftPages, tooManyPages } from "./step-pages.js";

/** The cluster versions that introduced steps, and pages of their items. */
const since = 2;
const pagesSince = 3;

type SetChange = Extract<GroupChange, { kind: "set" }>;

export function decideStep(
  decision: Decision,
  request: StepRequest,
  program: StepProgram | undefined,
): Evaluation {
  const { clusterVersion } = decision.state.rules;
  if (clusterVersion < since) {
    return refusalOf(
      needsVersion("an atomic operation", { needed: since, present: clusterVersion }),
    );
  }
  if (program === undefined)
    return refuse("UNIMPLEMENTED", "this node has no engine for atomic operations");
  const view = new StepView(decision, request);
  let result: Uint8Array;
  let changes: GroupChange[];
  let pages: readonly WrittenChange[];
  try {
    result = program(request.call, view);
    changes = view.changes();
    pages = view.pageChanges();
    view.demandRoomForTags(changes);
  } catch (error) {
    // Nothing has been changed yet.
    if (error instanceof CacheError) return refusalOf(error);
    throw error;
  }
  const { reveals, awaits } = view;
  // An answer without effect is remembered, too, if the request may be repeated.
  if (changes.length === 0 && (request.identity === undefined || awaits !== undefined)) {
    const insync = reveals > 0;
    const status = view.hasMissed ? "MISS" : "UNCHANGED";
    const version = view.newest;
    const answer = { outcome: done, version, reveals, insync, result, awaits };
    return { kind: "answer", status, ...answer };
  }
  const insync = view.needsCopies();
  const group = {
    namespace: decision.namespace.id,
    changes: changes.map((one) => (one.kind === "set" ? { ...one, insync } : one)),
    insync,
    dedupe: decision.dedupe(done),
    result:
      request.identity === undefined || result.length > limits.stepResultBytesMax
        ? undefined
        : result,
  };
  const record: GroupRecord =
    pages.length === 0
      ? { kind: "group", ...group }
      : { kind: "paged-group", ...group, pages: pages.map(({ change }) => change) };
  const { state, namespace, last } = decision;
  const items = group.changes.flatMap((item) =>
    item.kind === "set" ? [{ key: item.key, item, replaced: state.find(namespace, item.key) }] : [],
  );
  const newPages = pages.flatMap(({ change: { key }, value }) =>
    value === undefined ? [] : [{ key, item: pageItem(value, last) }],
  );
  const evictions = roomFor(decision, items, newPages);
  if ("kind" in evictions) return evictions;
  const records = [...evictions, record];
  const step = { result, reveals };
  return { kind: "apply", records, insync, outcome: done, existed: false, step };
}

/** The state of one key in a step. */
type Draft = {
  readonly key: Uint8Array;
  /** What was there before the step. */
  readonly target: Target;
  item: StepItem | undefined;
  /** The fields that a modified value keeps. */
  kept: RareFields & { readonly stamp: Sequence };
  change: GroupChange["kind"] | undefined;
  /** Whether the step has deleted what was there, even if it has set another value since. */
  hasDeleted?: boolean;
  /** The pages of its present value, once they were asked for. */
  pages?: DraftPages | undefined;
};

/** A changed page, and its new contents if it is not removed. */
type WrittenChange = { readonly change: PageChange; readonly value: Uint8Array | undefined };

/** The items of one slot, with the changes that the step has made so far. */
class StepView implements StepItems {
  readonly namespace: StepItems["namespace"];
  readonly key: Uint8Array;
  readonly now: ShardTime;
  readonly last: Sequence;
  /** The greatest sequence that the step has read; see {@link ReadResult}. */
  reveals = 0 as Sequence;
  /** The greatest sequence that it has read, acknowledged or not. */
  newest = 0 as Sequence;
  /** Whether a key that it read was not there. */
  hasMissed = false;
  awaits: StepWait | undefined;
  readonly hasWaited: boolean;
  readonly #decision: Decision;
  readonly #request: StepRequest;
  readonly #slot: Slot;
  /** Values may contain times. So after a merge, steps go on by the clock that their slot had. */
  readonly #behindMs: number;
  readonly #drafts = new Map<string, Draft>();
  #bytes = 0;
  #keysMax: number = limits.stepChangesMax;
  /** How many items were given new pages. */
  #paged = 0;

  constructor(decision: Decision, request: StepRequest) {
    const { namespace, now, last } = decision;
    this.#decision = decision;
    this.#request = request;
    this.#slot = slotOf(request.key);
    this.namespace = { name: request.namespace, config: namespace.config };
    this.key = request.key;
    this.last = last;
    this.hasWaited = (request.waitedMs ?? 0) > 0;
    // ⚑ steps-keep-their-clock
    this.#behindMs = decision.state.past.behindMs(this.#slot);
    this.now = (now - this.#behindMs) as ShardTime;
  }

  get(key: Uint8Array): StepItem | undefined {
    const { item } = this.#draftOf(key);
    if (this.#behindMs === 0 || item === undefined || item.expiresAt === 0) return item;
    return { ...item, expiresAt: (item.expiresAt - this.#behindMs) as ShardTime };
  }

  get hasPages(): boolean {
    return this.#decision.state.rules.clusterVersion >= pagesSince;
  }

  pages(key: Uint8Array): StepPages | undefined {
    const draft = this.#draftOf(key);
    const { pages } = draft.item === undefined ? { pages: undefined } : draft.kept;
    if (draft.pages === undefined && pages !== undefined) draft.pages = this.#pagesOf(pages);
    return draft.pages;
  }

  newPages(): StepPages {
    const id = pagesId(this.#slot, this.last, this.#paged++);
    return this.#pagesOf({ id, footprint: 0 });
  }

  set(key: Uint8Array, value: Uint8Array, { ttl, tags, pages }: StepWrite): void {
    const draft = this.#draftForWrite(key);
    const distinct = tags.length < 2 ? tags : [...new Set(tags)];
    demand(checkValue(value) ?? checkItemTags(distinct));
    // A value that the step replaces again is not in its record.
    this.#count(value.length - (draft.change === "set" ? (draft.item?.value.length ?? 0) : 0));
    const isKept = ttl === "keep" && draft.item !== undefined;
    const expires = isKept
      ? (draft.item?.expiresAt ?? (0 as ShardTime))
      : this.#expiryOf(draft, ttl === "keep" ? "default" : ttl);
    draft.kept = isKept
      ? { ...draft.kept, pages: undefined }
      : { ...this.#plain(), tags: distinct };
    draft.item = {
      value,
      version: 0 as Sequence,
      expiresAt: expires,
      bytes: 0,
      frequency: draft.item?.frequency ?? 0,
    };
    draft.change = "set";
    draft.pages = pages as DraftPages | undefined;
  }

  delete(key: Uint8Array): boolean {
    const draft = this.#draftForWrite(key);
    const existed = draft.item !== undefined;
    draft.item = undefined;
    draft.pages = undefined;
    draft.change = "delete";
    draft.hasDeleted = draft.target.live !== none;
    return existed;
  }

  expire(key: Uint8Array, ttl: TtlChoice): boolean {
    const draft = this.#draftForWrite(key);
    if (draft.item === undefined) return false;
    draft.item = { ...draft.item, expiresAt: this.#expiryOf(draft, ttl) };
    draft.change ??= "touch";
    return true;
  }

  discard(): void {
    this.#drafts.clear();
    this.#bytes = 0;
    this.#paged = 0;
    this.awaits = undefined;
  }

  allowManyKeys(): void {
    // Older nodes would not read its record.
    if (this.hasPages) this.#keysMax = limits.longStepChangesMax;
  }

  wait(wait: StepWait): void {
    this.awaits = wait;
  }

  awaitCopies(): void {
    this.#reveal(this.last);
  }

  /** Whether the step is answered only when all in-sync copies have it. */
  needsCopies(): boolean {
    return [...this.#drafts.values()].some(({ change, target, hasDeleted = false }) => {
      if (change === undefined) return false;
      const replaces = change === "set" && target.live !== none;
      return change === "delete" || hasDeleted || this.#decision.isInsync(replaces);
    });
  }

  /** The changes of the step, each key once. */
  changes(): GroupChange[] {
    const changes: GroupChange[] = [];
    for (const { key, item, kept, change, pages } of this.#drafts.values()) {
      if (change === "delete") changes.push({ kind: "delete", key });
      else if (item === undefined || change === undefined) continue;
      else if (change === "touch") {
        changes.push({ kind: "touch", key, expiresAt: item.expiresAt });
      } else {
        const { value, expiresAt: expires } = item;
        const set: SetChange = {
          kind: "set",
          key,
          value,
          ...kept,
          pages: pages?.state(),
          expiresAt: expires,
          insync: false,
        };
        changes.push(set);
      }
    }
    return changes;
  }

  /** The changes of the pages that belong to written items. */
  pageChanges(): WrittenChange[] {
    const written: WrittenChange[] = [];
    for (const { change, pages } of this.#drafts.values()) {
      if (change !== "set" || pages === undefined) continue;
      for (const one of pages.changes()) {
        written.push(one);
        this.#count(sizeOf(one.change));
      }
    }
    // No copy could read a record with more.
    if (written.length > limits.stepPagesMax) throw tooManyPages();
    return written;
  }

  /** Tags are in the record too, and a record that fits no message would block every replica. */
  demandRoomForTags(changes: readonly GroupChange[]): void {
    let bytes = this.#bytes;
    for (const change of changes) {
      if (change.kind === "set") for (const tag of change.tags) bytes += utf8Length(tag);
    }
    if (bytes <= limits.taggedStepBytesMax) return;
    const text = `an atomic operation writes at most ${limits.taggedStepBytesMax} bytes with tags`;
    throw new CacheError("ITEM_TOO_LARGE", text);
  }

  /** Counts bytes that the step writes. */
  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= limits.stepBytesMax) return;
    throw new CacheError(
      "ITEM_TOO_LARGE",
      `an atomic operation writes at most ${limits.stepBytesMax} bytes`,
    );
  }

  #pagesOf(pages: PagesOf): DraftPages {
    const { state, namespace } = this.#decision;
    return new DraftPages(pages, (key) => {
      const page = state.find(namespace, key);
      return page === none ? undefined : viewOf(state, page);
    });
  }

  #draftForWrite(key: Uint8Array): Draft {
    if (this.#request.isRead)
      throw new CacheError("INVALID_ARGUMENT", "cannot write in a read-only operation");
    const draft = this.#draftOf(key);
    if (this.#decision.state.dirty.has(this.#decision.namespace.id, key)) {
      throw new CacheError("ORIGIN_BUSY", stillDirty);
    }
    if (draft.change === undefined) this.#count(key.length);
    if (this.#drafts.size <= this.#keysMax) return draft;
    throw new CacheError(
      "ITEM_TOO_LARGE",
      `an atomic operation uses at most ${this.#keysMax} keys`,
    );
  }

  #draftOf(key: Uint8Array): Draft {
    const id = byteText(key);
    const existing = this.#drafts.get(id);
    if (existing !== undefined) return existing;
    demand(checkKey(key));
    if (slotOf(key) !== this.#slot) {
      throw new CacheError(
        "INVALID_ARGUMENT",
        "all keys of an atomic operation must be in one slot",
      );
    }
    const draft = this.#read(key);
    this.#drafts.set(id, draft);
    return draft;
  }

  #read(key: Uint8Array): Draft {
    const { state, namespace } = this.#decision;
    const target = this.#decision.target(key);
    const { live: present } = target;
    if (present === none) {
      this.#reveal(this.#decision.revealedByMiss(target));
      this.hasMissed = true;
      namespace.countMiss(target.hash, this.#decision.now);
      return { key, target, item: undefined, kept: this.#plain(), change: undefined };
    }
    namespace.countHit(present, target.hash, this.#decision.now);
    const fields = state.items.fields(present);
    const { value, version, expiresAt: expires, stamp } = fields;
    if (fields.insync) this.#reveal(version);
    else if (version > this.newest) this.newest = version;
    const item = {
      value: value.length === 0 ? emptyBytes : value.slice(),
      version,
      expiresAt: expires,
      bytes: state.items.bytes(present),
      frequency: namespace.order.frequency(present),
    };
    const kept = { ...rareFields.of(fields), stamp };
    return { key, target, item, kept, change: undefined };
  }

  #reveal(sequence: Sequence): void {
    if (sequence > this.reveals) this.reveals = sequence;
    if (sequence > this.newest) this.newest = sequence;
  }

  #plain(): Draft["kept"] {
    return { ...freshFields(this.#decision.namespace), stamp: this.last };
  }

  #expiryOf({ target }: Draft, ttl: TtlChoice): ShardTime {
    demand(checkTtl(ttl));
    // A caller that names a time means it.
    return this.#decision.expiry(target, ttl, ttl === "default" ? undefined : 0);
  }
}

function sizeOf(change: PageChange): number {
  const { key } = change;
  if (change.kind === "remove") return key.length;
  if (change.kind === "write") return key.length + change.value.length;
  return change.edits.reduce((sum, { added }) => sum + added.length, key.length);
}

function refusalOf({ code, message }: CacheError): RequestRefusal {
  return refuse(code, message);
}
