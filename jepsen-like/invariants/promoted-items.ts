// Checks every item of a promoted standby: it serves none that its primary had changed (invariant
// I59), and drops none that nothing changed (I60).

import { byteText } from "../../src/base/bytes.js";
import type { ItemView } from "../../src/core/cache/store-view.js";
import type { ControlState } from "../../src/core/control/state/control-state.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { ShardDriver } from "../../src/driver/shard/shard-driver.js";
import { isLockInUse } from "../../src/model/coordination/coordinate.js";
import type { DataRecord } from "../../src/model/data-record.js";
import type { ShardId } from "../../src/model/ids.js";
import { isUnevictable } from "../../src/model/namespace-config.js";
import { isPageKey } from "../../src/model/page-key.js";
import { firstSequence } from "../../src/model/sequence.js";
import { type Shard, sameMember, standbyPromotionOf } from "../../src/model/shard-map.js";
import type { RunningNode } from "../world/sim/sim-node.js";
import { ItemChanges } from "./item-changes.js";
import type { RecordLedger } from "./record-ledger.js";
import { viewOf } from "./store-checks.js";

/** A standby that has begun its first epoch as the primary. */
type Promotion = {
  readonly replica: ShardDriver;
  readonly shard: Shard;
  /** The shard as it was before the promotion. */
  readonly lost: Shard;
  readonly before: readonly ItemView[];
  readonly generations: ReadonlyMap<number, number>;
  /** Undefined until the step of the promotion has ended. */
  after: readonly ItemView[] | undefined;
  /** The live, unevictable items among them that have a hash tag, and so may be part of a queue. */
  queued: readonly ItemView[];
};

export class PromotedItems {
  readonly #ledger: RecordLedger;
  readonly #mayOverflow: boolean;
  readonly #changes = new ItemChanges();
  /** What each primary without a backup has acknowledged under a lease, by shard and standby. */
  readonly #acked = new Map<string, number>();
  /** The last epoch that each such primary began, by shard and standby. */
  readonly #begun = new Map<string, number>();
  /** The shards as they were before their promotions, by shard and new epoch. */
  readonly #lost = new Map<string, Shard>();
  /** The promotions whose shards have not been served yet. */
  readonly #promotions = new Map<ShardId, Promotion>();
  #count = 0;

  /** @param mayOverflow whether the keepers have so little memory that a run can exceed it */
  constructor(ledger: RecordLedger, mayOverflow: boolean) {
    this.#ledger = ledger;
    this.#mayOverflow = mayOverflow;
  }

  /** The number of promoted standbys that went on to serve, and were checked. */
  get count(): number {
    return this.#count;
  }

  onStateChange(state: ControlState, before: ControlState): void {
    for (const shard of state.shards === before.shards ? [] : state.shards) {
      const [epoch, lost] = [standbyPromotionOf(shard)?.epoch ?? 0, before.shards[shard.id]];
      if (epoch > before.appliedIndex && lost) this.#lost.set(`${shard.id}@${epoch}`, lost);
    }
  }

  /** Call this before a primary applies a new record. */
  onRecord(replica: ShardDriver, sequence: number, record: DataRecord): void {
    const shard = replica.record;
    if (shard === undefined) return;
    this.#changes.add(shard.slots, sequence, record);
    if (record.kind !== "epoch") return;
    const epoch = standbyPromotionOf(shard)?.epoch ?? 0;
    const lost = this.#lost.get(`${shard.id}@${epoch}`);
    if (lost === undefined || replica.replica.position().epoch >= epoch) return;
    const generations = new Map(replica.store.namespaces().map((one) => [one.id, one.generation]));
    const before = itemsOf(replica);
    const promotion = { replica, shard, lost, before, generations, after: undefined, queued: [] };
    this.#promotions.set(shard.id, promotion);
  }

