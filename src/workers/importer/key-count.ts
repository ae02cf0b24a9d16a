// Checks a scan of the source against each primary's own key count (PROTOCOL §19). A proxy or a
// faulty cursor can hide keys from SCAN without any error.
//
// A scan returns every key that exists throughout it, so it should return at least the lowest count
// that was seen meanwhile. While keys come and go, it may fall short of that by chance.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { isTransient } from "./key-writer.js";
import type { KeyPage, RedisServer } from "./redis-server.js";

type Tally = { scanned: number; lowest: number; highest: number };

export const skipCountHint = "use --skip-count to continue without this check";

/** If each key is replaced during a scan, the result's standard deviation is about √count. */
const deviationsMax = 6;
/** A replica counts the expired keys that its primary has yet to remove, but does not list them. */
const expiredShareMax = 0.25;

export class KeyCount {
  readonly #server: RedisServer;
  #tallies = new Map<string, Tally>();
  #previous = new Map<string, Tally>();

  constructor(server: RedisServer) {
    this.#server = server;
  }

  /** Returns why the keys cannot be counted, if they cannot. */
  async denial(): Promise<string | undefined> {
    try {
      await this.#server.count();
      return undefined;
    } catch (error) {
      if (!(error instanceof ServerError) || isTransient(error)) throw error;
      const problem = `the source's keys cannot be counted (${error.message})`;
      return `${problem}; grant its user +dbsize, or ${skipCountHint}`;
    }
  }

  /** Fetches a page of a scan, and counts its node's keys around it. Cursor 0 begins a tally. */
  async observe(cursor: bigint, fetch: () => Promise<KeyPage>): Promise<KeyPage> {
    const address = this.#server.scannedNode(cursor);
    const size = async (): Promise<number> => Number(await this.#server.callAt(address, "DBSIZE"));
    const [before, page, after] = await Promise.all([size(), fetch(), size()]);
    if (cursor === 0n) [this.#previous, this.#tallies] = [this.#tallies, new Map()];
    const tally = this.#tallies.get(address) ?? { scanned: 0, lowest: before, highest: before };
    this.#tallies.set(address, {
      scanned: tally.scanned + page.keys.length,
      lowest: Math.min(tally.lowest, before, after),
      highest: Math.max(tally.highest, before, after),
    });
    return page;
  }

  /**
   * Describes the keys that the last scan has missed. Scan again before giving up: only that
   * reveals a source whose keys change while their number does not.
   */
  async shortfall(): Promise<string | undefined> {
    for (const [address, { scanned, lowest, highest }] of this.#tallies) {
      if (scanned >= lowest) continue;
      const earlier = this.#previous.get(address)?.scanned ?? scanned;
      const isChanging = lowest !== highest || earlier !== scanned;
      const chance = isChanging ? Math.min(deviationsMax * Math.sqrt(lowest), lowest / 2) : 0;
      const expired = (await this.#server.isReplica(address)) ? expiredShareMax * lowest : 0;
      // ⚑ scan-is-counted
      if (lowest - scanned <= chance + expired) continue;
      return `SCAN returned only ${scanned} of the ${lowest} keys that DBSIZE counts on ${address}`;
    }
    return undefined;
  }
}
