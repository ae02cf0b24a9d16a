// Compares the contents of keys. A live migration samples both sides: a difference that no pending
// copy explains indicates a bug, or a client that writes to the wrong side.

import { createHash } from "node:crypto";
import type { KeyCommand } from "../../redis/rdb/key-content.js";
import { isPlaceholder } from "../../redis/rdb/stream-content.js";
import { type Arg, bytesOf, textOf } from "./connection.js";
import { readKey } from "./key-reader.js";
import type { RedisServer, ServerPair } from "./redis-server.js";

/** Larger keys are not compared. */
const elementsMax = 1000;
/** How much later a copied key may expire, to allow for copying and request latency. */
const expiryToleranceMs = 60_000;
/** The number of arguments per element, for commands whose element order is irrelevant. */
const unorderedArity: Readonly<Record<string, number>> = { HSET: 2, ZADD: 2, SADD: 1 };
/** The number of leading arguments that identify a stream's last ID, a group or a pending entry. */
const streamStateArity: Readonly<Record<string, number>> = {
  XSETID: 1,
  "XGROUP CREATE": 2,
  XCLAIM: 4,
};

/** Compares one key. Returns undefined if it is too large or missing on either side. */
export async function compareKey(
  { from, to }: ServerPair,
  key: Uint8Array,
): Promise<boolean | undefined> {
  const [original, copy] = await Promise.all([summaryOf(from, key), summaryOf(to, key)]);
  if (!original || !copy) return undefined;
  // Namespaces may shorten TTLs, but a copy must not outlive its original.
  return (
    original.digest === copy.digest && copy.expiresAt <= original.expiresAt + expiryToleranceMs
  );
}

/** Returns undefined if the key is too large or absent, as any key may be in a cache. */
async function summaryOf(server: RedisServer, key: Uint8Array) {
  const content = await readKey(server, key, { isTracked: true });
  if (content === undefined || content.length > elementsMax) return undefined;
  // Change tracking does not report consumer groups, so they may differ until the cutover.
  const digest = new ContentDigest({ withGroups: false });
  for await (const part of content.parts) {
    digest.add(part);
    if (digest.size > elementsMax) return undefined;
  }
  return { digest: digest.finish(), expiresAt: content.expiresAt ?? Number.POSITIVE_INFINITY };
}

/** A hash of a key's type and elements, however they are split into parts. It ignores TTLs. */
export class ContentDigest {
  readonly #withGroups: boolean;
  readonly #hash = createHash("sha256");
  #orderedCount = 0;
  /** A set, because a scan may return an element twice. */
  readonly #unordered = new Set<string>();

  /** @param options.withGroups whether a stream's last ID, groups and pending entries count */
  constructor(options: { readonly withGroups: boolean }) {
    this.#withGroups = options.withGroups;
  }

  /** The number of elements so far. */
  get size(): number {
    return this.#orderedCount + this.#unordered.size;
  }

  add(part: KeyCommand): void {
    const [name] = part;
    const isStreamState = Object.hasOwn(streamStateArity, name);
    if (isPlaceholder(part) || (isStreamState && !this.#withGroups)) return;
    for (const element of elementsOf(part)) {
      if (isStreamState || Object.hasOwn(unorderedArity, name)) {
        this.#unordered.add(createHash("sha256").update(element).digest("binary"));
      } else {
        this.#hash.update(element);
        this.#orderedCount++;
      }
    }
  }

  finish(): string {
    for (const element of [...this.#unordered].sort()) this.#hash.update(element);
    return this.#hash.digest("hex");
  }
}

/** Omits fields that depend on the time of the request. */
function elementsOf([name, ...args]: KeyCommand): string[] {
  const text = (arg: Arg) => (arg instanceof Uint8Array ? textOf(bytesOf(arg)) : String(arg));
  const texts = args.map(text);
  if (name === "SET" || name === "XADD") return [JSON.stringify([name, texts])];
  if (Object.hasOwn(streamStateArity, name)) {
    return [JSON.stringify([name, texts.slice(0, streamStateArity[name])])];
  }
  const size = name === "RPUSH" ? 1 : unorderedArity[name];
  if (size === undefined) return [];
  return Array.from({ length: texts.length / size }, (_, at) => {
    const [first = "", second] = texts.slice(at * size, (at + 1) * size);
    // Servers format the same score with different precision.
    const head = name === "ZADD" ? String(Number(first.replace("inf", "Infinity"))) : first;
    return JSON.stringify([name, head, second]);
  });
}
