// Reads the keys of an MGET over many slots on the fast path, in rounds between which other clients
// are served. A slot's keys are read in one batch of its primary, and so atomically; if one of them
// is declined, the whole slot is left to the general path. Hot path: `npm run bench -- mix`.

import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesIn, viewOf } from "../../../base/byte-ranges.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import { limits } from "../../../model/limits.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { ReplyWriter, replyTooLong } from "../../../protocol/resp/reply-writer.js";
import type { Args } from "../../../redis/types/args.js";
import { kindOf } from "../../../redis/types/collections.js";
import type { RunForwarder } from "../../../service/batch/run-forwarder.js";
import type { Client } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import type { MaybeAsync } from "../maybe-async.js";
import type { SlotKeys } from "../multi-key.js";
import type { SlotQueues } from "../slot-queues.js";
import type { BatchExecutor } from "./batch-executor.js";
import type { CommandBatch } from "./command-batch.js";
import { PendingRun, timeoutError } from "./pending-run.js";

/** These bound a round. A local key has weight 1. */
const weightMax = 1024;
const remoteWeight = 2;
const bytesMax = 1024 * 1024;
const remoteKeyBytesMax = 512;
/** The approximate bytes of a value's reply besides the value. */
const envelopeBytes = 8;

const requests = new ReplyWriter();

type LongMgetDeps = {
  readonly client: Client;
  readonly batch: CommandBatch;
  readonly forwarder: RunForwarder;
  readonly queues: Pick<SlotQueues, "isBusy">;
};

/** The caller keeps the connection's later commands away from the slots until it has finished. */
export class LongMget {
  /** By key; those of `declined` are missing. */
  readonly values: Reply[];
  readonly declined: SlotKeys[] = [];
  /** The size of the values. */
  bytes = 0;
  /** Set if the whole command has failed. */
  error: Reply | undefined;
  readonly #deps: LongMgetDeps;
  readonly #executor: BatchExecutor;
  readonly #args: Args;
  readonly #groups: readonly SlotKeys[];
  #next = 0;
  /** The bytes that the current round has copied, also for slots that it then declined. */
  #copiedBytes = 0;

  constructor(deps: LongMgetDeps, args: Args, groups: readonly SlotKeys[]) {
    this.#deps = deps;
    this.#executor = deps.batch.executor;
    this.#args = args;
    this.#groups = groups;
    this.values = new Array(args.length - 1);
  }

  read(): MaybeAsync<void> {
    const waiting = this.#round();
    if (waiting === undefined && this.#isDone()) return undefined;
    return this.#continue(waiting);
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
    const { client, batch, queues } = this.#deps;
    const groups = this.#groups;
    const scope = batch.beginKeys(client, this.#args);
    if (scope === undefined) {
      while (this.#next < groups.length) this.declined.push(groups[this.#next++] as SlotKeys);
      return undefined;
    }
    const executor = this.#executor;
    const run = new PendingRun(client, executor.batch.mapVersion);
    const [local, remote, before]: [SlotKeys[], SlotKeys[], number] = [[], [], this.bytes];
    let weight = 0;
    this.#copiedBytes = 0;
    requests.truncate(0);
    while (this.#next < groups.length && weight < weightMax && this.#copiedBytes < bytesMax) {
      const group = groups[this.#next++] as SlotKeys;
      const { length } = group.indexes;
      // ⚑ long-mget-follows-earlier-commands
      const isBehind = queues.isBusy(group.slot);
      const isOffered = !isBehind && length <= weightMax;
      const shard = isOffered ? executor.batch.primaryOfSlot(group.slot, 0) : undefined;
      weight += shard === undefined ? remoteWeight * length : length;
      if (shard !== undefined && this.#readSlot(shard, group)) local.push(group);
      else if (isOffered && scope === "cluster" && this.#forward(run, group)) remote.push(group);
      else this.declined.push(group);
    }
    if (!executor.end()) {
      this.bytes = before;
      for (const group of local) this.declined.push(group);
    }
    client.received(this.bytes - before);
    return remote.length === 0 ? undefined : this.#send(run, remote);
  }

  /** Returns false if a key needs the general path, and then has had no effect. */
  #readSlot(shard: ShardFastPath, { indexes }: SlotKeys): boolean {
    const { batch, route } = this.#executor;
    const { item, result, now } = batch;
    let bytes = 0;
    for (let i = 0; i < indexes.length; i++) {
      const at = indexes[i] as number;
      item.setKey(this.#args[at] as Uint8Array);
      item.namespace = route.id;
      // The general path limits the reply of one slot.
      const isRead = bytes < bytesMax && shard.read(item, result, now, false);
      const value = isRead && result.isHit ? result.copy() : null;
      this.#copiedBytes += value?.length ?? 0;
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

  #forward(run: PendingRun, { slot, indexes }: SlotKeys): boolean {
    const shard = this.#deps.forwarder.targetOf(slot);
    const isLong = (at: number): boolean => (this.#args[at]?.length ?? 0) > remoteKeyBytesMax;
    if (shard === undefined || indexes.some(isLong)) return false;
    const request =
      run.commands[0]?.request ?? run.request(this.#executor.operation.candidate, 0, 0, 0);
    for (const at of indexes) {
      const start = requests.length;
      requests.bulk(this.#args[at] as Uint8Array);
      run.add(request, shard, slot, 0).selectKey(at - 1, start, requests.length);
    }
    return true;
  }

  async #send(run: PendingRun, groups: readonly SlotKeys[]): Promise<void> {
    const { client, forwarder } = this.#deps;
    run.input = viewOf(requests.take());
    await new Promise((resolve) => {
      run.ended = resolve;
      client.saturatedPeer = forwarder.send(run) ?? client.saturatedPeer;
    });
    this.error ??= timeoutError(run.commands);
    const before = this.bytes;
    let from = 0;
    for (const group of groups) {
      from += group.indexes.length;
      // The commands that a primary serves on one slot are a prefix.
      if (run.commands[from - 1]?.outcome !== "answered") this.declined.push(group);
      else for (let at = from - group.indexes.length; at < from; at++) this.#take(run, at);
    }
    client.received(this.bytes - before);
  }

  #take({ commands }: PendingRun, at: number): void {
    const { keyIndex, reply, replyAt, replyLength } = commands[
      at
    ] as PendingRun["commands"][number];
    this.values[keyIndex] = {
      kind: "encoded",
      bytes: bytesIn(reply, replyAt, replyAt + replyLength),
    };
    this.bytes += replyLength;
  }
}
