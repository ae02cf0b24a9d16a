// Verifies an import by comparing sampled keys on both sides. A difference that no pending copy
// explains indicates a bug, or a client that writes to the wrong side.

import { createHash } from "node:crypto";
import type { KeyCommand } from "../redis/rdb/key-content.js";
import { isPlaceholder } from "../redis/rdb/stream-content.js";
import { type Arg, bytesOf, textOf } from "./connection.js";
import { readKey } from "./key-reader.js";
import type { RedisServer, ServerPair } from "./redis-server.js";

/** Larger keys are not compared. */
const elementsMax = 1000;
/** How much later a copied key may expire, to allow for copying and request latency. */
const expiryToleranceMs = 60_000;
/** The number of arguments per element, for commands whose element order is irrelevant. */
const unorderedArity: Readonly<Record<string, number>> = { HSET: 2, ZADD: 2, SADD: 1 };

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
  const [ordered, others] = [[] as string[], new Set<string>()];
  for await (const part of content.parts) {
    if (isPlaceholder(part)) continue;
    for (const element of elementsOf(part)) {
      if (Object.hasOwn(unorderedArity, part[0])) others.add(element);
      else ordered.push(element);
    }
    if (ordered.length + others.size > elementsMax) return undefined;
  }
  const hash = createHash("sha1").update(JSON.stringify([ordered, [...others].sort()]));
  return { digest: hash.digest("hex"), expiresAt: content.expiresAt ?? Number.POSITIVE_INFINITY };
}

/** Omits fields that depend on the time of the request. */
function elementsOf([name, ...args]: KeyCommand): string[] {
  const text = (arg: Arg) => (arg instanceof Uint8Array ? textOf(bytesOf(arg)) : String(arg));
  const texts = args.map(text);
  if (name === "SET" || name === "XADD") return [JSON.stringify([name, texts])];
  const size = name === "RPUSH" ? 1 : unorderedArity[name];
  if (size === undefined) return [];
  return Array.from({ length: texts.length / size }, (_, at) => {
    const [first = "", second] = texts.slice(at * size, (at + 1) * size);
    // Servers format the same score with different precision.
    const head = name === "ZADD" ? String(Number(first.replace("inf", "Infinity"))) : first;
    return JSON.stringify([name, head, second]);
  });
}
