// Reads a key from a running Redis server. A collection is read atomically with DUMP where that is
// available and cheap enough, and otherwise in pages with ordinary commands.

import { limits } from "../../model/limits.js";
import { type ParsedReply, ServerError } from "../../protocol/resp/reply-parser.js";
import {
  batchCommands,
  fieldCommands,
  type KeyCommand,
  type KeyContent,
  NotCopyable,
} from "../../redis/rdb/key-content.js";
import { decodeDump } from "../../redis/rdb/rdb-values.js";
import {
  type ConsumerGroup,
  type PendingEntry,
  StreamContent,
} from "../../redis/rdb/stream-content.js";
import { bytesOf, type Command, listOf, textOf, unwrapReply } from "./connection.js";
import type { RedisServer } from "./redis-server.js";

/** The number of elements requested per page. */
const pageSize = 500;

/** DUMP blocks the server, so longer collections are read in pages if that omits no element. */
const dumpedLengthMax = 100_000;

export type ReadOptions = {
  /** Whether the caller reads the key again if it changes meanwhile. */
  readonly isTracked: boolean;
  /** Whether the key has changed since the read began. A list in pages is then rejected. */
  readonly hasChanged?: () => Promise<boolean>;
};

/** A key changed while it was read in pages, so they may not add up to a value that it ever had. */
export class TornRead extends Error {
  override readonly name = "TornRead";
  override readonly message = "the key changed while it was being read";
}

type Reader = (
  server: RedisServer,
  key: Uint8Array,
  options: ReadOptions,
) => AsyncIterable<KeyCommand>;

const collections = new Map<string, { readonly count: string; readonly read: Reader }>([
  ["hash", { count: "HLEN", read: readHash }],
  ["set", { count: "SCARD", read: readSet }],
  ["zset", { count: "ZCARD", read: readSortedSet }],
  ["list", { count: "LLEN", read: readList }],
  ["stream", { count: "XLEN", read: readStream }],
]);

/**
 * Returns the content and the number of elements; undefined if there is no such key.
 * @throws {NotCopyable} @throws {ServerError} @throws {Unreachable}, also while its parts are read
 */
export async function readKey(
  server: RedisServer,
  key: Uint8Array,
  options: ReadOptions,
): Promise<(KeyContent & { readonly length: number }) | undefined> {
  // Measured from before the request, so that the copy never outlives the original.
  const requestedAt = Date.now();
  const [type, ttlMs] = (
    await server.run(key, [
      ["TYPE", key],
      ["PTTL", key],
    ])
  ).map(unwrapReply);
  const name = textOf(type);
  if (name === "none") return undefined;
  const expiresAt = Number(ttlMs) < 0 ? undefined : requestedAt + Number(ttlMs);
  if (name !== "string") {
    const collection = collections.get(name);
    if (collection === undefined) throw new NotCopyable(`type ${name} is not supported`);
    const length = Number(await server.call(key, collection.count, key));
    const pages = collection.read(server, key, options);
    const paged = unlessEmptied(pages, length, () => server.call(key, collection.count, key));
    const isDumped = name === "list" || length <= dumpedLengthMax;
    return { expiresAt, length, parts: isDumped ? readDump(server, key, paged) : paged };
  }
  // A string may be up to 512 MiB, so avoid reading it needlessly.
  const commands = [
    ["GETRANGE", key, 0, limits.valueBytesMax],
    ["PTTL", key],
  ];
  // A read-only user may not use MULTI. GET distinguishes an empty string from a key that was just
  // deleted.
  const [range, remainingMs] = (await server.run(key, commands)).map(unwrapReply);
  const reply = bytesOf(range).length > 0 ? range : await server.call(key, "GET", key);
  if (remainingMs === -2 || reply === null) return undefined;
  const value = bytesOf(reply);
  if (value.length > limits.valueBytesMax) throw new NotCopyable("the value exceeds 8 MiB");
  return {
    expiresAt: remainingMs === -1 ? undefined : requestedAt + Number(remainingMs),
    length: 1,
    parts: [["SET", value]],
  };
}

