// Implements WAIT: tracks a connection's last write in each shard, and counts the replicas that
// have those writes. Hot path: `npm run bench -- mix`.

import { setTimeout as delay } from "node:timers/promises";
import { utf8 } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import type { Sequence } from "../../model/ids.js";
import { noSequence, ordinalOf } from "../../model/sequence.js";
import { isShardIdReused, lastRenumbering, type Shard } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import { PreparedCall } from "../../redis/steps.js";
import type { CommandDispatcher } from "./command-dispatch.js";

/** The polling interval while too few replicas are in sync. */
const pollMs = 100;
/** The number of epochs tracked per shard. Beyond this, WAIT guarantees nothing. */
const epochsMax = 16;

export class WrittenShards {
  /** The sequence of the last write, by shard; `noSequence` means none. */
  #last: number[] = [];
  /** The last writes of earlier epochs: a later write does not prove that they have survived. */
  #earlier: Map<number, Sequence[]> | undefined;
  #namespaces: string[] = [];
  /** The version of the map at the first of these writes. */
  #firstMapVersion = Number.POSITIVE_INFINITY;

  record(namespace: string, shard: number, sequence: number, mapVersion: number): void {
    if (mapVersion < this.#firstMapVersion) this.#firstMapVersion = mapVersion;
    while (this.#last.length <= shard) this.#last.push(noSequence);
    const before = this.#last[shard] ?? noSequence;
    this.#last[shard] = sequence;
    const namespaces = this.#namespaces;
    if (namespaces[0] !== namespace && !namespaces.includes(namespace)) namespaces.push(namespace);
    if (before === noSequence || ordinalOf(before as Sequence) === ordinalOf(sequence as Sequence))
      return;
    this.#earlier ??= new Map();
    const earlier = this.#earlier.get(shard) ?? [];
    if (earlier.length <= epochsMax) this.#earlier.set(shard, [...earlier, before as Sequence]);
  }

  /**
   * Counts the backups that have all writes since the last call. Polls until `wanted` is reached,
   * the timeout expires, or the caller leaves. A negative result means that not even the primaries
   * have confirmed them.
   */
  async countReplicas(
    dispatcher: CommandDispatcher,
    wait: { readonly wanted: number; readonly signal: AbortSignal },
  ): Promise<number> {
    const { wanted, signal } = wait;
    const aborted = new Promise<undefined>((resolve) => {
      signal.addEventListener("abort", () => resolve(undefined));
    });
    let replicas = unconfirmed;
    do {
      const counts = Promise.all(
        dispatcher.options.map().shards.map((one) => this.#count(dispatcher, one)),
      );
      const round = await Promise.race([counts, aborted]);
      if (round === undefined) return replicas;
      // Shards without writes from this client count only if it wrote to none.
      const written = round.filter((count) => count !== undefined);
      const { shards } = dispatcher.options.map();
      // A merge has given the last shard another id.
      const isRenumbered =
        this.#last.length > shards.length && lastRenumbering(shards) > this.#firstMapVersion;
      if (isRenumbered) written.push(lost);
      const inSync = shards.map(({ inSync }) => inSync.length - 1);
      replicas = Math.min(...(written.length > 0 ? written : inSync));
      // Waiting cannot restore a write that a failover has lost.
      if (Math.max(0, replicas) >= wanted || written.includes(lost)) {
        [this.#last, this.#earlier, this.#namespaces] = [[], undefined, []];
        this.#firstMapVersion = Number.POSITIVE_INFINITY;
        return replicas;
      }
      await Promise.race([delay(pollMs), aborted]);
    } while (!signal.aborted);
    return replicas;
  }

  /** Counts a shard's replicas that have the client's writes; undefined if there were none. */
  async #count(dispatcher: CommandDispatcher, shard: Shard): Promise<number | undefined> {
    const last = (this.#last[shard.id] ?? noSequence) as Sequence;
    if (last === noSequence) return undefined;
    // The slots of writes before a merge are no longer known.
    if (isShardIdReused(this.#firstMapVersion, shard)) return lost;
    const target = this.#findKeyIn(dispatcher, shard);
    const seen = [...(this.#earlier?.get(shard.id) ?? []), last];
    if (target === undefined || seen.length > epochsMax + 1) return lost;
    const work = { kind: "copies" } as const;
    const call = new PreparedCall({ version: 2, watched: [], isKept: false, work });
    const options = {
      isRead: true,
      readMode: "linearizable",
      writeConcern: undefined,
      identity: undefined,
    } as const;
    const response = await dispatcher.execute({ kind: "step", call, ...target, ...options });
    if (response instanceof CacheError || response.kind !== "step") return unconfirmed;
    if (
      seen.some(
        (sequence) => ordinalOf(sequence) !== ordinalOf(response.fence.sequence as Sequence),
      )
    ) {
      const check = await dispatcher.execute({
        kind: "get",
        ...target,
        readMode: "linearizable",
        seen,
      });
      if (check instanceof CacheError) return check.code === "WRITE_LOST" ? lost : unconfirmed;
    }
    return response.achieved - 1;
  }

  /** Finds any key in the shard, since requests are routed by key. */
  #findKeyIn(
    dispatcher: CommandDispatcher,
    { slots }: Shard,
  ): { namespace: string; key: Uint8Array } | undefined {
    for (const namespace of this.#namespaces) {
      const slotOf = dispatcher.options.slots.slotsOf(namespace);
      const tries = dispatcher.options.slots.homeOf(namespace) === undefined ? 16 * slotCount : 1;
      for (let number = 0; number < tries; number++) {
        const key = utf8(`\0wait:${number}`);
        if (slotOf(key) >= slots.lo && slotOf(key) <= slots.hi) return { namespace, key };
      }
    }
    return undefined;
  }
}

/** The replica count of a lost write. */
const lost = -1;
const unconfirmed = -2;
