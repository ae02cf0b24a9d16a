// Finds the keys that an incomplete cutover leaves behind in the old Redis server. Changes
// are copied back to that server afterwards, and these keys must not be taken for deleted ones.

import type { Copier } from "./copier.js";
import { isCopyable } from "./key-reader.js";
import type { RedisServer } from "./redis-server.js";
import type { SourceOnlyKeys } from "./source-only-keys.js";
import type { Verification } from "./verification.js";

export class LeftBehind {
  readonly keys: SourceOnlyKeys;
  readonly #source: RedisServer;
  readonly #copier: Copier;
  readonly #examined = new Set<string>();

  constructor(keys: SourceOnlyKeys, source: RedisServer, copier: Copier) {
    this.keys = keys;
    this.#source = source;
    this.#copier = copier;
  }

  /** Adds the keys that the cluster has evicted or refused. */
  async addMissing(verification: Verification): Promise<void> {
    for await (const [missing] of verification.missingKeys()) {
      for (const key of missing) if (!this.keys.hasOverflowed) await this.#add(key);
    }
    await this.addSkipped();
  }

  /** Adds the keys that the copier has skipped since the last call. */
  async addSkipped(): Promise<void> {
    for (const name of [...this.#copier.skipped.keys()]) {
      if (this.#examined.has(name) || this.keys.hasOverflowed) continue;
      this.#examined.add(name);
      await this.#add(Buffer.from(name, "latin1"));
    }
  }

  /** A key of an unsupported type or size is recognized as such, and needs no entry. */
  async #add(key: Uint8Array): Promise<void> {
    if (await isCopyable(this.#source, key)) this.keys.add(key);
  }
}
