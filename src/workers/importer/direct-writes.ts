// Notices the keys that clients write directly to the source server after the cutover. They should
// have stopped, but such a key may be the only copy of its data.

import { allSlots } from "../../model/slot-ranges.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import { ChangeWatch } from "./change-watch.js";
import { textOf } from "./connection.js";
import { isTransient } from "./key-writer.js";
import type { ServerPair } from "./redis-server.js";
import type { SourceOnlyKeys } from "./source-only-keys.js";

type Listener = {
  /** Called when any key of the source may differ. */
  readonly onDiverged: () => void;
  /** Called when a client may have changed a key that the cluster also has. */
  readonly onDirectWrite: () => void;
};

const uncheckedMax = 100_000;

export class DirectWrites {
  readonly #sides: ServerPair;
  readonly #keys: SourceOnlyKeys;
  readonly #listener: Listener;
  /** The reported keys that are being looked up, and whether each was reported again meanwhile. */
  readonly #unchecked = new Map<string, boolean>();
  #watch: Promise<ChangeWatch | undefined> | undefined;
  #isClosed = false;

  /** @param sides from the cluster to the source server */
  constructor(sides: ServerPair, keys: SourceOnlyKeys, listener: Listener) {
    this.#sides = sides;
    this.#keys = keys;
    this.#listener = listener;
  }

  /** Whether a client may just have written the key. */
  isUnchecked(key: Uint8Array): boolean {
    return this.#unchecked.has(textOf(key));
  }

  /** Starts or repairs the watch. Resolves once all earlier writes are known. @throws {Error} */
  async catchUp(): Promise<void> {
    if (this.#isClosed) return;
    this.#watch ??= this.#begin();
    const beginning = this.#watch;
    try {
      const watch = await beginning;
      if (watch !== undefined) return await watch.catchUp();
      // Without tracking, any key may have been written.
      this.#keys.doubt(allSlots);
      this.#listener.onDirectWrite();
    } catch (error) {
      if (this.#watch === beginning) this.#end();
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#end();
  }

  #end(): void {
    this.#watch?.then((watch) => watch?.close()).catch(() => undefined);
    this.#watch = undefined;
  }

  /** Resolves to undefined if the server does not report changes. */
  async #begin(): Promise<ChangeWatch | undefined> {
    const listener = {
      onKeyChanged: (key: Uint8Array) => void this.#check(new Uint8Array(key)),
      onChangesMissed: this.#listener.onDiverged,
    };
    try {
      return await ChangeWatch.begin(this.#sides.to, listener, { omitsOwnWrites: true });
    } catch (error) {
      if (error instanceof ServerError && !isTransient(error)) return undefined;
      throw error;
    }
  }

  /** The server also reports expired keys, and the cluster may have a key as well. */
  async #check(key: Uint8Array): Promise<void> {
    const name = textOf(key);
    if (isUnfinishedCopy(key)) return;
    if (this.#unchecked.has(name)) return void this.#unchecked.set(name, true);
    if (this.#unchecked.size === uncheckedMax) return this.#keys.overflow();
    do {
      this.#unchecked.set(name, false);
      // In doubt the key is spared, until the next copy shows that the cluster has it.
      const isSourceOnly = await this.#isSourceOnly(key).catch(() => undefined);
      if (isSourceOnly === undefined) this.#listener.onDirectWrite();
      if (isSourceOnly !== false) this.#keys.add(key);
    } while (this.#unchecked.get(name) === true);
    this.#unchecked.delete(name);
  }

  async #isSourceOnly(key: Uint8Array): Promise<boolean> {
    const { from, to } = this.#sides;
    if ((await to.call(key, "EXISTS", key)) === 0) {
      this.#keys.delete(key);
      return false;
    }
    if ((await from.call(key, "EXISTS", key)) === 0) return true;
    this.#listener.onDirectWrite();
    return false;
  }
}
