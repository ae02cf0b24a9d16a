// Reads the keys of an RDB snapshot file written by Redis up to 8.8 or Valkey up to 9.

import { displayKey } from "../../base/display-key.js";
import { invalid } from "../../model/cache-error.js";
import { type KeyCommand, type KeyContent, NotCopyable } from "../../redis/rdb/key-content.js";
import { DamagedFile, RdbInput, type RdbSource } from "../../redis/rdb/rdb-input.js";
import {
  auxFields,
  type ExportedNamespace,
  type ExportSummary,
  type ItemState,
  opcodes,
} from "../../redis/rdb/rdb-layout.js";
import { skipModuleData, type Vendor, valueReaderOf } from "../../redis/rdb/rdb-values.js";
import { messageOf } from "./connection.js";
import { fileSource } from "./rdb-source.js";

/** The parts are streamed from the file, so consume or skip them before reading the next key. */
export type RdbKey = KeyContent & {
  readonly database: number;
  readonly key: Uint8Array;
  readonly state?: ItemState | undefined;
  readonly parts: Iterable<KeyCommand>;
  /** The value, if it is a string. */
  readonly text: Uint8Array | undefined;
};

/** What an auxiliary field says about the next key. */
type KeyProperties = Pick<RdbKey, "tags" | "state">;
/** Receives the auxiliary fields about the file. */
type FieldListener = (name: string, value: string, database: number) => void;

const checksumSince = 5;
const stringType = 0;
const workaround = "load it into the server that wrote it, then import from that server";

export type RdbOptions = {
  /** Reads the base of an append-only file, without the changes that follow it. */
  readonly allowIncomplete?: boolean | undefined;
};

/** Functions that skip records unrelated to keys, by opcode. */
const skipByOpcode: Readonly<Record<number, (input: RdbInput) => unknown>> = {
  // A slot's sizes.
  244: (input) => [input.length(), input.length(), input.length()],
  // A library of functions.
  245: (input) => input.string(),
  247: (input) => [input.length(), skipModuleData(input)],
  // The next key's LRU idle time and LFU frequency.
  248: (input) => input.length(),
  249: (input) => input.byte(),
  // A database's sizes.
  251: (input) => [input.length(), input.length()],
};

export class RdbFile implements Disposable {
  /** The number of keys in each database. */
  readonly counts = new Map<number, number>();
  /** The namespace of each database, if Holdfast exported the file. */
  readonly namespaces = new Map<number, ExportedNamespace>();
  /** The keys of unflushed write-behind changes in each database, for display. */
  readonly unflushed = new Map<number, Record<"sets" | "deletes", string[]>>();
  summary: ExportSummary | undefined;
  readonly #source: RdbSource & Disposable;

  private constructor(source: RdbSource & Disposable) {
    this.#source = source;
  }

  /**
   * Validates the entire file first, so that nothing is imported from a corrupt one.
   * @throws {CacheError} INVALID_ARGUMENT naming the file, the offset and the cause
   */
  static async open(path: string, options: RdbOptions = {}): Promise<RdbFile> {
    let file: RdbFile | undefined;
    let input: RdbInput | undefined;
    try {
      file = new RdbFile(await fileSource(path));
      input = new RdbInput(file.#source, Date.now);
      file.#survey(input, options);
      return file;
    } catch (error) {
      const suffix = (input?.offset ?? 0) > headerBytes ? ` at byte ${input?.offset}` : "";
      file?.[Symbol.dispose]();
      throw invalid(`cannot read ${path}${suffix}: ${messageOf(error)}`);
    }
  }

  keys(): Iterable<RdbKey> {
    // `open` has checked the file.
    return readKeys(new RdbInput(this.#source, Date.now), () => undefined);
  }

  [Symbol.dispose](): void {
    this.#source[Symbol.dispose]();
  }

  #survey(input: RdbInput, options: RdbOptions): void {
    const keys = readKeys(input, (name, value, database) => {
      checkProperty(name, value, options);
      this.#readField(name, value, database);
    });
    let next = keys.next();
    for (; next.done !== true; next = keys.next()) {
      const { database, key, state } = next.value;
      this.counts.set(database, 1 + (this.counts.get(database) ?? 0));
      if (state === "unflushed") this.#addUnflushed(database, "sets", key);
    }
    if (next.value >= checksumSince) requireChecksum(input, options);
  }

  #readField(name: string, value: string, database: number): void {
    if (name === auxFields.namespace) {
      const namespace = parseField(name, value, isNamespace);
      this.namespaces.set(namespace.database, namespace);
    } else if (name === auxFields.unflushedDelete) {
      const key = Buffer.from(parseField(name, value, isString), "base64");
      this.#addUnflushed(database, "deletes", key);
    } else if (name === auxFields.summary) this.summary = parseField(name, value, isSummary);
  }

  #addUnflushed(database: number, kind: "sets" | "deletes", key: Uint8Array): void {
    const keys = this.unflushed.get(database) ?? { sets: [], deletes: [] };
    keys[kind].push(displayKey(key));
    this.unflushed.set(database, keys);
  }
}

const headerBytes = 9;

