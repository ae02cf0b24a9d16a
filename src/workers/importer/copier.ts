// Keeps a target server in sync with the authoritative one. It copies the current state of each
// changed key, never the change itself, so a copy can safely be repeated or late. A full scan makes
// up for missed change notifications.

import { setTimeout as delay } from "node:timers/promises";
import { displayKey } from "../../base/display-key.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import type { KeyCommand, KeyContent } from "../../redis/rdb/key-content.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import { ChangeWatch } from "./change-watch.js";
import { messageOf, textOf, Unreachable } from "./connection.js";
import { type CopyGate, CopyStopped } from "./copy-gate.js";
import { isCopyable, isValidKey, readKey } from "./key-reader.js";
import { isTransient, writeKey } from "./key-writer.js";
import { MemberCopies, membersOf } from "./member-copies.js";
import type { ServerPair } from "./redis-server.js";
import { SlotLost, type SourceGuard } from "./source-guard.js";

export type CopierOptions = ServerPair & {
  /**
   * Present if `to` is the source server. Otherwise it is the cluster, whose copy is expendable,
   * and the first pass takes priority over changes.
   */
  readonly guard?: SourceGuard | undefined;
  /** Decides whether `to` may be changed. Default: always. */
  readonly gate?: CopyGate;
  /** Called for every key that has changed; undefined means any may have. */
  readonly onChange?: (key: Uint8Array | undefined) => void;
};

/** The number of keys copied concurrently. */
const concurrency = 128;
/** The limit on tracked changed keys. Beyond it, a full pass is cheaper. */
const changedMax = 500_000;
const skippedMax = 10_000;
/** The window in which a key's changes are coalesced into one copy. */
const coalesceMs = 20;
const checkMs = 1000;
/** How often the keys that the source has refused are tried again. */
const retryMs = 5000;
/** How long a failure remains in the status. */
const errorDisplayMs = 6000;
/**
 * After a large or slow key is copied in full, its next copy is delayed by five times that
 * duration.
 */
const slowMs = 250;
const largeLength = 1000;
/** The longest time for which only a key's changed members are copied. */
const memberwiseMsMax = 60_000;
/** Commands that may write keys which they do not declare. */
const opaqueCommands = /^(?:eval|sort|georadius(?:bymember)?)$/i;

type RelayedWrite = {
  readonly commands: readonly (readonly Uint8Array[])[];
  readonly written: readonly Uint8Array[];
};

