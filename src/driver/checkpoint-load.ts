// Loads replicas from the file that a node wrote at its shutdown (the checkpoint), in one pass
// (PROTOCOL §12). Nothing else knows of these stores until the replicas are activated.

import type { Instant } from "../base/time.js";
import type { SealedReplica } from "../core/control/commands/command.js";
import { CheckpointReader } from "../core/replication/checkpoint-reader.js";
import type { ShardId } from "../model/ids.js";
import type { CacheEngine } from "../model/shard-store.js";
import type { Checkpoints } from "../ports/checkpoints.js";
import type { Clock } from "../ports/clock.js";
import type { Background } from "./background.js";
import type { LoadedReplica } from "./shard/loaded-replicas.js";

type CheckpointLoadOptions = {
  readonly engine: CacheEngine;
  readonly clock: Clock;
  readonly wanted: readonly SealedReplica[];
};

export class CheckpointLoad {
  readonly wanted: readonly SealedReplica[];
  readonly loaded: LoadedReplica[] = [];
  /** When the last part arrived. */
  progressAt: Instant;
  isOver = false;
  /** Whether the unevictable items of some replica did not fit into memory. */
  lacksMemory = false;
  /** Why the rest of the file was not read. */
  error: string | undefined;
  /** Whether the system refused to read it, so that another attempt may succeed. */
  isUnreadable = false;
  readonly #options: CheckpointLoadOptions;
  readonly #reader: CheckpointReader;
  readonly #unfinished = new Set<ShardId>();

  constructor(options: CheckpointLoadOptions) {
    const { engine, clock, wanted } = options;
    const byShard = new Map(wanted.map((one) => [one.shard, one]));
    this.#options = options;
    this.wanted = wanted;
    this.progressAt = clock.now();
    this.#reader = new CheckpointReader(
      (shard) => {
        if (!byShard.has(shard)) return undefined;
        this.#unfinished.add(shard);
        return engine.open(shard);
      },
      (store, replica) => {
        const summary = byShard.get(store.shard);
        this.#unfinished.delete(store.shard);
        if (summary !== undefined) this.loaded.push({ ...summary, store, replica });
      },
      (shard) => {
        this.lacksMemory = true;
        this.#drop(shard);
      },
    );
  }

  /** Why replicas or items are missing, if any are. */
  get shortage(): string {
    if (this.lacksMemory) return "the unevictable items do not fit into --memory";
    return this.error ?? this.#reader.memoryError ?? "the checkpoint was cut short";
  }

  read(checkpoints: Checkpoints, background: Background, onEnd: () => void): void {
    checkpoints.read(
      (part) => this.#addPart(part),
      (error) => {
        if (!this.isOver) this.isUnreadable = error?.isUnreadable === true;
        this.end(error?.message);
        onEnd();
      },
      (step) => background.add({ priority: "urgent", step }),
    );
  }

  /** Stops reading, and keeps the replicas that lack only evictable items. */
  end(error?: string): void {
    if (this.isOver) return;
    this.isOver = true;
    this.error = error;
    this.#reader.finish();
    for (const shard of this.#unfinished) this.#drop(shard);
  }

  /** Stops reading, and frees everything that was read. */
  discard(): void {
    this.end();
    for (const { shard } of this.loaded.splice(0)) this.#drop(shard);
  }

  #addPart(part: Uint8Array): boolean {
    if (this.isOver) return false;
    this.progressAt = this.#options.clock.now();
    try {
      this.#reader.addPart(part);
      return true;
    } catch (error) {
      this.end(error instanceof Error ? error.message : String(error));
      return false;
    }
  }

  #drop(shard: ShardId): void {
    this.#unfinished.delete(shard);
    this.#options.engine.drop(shard);
  }
}
