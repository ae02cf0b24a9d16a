// Coalesces the same event from many shards into one log line, so that the failure of a node with a
// thousand replicas does not log a thousand lines.

import { after, type Instant } from "../../base/time.js";
import { idRanges } from "../../model/id-ranges.js";
import type { ShardId } from "../../model/ids.js";
import type { LogFields, Logger } from "../../ports/logger.js";

/** The window in which events of one kind are aggregated. */
const windowMs = 1000;

type Level = "debug" | "info" | "warn";
type Group = {
  readonly level: Level;
  readonly message: string;
  readonly fields: LogFields;
  readonly dueAt: Instant;
  readonly shards: ShardId[];
  /** The sums of the events' counts. */
  readonly counts: Record<string, number>;
};

export class ShardEvents {
  readonly #logger: Logger;
  readonly #groups = new Map<string, Group>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /**
   * Records an event of a shard.
   * @param event events with different `fields` are logged separately; `counts` are added up
   */
  record(
    shard: ShardId,
    event: {
      readonly level: Level;
      readonly message: string;
      readonly fields?: LogFields;
      readonly counts?: Readonly<Record<string, number>>;
    },
    now: Instant,
  ): void {
    const { level, message, fields = {}, counts = {} } = event;
    const key = JSON.stringify([level, message, fields]);
    const group = this.#groups.get(key) ?? {
      level,
      message,
      fields,
      dueAt: after(now, windowMs),
      shards: [],
      counts: {},
    };
    this.#groups.set(key, group);
    group.shards.push(shard);
    for (const [name, count] of Object.entries(counts)) {
      group.counts[name] = (group.counts[name] ?? 0) + count;
    }
  }

  /** Logs the events whose aggregation window has ended. */
  tick(now: Instant): void {
    for (const [key, group] of this.#groups) {
      if (group.dueAt > now) continue;
      this.#groups.delete(key);
      this.#write(group);
    }
  }

  /** Logs all remaining events before the process ends. */
  finish(): void {
    for (const group of this.#groups.values()) this.#write(group);
    this.#groups.clear();
  }

  #write({ level, message, fields, counts, shards }: Group): void {
    const shardCount = new Set(shards).size;
    this.#logger[level](message, { ...fields, ...counts, shards: idRanges(shards), shardCount });
  }
}
