// Writes the items of shards into an RDB file, with one database for each namespace.

import { dirname } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesEqual, emptyBytes, utf8 } from "../../base/bytes.js";
import { displayKey } from "../../base/display-key.js";
import { Random } from "../../base/random.js";
import type { Position } from "../../driver/journal/segment-format.js";
import type { StepItems, StepProgram } from "../../model/atomic-operation.js";
import { CacheError } from "../../model/cache-error.js";
import { isCoordinationValue } from "../../model/coordination/coordinate.js";
import type { NamespaceId } from "../../model/ids.js";
import {
  defaultNamespaceName,
  isUnevictable,
  type NamespaceConfig,
} from "../../model/namespace-config.js";
import { configTexts } from "../../model/namespace-schema.js";
import { namespaceTagOf, unaliasEmptyKey } from "../../model/one-slot.js";
import type { SlotRange } from "../../model/shard-map.js";
import {
  type ResolvedNamespace,
  type ShardStore,
  scanEnd,
  type TransferredItem,
} from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import {
  auxFields,
  type ExportedNamespace,
  type ExportSummary,
  type ItemState,
  opcodes,
} from "../../redis/rdb/rdb-layout.js";
import { RdbOutput } from "../../redis/rdb/rdb-output.js";
import type { Vendor } from "../../redis/rdb/rdb-values.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import { valueWriterOf } from "../../redis/rdb/value-writers.js";
import { kindOf, type ValueKind } from "../../redis/types/collections.js";
import { Items } from "../../redis/types/items.js";
import { ExportFile, formats } from "./export-file.js";
import { ExportStream } from "./export-stream.js";
import { isImporterState } from "./importer-keys.js";

/** The items of some slots at one point in time. */
export type ShardImage = Position & {
  readonly store: ShardStore;
  readonly slots: SlotRange;
  /** Whether it is the start of a damaged snapshot, so that collections may lack pages. */
  readonly isSalvaged?: boolean;
};

export type NamedConfig = { readonly name: string; readonly config: NamespaceConfig };

export type ExportOptions = {
  /** Undefined means all. */
  readonly namespaces: readonly string[] | undefined;
  /** Selects the encoding of hashes with expiring fields. */
  readonly dialect: Vendor;
  /** Whether streams are encoded for servers such as Redis 7.2 and Valkey 9.0. Default: false. */
  readonly legacyStreams?: boolean | undefined;
  readonly signal: AbortSignal;
  /** Resolves once the reader of a stream has caught up. */
  readonly drained?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** @param slots the number of slots exported so far */
  readonly onProgress: (slots: number, keys: number) => void;
};

type NamespaceReport = {
  readonly name: string;
  readonly database: number;
  keys: number;
  /** Items that were left out: locks and rate limits, and incomplete collections. */
  locks: number;
  damaged: number;
  /** The keys of those collections, quoted for display. */
  readonly damagedKeys: string[];
  /** Write-behind sets and deletes that have not reached the origin. */
  unflushed: number;
};

export type ExportReport = ExportSummary & {
  readonly bytes: number;
  /** The first nine bytes of the file. */
  readonly format: string;
  readonly namespaces: readonly NamespaceReport[];
  readonly warnings: readonly string[];
  /** The data that the file lacks, each with a remedy. Empty if the export is complete. */
  readonly gaps: readonly string[];
};

type Target = {
  readonly report: NamespaceReport;
  readonly isOneSlot: boolean;
  /** Whether all items but the unflushed ones are copies, even without the `isLoaded` flag. */
  readonly hasOnlyCopies: boolean;
};
type KeySource = Target & { readonly image: ShardImage; readonly namespace: ResolvedNamespace };
type Collection = {
  readonly item: TransferredItem;
  readonly kind: Exclude<ValueKind, "string">;
  readonly view: StepItems;
};

const keyQuery = { prefix: emptyBytes, pattern: emptyBytes, looks: 4096, headBytes: 0 };
/** One view of the items reads 160 MiB at most, so larger collections take several. */
const oneViewBytesMax = 64 * 1024 * 1024;
const largeBatchElements = 8;
const defaultDatabases = 16;

