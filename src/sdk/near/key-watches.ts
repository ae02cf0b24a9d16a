// Notifies callers when a key changes, so that they need not poll it. A watch subscribes to the
// invalidations of the key's shard, and ends when it has been unused for a while.

import { bytesEqual } from "../../base/bytes.js";
import { slotOf } from "../../model/slot.js";
import {
  type FollowerDeps,
  InvalidationFollower,
} from "../../protocol/near/invalidation-follower.js";
import { NearTable } from "../../protocol/near/near-table.js";
import { keyBytes } from "../item-fields.js";
import type { ShardView } from "../map/shard-view.js";

export type KeyWatchDeps = Pick<FollowerDeps<ShardView>, "router" | "connect" | "now"> & {
  readonly clientId: string;
};

type Watch = {
  readonly follower: InvalidationFollower<ShardView>;
  readonly waiters: Set<() => void>;
  readonly idle: NodeJS.Timeout;
};

const idleMs = 30_000;
const reconnectMs = 500;

export class KeyWatches {
  readonly #deps: KeyWatchDeps;
  readonly #watches = new Map<string, Watch>();
  #isClosed = false;

  constructor(deps: KeyWatchDeps) {
    this.#deps = deps;
  }

  /** Resolves when the key may have changed since this call, at the latest after `timeoutMs`. */
  nextChange(namespace: string, key: string, timeoutMs: number): Promise<void> {
    const watch = this.#isClosed ? undefined : this.#watchOf(namespace, key);
    watch?.idle.refresh();
    watch?.follower.reconcile();
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        watch?.waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, timeoutMs).unref();
      watch?.waiters.add(wake);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const name of this.#watches.keys()) this.#closeWatch(name);
  }

  #closeWatch(name: string): void {
    const watch = this.#watches.get(name);
    this.#watches.delete(name);
    clearTimeout(watch?.idle);
    watch?.follower.close();
  }

  #watchOf(namespace: string, key: string): Watch {
    const name = `${namespace} ${key}`;
    const existing = this.#watches.get(name);
    if (existing !== undefined) return existing;
    const { clientId, ...parts } = this.#deps;
    const [bytes, shards, waiters] = [keyBytes(key), new NearTable(0), new Set<() => void>()];
    const slot = slotOf(bytes);
    const follower = new InvalidationFollower({
      ...parts,
      consumer: {
        shard: (id, slots) => shards.shard(id, slots),
        clear: () => shards.clear(),
        apply: (_shard, { slots, gap, events }) => {
          const isChanged = events.some((one) => one.kind === "key" && bytesEqual(one.key, bytes));
          // A subscription's first message carries the slots. Earlier changes may have been missed.
          if (isChanged || gap || slots !== undefined) for (const wake of waiters) wake();
        },
      },
      follows: ({ slots }) => slots.lo <= slot && slot <= slots.hi,
      stalenessMs: 0,
      reconnectMs,
      initialRequest: { clientId, namespaces: [namespace], unawaited: [namespace] },
    });
    const watch = {
      follower,
      waiters,
      idle: setTimeout(() => this.#closeWatch(name), idleMs).unref(),
    };
    this.#watches.set(name, watch);
    return watch;
  }
}
