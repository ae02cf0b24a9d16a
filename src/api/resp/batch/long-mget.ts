// Reads the keys of an MGET over many slots on the fast path. Hot path: `npm run bench -- mix`.

import { bytesIn } from "../../../base/byte-ranges.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import type { ReplyWriter } from "../../../protocol/resp/reply-writer.js";
import type { Args } from "../../../redis/types/args.js";
import { kindOf } from "../../../redis/types/collections.js";
import type { SlotKeys } from "../multi-key.js";
import { BatchedSlots, type BatchedSlotsDeps, roundBytesMax } from "./batched-slots.js";
import type { PendingRun, RunCommand } from "./pending-run.js";

const remoteKeyBytesMax = 512;
/** The approximate bytes of a value's reply besides the value. */
const envelopeBytes = 8;

export class LongMget extends BatchedSlots {
  /** By key; those of `declined` are missing. */
  readonly values: Reply[];

  constructor(deps: BatchedSlotsDeps, args: Args, groups: readonly SlotKeys[]) {
    super(deps, args, groups, 1);
    this.values = new Array(args.length - 1);
  }

  protected override serve(shard: ShardFastPath, { indexes }: SlotKeys): boolean {
    const { batch, route } = this.deps.batch.executor;
    const { item, result, now } = batch;
    let bytes = 0;
    for (let i = 0; i < indexes.length; i++) {
      const at = indexes[i] as number;
      item.setKey(this.args[at] as Uint8Array);
      item.namespace = route.id;
      // The general path limits the reply of one slot.
      const isRead = bytes < roundBytesMax && shard.read(item, result, now, false);
      const value = isRead && result.isHit ? result.copy() : null;
      this.copiedBytes += value?.length ?? 0;
      if (!isRead || (value !== null && kindOf(value) !== "string")) {
        if (isRead) shard.store.uncount(route.id, true);
        for (const read of indexes.slice(0, i))
          shard.store.uncount(route.id, this.values[read - 1] !== null);
        return false;
      }
      this.values[at - 1] = value;
      bytes += envelopeBytes + (value?.length ?? 0);
    }
    this.bytes += bytes;
    batch.markServed();
    return true;
  }

  protected override forward(run: PendingRun, input: ReplyWriter, group: SlotKeys): boolean {
    const { slot, indexes } = group;
    const { forwarder, batch } = this.deps;
    const shard = forwarder.targetOf(slot);
    const isLong = (at: number): boolean => (this.args[at]?.length ?? 0) > remoteKeyBytesMax;
    if (shard === undefined || indexes.some(isLong)) return false;
    const request =
      run.commands[0]?.request ?? run.request(batch.executor.operation.candidate, 0, 0, 0);
    for (const at of indexes) {
      const start = input.length;
      input.bulk(this.args[at] as Uint8Array);
      run.add(request, shard, slot, 0).selectKey(at - 1, start, input.length);
    }
    return true;
  }

  protected override endRound(served: readonly SlotKeys[], hasLease: boolean): void {
    if (!hasLease) this.declined.push(...served);
  }

  protected override receive({ commands }: PendingRun, groups: readonly SlotKeys[]): void {
    let from = 0;
    for (const group of groups) {
      const start = from;
      from += group.indexes.length;
      // The commands that a primary serves on one slot are a prefix.
      if (commands[from - 1]?.outcome !== "answered") this.declined.push(group);
      else for (let at = start; at < from; at++) this.#take(commands[at] as RunCommand);
    }
  }

  #take({ keyIndex, reply, replyAt, replyLength }: RunCommand): void {
    const bytes = bytesIn(reply, replyAt, replyAt + replyLength);
    this.values[keyIndex] = { kind: "encoded", bytes };
    this.bytes += replyLength;
  }
}
