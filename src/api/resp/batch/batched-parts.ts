// Runs the parts of an MSET, EXISTS, TOUCH or DEL over several slots on the fast path. Each part is
// the same command on the keys of one slot. Hot path: `npm run bench -- mix`.

import { bytesIn } from "../../../base/byte-ranges.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import { leaseExpired } from "../../../driver/shard/refusals.js";
import type { Slot } from "../../../model/ids.js";
import { ReplyWriter } from "../../../protocol/resp/reply-writer.js";
import type { ItemCommand } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import { errorOf } from "../command-dispatch.js";
import { argsForSlot, argsPerKey, type SlotKeys, sumOfIntegers } from "../multi-key.js";
import { BatchedSlots, type BatchedSlotsDeps } from "./batched-slots.js";
import type { PendingRun, RunCommand } from "./pending-run.js";

const replies = new ReplyWriter();

export class BatchedParts extends BatchedSlots {
  /** The sum of the integer replies. */
  count = 0;
  /** The request sequences of declined slots whose writes may have been applied. */
  readonly retries = new Map<Slot, number>();
  readonly #command: ItemCommand;

  constructor(
    deps: BatchedSlotsDeps,
    command: ItemCommand,
    args: Args,
    groups: readonly SlotKeys[],
  ) {
    super(deps, args, groups, argsPerKey(command));
    this.#command = command;
    // An exception may have interrupted the previous round.
    replies.truncate(0);
  }

  protected override serve(_: ShardFastPath, group: SlotKeys): boolean {
    const { batch, client } = this.deps;
    return batch.servePart(client, this.#argsOf(group), replies);
  }

  protected override forward(run: PendingRun, input: ReplyWriter, group: SlotKeys): boolean {
    return this.deps.batch.forwardPart(this.#argsOf(group), group.slot, run, input);
  }

  protected override endRound(served: readonly SlotKeys[], hasLease: boolean): void {
    const encoded = replies.takeFrom(0);
    if (hasLease) this.#add(encoded);
    else if (this.#command.writes) this.error = errorOf(leaseExpired());
    else this.declined.push(...served);
  }

  protected override receive(run: PendingRun, groups: readonly SlotKeys[]): void {
    for (const [at, group] of groups.entries()) {
      const { outcome, requestSeq, reply, replyAt, replyLength } = run.commands[at] as RunCommand;
      if (run.record(at, at + 1)) this.#add(bytesIn(reply, replyAt, replyAt + replyLength));
      else if (outcome !== "unknown") this.declined.push(group);
      else if (this.error !== undefined) this.deps.forwarder.identities.complete(requestSeq);
      else {
        // ⚑ batched-part-keeps-identity
        this.retries.set(group.slot, requestSeq);
        this.declined.unshift(group);
      }
    }
    // A primary remembers a write only for a limited time, so its retry waits for no later round.
    if (this.retries.size > 0) this.declineRest();
  }

  #argsOf(group: SlotKeys): Args {
    const args = argsForSlot(this.#command, this.args, group);
    for (const arg of args) this.copiedBytes += arg.length;
    return args;
  }

  #add(encoded: Uint8Array): void {
    if (this.#command.spread === "sum") this.count += sumOfIntegers(encoded);
  }
}
