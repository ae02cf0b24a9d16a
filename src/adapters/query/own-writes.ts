// Read-your-writes for the query cache. After this process writes a table, its queries on that
// table bypass the cache, in every pool and ORM, until the CDC worker has invalidated the old
// results.

import { setTimeout as delay } from "node:timers/promises";

/** The polling interval's range, and the delay after a failure, in milliseconds. */
const lookMsMin = 2;
const lookMsMax = 200;
const againMs = 200;

export type OwnWritesParts = {
  /** The oldest transaction that writes now, and the next one. */
  readonly running: () => Promise<{ readonly oldest: bigint; readonly next: bigint }>;
  /** The current end of the database's WAL. */
  readonly end: () => Promise<string>;
  /** The WAL position up to which everything is invalidated. */
  readonly position: () => Promise<string | undefined>;
};

/** By the name of their database. */
const databases = new Map<string, OwnWrites>();

export class OwnWrites {
  /** Those of the latest user: an earlier one's pool may be closed by now. */
  #parts: OwnWritesParts;
  /** By table, the number of the last write. */
  readonly #tables = new Map<string, number>();
  /** The last write that may have changed any table. */
  #any = 0;
  #count = 0;
  /** All writes up to this number are invalidated. */
  #done = 0;
  #isFollowing = false;
  /** Whether a write belongs to a transaction that may go on. */
  isOpen = false;

  private constructor(parts: OwnWritesParts) {
    this.#parts = parts;
  }

  /** The writes of this process in a database. A replica cannot say where the log ends. */
  static in(
    { database, isReplica }: { readonly database: string; readonly isReplica: boolean },
    parts: OwnWritesParts,
  ): OwnWrites {
    const writes = databases.get(database) ?? new OwnWrites(parts);
    databases.set(database, writes);
    if (!isReplica) writes.#parts = parts;
    return writes;
  }

  /** Call it once the write is committed. @param tables undefined = it may have changed any */
  wrote(tables: readonly string[] | undefined): void {
    if (tables?.length === 0) return;
    this.#count++;
    for (const table of tables ?? []) this.#tables.set(table, this.#count);
    if (tables === undefined) this.#any = this.#count;
    if (!this.#isFollowing) void this.#follow();
  }

  /** Whether results from before a write of this process may still be cached. */
  isAhead(tables: readonly string[]): boolean {
    if (this.#done === this.#count) return false;
    return (
      this.#any > this.#done || tables.some((one) => (this.#tables.get(one) ?? 0) > this.#done)
    );
  }

  /** Waits for the end of all transactions that write now. */
  async #ended(): Promise<void> {
    this.isOpen = false;
    try {
      const { next } = await this.#parts.running();
      await until(async () => (await this.#parts.running()).oldest >= next);
    } catch (error) {
      this.isOpen = true;
      throw error;
    }
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    while (this.#done < this.#count) {
      const upTo = this.#count;
      try {
        if (this.isOpen) await this.#ended();
        const end = positionOf(await this.#parts.end());
        await until(async () => positionOf((await this.#parts.position()) ?? "0/0") >= end);
        this.#done = upTo;
      } catch {
        await delay(againMs, undefined, { ref: false });
      }
    }
    this.#tables.clear();
    this.#isFollowing = false;
  }
}

/** Polls with exponential backoff. */
async function until(isSo: () => Promise<boolean>): Promise<void> {
  for (let pauseMs = lookMsMin; !(await isSo()); pauseMs = Math.min(1.2 * pauseMs, lookMsMax)) {
    await delay(pauseMs, undefined, { ref: false });
  }
}

/** PostgreSQL writes a position as two hexadecimal numbers: "16/B374D848". */
function positionOf(text: string): bigint {
  const [high = "0", low = "0"] = text.split("/");
  return (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`);
}
