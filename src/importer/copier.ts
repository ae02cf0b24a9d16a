// Keeps a target server in sync with the authoritative one. It copies the current state of each
// changed key, never the change itself, so a copy can safely be repeated or late. A full scan makes
// up for missed change notifications.

import { setTimeout as delay } from "node:timers/promises";
import { ServerError } from "../resp/reply-parser.js";
import { ChangeWatch } from "./change-watch.js";
import { messageOf, shownKey, textOf } from "./connection.js";
import { NotCopyable } from "./key-content.js";
import { readKey } from "./key-reader.js";
import { isPassing, writeKey } from "./key-writer.js";
import type { RedisServer } from "./redis-server.js";

export type CopierOptions = {
  readonly from: RedisServer;
  readonly to: RedisServer;
  /**
   * Whether `to` is the cluster, which nobody needs before a pass has ended. A pass then comes
   * before changes, and also removes the keys that `from` lacks. Otherwise only `prune` does that.
   */
  readonly isForward: boolean;
  /** Hears of every key that has changed; undefined = any may have. */
  readonly onChange?: (key: Uint8Array | undefined) => void;
};

/** Keys that are copied at the same time. */
const atOnce = 128;
/** Changed keys that are remembered. A pass is cheaper than more of them. */
const changedMax = 500_000;
const skippedMax = 10_000;
/** Milliseconds in which the changes of one key become one copy. */
const turnMs = 20;
const checkMs = 1000;
/** Milliseconds for which a failure is shown. */
const troubleMs = 6000;
/** A key whose copy takes longer than this many milliseconds rests five times as long. */
const slowMs = 250;

export class Copier {
  /** Keys that could not be copied, with the reason. The other server does not have them. */
  readonly skipped = new Map<string, string>();
  /** Keys that the present or last pass has seen. */
  scanned = 0;
  /** Why the server tells of no changes; undefined = it does. */
  deafness: string | undefined;
  /** Whether `to` may still have keys that were deleted unheard. */
  mayKeepDeleted = false;
  readonly #options: CopierOptions;
  readonly #end = new AbortController();
  readonly #changed = new Set<string>();
  readonly #running = new Map<string, Promise<void>>();
  readonly #restsUntil = new Map<string, number>();
  #watch: ChangeWatch | undefined;
  /** Counts the reasons for a pass, and those that one has covered. The first is its beginning. */
  #doubts = 1;
  #covered = 0;
  #drains = 0;
  #failure: { readonly reason: string; readonly at: number } | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /** Whether a pass has covered everything that was not heard. */
  get isComplete(): boolean {
    return this.#covered === this.#doubts;
  }

  /** Why something has just failed. */
  get trouble(): string | undefined {
    const { reason, at = 0 } = this.#failure ?? {};
    return performance.now() - at < troubleMs ? reason : undefined;
  }

  /** Changed keys that are not copied yet. */
  get pending(): number {
    return this.#changed.size + this.#running.size;
  }

  /** Listens for changes. If that fails, a pass follows when it works. Never rejects. */
  async listen(): Promise<void> {
    await this.#check();
  }

  /** Begins to copy. @param isEqual whether both were equal when it began to listen */
  start(isEqual: boolean): void {
    if (isEqual) this.#covered = 1;
    else this.doubt();
    void this.#repeat(turnMs, () => this.#copyChanged());
    void this.#repeat(turnMs, () => this.#passIfDue());
    void this.#repeat(checkMs, () => this.#check());
  }

