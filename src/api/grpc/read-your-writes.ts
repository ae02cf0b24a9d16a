// Read-your-writes state for each gRPC connection. A read without an explicit mode follows its
// namespace's mode and may go to a replica, which must not return data older than the caller's own
// writes.

import { after, type Duration, type Instant } from "../../base/time.js";
import { ReadYourWrites } from "../../service/read-your-writes.js";

/** The maximum tracked connections. Any others read from the primary. */
const connectionsMax = 10_000;
/** The idle time after which a connection's entry may be evicted. */
const idleMsMax: Duration = 600_000;
/** Moving an entry to the end on every call would keep rebuilding the Map. */
const refreshMs: Duration = 1000;

type Entry = { readonly readYourWrites: ReadYourWrites; usedAt: Instant };

export class ReadYourWritesTable {
  /** Keyed by the caller's address and port, least recently used first. */
  readonly #entries = new Map<string, Entry>();

  /** Returns undefined if the table is full. */
  forPeer(peer: string, now: Instant): ReadYourWrites | undefined {
    const existing = this.#entries.get(peer);
    if (existing !== undefined && now < after(existing.usedAt, refreshMs))
      return existing.readYourWrites;
    if (existing === undefined && this.#entries.size >= connectionsMax && !this.#evictOne(now)) {
      return undefined;
    }
    const entry = existing ?? { readYourWrites: new ReadYourWrites(), usedAt: now };
    entry.usedAt = now;
    this.#entries.delete(peer);
    this.#entries.set(peer, entry);
    return entry.readYourWrites;
  }

  #evictOne(now: Instant): boolean {
    const [oldest] = this.#entries;
    if (oldest === undefined || now < after(oldest[1].usedAt, idleMsMax)) return false;
    return this.#entries.delete(oldest[0]);
  }
}