export class Copier {
  /** Keys that could not be copied, with the reason. The source keeps their old values. */
  readonly skipped = new Map<string, string>();
  /** Keys visited by the current or last full pass. */
  scanned = 0;
  /** Why change notifications are unavailable; undefined if they work. */
  trackingError: string | undefined;
  /** How many passes over all keys have begun. */
  passes = 0;
  readonly isForward: boolean;
  readonly #options: CopierOptions;
  readonly #stopping = new AbortController();
  /** The keys to copy, and how much of each. */
  readonly #changed = new Map<string, "whole" | "members">();
  readonly #members: MemberCopies;
  /** For each running `findUnchanged`, its keys that have not changed. */
  readonly #unchanged = new Set<Set<string>>();
  #targetDisconnects: number;
  readonly #running = new Map<string, Promise<void>>();
  readonly #pausedUntil = new Map<string, number>();
  #watch: ChangeWatch | undefined;
  /** Counts the events that require a full pass, and how many are covered. Startup is the first. */
  #passesRequested = 1;
  #passesCompleted = 0;
  #activeDrains = 0;
  #failure: { readonly reason: string; readonly at: number } | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
    this.isForward = options.guard === undefined;
    this.#members = new MemberCopies(options);
    this.#targetDisconnects = options.to.disconnects;
  }

  /** Whether a pass has covered all missed changes. */
  get isComplete(): boolean {
    return this.#passesCompleted === this.#passesRequested;
  }

  get isStopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** The reason for a recent failure. */
  get recentError(): string | undefined {
    const { reason, at = 0 } = this.#failure ?? {};
    return performance.now() - at < errorDisplayMs ? reason : undefined;
  }

  /** Changed keys that are not copied yet. */
  get pending(): number {
    return this.#changed.size + this.#running.size;
  }

  /** Up to `count` skipped keys, each with the reason. */
  skippedExamples(count: number): string[] {
    return [...this.skipped]
      .slice(0, count)
      .map(([name, reason]) => `${displayKey(Buffer.from(name, "latin1"))}: ${reason}`);
  }

  /**
   * Subscribes to changes. After a failure, a full pass follows the next success. Never rejects.
   */
  async listen(): Promise<void> {
    await this.#checkSource();
  }

  /** Starts copying. @param isEqual whether both sides were equal when tracking began */
  start(isEqual: boolean): void {
    if (isEqual) this.#passesCompleted = 1;
    else this.requestFullPass();
    void this.#repeat(coalesceMs, () => this.#copyChanged());
    void this.#repeat(coalesceMs, () => this.#passIfDue());
    void this.#repeat(checkMs, () => this.#checkSource());
    void this.#repeat(checkMs, () => this.#checkTarget());
    if (!this.isForward) void this.#repeat(retryMs, () => this.#retrySkipped());
  }

  /** Resolves once all in-flight copies have finished. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#watch?.close();
    this.#options.guard?.close();
    await Promise.all(this.#running.values());
  }

  onKeyChanged(key: Uint8Array, extent: "whole" | "members" = "whole"): void {
    if (isUnfinishedCopy(key)) return;
    const name = textOf(key);
    this.#notifyChange(key);
    if (extent === "whole" || !this.#changed.has(name)) this.#changed.set(name, extent);
    if (this.#changed.size <= changedMax) return;
    this.#changed.clear();
    this.requestFullPass();
  }

  /** Call before relayed commands run, and call the returned function when they finish. */
  beginWrite({ commands, written }: RelayedWrite): (mayHaveChanged: boolean) => void {
    const members = written.length > 0 ? membersOf(commands) : undefined;
    const ends = new Map(
      Array.from(members ?? [], ([name, some]) => [name, this.#members.beginWrite(name, some)]),
    );
    return (mayHaveChanged) => {
      for (const [name, end] of ends)
        this.onKeyChanged(Buffer.from(name, "latin1"), end?.() ? "members" : "whole");
      if (members === undefined && mayHaveChanged)
        for (const key of written) this.onKeyChanged(key);
      if (!commands.some(([name]) => opaqueCommands.test(textOf(name)))) return;
      for (const name of this.#members.uncertainKeys()) this.#changed.set(name, "whole");
    };
  }

  /** Schedules a full pass. Call this when any key may have changed. */
  requestFullPass(): void {
    this.#options.onChange?.(undefined);
    this.#passesRequested++;
    this.#targetDisconnects = this.#options.to.disconnects;
    for (const names of this.#unchanged) names.clear();
  }

  /** Tests the keys that have no pending change, and returns the matches that stayed unchanged. */
  async findUnchanged(
    keys: readonly Uint8Array[],
    test: (key: Uint8Array) => Promise<boolean>,
  ): Promise<Uint8Array[]> {
    const copied = keys.filter((key) => !this.#isPending(textOf(key)));
    const names = new Set(copied.map(textOf));
    this.#unchanged.add(names);
    try {
      const results = await Promise.all(copied.map(test));
      if (results.includes(true)) await this.catchUp();
      return copied.filter((key, at) => results[at] && names.has(textOf(key)));
    } finally {
      this.#unchanged.delete(names);
    }
  }

  /** Resolves once all earlier changes have been received. @throws {Error} on failure */
  async catchUp(): Promise<void> {
    const watch = this.#watch;
    if (watch === undefined && this.trackingError !== undefined) return;
    if (watch === undefined)
      throw new Unreachable(this.recentError ?? "change tracking is not active", false);
    try {
      await watch.catchUp();
    } catch (error) {
      if (watch === this.#watch) {
        watch.close();
        this.#watch = undefined;
        this.requestFullPass();
      }
      throw error;
    }
  }

  /**
   * Resolves once every change that was acknowledged before this call is copied.
   * @throws {Error} if a change cannot be copied, or a full pass is needed
   */
  async drain(): Promise<void> {
    this.#activeDrains++;
    try {
      await this.catchUp();
      await Promise.all(this.#running.values());
      const names = [...this.#changed.keys()].values();
      let failure: string | undefined;
      const copyAll = async (): Promise<void> => {
        for (const name of names) {
          while (this.#running.has(name)) await this.#running.get(name);
          if (!this.#changed.has(name)) continue;
          const problem = await this.#copy(name);
          failure ??= problem;
        }
      };
      await Promise.all(Array.from({ length: concurrency }, copyAll));
      if (failure !== undefined) throw new Error(failure);
      if (!this.isComplete) throw new Error("changes were missed; copying all keys again");
    } finally {
      this.#activeDrains--;
    }
  }

  /**
   * Removes the keys that `from` lacks, except those that could not have been copied to it.
   * @param isFlush whether a client has deleted all keys, so that none needs evidence of its own
   */
  async prune(isFlush = false): Promise<void> {
    const { to, guard } = this.#options;
    for await (const keys of to.keyPages()) {
      this.#stopping.signal.throwIfAborted();
      await guard?.catchUp();
      await Promise.all(
        keys.map(async (key) => {
          if (await this.isSurplus(key, isFlush)) await this.#scheduleCopy(textOf(key));
        }),
      );
    }
  }

  /** Whether a key of `to` has been deleted from `from`. */
  async isSurplus(key: Uint8Array, isFlush = false): Promise<boolean> {
    const { from, to, guard } = this.#options;
    if (!isValidKey(key) || guard?.isStopped(key)) return false;
    if ((await from.call(key, "EXISTS", key)) !== 0) return false;
    if (guard !== undefined && !isFlush && !(await guard.wasDeleted(key))) return false;
    return isCopyable(to, key);
  }

  #retrySkipped(): void {
    if (this.skipped.size === skippedMax && this.isComplete) this.requestFullPass();
    for (const name of this.skipped.keys()) this.#changed.set(name, "whole");
  }

  #isPending(name: string): boolean {
    const isQueued = this.#changed.has(name) || this.#running.has(name);
    return isQueued || this.skipped.has(name) || this.#members.isUncertain(name);
  }

  #notifyChange(key: Uint8Array): void {
    this.#options.onChange?.(key);
    for (const names of this.#unchanged) names.delete(textOf(key));
  }

  #recordFailure(reason: string): string {
    this.#failure = { reason, at: performance.now() };
    return reason;
  }

  async #repeat(pauseMs: number, work: () => Promise<void> | void): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await work();
        await delay(pauseMs, undefined, { signal });
      } catch (error) {
        if (signal.aborted) return;
        this.#recordFailure(messageOf(error));
        await delay(checkMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  /** Detects and replaces a connection that has failed silently. */
  async #checkSource(): Promise<void> {
    const { from } = this.#options;
    try {
      if (from.isCluster) await from.discover();
      if (this.#watch === undefined && this.trackingError === undefined) await this.#beginWatch();
      await this.catchUp();
    } catch (error) {
      this.#recordFailure(messageOf(error));
      if (this.#watch === undefined) this.requestFullPass();
    }
  }

  /** A target that has restarted may be empty, or may have loaded an old snapshot. */
  async #checkTarget(): Promise<void> {
    const { to } = this.#options;
    try {
      if (to.isCluster) await to.discover();
      await to.callAll("PING");
    } finally {
      if (this.#targetDisconnects !== to.disconnects) this.requestFullPass();
    }
  }

  async #beginWatch(): Promise<void> {
    const listener = {
      onKeyChanged: (key: Uint8Array) =>
        this.#members.attributeToWrite(textOf(key))
          ? this.#notifyChange(key)
          : this.onKeyChanged(key),
      onChangesMissed: () => this.requestFullPass(),
    };
    try {
      this.#watch = await ChangeWatch.begin(this.#options.from, listener);
      if (this.#stopping.signal.aborted) this.#watch.close();
    } catch (error) {
      if (!(error instanceof ServerError) || isTransient(error)) throw error;
      this.trackingError = error.message;
    }
  }

  async #passIfDue(): Promise<void> {
    const { gate } = this.#options;
    if (this.isComplete || gate?.stop !== undefined) return;
    this.passes++;
    // Later changes are either reported or trigger another pass.
    await this.catchUp();
    const requested = this.#passesRequested;
    this.scanned = 0;
    this.skipped.clear();
    for await (const keys of this.#options.from.keyPages()) {
      this.#stopping.signal.throwIfAborted();
      if (gate?.stop !== undefined) return;
      await Promise.all(keys.map((key) => this.#scheduleCopy(textOf(key))));
      this.scanned += keys.length;
    }
    // ⚑ pass-removes-deleted-keys
    await this.prune();
    this.#passesCompleted = requested;
  }

  /** Copies a key now, or again afterwards if a copy is already in progress. */
  async #scheduleCopy(name: string): Promise<void> {
    this.#changed.set(name, "whole");
    if (!this.#running.has(name) && (await this.#copy(name)) !== undefined) await delay(checkMs);
  }

  async #copyChanged(): Promise<void> {
    // Frequently changed keys would otherwise stall the pass.
    const mayWait = this.isForward && this.#changed.size < changedMax / 2;
    if (mayWait && this.#passesCompleted === 0) return;
    const now = performance.now();
    for (const [name, until] of this.#pausedUntil) if (until <= now) this.#pausedUntil.delete(name);
    if (this.#activeDrains > 0) return;
    for (const name of this.#members.overdueKeys(memberwiseMsMax)) this.#changed.set(name, "whole");
    let left = this.#changed.size;
    for (const name of this.#changed.keys()) {
      while (this.#running.size >= 2 * concurrency) await delay(1);
      if (left-- === 0 || this.#activeDrains > 0 || this.#stopping.signal.aborted) return;
      const extent = this.#changed.get(name);
      const isDue = extent === "members" || (extent === "whole" && !this.#pausedUntil.has(name));
      if (isDue && !this.#running.has(name)) void this.#copy(name);
    }
  }

  /** Resolves with the reason if the key has to be tried again. Never rejects. */
  #copy(name: string): Promise<string | undefined> {
    if (this.#stopping.signal.aborted) return Promise.resolve("copying was stopped");
    const isFullCopy = this.#changed.get(name) !== "members";
    this.#changed.delete(name);
    const copying = (isFullCopy ? this.#write(name) : this.#writeMembers(name)).then(
      () => undefined,
      (error: unknown) => {
        // A full pass follows if copying resumes.
        if (error instanceof CopyStopped) return undefined;
        this.#changed.set(name, "whole");
        const until = Math.max(this.#pausedUntil.get(name) ?? 0, performance.now() + slowMs);
        this.#pausedUntil.set(name, until);
        return this.#recordFailure(
          `${displayKey(Buffer.from(name, "latin1"))}: ${messageOf(error)}`,
        );
      },
    );
    const ended = copying.then(() => void this.#running.delete(name));
    this.#running.set(name, ended);
    return ended.then(() => copying);
  }

  async #writeMembers(name: string): Promise<void> {
    const beforeWrite = async (): Promise<void> => this.#options.gate?.confirm();
    const isCopied = await this.#members.copy(name, () => this.catchUp(), beforeWrite);
    if (!isCopied) await this.#write(name);
  }

  async #write(name: string): Promise<void> {
    const { to, guard, gate } = this.#options;
    const key = Buffer.from(name, "latin1");
    try {
      if (guard?.isStopped(key)) throw new SlotLost();
      if (!(await this.#writeValue(key))) {
        await (guard?.confirmRead(key) ?? gate?.confirm());
        await to.call(key, "UNLINK", key);
      }
      guard?.sourceOnly.delete(key);
      this.skipped.delete(name);
    } catch (error) {
      if (isTransient(error) || error instanceof CopyStopped) throw error;
      if (error instanceof SlotLost) return void this.skipped.delete(name);
      if (this.skipped.size < skippedMax) this.skipped.set(name, messageOf(error));
      // In the cluster, a miss is better than a stale value. The source may have the only copy.
      // ⚑ failed-copy-keeps-old-value
      if (guard !== undefined) return;
      await gate?.confirm();
      await to.call(key, "UNLINK", key).catch((failure: unknown) => {
        if (isTransient(failure)) throw failure;
      });
    }
  }

  /** Returns false if `from` has no such key. */
  async #writeValue(key: Uint8Array): Promise<boolean> {
    const { from, to, guard, gate } = this.#options;
    const name = textOf(key);
    const startedAt = performance.now();
    const commands = new Set<string>();
    const hasChanged = async (): Promise<boolean> => {
      await this.catchUp();
      return this.#changed.has(name);
    };
    this.#members.beginFullCopy(name);
    const content = await readKey(from, key, { isTracked: true, ...(guard && { hasChanged }) });
    await gate?.confirm();
    const isLarge = content !== undefined && content.length >= largeLength;
    const observed = isLarge ? { ...content, parts: recordCommands(content, commands) } : content;
    const mode = guard === undefined ? "in-place" : "whole";
    try {
      const end = observed && (await writeKey(to, key, observed, mode, guard?.checksFor(key)));
      this.#members.endFullCopy(name, commands);
      return end === "written";
    } finally {
      const tookMs = performance.now() - startedAt;
      const pauseMs = Math.min(5 * tookMs, pauseMsMax(content?.length ?? 0));
      if (isLarge || tookMs > slowMs) this.#pausedUntil.set(name, performance.now() + pauseMs);
    }
  }
}

/** A copy that took longer than its size explains has waited for a timeout or a frozen process. */
function pauseMsMax(length: number): number {
  return Math.max(5000, length / 10);
}

/** Passes the parts of a key through, and collects the names of their commands. */
async function* recordCommands(
  { parts }: KeyContent,
  commands: Set<string>,
): AsyncIterable<KeyCommand> {
  for await (const part of parts) {
    commands.add(part[0]);
    yield part;
  }
}