export class RdbExport implements Disposable {
  readonly options: ExportOptions;
  readonly warnings = new Set<string>();
  /** See {@link ExportReport}. */
  readonly gaps: string[] = [];
  /** A directory that is probably writable, even in a read-only container. */
  readonly scratch: string;
  keys = 0;
  /** See {@link ExportSummary}. */
  isLimitedByRoles = false;
  #dataTime: number | undefined;
  readonly #file: ExportFile | ExportStream;
  readonly #targets = new Map<string, Target>();
  readonly #itemOptions = { random: new Random(1) };
  readonly #nullOutput = new RdbOutput(() => undefined);
  #hasFieldExpiry = false;

  /** @param to the path of a file, or the writer of a stream */
  constructor(to: string | ((bytes: Uint8Array) => void), options: ExportOptions) {
    this.options = options;
    const isPath = typeof to === "string";
    this.scratch = isPath ? dirname(to) : "/dev/shm";
    this.#file = isPath ? new ExportFile(to) : new ExportStream(to, options.dialect);
    this.#file.output.usesLegacyListpacks = options.legacyStreams ?? false;
  }

  /** The namespaces that are exported. */
  get names(): string[] {
    return [...this.#targets.keys()];
  }

  /** Assigns each selected namespace a database: its configured number, or the first free one. */
  declare(namespaces: readonly NamedConfig[]): void {
    const taken = new Set(namespaces.map(({ config }) => config.redisDb));
    for (const { report } of this.#targets.values()) taken.add(report.database);
    let free = 1;
    for (const { name, config } of namespaces) {
      if (this.options.namespaces?.includes(name) === false) continue;
      while (taken.has(free)) free++;
      const database = name === defaultNamespaceName ? 0 : config.redisDb || free++;
      const report = {
        name,
        database,
        keys: 0,
        locks: 0,
        damaged: 0,
        damagedKeys: [],
        unflushed: 0,
      };
      const hasOnlyCopies =
        config.writePolicy !== "cache" || (config.origin !== "none" && !isUnevictable(config));
      this.#targets.set(name, { report, isOneSlot: config.oneSlot, hasOnlyCopies });
      const settings = configTexts({ ...config, import: "none" });
      const metadata: ExportedNamespace = { name, database, settings };
      writeField(this.#file.output, auxFields.namespace, metadata);
      if (config.import === "following") {
        this.warnings.add(`${name} is being migrated, and its source server may have newer data`);
      }
    }
  }

  /** @throws {CacheError} UNKNOWN_NAMESPACE if a wanted namespace was not declared */
  requireAllDeclared(): void {
    const missing = this.options.namespaces?.find((name) => !this.#targets.has(name));
    if (missing === undefined) return;
    throw new CacheError("UNKNOWN_NAMESPACE", `namespace "${missing}" was not found`);
  }

  /** @param only the namespace to take from this image; default: all */
  async add(image: ShardImage, only?: NamespaceId): Promise<void> {
    this.#dataTime = Math.min(this.#dataTime ?? image.wall, image.wall);
    for (const namespace of image.store.namespaces()) {
      const target = this.#targets.get(namespace.name);
      if (target === undefined || (only ?? namespace.id) !== namespace.id) continue;
      const source = { image, namespace, ...target };
      this.#addUnflushedDeletes(source);
      for (const keys of scanKeys(image, namespace)) {
        if (keys.length > 0)
          this.#file.output.byte(opcodes.database).length(target.report.database);
        for (const key of keys) this.#addKey(source, key);
        await this.options.drained?.(this.options.signal);
        await nextTurn(undefined, { signal: this.options.signal });
      }
    }
  }

  finish(): ExportReport {
    const { dialect, signal } = this.options;
    signal.throwIfAborted();
    const namespaces = Array.from(this.#targets.values(), ({ report }) => report);
    const highest = Math.max(
      0,
      ...namespaces.map(({ keys, unflushed, database }) => (keys + unflushed > 0 ? database : 0)),
    );
    if (highest >= defaultDatabases) {
      this.warnings.add(`Redis and Valkey need \`databases ${highest + 1}\` to load this file`);
    }
    if (this.#hasFieldExpiry) {
      const [reader, other] = dialect === "Redis" ? ["Redis 7.4", "valkey"] : ["Valkey 9", "redis"];
      this.warnings.add(
        `hash fields have TTLs, so the file needs ${reader} or newer; see --dialect ${other}`,
      );
    }
    if (this.#file.output.hasVersionedElement) {
      const advice = this.options.legacyStreams
        ? "newer servers, such as Redis 8.8 and Valkey 9.1; for those, omit"
        : "older servers, such as Redis 7.2 and Valkey 9.0; for those, use";
      this.warnings.add(`the length of a stream field can crash ${advice} --legacy-streams`);
    }
    const format = formats[this.#hasFieldExpiry ? dialect : "common"];
    const { isLimitedByRoles } = this;
    if (isLimitedByRoles) {
      this.warnings.add(
        "this export has only the namespaces that your roles cover; " +
          "a full backup needs the role reader on *",
      );
      this.gaps.push("the namespaces that your roles do not cover; choose some with --namespace");
    }
    if (namespaces.some(({ damaged }) => damaged > 0))
      this.gaps.push("damaged collections; delete or overwrite them");
    const summary: ExportSummary = { dataTime: Math.floor(this.#dataTime ?? 0), isLimitedByRoles };
    writeField(this.#file.output, auxFields.summary, summary);
    const [warnings, gaps] = [[...this.warnings], this.gaps];
    return { ...this.#file.finish(format), ...summary, namespaces, warnings, gaps };
  }

  [Symbol.dispose](): void {
    if (this.#file instanceof ExportFile) this.#file[Symbol.dispose]();
  }

  /** A delete has no key in the file, so it needs a field of its own. */
  #addUnflushedDeletes({ image: { store, slots }, namespace, report }: KeySource): void {
    const { output } = this.#file;
    for (const { key, isGone } of store.dirtyItems(namespace.id)) {
      if (!isInSlots(key, slots)) continue;
      report.unflushed++;
      if (!isGone) continue;
      output.byte(opcodes.database).length(report.database);
      writeField(output, auxFields.unflushedDelete, Buffer.from(key).toString("base64"));
    }
  }

  #addKey(source: KeySource, key: Uint8Array): void {
    const { image, namespace, report } = source;
    const item = image.store.copyOf({ namespace: namespace.id, key });
    const name = visibleKey(source, key);
    if (item === undefined || isImporterState(report.name, name, item.value)) return;
    if (item.expiresAt !== 0 && isUnfinishedCopy(name)) return;
    if (item.expiresAt !== 0 && isCoordinationValue(item.value)) report.locks++;
    else if (this.#addItem(source, item)) {
      report.keys++;
      this.keys++;
    } else {
      report.damaged++;
      report.damagedKeys.push(displayKey(name));
    }
  }

  /** Returns false if it is a damaged collection. */
  #addItem(source: KeySource, item: TransferredItem): boolean {
    const { output } = this.#file;
    const { key, value, expiresAt, pages } = item;
    const kind = kindOf(value);
    if (kind === "string") {
      const ttlMs = expiresAt === 0 ? undefined : Math.max(1, expiresAt - source.image.time);
      writeHead(output, source, item, { type: 0, ttlMs }).string(value);
      return true;
    }
    let isIntact = true;
    withItemView(source, key, (view) => {
      const write = (to: RdbOutput) => this.#writeCollection(to, source, { item, kind, view });
      isIntact = pages === undefined || this.#isIntact(source, write);
      if (isIntact) write(output);
    });
    return isIntact;
  }

  /** Reads a whole collection, since a partly written value cannot be taken back. */
  #isIntact(source: KeySource, write: (to: RdbOutput) => void): boolean {
    try {
      write(this.#nullOutput);
      return true;
    } catch (error) {
      const isDamage = error instanceof CacheError && error.code === "CORRUPT";
      if (isDamage || source.image.isSalvaged) return false;
      throw error;
    }
  }

  #writeCollection(output: RdbOutput, source: KeySource, { item, kind, view }: Collection): void {
    const { key } = item;
    const items = (): Items => new Items(view, source.image.wall, this.#itemOptions);
    const isLarge = (view.get(key)?.bytes ?? 0) > oneViewBytesMax;
    const batchSize = isLarge ? largeBatchElements : Number.POSITIVE_INFINITY;
    const writer = valueWriterOf(kind, { key, items, batchSize }, this.options.dialect);
    this.#hasFieldExpiry ||= writer.isVendorSpecific === true;
    writer.write(writeHead(output, source, item, { type: writer.type, ttlMs: items().ttlOf(key) }));
  }
}

/** Writes all that precedes a key's value. */
function writeHead(
  output: RdbOutput,
  source: KeySource,
  item: TransferredItem,
  { type, ttlMs = Number.POSITIVE_INFINITY }: { type: number; ttlMs: number | undefined },
): RdbOutput {
  const state = stateOf(source, item);
  if (state !== undefined) writeField(output, auxFields.state, state);
  if (item.tags.length > 0) writeField(output, auxFields.tags, item.tags);
  if (Number.isFinite(ttlMs)) output.byte(opcodes.expiresMs).time(source.image.wall + ttlMs);
  return output.byte(type).string(visibleKey(source, item.key));
}

/** The name by which clients know a stored key. */
function visibleKey({ namespace, isOneSlot }: KeySource, key: Uint8Array): Uint8Array {
  if (!isOneSlot) return unaliasEmptyKey(key);
  const tag = namespaceTagOf(namespace.id);
  return unaliasEmptyKey(hasPrefix(key, tag) ? key.subarray(tag.length) : key);
}

function stateOf(
  { image: { store }, hasOnlyCopies }: KeySource,
  item: TransferredItem,
): ItemState | undefined {
  if (store.dirtyItem(item) !== undefined) return "unflushed";
  return hasOnlyCopies || item.isLoaded ? "loaded" : undefined;
}

/** Whether all keys have the hidden prefix of `one_slot`; undefined if there are none. */
export function inferOneSlot(image: ShardImage, namespace: ResolvedNamespace): boolean | undefined {
  const tag = namespaceTagOf(namespace.id);
  let hasKeys = false;
  for (const keys of scanKeys(image, namespace)) {
    if (!keys.every((key) => hasPrefix(key, tag))) return false;
    hasKeys ||= keys.length > 0;
  }
  return hasKeys || undefined;
}

function isInSlots(key: Uint8Array, { lo, hi }: SlotRange): boolean {
  const slot = slotOf(key);
  return lo <= slot && slot <= hi;
}

function hasPrefix(key: Uint8Array, prefix: Uint8Array): boolean {
  return bytesEqual(key.subarray(0, prefix.length), prefix);
}

function* scanKeys(
  { store, slots, time }: ShardImage,
  { id }: ResolvedNamespace,
): Iterable<Uint8Array[]> {
  for (let from = 0; from < scanEnd; ) {
    const { entries, to } = store.keys(id, from, keyQuery, time);
    // After a split or a merge, some of its slots may be exported from another replica.
    yield entries.map(({ key }) => key).filter((key) => isInSlots(key, slots));
    from = to;
  }
}

/** Only an atomic operation sees the pages of a collection. */
function withItemView(
  { image, namespace }: KeySource,
  key: Uint8Array,
  use: (view: StepItems) => void,
): void {
  const program: StepProgram = (_call, view) => {
    use(view);
    return emptyBytes;
  };
  const evaluation = image.store.evaluate(
    {
      kind: "step",
      namespace: namespace.name,
      key,
      call: emptyBytes,
      isRead: true,
      writeConcern: undefined,
      identity: undefined,
      program,
    },
    { now: image.time, last: image.last },
  );
  if (evaluation.kind === "refuse") throw new CacheError(evaluation.code, evaluation.message);
}

function writeField(output: RdbOutput, name: string, value: unknown): void {
  output
    .byte(opcodes.auxiliary)
    .string(utf8(name))
    .string(utf8(JSON.stringify(value)));
}
