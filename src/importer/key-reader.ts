// Reads a key from a running Redis server with ordinary commands, in chunks if it is large. DUMP
// would block the server for the whole key, and managed services may disable it. A key that changes
// meanwhile may be read inconsistently; a live import then copies it again.

import { limits } from "../model/limits.js";
import { type ParsedReply, ServerError } from "../resp/reply-parser.js";
import { bytesOf, type Command, contentOf, listOf, textOf } from "./connection.js";
import {
  fieldParts,
  groupPart,
  inParts,
  type KeyContent,
  NotCopyable,
  type Part,
  pendingPart,
  streamParts,
} from "./key-content.js";
import type { RedisServer } from "./redis-server.js";

/** Elements in one reply. */
const pageSize = 500;

type Reader = (server: RedisServer, key: Uint8Array) => AsyncIterable<Part>;

const readers: Readonly<Record<string, Reader>> = {
  hash: readHash,
  set: readSet,
  zset: readSortedSet,
  list: readList,
  stream: readStream,
};

/**
 * undefined = there is no such key.
 * @throws {NotCopyable} @throws {ServerError} @throws {Unreachable}, also while its parts are read
 */
export async function readKey(
  server: RedisServer,
  key: Uint8Array,
): Promise<KeyContent | undefined> {
  // Counted from before the question, the end of its life is never too late.
  const askedAt = Date.now();
  const [type, ttlMs] = (
    await server.run(key, [
      ["TYPE", key],
      ["PTTL", key],
    ])
  ).map(contentOf);
  const name = textOf(type);
  if (name === "none") return undefined;
  const expiresAt = Number(ttlMs) < 0 ? undefined : askedAt + Number(ttlMs);
  if (name !== "string") {
    const reader = Object.hasOwn(readers, name) ? readers[name] : undefined;
    if (reader === undefined) throw new NotCopyable(`type ${name} is not supported`);
    return { expiresAt, parts: reader(server, key) };
  }
  // A string may have 512 MiB, which nobody should read in vain.
  const commands = [
    ["GETRANGE", key, 0, limits.valueBytesMax],
    ["PTTL", key],
  ];
  const [reply, left] = (await server.run(key, commands, { isAtomic: true })).map(contentOf);
  if (left === -2) return undefined;
  const value = bytesOf(reply);
  if (value.length > limits.valueBytesMax) throw new NotCopyable("the value exceeds 8 MiB");
  return { expiresAt: left === -1 ? undefined : askedAt + Number(left), parts: [["SET", value]] };
}

async function* scanned(server: RedisServer, key: Uint8Array, name: string) {
  let cursor = "0";
  do {
    const [next, words] = listOf(await server.call(key, name, key, cursor, "COUNT", pageSize));
    cursor = textOf(next);
    yield listOf(words).map(bytesOf);
  } while (cursor !== "0");
}

function pairsOf<T>(words: readonly T[]): (readonly [T, T])[] {
  return words.flatMap((word, at) => (at % 2 === 0 ? [[word, words[at + 1] as T] as const] : []));
}

async function* readHash(server: RedisServer, key: Uint8Array): AsyncIterable<Part> {
  for await (const words of scanned(server, key, "HSCAN")) {
    const pairs = pairsOf(words);
    const askedAt = Date.now();
    const names = pairs.map(([name]) => name);
    const ttls = await fieldTtls(server, key, names);
    const fields = pairs.map(([name, value], at) => {
      const ms = Number(ttls[at] ?? -1);
      return { name, value, expiresAt: ms === -1 ? undefined : askedAt + ms };
    });
    yield* fieldParts(fields);
  }
}

/** Empty if the server is too old for fields that expire. */
async function fieldTtls(server: RedisServer, key: Uint8Array, names: readonly Uint8Array[]) {
  if (names.length === 0 || server.lacks.has("HPTTL")) return [];
  try {
    return listOf(await server.call(key, "HPTTL", key, "FIELDS", names.length, ...names));
  } catch (error) {
    if (!(error instanceof ServerError) || !error.message.startsWith("ERR ")) throw error;
    server.lacks.add("HPTTL");
    return [];
  }
}

async function* readSet(server: RedisServer, key: Uint8Array): AsyncIterable<Part> {
  for await (const members of scanned(server, key, "SSCAN")) {
    yield* inParts(
      "SADD",
      members.map((member) => [member]),
    );
  }
}

async function* readSortedSet(server: RedisServer, key: Uint8Array): AsyncIterable<Part> {
  for await (const words of scanned(server, key, "ZSCAN")) {
    yield* inParts(
      "ZADD",
      pairsOf(words).map(([member, score]) => [score, member]),
    );
  }
}

async function* readList(server: RedisServer, key: Uint8Array): AsyncIterable<Part> {
  for (let from = 0; ; from += pageSize) {
    const elements = listOf(await server.call(key, "LRANGE", key, from, from + pageSize - 1));
    yield* inParts(
      "RPUSH",
      elements.map((element) => [bytesOf(element)]),
    );
    if (elements.length < pageSize) return;
  }
}

/** The rows of a command that takes a range of ids and a count. Each begins with its id. */
async function* byId(ask: (from: string) => Promise<ParsedReply>) {
  for (let from = "-"; ; ) {
    const rows = listOf(await ask(from)).map(listOf);
    yield* rows;
    if (rows.length < pageSize) return;
    const [time = 0n, number = 0n] = textOf(rows.at(-1)?.[0]).split("-").map(BigInt);
    from = number === 2n ** 64n - 1n ? `${time + 1n}-0` : `${time}-${number + 1n}`;
  }
}

function fieldsOf(reply: ParsedReply): ReadonlyMap<string, ParsedReply> {
  return new Map(pairsOf(listOf(reply)).map(([name, value]) => [textOf(name), value]));
}

async function* readStream(server: RedisServer, key: Uint8Array): AsyncIterable<Part> {
  const ask = (...command: Command) => server.call(key, ...command);
  let isEmpty = true;
  for await (const [id, words] of byId((from) =>
    ask("XRANGE", key, from, "+", "COUNT", pageSize),
  )) {
    isEmpty = false;
    yield ["XADD", bytesOf(id), ...listOf(words).map(bytesOf)];
  }
  const info = fieldsOf(await ask("XINFO", "STREAM", key));
  const word = (name: string) => bytesOf(info.get(name));
  const counts = { added: word("entries-added"), deletedId: word("max-deleted-entry-id") };
  const lastId = word("last-generated-id");
  yield* streamParts({ isEmpty, lastId, counts: info.has("entries-added") ? counts : undefined });
  for (const fields of listOf(await ask("XINFO", "GROUPS", key)).map(fieldsOf)) {
    const [group, read] = [bytesOf(fields.get("name")), fields.get("entries-read")];
    const deliveredId = bytesOf(fields.get("last-delivered-id"));
    yield groupPart(group, deliveredId, typeof read === "number" ? read : undefined);
    for (const consumer of listOf(await ask("XINFO", "CONSUMERS", key, group)).map(fieldsOf)) {
      yield ["XGROUP CREATECONSUMER", group, bytesOf(consumer.get("name"))];
    }
    const pending = byId((from) => ask("XPENDING", key, group, from, "+", pageSize));
    for await (const [id, consumer, idleMs, deliveries] of pending) {
      const times = { idleMs: Number(idleMs), deliveries: Number(deliveries) };
      yield pendingPart({ group, consumer: bytesOf(consumer), id: bytesOf(id), ...times });
    }
  }
}
