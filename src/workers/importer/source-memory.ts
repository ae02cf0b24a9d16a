// Checks that the source server has room for a second copy of a large key. A full server may evict
// other keys instead of refusing the write.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { NotCopyable } from "../../redis/rdb/key-content.js";
import { textOf } from "./connection.js";
import { isTransient, type PartSize } from "./key-writer.js";
import type { RedisServer } from "./redis-server.js";

/** An upper estimate of what Redis needs for an argument besides its bytes. */
const bytesPerArg = 100;
/** Any part may make a hash table grow, which then holds two arrays of pointers. */
const growthBytesPerArg = 16;

export class SourceMemory {
  readonly #server: RedisServer;
  /** The estimated size of the parts that have passed the check, but may not have arrived. */
  #reservedBytes = 0;

  constructor(server: RedisServer) {
    this.#server = server;
  }

  /** Runs the write of one part. @throws {NotCopyable} instead if it may not fit */
  async withRoom<T>(key: Uint8Array, part: PartSize, write: () => Promise<T>): Promise<T> {
    // The server holds the request, its queued commands and the stored elements at the same time.
    const bytes = 3 * part.bytes + bytesPerArg * part.args + growthBytesPerArg * part.earlierArgs;
    this.#reservedBytes += bytes;
    try {
      // ⚑ large-key-needs-room
      if (this.#reservedBytes > (await this.#freeBytes(key))) {
        throw new NotCopyable(
          "the source server has no room for a second copy of this key; raise its maxmemory",
        );
      }
      return await write();
    } finally {
      this.#reservedBytes -= bytes;
    }
  }

  /** Infinite if the key's node has no limit, or does not report it. */
  async #freeBytes(key: Uint8Array): Promise<number> {
    const info = await this.#server.call(key, "INFO", "memory").then(textOf, (error: unknown) => {
      if (!(error instanceof ServerError) || isTransient(error)) throw error;
      return "";
    });
    const field = (name: string): number =>
      Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)?.[1] ?? 0);
    if (field("maxmemory") === 0) return Number.POSITIVE_INFINITY;
    return field("maxmemory") - field("used_memory") + field("mem_not_counted_for_evict");
  }
}
