// The Lua script cache, keyed by SHA-1 digest for EVALSHA. SCRIPT LOAD distributes a script to all
// nodes. As in Redis, the cache is in memory only.

import { createHash } from "node:crypto";
import { checkScript, largeScriptBytes } from "../../redis/lua/run-script.js";
import type { Peers } from "./peers.js";

/** An LRU cache of scripts, keyed by digest. */
class ScriptCache {
  readonly #scripts = new Map<string, Uint8Array>();
  readonly #max: { readonly count: number; readonly bytes: number };
  #bytes = 0;

  constructor(max: { readonly count: number; readonly bytes: number }) {
    this.#max = max;
  }

  get size(): number {
    return this.#scripts.size;
  }

  get(sha: string): Uint8Array | undefined {
    const source = this.#scripts.get(sha);
    if (source === undefined) return undefined;
    this.#scripts.delete(sha);
    this.#scripts.set(sha, source);
    return source;
  }

  add(sha: string, source: Uint8Array): void {
    this.delete(sha);
    this.#scripts.set(sha, source.slice());
    this.#bytes += source.length;
    for (const oldest of this.#scripts.keys()) {
      if (this.#scripts.size <= this.#max.count && this.#bytes <= this.#max.bytes) break;
      this.delete(oldest);
    }
  }

  delete(sha: string): void {
    this.#bytes -= this.#scripts.get(sha)?.length ?? 0;
    this.#scripts.delete(sha);
  }

  clear(): void {
    this.#scripts.clear();
    this.#bytes = 0;
  }
}

const mib = 1024 * 1024;
export const digestOf = (source: Uint8Array): string =>
  createHash("sha1").update(source).digest("hex");

/** Checks a script in another thread. Rejects with a CommandError if it is not valid Lua. */
export type BackgroundCheck = (source: Uint8Array) => Promise<void>;

export class ScriptStore {
  readonly #checkLarge: BackgroundCheck | undefined;
  readonly #peers: Pick<Peers, "broadcast">;
  /** Stored separately, since clients that load a script at startup do not expect to lose it. */
  readonly #loaded = new ScriptCache({ count: 65_536, bytes: 32 * mib });
  readonly #evaluated = new ScriptCache({ count: 1024, bytes: 16 * mib });

  constructor(peers: Pick<Peers, "broadcast">, checkLarge?: BackgroundCheck) {
    this.#checkLarge = checkLarge;
    this.#peers = peers;
  }

  get size(): number {
    return this.#loaded.size + this.#evaluated.size;
  }

  /** Caches an EVAL script on this node, and returns its digest. */
  add(source: Uint8Array): string {
    const sha = digestOf(source);
    if (this.get(sha) === undefined) this.#evaluated.add(sha, source);
    return sha;
  }

  /** Stores a SCRIPT LOAD script on this node. */
  pin(source: Uint8Array): void {
    const sha = digestOf(source);
    this.#evaluated.delete(sha);
    this.#loaded.add(sha, source);
  }

  /** Stores a script on all nodes. @throws {CommandError} when it is not valid Lua */
  async load(source: Uint8Array): Promise<string> {
    const sha = digestOf(source);
    if (this.#checkLarge && source.length > largeScriptBytes) await this.#checkLarge(source);
    else checkScript(source, sha);
    this.pin(source);
    await this.#peers.broadcast({ kind: "script", source });
    return sha;
  }

  /** @param sha in lower case */
  get(sha: string): Uint8Array | undefined {
    return this.#loaded.get(sha) ?? this.#evaluated.get(sha);
  }

  flush(): void {
    this.#loaded.clear();
    this.#evaluated.clear();
  }

  async flushCluster(): Promise<void> {
    this.flush();
    await this.#peers.broadcast({ kind: "forget-scripts" });
  }
}
