// Offers a command on many slots to the fast path, in rounds between which other clients are
// served. Each round is one batch, and one run for the other nodes. A slot's keys are served
// together, and so atomically, or left to the general path. Hot path: `npm run bench -- mix`.

import { setImmediate as nextTurn } from "node:timers/promises";
import { viewOf } from "../../../base/byte-ranges.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import { limits } from "../../../model/limits.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { ReplyWriter, replyTooLong } from "../../../protocol/resp/reply-writer.js";
import type { Args } from "../../../redis/types/args.js";
import type { RunForwarder } from "../../../service/batch/run-forwarder.js";
import type { Client } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import type { MaybeAsync } from "../maybe-async.js";
import type { SlotKeys } from "../multi-key.js";
import type { SlotQueues } from "../slot-queues.js";
import type { CommandBatch } from "./command-batch.js";
import { PendingRun, timeoutError } from "./pending-run.js";

/** These bound a round. A local key has weight 1. */
const weightMax = 1024;
const remoteWeight = 2;
export const roundBytesMax = 1024 * 1024;

const requests = new ReplyWriter();

export type BatchedSlotsDeps = {
  readonly client: Client;
  readonly batch: CommandBatch;
  readonly forwarder: RunForwarder;
  readonly queues: Pick<SlotQueues, "isBusy">;
};

/** The caller keeps the connection's later commands away from the slots until it has finished. */
export abstract class BatchedSlots {
  /** The slots that need the general path. */
  readonly declined: SlotKeys[] = [];
  /** The size of the values that have been read. */
  bytes = 0;
  /** Set if the whole command has failed. */
  error: Reply | undefined;
  protected readonly deps: BatchedSlotsDeps;
  protected readonly args: Args;
  /** The bytes that the current round has copied, also for slots that it then declined. */
  protected copiedBytes = 0;
  readonly #groups: readonly SlotKeys[];
  readonly #firstKeyArgs: Args;
  #next = 0;

  /** @param argsPerKey 2 if a value follows each key */
  constructor(deps: BatchedSlotsDeps, args: Args, groups: readonly SlotKeys[], argsPerKey: number) {
    this.deps = deps;
    this.args = args;
    this.#groups = groups;
    this.#firstKeyArgs = args.slice(0, 1 + argsPerKey);
  }

  /** Returns false if the slot needs the general path, and then has had no effect. */
  protected abstract serve(shard: ShardFastPath, group: SlotKeys): boolean;
  /** Like {@link serve}, but adds the slot's commands to the run and their bytes to `input`. */
  protected abstract forward(run: PendingRun, input: ReplyWriter, group: SlotKeys): boolean;
  /** Handles the slots that this node has served in a round, once its lease has been checked. */
  protected abstract endRound(served: readonly SlotKeys[], hasLease: boolean): void;
  /** Handles the responses for the forwarded slots. */
  protected abstract receive(run: PendingRun, groups: readonly SlotKeys[]): void;

  start(): MaybeAsync<void> {
    const waiting = this.#round();
    if (waiting === undefined && this.#isDone()) return undefined;
    return this.#continue(waiting);
  }

  protected declineRest(): void {
    const groups = this.#groups;
    while (this.#next < groups.length) this.declined.push(groups[this.#next++] as SlotKeys);
  }

  async #continue(first: Promise<void> | undefined): Promise<void> {
    for (let waiting = first; ; waiting = this.#round()) {
      await waiting;
      if (this.#isDone()) return;
      await nextTurn();
    }
  }

  #isDone(): boolean {
    const max = limits.respSpreadReplyBytesMax;
    if (this.bytes > max) this.error ??= errorOf(replyTooLong(max));
    return this.error !== undefined || this.#next === this.#groups.length;
  }

  /** Returns a promise if some keys were forwarded. */
  #round(): Promise<void> | undefined {
    const { client, batch, queues } = this.deps;
    const groups = this.#groups;
    const scope = batch.beginKeys(client, this.#firstKeyArgs);
    if (scope === undefined) return void this.declineRest();
    const { executor } = batch;
    const run = new PendingRun(client, executor.batch.mapVersion);
    const [local, remote, before]: [SlotKeys[], SlotKeys[], number] = [[], [], this.bytes];
    let weight = 0;
    this.copiedBytes = 0;
    requests.truncate(0);
    while (this.#next < groups.length && weight < weightMax && this.copiedBytes < roundBytesMax) {
      const group = groups[this.#next++] as SlotKeys;
      const { length } = group.indexes;
      // ⚑ batched-slots-follow-earlier-commands
      const isBehind = queues.isBusy(group.slot);
      const isOffered = !isBehind && length <= weightMax;
      const shard = isOffered ? executor.batch.primaryOfSlot(group.slot, 0) : undefined;
      weight += shard === undefined ? remoteWeight * length : length;
      if (shard !== undefined && this.serve(shard, group)) local.push(group);
      else if (isOffered && scope === "cluster" && this.forward(run, requests, group))
        remote.push(group);
      else this.declined.push(group);
      if (executor.isSpent) break;
    }
    const hasLease = executor.end();
    if (!hasLease) this.bytes = before;
    this.endRound(local, hasLease);
    client.received(this.bytes - before);
    return remote.length === 0 || this.error !== undefined ? undefined : this.#send(run, remote);
  }

  async #send(run: PendingRun, groups: readonly SlotKeys[]): Promise<void> {
    const { client, forwarder } = this.deps;
    run.input = viewOf(requests.take());
    await new Promise((resolve) => {
      run.ended = resolve;
      client.saturatedPeer = forwarder.send(run) ?? client.saturatedPeer;
    });
    this.error ??= timeoutError(run.commands);
    const before = this.bytes;
    this.receive(run, groups);
    client.received(this.bytes - before);
  }
}