function readHeader(input: RdbInput): { readonly vendor: Vendor; readonly version: number } {
  const head = input.bytes(Math.min(headerBytes, input.size)).toString("latin1");
  const [, redis, valkey] = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(head) ?? [];
  if (redis !== undefined) return { vendor: "Redis", version: Number(redis) };
  if (valkey !== undefined) return { vendor: "Valkey", version: Number(valkey) };
  if (head === "") throw new DamagedFile("the file is empty");
  if (/^(?:\*\d+\r\n|#TS:)/.test(head))
    throw new DamagedFile(`this is an append-only file (AOF); ${workaround}`);
  throw new DamagedFile(
    "not an RDB file: it does not begin with REDIS or VALKEY; a gzip file must be named *.gz",
  );
}

/** Returns the version of the format. */
function* readKeys(input: RdbInput, onField: FieldListener): Generator<RdbKey, number> {
  const { vendor, version } = readHeader(input);
  let database = 0;
  let properties: KeyProperties = {};
  let expiresAt: number | undefined;
  for (let type = input.byte(); type !== opcodes.end; type = input.byte()) {
    if (type === opcodes.database) database = input.length();
    else if (type === opcodes.expiresMs) expiresAt = input.time();
    else if (type === opcodes.expiresSeconds) expiresAt = 1000 * input.bytes(4).readUInt32LE();
    else if (type === opcodes.auxiliary) {
      properties = { ...properties, ...readField(input, database, onField) };
    } else if (skipByOpcode[type] !== undefined) skipByOpcode[type]?.(input);
    else {
      const reader = valueReaderOf(type, vendor);
      if (reader === undefined) throw unknownType(input, type, `${vendor} RDB version ${version}`);
      const key = input.string();
      const { tags, state } = properties;
      if (type === stringType) {
        const text = input.string();
        yield { database, key, expiresAt, parts: [["SET", text]], text, tags, state };
      } else {
        const parts = reader(input)[Symbol.iterator]();
        // Omit `return`, so that a consumer that stops early does not close the reader.
        const iterable = { [Symbol.iterator]: () => ({ next: () => parts.next() }) };
        yield { database, key, expiresAt, parts: iterable, text: undefined, tags, state };
        skipRest(parts);
      }
      expiresAt = undefined;
      properties = {};
    }
  }
  return version;
}

function unknownType(input: RdbInput, type: number, format: string): DamagedFile {
  const subject = type < 0x80 ? `key ${displayKey(input.string())} has ` : "";
  const what = `unknown type ${type} in ${format}`;
  return new DamagedFile(`${subject}${what}. If the file is not corrupt, ${workaround}`);
}

function readField(input: RdbInput, database: number, onField: FieldListener): KeyProperties {
  const [name, value] = [String(input.string()), String(input.string())];
  if (name === auxFields.tags) return { tags: parseField(name, value, isStringList) };
  if (name === auxFields.state) return { state: parseField(name, value, isItemState) };
  onField(name, value, database);
  return {};
}

function parseField<T>(name: string, json: string, isValid: (value: unknown) => value is T): T {
  const value: unknown = JSON.parse(json);
  if (isValid(value)) return value;
  throw new DamagedFile(`malformed field ${name}`);
}

function isString(value: unknown): value is string {
  return typeof value === "string";
}

function isStringList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every(isString);
}

function isItemState(value: unknown): value is ItemState {
  return value === "loaded" || value === "unflushed";
}

function isNamespace(value: unknown): value is ExportedNamespace {
  const { name, database, settings } = Object(value) as Partial<ExportedNamespace>;
  if (!Number.isInteger(database) || !settings) return false;
  return isStringList([name, ...Object.values(settings)]);
}

function isSummary(value: unknown): value is ExportSummary {
  const { dataTime, isLimitedByRoles } = Object(value) as Partial<ExportSummary>;
  return Number.isFinite(dataTime) && typeof isLimitedByRoles === "boolean";
}

/** Rejects the base of an append-only file, which lacks all later changes and deletions. */
function checkProperty(name: string, value: string, { allowIncomplete }: RdbOptions): void {
  if (allowIncomplete || !/^aof-(?:base|preamble)$/.test(name) || value === "0") return;
  const cause = "this is the base of an append-only file (AOF), which lacks all later changes";
  throw new DamagedFile(
    `${cause}; import from a server with the complete AOF, or use --allow-incomplete`,
  );
}

function skipRest(parts: Iterator<KeyCommand>): void {
  try {
    while (parts.next().done !== true);
  } catch (error) {
    if (!(error instanceof NotCopyable)) throw error;
  }
}

function requireChecksum(input: RdbInput, { allowIncomplete }: RdbOptions): void {
  const end = input.offset;
  const written = input.bytes(8).readBigUInt64LE();
  // A server with `rdbchecksum no` writes none.
  if (written !== 0n && written !== input.checksum(end)) {
    throw new DamagedFile("checksum mismatch; the file is corrupt");
  }
  // The rest of the file may modify or delete the keys read so far.
  if (!allowIncomplete && input.offset < input.size && "*#".includes(input.bytes(1).toString())) {
    throw new DamagedFile(
      "the RDB data is followed by append-only file (AOF) commands; " +
        `${workaround}, or use --allow-incomplete`,
    );
  }
}