  /** Resolves once nothing is being written any more. */
  async stop(): Promise<void> {
    this.#end.abort();
    this.#watch?.close();
    await Promise.all(this.#running.values());
  }

  changed(key: Uint8Array): void {
    this.#options.onChange?.(key);
    this.#changed.add(textOf(key));
    if (this.#changed.size <= changedMax) return;
    this.#changed.clear();
    this.doubt();
  }

  /** Anything may have changed. */
  doubt(): void {
    this.#options.onChange?.(undefined);
    this.#doubts++;
    this.mayKeepDeleted = true;
  }

  /** Whether a key has a change that is not copied yet. */
  isPending(key: Uint8Array): boolean {
    const name = textOf(key);
    return this.#changed.has(name) || this.#running.has(name) || this.skipped.has(name);
  }

  /** Resolves once all earlier changes are heard. @throws {Error} when they cannot be */
  async heard(): Promise<void> {
    const watch = this.#watch;
    if (watch === undefined && this.deafness !== undefined) return;
    if (watch === undefined) throw new Error(this.trouble ?? "change tracking is not active");
    try {
      await watch.caughtUp();
    } catch (error) {
      if (watch === this.#watch) {
        watch.close();
        this.#watch = undefined;
        this.doubt();
      }
      throw error;
    }
  }

  /**
   * Resolves once every change that was acknowledged before this call is copied.
   * @throws {Error} when one cannot be, or a pass is needed
   */
  async drain(): Promise<void> {
    this.#drains++;
    try {
      await this.heard();
      await Promise.all(this.#running.values());
      const names = [...this.#changed].values();
      let failure: string | undefined;
      const copyAll = async (): Promise<void> => {
        for (const name of names) {
          await this.#running.get(name);
          const trouble = await this.#copy(name);
          failure ??= trouble;
        }
      };
      await Promise.all(Array.from({ length: atOnce }, copyAll));
      if (failure !== undefined) throw new Error(failure);
      if (!this.isComplete) throw new Error("changes were missed; copying all keys again");
    } finally {
      this.#drains--;
    }
  }

  /** Removes the keys that `from` lacks, unless they could never have been there. */
  async prune(): Promise<void> {
    const { from, to } = this.#options;
    const doubts = this.#doubts;
    await this.#eachKey(to, async (key) => {
      if (key.length === 0 || (await from.call(key, "EXISTS", key)) !== 0) return;
      try {
        await readKey(to, key);
      } catch (error) {
        if (error instanceof NotCopyable) return;
        throw error;
      }
      await this.#copySoon(textOf(key));
    });
    if (doubts === this.#doubts) this.mayKeepDeleted = false;
  }

  #failed(reason: string): string {
    this.#failure = { reason, at: performance.now() };
    return reason;
  }

  async #repeat(pauseMs: number, work: () => Promise<void> | void): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      try {
        await work();
        await delay(pauseMs, undefined, { signal });
      } catch (error) {
        this.#failed(messageOf(error));
        await delay(checkMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  /** Finds a connection that has died in silence, and replaces it. */
  async #check(): Promise<void> {
    const { from } = this.#options;
    try {
      if (from.isCluster) await from.discover();
      if (this.#watch === undefined && this.deafness === undefined) await this.#beginWatch();
      await this.heard();
    } catch (error) {
      this.#failed(messageOf(error));
      if (this.#watch === undefined) this.doubt();
    }
  }

  async #beginWatch(): Promise<void> {
    const listener = {
      changed: (key: Uint8Array) => this.changed(key),
      missed: () => this.doubt(),
    };
    try {
      this.#watch = await ChangeWatch.begin(this.#options.from, listener);
      if (this.#end.signal.aborted) this.#watch.close();
    } catch (error) {
      if (!(error instanceof ServerError) || isPassing(error)) throw error;
      this.deafness = error.message;
    }
  }

  async #passIfDue(): Promise<void> {
    if (this.isComplete) return;
    // What changes from here on is heard, or is another doubt.
    await this.heard();
    const doubts = this.#doubts;
    this.scanned = 0;
    await this.#eachKey(this.#options.from, async (key) => {
      await this.#copySoon(textOf(key));
      this.scanned++;
    });
    if (this.#options.isForward) await this.prune();
    this.#covered = doubts;
  }

  async #eachKey(server: RedisServer, visit: (key: Uint8Array) => Promise<void>): Promise<void> {
    let cursor = 0;
    do {
      this.#end.signal.throwIfAborted();
      const page = await server.scan(cursor, "COUNT", atOnce);
      await Promise.all(page.keys.map(visit));
      cursor = page.cursor;
    } while (cursor !== 0);
  }

  /** Copies a key now, or once more if its copy has begun before. */
  async #copySoon(name: string): Promise<void> {
    if (this.#running.has(name)) this.#changed.add(name);
    else if ((await this.#copy(name)) !== undefined) await delay(checkMs);
  }

  async #copyChanged(): Promise<void> {
    // Keys that change all the time would hold the pass up.
    const mayWait = this.#options.isForward && this.#changed.size < changedMax / 2;
    if (mayWait && !this.isComplete) return;
    const now = performance.now();
    for (const [name, until] of this.#restsUntil) if (until <= now) this.#restsUntil.delete(name);
    let left = this.#changed.size;
    for (const name of this.#changed) {
      while (this.#running.size >= 2 * atOnce) await delay(1);
      if (left-- === 0 || this.#drains > 0 || this.#end.signal.aborted) return;
      if (!this.#running.has(name) && !this.#restsUntil.has(name)) void this.#copy(name);
    }
  }

  /** Resolves with the reason if the key has to be tried again. Never rejects. */
  #copy(name: string): Promise<string | undefined> {
    if (this.#end.signal.aborted) return Promise.resolve("copying was stopped");
    this.#changed.delete(name);
    const begunAt = performance.now();
    const copying = this.#write(name).then(
      () => undefined,
      (error: unknown) => {
        this.#changed.add(name);
        return this.#failed(`${shownKey(Buffer.from(name, "latin1"))}: ${messageOf(error)}`);
      },
    );
    const ended = copying.then((trouble) => {
      const tookMs = performance.now() - begunAt;
      const restMs = trouble !== undefined ? slowMs : tookMs > slowMs ? 5 * tookMs : 0;
      if (restMs > 0) this.#restsUntil.set(name, performance.now() + restMs);
      this.#running.delete(name);
    });
    this.#running.set(name, ended);
    return ended.then(() => copying);
  }

  async #write(name: string): Promise<void> {
    const { from, to } = this.#options;
    const key = Buffer.from(name, "latin1");
    this.skipped.delete(name);
    try {
      const content = await readKey(from, key);
      if (content && (await writeKey(to, key, content, "in-place")) === "written") return;
    } catch (error) {
      if (isPassing(error)) throw error;
      if (this.skipped.size < skippedMax) this.skipped.set(name, messageOf(error));
    }
    // A miss is better than the value from before.
    await to.call(key, "UNLINK", key).catch((error: unknown) => {
      if (isPassing(error)) throw error;
    });
  }
}
