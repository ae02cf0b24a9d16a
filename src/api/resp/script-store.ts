// The Lua script cache, keyed by SHA-1 digest for EVALSHA. SCRIPT LOAD distributes a script to all
// nodes. As in Redis, the cache is in memory only.

import { createHash } from "node:crypto";
import { checkScript } from "../../redis/lua/run-script.js";
import type { Peers } from "./peers.js";

/** Scripts that a node keeps, and their bytes together. The least recently used go first. */
const scriptsMax = 1024;
const bytesMax = 16 * 1024 * 1024;

export class ScriptStore {
  readonly #peers: Pick<Peers, "tell">;
  readonly #scripts = new Map<string, Uint8Array>();
  #bytes = 0;

  constructor(peers: Pick<Peers, "tell">) {
    this.#peers = peers;
  }

  get size(): number {
    return this.#scripts.size;
  }

  /** Keeps a script here; returns its hash. */
  keep(source: Uint8Array): string {
    const sha = createHash("sha1").update(source).digest("hex");
    if (this.get(sha) !== undefined) return sha;
    this.#scripts.set(sha, source.slice());
    this.#bytes += source.length;
    for (const [oldest, { length }] of this.#scripts) {
      if (this.#scripts.size <= scriptsMax && this.#bytes <= bytesMax) break;
      this.#scripts.delete(oldest);
      this.#bytes -= length;
    }
    return sha;
  }

  /** Keeps a script on all nodes. @throws {CommandError} when it is no Lua */
  async load(source: Uint8Array): Promise<string> {
    const sha = this.keep(source);
    try {
      checkScript(source, sha);
    } catch (error) {
      if (this.#scripts.delete(sha)) this.#bytes -= source.length;
      throw error;
    }
    await this.#peers.tell({ kind: "script", source });
    return sha;
  }

  /** @param sha in lower case */
  get(sha: string): Uint8Array | undefined {
    const source = this.#scripts.get(sha);
    if (source === undefined) return undefined;
    this.#scripts.delete(sha);
    this.#scripts.set(sha, source);
    return source;
  }

  forget(): void {
    this.#scripts.clear();
    this.#bytes = 0;
  }

  async forgetEverywhere(): Promise<void> {
    this.forget();
    await this.#peers.tell({ kind: "forget-scripts" });
  }
}
