// The output of `cachectl get`: the exact bytes of a string, or the elements of a Redis collection.

import { CacheError } from "../../src/model/cache-error.js";
import type { ItemView, Key, Lookup } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes } from "../exit-code.js";
import { nameOf } from "../key-list.js";
import { jsonBytes } from "../output/json.js";
import { escapedText } from "../output/key-text.js";

type Hit = Extract<Lookup<Uint8Array>, { status: "HIT" }>;

/** Every stored collection starts with this byte, and no UTF-8 text does. */
const collectionByte = 0xff;

export async function showItem(context: Context, key: Key, hit: Hit): Promise<ExitCode> {
  const { value, version, ageMs, node, ttlMs = null } = hit;
  const isText = context.options.output === "table";
  const item = isText && value[0] !== collectionByte ? undefined : await describe(context, key);
  const metadata = {
    version,
    ttlMs,
    ageMs,
    node,
    type: item?.type ?? null,
    tags: item?.tags ?? null,
  };
  if (item !== undefined && item.type !== "string") {
    const { type, length, elements } = item;
    const truncation = elements.length < length ? `; showing the first ${elements.length}` : "";
    context.note(`cachectl: ${type} of length ${length}${truncation}`);
    return context.emit(
      { status: "HIT", key: nameOf(key), ...collectionRecord(item), ...metadata },
      () => elements.map((parts) => parts.map(escapedText).join("\t")).join("\n"),
    );
  }
  if (!isText)
    return context.emit(
      { status: "HIT", key: nameOf(key), ...jsonBytes(value), ...metadata },
      () => "",
    );
  context.terminal.out(value);
  // Files and other programs get exactly the stored bytes.
  if (context.terminal.outIsTerminal) context.terminal.out("\n");
  return exitCodes.ok;
}

/** Undefined if the item has just expired, or has no primary. */
async function describe(context: Context, key: Key): Promise<ItemView | undefined> {
  try {
    return await context.client.admin.describeItem(context.namespace, key);
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    context.note(`cachectl: the type and tags are unavailable: ${error.message}`);
    return undefined;
  }
}

/** A hash or sorted set as an object, a list or set as an array, a stream as arrays of strings. */
function collectionRecord({ type, length, elements }: ItemView): object {
  const isUtf8 = elements.flat().every((part) => jsonBytes(part).encoding === "utf8");
  const encoding = isUtf8 ? "utf8" : "base64";
  const rows = elements.map((parts) => parts.map((part) => Buffer.from(part).toString(encoding)));
  if (type === "hash" || type === "zset")
    return { value: Object.fromEntries(rows), encoding, length };
  return { value: type === "stream" ? rows : rows.flat(), encoding, length };
}
