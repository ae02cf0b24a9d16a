// Describes one cached item for the console and `cachectl get`: its type, tags and, for a Redis
// collection, its first elements. It reads the shards directly, so it never loads from an origin.

import { emptyBytes } from "../../base/bytes.js";
import type { Instant } from "../../base/time.js";
import type { ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError } from "../../model/cache-error.js";
import { encodedBytes } from "../../protocol/resp/reply.js";
import { type ParsedReply, parseReply, ServerError } from "../../protocol/resp/reply-parser.js";
import { bytesOf } from "../../redis/types/args.js";
import { type CollectionKind, kindOf, type ValueKind } from "../../redis/types/collections.js";
import type { ClientCache } from "../../service/client-cache.js";
import type { SingleSlotNamespaces } from "../../service/single-slot-namespaces.js";
import { type CommandDispatcher, commandsOf } from "./command-dispatch.js";

export type ItemQuery = {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly elementsMax: number;
};

/** A hash field and value, a member, a member and score, or a stream id with fields and values. */
type Element = readonly Uint8Array[];

type Contents = {
  /** The bytes of a string, or the elements of a collection. */
  readonly length: number;
  readonly elements: readonly Element[];
};

export type ItemDescription = Contents & {
  readonly type: ValueKind;
  /** Empty for a collection. */
  readonly value: Uint8Array;
  readonly version: number;
  readonly ttlMs: number | undefined;
  readonly tags: readonly string[];
  readonly shard: number;
};

type Parts = {
  readonly shards: ClientCache;
  readonly slots: Pick<SingleSlotNamespaces, "storedKey">;
  readonly data: Pick<CommandDispatcher, "step">;
};

/** The commands, without their key, that return the length and the first `count` elements. */
const commands: Readonly<Record<CollectionKind, (count: number) => readonly string[]>> = {
  hash: (count) => ["HLEN", `HSCAN 0 COUNT ${count}`],
  set: (count) => ["SCARD", `SSCAN 0 COUNT ${count}`],
  list: (count) => ["LLEN", `LRANGE 0 ${count - 1}`],
  zset: (count) => ["ZCARD", `ZRANGE 0 ${count - 1} WITHSCORES`],
  stream: (count) => ["XLEN", `XRANGE - + COUNT ${count}`],
};

export class ItemInspector {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @throws {CacheError} NOT_FOUND if the key is not cached */
  async describe(query: ItemQuery, deadline: Instant): Promise<ItemDescription> {
    const item = await this.read(query, deadline);
    const { type, value } = item;
    if (type === "string") return { ...item, length: value.length, elements: [] };
    return { ...item, value: emptyBytes, ...(await this.#contents(type, query)) };
  }

  /** Like {@link describe}, without reading the elements of a collection. */
  async read(
    query: Omit<ItemQuery, "elementsMax">,
    deadline: Instant,
  ): Promise<Omit<ItemDescription, keyof Contents>> {
    const { namespace } = query;
    const key = this.#parts.slots.storedKey(namespace, query.key);
    // Only reads for near caches return tags.
    const request = { kind: "get", namespace, key, readMode: "linearizable", near: true } as const;
    const executed = await new Promise<ShardResult>((resolve) => {
      this.#parts.shards.execute(request, { deadline, mayForward: true, epoch: 0 }, resolve);
    });
    if (!executed.ok) throw executed.error;
    const { reply } = executed;
    if (reply.kind !== "get" || reply.status !== "HIT") {
      throw new CacheError("NOT_FOUND", `no such key in namespace ${namespace}`);
    }
    const { value, version, ttlMs, near, fence } = reply;
    const tags = near?.tags ?? [];
    return { type: kindOf(value), value, version, ttlMs, tags, shard: fence.shard };
  }

  async #contents(type: CollectionKind, query: ItemQuery): Promise<Contents> {
    const { namespace, key, elementsMax } = query;
    const args = commands[type](elementsMax).map((line) => line.split(" ").map(bytesOf));
    const work = commandsOf(args.map((command) => command.toSpliced(1, 0, key)));
    const client = { version: 2, namespace, kind: "proxy", tracker: undefined } as const;
    const result = await this.#parts.data.step(client, key, { work, isRead: true });
    const [length, reply = null] =
      "kind" in result
        ? [0, new ServerError(result.text)]
        : result.replies.map((one) => parseReply(encodedBytes(one)));
    if (!(reply instanceof ServerError)) {
      return { length: Number(length), elements: elementsOf(type, reply).slice(0, elementsMax) };
    }
    if (elementsMax === 1) throw new CacheError("CONFLICT", reply.message);
    // The elements may be too many or too large for one reply.
    return this.#contents(type, { ...query, elementsMax: Math.ceil(elementsMax / 10) });
  }
}

function elementsOf(type: CollectionKind, reply: ParsedReply): Element[] {
  if (type === "stream") return Array.isArray(reply) ? reply.map(stringsIn) : [];
  const hasCursor = type === "hash" || type === "set";
  const strings = stringsIn(reply).slice(hasCursor ? 1 : 0);
  const width = type === "hash" || type === "zset" ? 2 : 1;
  return strings.flatMap((_, at) => (at % width === 0 ? [strings.slice(at, at + width)] : []));
}

function stringsIn(reply: ParsedReply): Uint8Array[] {
  if (reply instanceof Uint8Array) return [reply];
  return Array.isArray(reply) ? reply.flatMap(stringsIn) : [];
}
