// The interface of a program that runs as an atomic operation (a step): it reads and writes the
// items of one slot on the shard's primary (PROTOCOL §16). The Redis engine implements it, and is
// injected at startup.

import { counter, message } from "../base/schema.js";
import type { PageEdit } from "./data-record.js";
import type { Sequence, ShardTime } from "./ids.js";
import type { NamespaceConfig, StoredConfig } from "./namespace-config.js";
import type { ValueEdit } from "./value-edits.js";

/**
 * The call of a step: bytes, or an object from a listener of this process, which is encoded only
 * if the request is sent to another node. Its `length` estimates the encoded size.
 */
export type StepPayload =
  | Uint8Array
  | {
      readonly length: number;
      encode(): Uint8Array;
      /** The size of a result that the object keeps, in place of the step's encoded one. */
      readonly resultBytes?: number;
    };

export function payloadBytes(payload: StepPayload): Uint8Array {
  return payload instanceof Uint8Array ? payload : payload.encode();
}

export const codedResultFormat = 18;
/** The result of a step that repeats a batched command, whose record has only a reply code. */
export const codedResult = message(counter(), { what: "a result", format: codedResultFormat });

/** An item as a step sees it, including changes that the step makes after getting it. */
export type StepItem = {
  /** Valid until the step ends. Do not modify it. Reading it may copy the whole value. */
  readonly value: Uint8Array;
  /** The length of the value. */
  readonly length: number;
  /** A part of the value, at the cost of that part. Bounds beyond its end are clamped. */
  range(start: number, end: number): Uint8Array;
  /** The sequence of the record that wrote it; 0 means this step did. */
  readonly version: Sequence;
  /** Shard time; 0 means never. */
  readonly expiresAt: ShardTime;
  readonly tags: readonly string[];
  /** Memory that it is charged for; 0 means this step wrote it. */
  readonly bytes: number;
  /** The recent access frequency, 0 to 15. */
  readonly frequency: number;
  /** Whether it is a write-behind row that may lack columns. Reading any of its value throws. */
  readonly isPartialRow?: boolean;
};

/** Milliseconds, no expiry, or the default of the namespace. */
type TtlChoice = number | "none" | "default";

/** How to write an item in a step. */
export type StepWrite = {
  /** `keep` means the value belongs to the current item, which keeps its expiry and tags. */
  readonly ttl: TtlChoice | "keep";
  /** Ignored with `keep`. */
  readonly tags: readonly string[];
  /** The value's pages. Any other pages of the current item are removed. */
  readonly pages?: StepPages | undefined;
};

/** The condition that a blocked step waits for. */
export type StepWait = {
  /** The step is retried when one of these keys changes. */
  readonly keys: readonly Uint8Array[];
  /**
   * Steps in the same queue compete: if the first finds nothing, neither will the rest. Empty for a
   * read-only step.
   */
  readonly line: string;
  /** The only queue that can proceed at present, if the step knows it. Others are not woken. */
  readonly nextLine?: string;
  /** Ends the wait after this many milliseconds, even if the caller would wait longer. */
  readonly msMax?: number;
};

/**
 * The pages of an item, by number: the rest of a value that is too large to be written with every
 * change (PROTOCOL §18). They live, move, expire and are evicted with their item. A step that
 * changes them also writes the item, with `pages`.
 */
export type StepPages = {
  /** Returns a page that must not be modified or retained, or undefined if absent. */
  get(page: number): Uint8Array | undefined;
  /** The length of a page, if it exists. Unlike `get`, it never copies an edited one. */
  length(page: number): number | undefined;
  /** Writes a whole page, which may be new. The caller must not modify the bytes afterwards. */
  write(page: number, bytes: Uint8Array): void;
  /** Replaces a byte range of a page. Only the edit is replicated. */
  edit(page: number, at: number, removed: number, added: Uint8Array): void;
  /** Applies several edits in order. */
  patch(page: number, edits: readonly PageEdit[]): void;
  remove(page: number): void;
};

/**
 * The items of one slot and namespace, without access to pages. Every method throws a CacheError
 * for a key elsewhere.
 */
export type PlainItems = {
  readonly namespace: {
    readonly name: string;
    readonly config: Pick<
      NamespaceConfig,
      "eviction" | "writeConcern" | "minInSync" | "ttlMaxMs" | "ttlJitterPct"
    >;
  };
  /** The key that the request names. */
  readonly key: Uint8Array;
  readonly now: ShardTime;
  /** The shard's last sequence: whatever the step writes comes after it, in every later epoch. */
  readonly last: Sequence;
  get(key: Uint8Array): StepItem | undefined;
  set(key: Uint8Array, value: Uint8Array, options: StepWrite): void;
  /**
   * Returns whether there was an item.
   * @param isWrite whether the key is absent as the result of a write, such as a list's last pop
   */
  delete(key: Uint8Array, isWrite?: boolean): boolean;
  /** Changes an item's expiry. Returns whether there was one. */
  expire(key: Uint8Array, ttl: TtlChoice): boolean;
};

/** One page of a scan, and the cursor of the next page; 0 means that there is none. */
export type StepKeys = { readonly keys: readonly Uint8Array[]; readonly cursor: number };

/** Adds access to the pages of large values, for steps that may block. */
export type StepItems = PlainItems & {
  readonly namespace: { readonly config: StoredConfig };
  /** Whether the program may throw the reason `slice-exceeded` to be run in the background. */
  readonly mayDefer: boolean;
  /** Whether the namespace has `link=writes`. */
  forwardsWrites(): boolean;
  /**
   * Like `set` with `keep` and the edited value, at the cost of the edits. Returns false, without
   * effect, if the caller must set the whole value instead, as for any small one.
   */
  patch?(key: Uint8Array, edits: readonly ValueEdit[]): boolean;
  /** The pages of the current item; undefined if it has none. */
  pages(key: Uint8Array): StepPages | undefined;
  /** Pages for an item that has none yet. They are kept if it is written with them. */
  newPages(): StepPages;
  /**
   * Signals that the step has nothing to do yet. If its caller waits, and nothing was changed, it
   * runs again later; otherwise its result is the response.
   */
  wait(wait: StepWait): void;
  /**
   * Lists keys of the namespace in this shard, including the step's own changes. It examines about
   * `visits` of its items. Only a single-slot namespace has all its keys here.
   * @param pattern see glob.ts; not empty
   */
  keys(cursor: number, visits: number, pattern: Uint8Array): StepKeys;
  /**
   * A hint that these keys may be read soon, in this order. Absent means reads are cheap anyway.
   */
  readonly expect?: ((keys: readonly Uint8Array[]) => void) | undefined;
  /** Undoes everything that the step has done, so that it can begin again. */
  discard(): void;
  /** Lets the step exceed a full namespace's limit by a margin, since it helps to empty it. */
  allowOverLimit(): void;
  /**
   * Delays the response until the current in-sync replicas, however few, have the step and all
   * before it.
   */
  awaitReplicas(): void;
  /**
   * While it is on, the first `get` of each key counts as a hit or miss.
   * @param areUses whether lookups count as uses for eviction
   */
  countLookups(isOn: boolean, areUses: boolean): void;
  /** Reverts the counts since counting was last enabled, for a read that will be retried. */
  uncountCommand?(): void;
  /** Whether the step is being retried after blocking. */
  readonly hasWaited: boolean;
};

/**
 * Runs a call in a step and returns its result. If it throws a CacheError, the step has had no
 * effect. It must finish quickly, since it blocks the node's event loop.
 */
export type StepProgram = (call: StepPayload, items: StepItems) => Uint8Array;
