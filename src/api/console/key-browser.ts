// The backend of the console's key browser: searches, shows, deletes and invalidates items. The
// routes check the user's roles first.

import { setImmediate as nextTurn } from "node:timers/promises";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import {
  hasNamedChecksum,
  isShortName,
  keyName,
  namedKey,
  namedPrefix,
} from "../../model/key-name.js";
import { limits } from "../../model/limits.js";
import { displayText } from "../../model/shown-bytes.js";
import type { Clock } from "../../ports/clock.js";
import { headBytes, kindOf } from "../../redis/types/collections.js";
import { cursorEnd, type KeyScanRequest, type ScannedKeys } from "../../service/key-scan.js";
import type { CacheBackend } from "../grpc/cache-handlers.js";
import { keyField, requestError } from "../grpc/request-fields.js";
import type { ItemInspector } from "../resp/item-inspector.js";
import type { ItemAction, ItemView, KeysView, KeyView } from "./view.js";
import { keyText } from "./views.js";

export type KeyBrowserDeps = Pick<CacheBackend, "cache" | "invalidations" | "keys"> & {
  readonly inspector: ItemInspector;
};

const pageSize = 100;
/** A search for a rare prefix returns partial results after this time, with a cursor. */
const searchMs = 2000;
const elementsMax = 100;
const valueBytesMax = 64 * 1024;
const elementBytesMax = 1024;

export class KeyBrowser {
  readonly #deps: KeyBrowserDeps;
  readonly #clock: Clock;

  constructor(deps: KeyBrowserDeps, clock: Clock) {
    this.#deps = deps;
    this.#clock = clock;
  }

  /**
   * Finds the key with this name, the keys that begin with it, and those that match it as a glob
   * pattern. Keys may contain `*`, `?` and `[`, so the text alone does not tell which is meant.
   * @param query `cursor` is empty at first
   */
  async search(query: Record<"namespace" | "text" | "cursor", string>): Promise<KeysView> {
    const { namespace, text } = query;
    const scans = scansOf(text);
    const cursors = parseCursors(query.cursor, scans.length);
    const deadline = after(this.#clock.now(), searchMs);
    const found = query.cursor === "" ? await this.#exactMatch(namespace, text) : [];
    const keys = new Map(found.map((one) => [one.id, one]));
    for (let count = pageSize; ; count = Math.min(2 * count, limits.scanKeysMax)) {
      for (const [at, scan] of scans.entries()) {
        const cursor = cursors[at];
        if (cursor === undefined) continue;
        const page = await this.#scan({ namespace, ...scan, cursor, count, headBytes });
        cursors[at] = page.cursor || undefined;
        for (const { key, head } of page.entries) {
          const one = hasNamedChecksum(text, key) ? keyView(key, kindOf(head), false) : undefined;
          if (one !== undefined && !keys.has(one.id)) keys.set(one.id, one);
        }
      }
      const isComplete = cursors.every((one) => one === undefined);
      if (isComplete || keys.size >= pageSize || this.#clock.now() > deadline) {
        return { keys: [...keys.values()], cursor: isComplete ? "" : cursors.join() };
      }
      // Local shards respond synchronously, and heartbeats must not wait for the search.
      await nextTurn();
    }
  }

  #scan(request: KeyScanRequest): Promise<ScannedKeys> {
    return new Promise((resolve, reject) => {
      this.#deps.keys.scan(request, this.#deadline(), (page) =>
        page instanceof CacheError ? reject(page) : resolve(page),
      );
    });
  }

  /** A scan has no order, so it may find this key last. */
  async #exactMatch(namespace: string, name: string): Promise<KeyView[]> {
    const key = Buffer.from(namedKey(name));
    if (key.length === 0) return [];
    try {
      const { type } = await this.#deps.inspector.read({ namespace, key }, this.#deadline());
      return [keyView(key, type, true)];
    } catch (error) {
      // If the cause is not the key, the scan reports it.
      if (error instanceof CacheError) return [];
      throw error;
    }
  }

  async item({
    namespace,
    id,
  }: {
    readonly namespace: string;
    readonly id: string;
  }): Promise<ItemView> {
    const query = { namespace, key: decodeKey(id), elementsMax };
    const item = await this.#deps.inspector.describe(query, this.#deadline());
    return {
      ...item,
      name: keyName(query.key),
      tags: item.tags.map((tag) => ({ tag, text: keyText(Buffer.from(tag)) })),
      ttlMs: item.ttlMs ?? null,
      value: displayText(item.value, valueBytesMax),
      elements: item.elements.map((parts) => parts.map((one) => displayText(one, elementBytesMax))),
    };
  }

  /** @throws {CacheError} INVALID_ARGUMENT if the key is malformed */
  act(
    { kind, namespace, target }: ItemAction,
    writable: AllowedNamespaces,
    respond: (error: CacheError | undefined) => void,
  ): void {
    const { cache, invalidations } = this.#deps;
    const deadline = this.#deadline();
    if (kind === "delete-key") {
      const request = { kind: "delete", namespace, key: decodeKey(target), soft: false } as const;
      cache.execute(request, { deadline, mayForward: true, epoch: 0 }, (executed) => {
        respond(executed.ok ? undefined : executed.error);
      });
      return;
    }
    const [keys, tags] = kind === "invalidate-key" ? [[decodeKey(target)], []] : [[], [target]];
    const options = { wholeNamespace: false, soft: false, wait: "IN_SYNC", deadline } as const;
    invalidations.invalidate({ namespace, keys, tags, writable, ...options }, (result) => {
      if (!result.ok) respond(result.error);
      else if (result.receipt.complete) respond(undefined);
      else
        respond(
          new CacheError(
            "INDETERMINATE",
            "some shards did not confirm the invalidation; try again",
          ),
        );
    });
  }

  #deadline(): Instant {
    return after(this.#clock.now(), limits.defaultDeadlineMs);
  }
}

function scansOf(text: string): Pick<KeyScanRequest, "prefix" | "pattern">[] {
  const byPrefix = { prefix: Buffer.from(namedPrefix(text)), pattern: emptyBytes };
  if (isShortName(text) || !/[*?[\\]/.test(text)) return [byPrefix];
  return [{ prefix: emptyBytes, pattern: Buffer.from(text) }, byPrefix];
}

/** One cursor for each scan; undefined if that scan is complete. */
function parseCursors(text: string, count: number): (number | undefined)[] {
  if (text === "") return new Array<number>(count).fill(0);
  const cursors = text.split(",").map((part) => (part === "" ? undefined : Number(part)));
  // Higher cursors are reserved for the source server of an import.
  const isValid = (one = 0): boolean => Number.isInteger(one) && one >= 0 && one < 2 * cursorEnd;
  if (cursors.length === count && cursors.every(isValid)) return cursors;
  throw requestError("invalid cursor; start the search again");
}

function keyView(key: Uint8Array, type: string, isExact: boolean): KeyView {
  return { id: Buffer.from(key).toString("base64"), text: keyText(key), type, isExact };
}

function decodeKey(id: string): Uint8Array {
  const key = Buffer.from(id, "base64");
  // The decoder skips invalid characters, which would select a different key.
  if (key.toString("base64") !== id) throw requestError("the key must be encoded in base64");
  return keyField(key);
}