  stepEnded({ driver, process, clock }: RunningNode): void {
    for (const replica of driver.shardDrivers()) {
      const shard = replica.record;
      if (shard?.inSync.length !== 1 || replica.replica.role() !== "primary") continue;
      const promotion = this.#promotions.get(shard.id);
      if (promotion?.replica === replica && promotion.after === undefined) {
        promotion.after = itemsOf(replica);
        // A restarted standby has no notes.
        const isSame = sameMember(promotion.lost.standby?.member, driver.member);
        if (isSame && !this.#mayOverflow) this.#checkDropped(promotion, driver.state);
        const time = process.observe(() => replica.replica.shardTime(clock.now()));
        const unevictable = isSame ? liveUnevictable(promotion, driver.state, time) : [];
        checkLocks(unevictable, shard);
        promotion.queued = unevictable.filter(hasHashTag);
      }
      if (replica.replica.position().epoch === shard.epoch) {
        this.#begun.set(standbyName(shard), shard.epoch);
      }
      const acked = replica.replica.acked();
      if (acked < firstSequence(shard.ordinal) || !process.observe(() => replica.hasLease()))
        continue;
      this.#acked.set(standbyName(shard), acked);
    }
  }

  /** Only now is the old primary certain to acknowledge nothing more. */
  onServingStart(id: ShardId, epoch: number): void {
    const promotion = this.#promotions.get(id);
    if (promotion === undefined || epoch < promotion.shard.epoch) return;
    this.#promotions.delete(id);
    const { replica, shard, lost, after = itemsOf(replica) } = promotion;
    this.#count++;
    const acked = this.#acked.get(standbyName(lost));
    if (acked === undefined) return;
    const primaryHad = this.#primaryHistory(lost);
    const standbyHad = this.#ledger.historyOf(shard, shard.epoch);
    for (const item of after) {
      const missed = this.#changes.of(item).find(({ sequence, isCertain }) => {
        if (!isCertain || sequence >= firstSequence(shard.ordinal)) return false;
        if (standbyHad(sequence)) return !primaryHad(sequence) && sequence === item.fields.version;
        return primaryHad(sequence) && sequence <= acked;
      });
      demand(missed === undefined, "I59", () => {
        const cause = `${missed?.kind} at ${missed?.sequence}`;
        return `${nameOf(item)} survives the promotion of shard ${id} despite the ${cause}`;
      });
    }
    for (const item of promotion.queued) {
      const differs = this.#changes.inSlotOf(item).find(({ sequence, isCertain }) => {
        if (!isCertain || sequence >= firstSequence(shard.ordinal)) return false;
        if (standbyHad(sequence)) return !primaryHad(sequence);
        return primaryHad(sequence) && sequence <= acked;
      });
      demand(differs === undefined, "I59", () => {
        const cause = `${differs?.kind} at ${differs?.sequence} in its slot`;
        return `${nameOf(item)} survives the promotion of shard ${id} despite the ${cause}`;
      });
    }
  }

  /** A standby outlasts a renewal of the epoch, which a dead primary never begins. */
  #primaryHistory(lost: Shard): (sequence: number) => boolean {
    return this.#ledger.historyOf(lost, this.#begun.get(standbyName(lost)) ?? lost.epoch);
  }

  #checkDropped(promotion: Promotion, state: ControlState): void {
    const { replica, shard, lost, before, after = [], generations } = promotion;
    const kept = new Set(after.map(nameOf));
    const primaryHad = this.#primaryHistory(lost);
    const standbyHad = this.#ledger.historyOf(shard, shard.epoch);
    for (const item of before) {
      if (kept.has(nameOf(item))) continue;
      const generation = replica.store.configOf(item.namespace)?.generation;
      const isChanged = this.#changes.of(item).some(({ sequence, kind }) => {
        if (sequence >= firstSequence(shard.ordinal)) return kind === "evict";
        return primaryHad(sequence) !== standbyHad(sequence);
      });
      const isInChangedSlot = this.#changes.inSlotOf(item).some(({ sequence }) => {
        if (sequence >= firstSequence(shard.ordinal)) return false;
        return primaryHad(sequence) !== standbyHad(sequence);
      });
      const isUnsafe = isLockInUse(item.fields.value) || (hasHashTag(item) && isInChangedSlot);
      const isExplained =
        isChanged ||
        generation !== generations.get(item.namespace) ||
        (isUnsafe && isProtected(item, lost, state) !== false);
      demand(isExplained, "I60", () => {
        return `${nameOf(item)} is lost in the promotion of shard ${shard.id}, but never changed`;
      });
    }
  }
}

function standbyName({ id, standby }: Shard): string {
  return `${id}@${standby?.since}`;
}

function liveUnevictable(
  { lost, after = [] }: Promotion,
  state: ControlState,
  time: number,
): ItemView[] {
  return after.filter((item) => {
    const isLive = !item.isStale && (item.fields.expiresAt === 0 || item.fields.expiresAt > time);
    return isLive && isProtected(item, lost, state) === true;
  });
}

function checkLocks(items: readonly ItemView[], { id }: Shard): void {
  for (const item of items) {
    const isLock = isLockInUse(item.fields.value);
    demand(!isLock, "I59", () => `the lock ${nameOf(item)} survives the promotion of shard ${id}`);
  }
}

function hasHashTag({ key }: ItemView): boolean {
  return /^[^{]*\{[^}]+\}/.test(byteText(key));
}

/** Whether the item's namespace is unevictable; undefined if it changed since the standby began. */
function isProtected(item: ItemView, lost: Shard, state: ControlState): boolean | undefined {
  const namespace = state.namespaces.get(item.namespaceName);
  if (namespace === undefined || namespace.version > (lost.standby?.since ?? 0)) return undefined;
  return isUnevictable(namespace.config);
}

function itemsOf({ store }: ShardDriver): ItemView[] {
  return viewOf(store)
    .items()
    .filter(({ key }) => !isPageKey(key))
    .map((item) => ({ ...item, fields: { ...item.fields, value: item.fields.value.slice() } }));
}

function nameOf({ namespaceName, key }: ItemView): string {
  return `${namespaceName}/${byteText(key)}`;
}
