// The backend of the console's key browser: searches, shows, deletes and invalidates items. The
// routes check the user's roles first.

import { setImmediate as nextTurn } from "node:timers/promises";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { Clock } from "../../ports/clock.js";
import { headBytes, kindOf } from "../../redis/types/collections.js";
import { cursorEnd, type KeyScanRequest, type ScannedKeys } from "../../service/key-scan.js";
import type { CacheBackend } from "../grpc/cache-handlers.js";
import { keyField, requestError } from "../grpc/request-fields.js";
import type { ItemInspector } from "../resp/item-inspector.js";
import type { ItemAction, ItemView, KeysView } from "./view.js";
import { displayText, keyText } from "./views.js";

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

  async search(query: Pick<KeyScanRequest, "namespace" | "prefix" | "cursor">): Promise<KeysView> {
    let { cursor } = query;
    // Higher cursors are reserved for the source server of an import.
    if (!Number.isInteger(cursor) || cursor < 0 || cursor >= 2 * cursorEnd) {
      throw requestError("invalid cursor; start the search again");
    }
    const deadline = after(this.#clock.now(), searchMs);
    const keys: KeysView["keys"][number][] = [];
    for (let count = pageSize; ; count = Math.min(2 * count, limits.scanKeysMax)) {
      const request = { ...query, cursor, count, pattern: emptyBytes, headBytes };
      const page = await new Promise<ScannedKeys | CacheError>((resolve) => {
        this.#deps.keys.scan(request, this.#deadline(), resolve);
      });
      if (page instanceof CacheError) throw page;
      for (const { key, head } of page.entries) {
        keys.push({
          id: Buffer.from(key).toString("base64"),
          text: keyText(key),
          type: kindOf(head),
        });
      }
      cursor = page.cursor;
      if (cursor === 0 || keys.length >= pageSize || this.#clock.now() > deadline)
        return { keys, cursor };
      // Local shards respond synchronously, and heartbeats must not wait for the search.
      await nextTurn();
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
      ttlMs: item.ttlMs ?? null,
      value: displayText(item.value, valueBytesMax),
      elements: item.elements.map((parts) => parts.map((one) => displayText(one, elementBytesMax))),
    };
  }

  /** @throws {CacheError} INVALID_ARGUMENT if the key is malformed */
  act(
    { kind, namespace, target }: ItemAction,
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
    invalidations.invalidate({ namespace, keys, tags, ...options }, (result) => {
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

function decodeKey(id: string): Uint8Array {
  const key = Buffer.from(id, "base64");
  // The decoder skips invalid characters, which would select a different key.
  if (key.toString("base64") !== id) throw requestError("the key must be encoded in base64");
  return keyField(key);
}