export function isValidKey(key: Uint8Array): boolean {
  return key.length > 0 && key.length <= limits.keyBytesMax;
}

/** Whether the cluster supports a key's name, type and size. */
export async function isCopyable(server: RedisServer, key: Uint8Array): Promise<boolean> {
  try {
    await readKey(server, key, { isTracked: true });
    return isValidKey(key);
  } catch (error) {
    if (error instanceof NotCopyable) return false;
    throw error;
  }
}

/**
 * A scan returns every element that exists throughout, but simply ends if its key is deleted.
 * @throws {TornRead} if the collection has lost most of its elements by then
 */
async function* unlessEmptied(
  pages: AsyncIterable<KeyCommand>,
  length: number,
  count: () => Promise<ParsedReply>,
): AsyncIterable<KeyCommand> {
  yield* pages;
  if (length > pageSize && Number(await count()) < length / 2) throw new TornRead();
}

async function* readDump(
  server: RedisServer,
  key: Uint8Array,
  fallback: AsyncIterable<KeyCommand>,
): AsyncIterable<KeyCommand> {
  const payload = await callIfAvailable(server, key, "DUMP");
  if (payload === null) return;
  yield* (payload instanceof Uint8Array ? decodeDump(payload, Date.now) : undefined) ?? fallback;
}

/** Returns undefined if the server does not offer the command. */
async function callIfAvailable(
  server: RedisServer,
  key: Uint8Array,
  name: "DUMP" | "HPTTL",
  ...args: Command
): Promise<ParsedReply | undefined> {
  if (server.unsupported.has(name)) return undefined;
  try {
    return await server.call(key, name, key, ...args);
  } catch (error) {
    // Ignoring a denied HPTTL would silently make fields permanent.
    const unavailable = name === "DUMP" ? /^(?:ERR|NOPERM) / : /^ERR (?!max number)/;
    if (!(error instanceof ServerError) || !unavailable.test(error.message)) throw error;
    // DUMP may also fail for the size of one key.
    if (name !== "DUMP" || /^(?:NOPERM|ERR unknown) /.test(error.message))
      server.unsupported.add(name);
    return undefined;
  }
}

async function* scanElements(server: RedisServer, key: Uint8Array, name: string) {
  let cursor = "0";
  do {
    const [next, args] = listOf(await server.call(key, name, key, cursor, "COUNT", pageSize));
    cursor = textOf(next);
    yield listOf(args).map(bytesOf);
  } while (cursor !== "0");
}

function pairsOf<T>(args: readonly T[]): (readonly [T, T])[] {
  return args.flatMap((arg, at) => (at % 2 === 0 ? [[arg, args[at + 1] as T] as const] : []));
}

async function* readHash(server: RedisServer, key: Uint8Array): AsyncIterable<KeyCommand> {
  for await (const args of scanElements(server, key, "HSCAN")) {
    const pairs = pairsOf(args);
    const requestedAt = Date.now();
    const names = pairs.map(([name]) => name);
    const ttls = await fieldTtls(server, key, names);
    const fields = pairs.map(([name, value], at) => {
      const ms = Number(ttls[at] ?? -1);
      return { name, value, expiresAt: ms === -1 ? undefined : requestedAt + ms };
    });
    yield* fieldCommands(fields, Date.now());
  }
}

/** Returns an empty list if the server does not support field expiry. */
async function fieldTtls(server: RedisServer, key: Uint8Array, names: readonly Uint8Array[]) {
  if (names.length === 0) return [];
  return listOf(await callIfAvailable(server, key, "HPTTL", "FIELDS", names.length, ...names));
}

async function* readSet(server: RedisServer, key: Uint8Array): AsyncIterable<KeyCommand> {
  for await (const members of scanElements(server, key, "SSCAN")) {
    yield* batchCommands(
      "SADD",
      members.map((member) => [member]),
    );
  }
}

async function* readSortedSet(server: RedisServer, key: Uint8Array): AsyncIterable<KeyCommand> {
  for await (const args of scanElements(server, key, "ZSCAN")) {
    yield* batchCommands(
      "ZADD",
      pairsOf(args).map(([member, score]) => [score, member]),
    );
  }
}

/**
 * A push or pop shifts the pages, so a list that will not be read again is read in a single
 * request.
 */
async function* readList(
  server: RedisServer,
  key: Uint8Array,
  { isTracked, hasChanged }: ReadOptions,
): AsyncIterable<KeyCommand> {
  for (let from = 0; ; from += pageSize) {
    const to = isTracked ? from + pageSize - 1 : -1;
    const elements = listOf(await server.call(key, "LRANGE", key, from, to));
    yield* batchCommands(
      "RPUSH",
      elements.map((element) => [bytesOf(element)]),
    );
    if (isTracked && elements.length === pageSize) continue;
    if (from > 0 && (await hasChanged?.())) throw new TornRead();
    return;
  }
}

/** The rows of a command that takes a range of ids and a count. Each begins with its id. */
async function* pageById(query: (from: string) => Promise<ParsedReply>) {
  for (let from = "-"; ; ) {
    const rows = listOf(await query(from)).map(listOf);
    yield* rows;
    if (rows.length < pageSize) return;
    const [time = 0n, number = 0n] = textOf(rows.at(-1)?.[0]).split("-").map(BigInt);
    from = number === 2n ** 64n - 1n ? `${time + 1n}-0` : `${time}-${number + 1n}`;
  }
}

function fieldsOf(reply: ParsedReply): ReadonlyMap<string, ParsedReply> {
  return new Map(pairsOf(listOf(reply)).map(([name, value]) => [textOf(name), value]));
}

async function* readStream(server: RedisServer, key: Uint8Array): AsyncIterable<KeyCommand> {
  const query = (...command: Command) => server.call(key, ...command);
  const groups: ConsumerGroup[] = [];
  for (const row of listOf(await query("XINFO", "GROUPS", key))) {
    groups.push(await readGroup(server, key, fieldsOf(row)));
  }
  const stream = new StreamContent(groups);
  const entries = pageById((from) => query("XRANGE", key, from, "+", "COUNT", pageSize));
  for await (const [id, fields] of entries)
    yield* stream.entry(textOf(id), listOf(fields).map(bytesOf));
  const info = fieldsOf(await query("XINFO", "STREAM", key));
  const [added, deletedId] = [info.get("entries-added"), bytesOf(info.get("max-deleted-entry-id"))];
  const counts = typeof added === "number" ? { added, deletedId } : undefined;
  yield* stream.end({ lastId: bytesOf(info.get("last-generated-id")), counts });
}

async function readGroup(
  server: RedisServer,
  key: Uint8Array,
  info: ReadonlyMap<string, ParsedReply>,
): Promise<ConsumerGroup> {
  const [name, read] = [bytesOf(info.get("name")), info.get("entries-read")];
  const consumers = listOf(await server.call(key, "XINFO", "CONSUMERS", key, name));
  const pending: PendingEntry[] = [];
  const rows = pageById((from) => server.call(key, "XPENDING", key, name, from, "+", pageSize));
  for await (const [id, consumer, idleMs, deliveries] of rows) {
    const counts = { idleMs: Number(idleMs), deliveries: Number(deliveries) };
    pending.push({ id: textOf(id), consumer: bytesOf(consumer), ...counts });
  }
  return {
    name,
    deliveredId: bytesOf(info.get("last-delivered-id")),
    read: typeof read === "number" ? read : undefined,
    consumers: consumers.map((row) => bytesOf(fieldsOf(row).get("name"))),
    pending,
  };
}
