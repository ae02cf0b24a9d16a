// Group commit for collections: writes to one local slot share an atomic operation (step) and its
// replication record, which are most of a small write's cost. They come from one pipeline, or
// from connections that write the same key in one event loop iteration.
// Hot path: `npm run bench -- mix`.

import { bytesEqual, emptyBytes } from "../../../base/bytes.js";
import { hash32 } from "../../../base/hash.js";
import type { Slot } from "../../../model/ids.js";
import { keysOf } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import type { Client } from "../client.js";
import { commandsOf, type DispatchClient, type StepResponse } from "../command-dispatch.js";
import type { MaybeAsync } from "../maybe-async.js";
import type { SlotCommand } from "../slot-queues.js";

/** Limits on the commands in one step, and on their size. */
const joinedMax = 64;
const joinedBytesMax = 64 * 1024;
/** Slots that are tracked at once. This bounds the work at the end of an iteration. */
const bucketCount = 16;

/** The step of a group, as one of its members sees it. */
export type JoinedStep = {
  readonly response: MaybeAsync<StepResponse>;
  /** The position of the member's first reply. */
  readonly from: number;
  /** Whether it has taken effect, and waits at most for replicas. */
  readonly isApplied: boolean;
};

/** One connection's consecutive commands in a group. */
export type GroupWriter = {
  readonly client: Client;
  readonly slot: Slot;
  readonly commands: SlotCommand[];
  readonly onStart: (member: GroupWriter, step: JoinedStep) => void;
};

/** A hash bucket of slots. It holds at most one pending group. */
class Bucket {
  lastHash = -1;
  lastClient = 0;
  members: GroupWriter[] = [];
  /** The only key of the group's commands; undefined if they have several. */
  key: Uint8Array | undefined = undefined;
  count = 0;
  bytes = 0;
}

export class JoinedWrites {
  readonly #buckets = Array.from({ length: bucketCount }, () => new Bucket());
  #isScheduled = false;

  /** Records a write. Returns whether the key's previous one came from another connection. */
  isContended(slot: Slot, key: Uint8Array, { id }: Client): boolean {
    const bucket = this.#bucketOf(slot);
    const hash = hash32(key, 0);
    const isContended = bucket.lastHash === hash && bucket.lastClient !== id;
    bucket.lastHash = hash;
    bucket.lastClient = id;
    return isContended;
  }

  /**
   * Starts the pending group unless a command may be added to it. Connections share only writes to
   * one key: a slow command or a delete makes the whole step wait; on one key it would anyway.
   * @param key undefined if the command has several
   */
  prepare(client: Client, slot: Slot, key: Uint8Array | undefined): void {
    const bucket = this.#bucketOf(slot);
    const [first] = bucket.members;
    if (first !== undefined && hasTarget(first, client, slot)) {
      if (key !== undefined && bucket.key !== undefined && bytesEqual(key, bucket.key)) return;
      bucket.key = undefined;
      if (first.client === client && bucket.members.length === 1) return;
    }
    start(bucket);
    bucket.key = key;
  }

  /** Call {@link prepare} first. The group starts when it is full, or after the iteration. */
  add(member: GroupWriter, one: SlotCommand): void {
    const bucket = this.#bucketOf(member.slot);
    if (member.commands.push(one) === 1) bucket.members.push(member);
    bucket.bytes += one.replyEntry?.bytes ?? 0;
    if (++bucket.count === joinedMax || bucket.bytes > joinedBytesMax) start(bucket);
    else if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(this.#startAll);
    }
  }

  /** Starts the member's group now, since its connection continues with another command. */
  startGroup({ slot }: GroupWriter): void {
    start(this.#bucketOf(slot));
  }

  readonly #startAll = (): void => {
    this.#isScheduled = false;
    for (const bucket of this.#buckets) if (bucket.count > 0) start(bucket);
  };

  #bucketOf(slot: Slot): Bucket {
    return this.#buckets[slot % bucketCount] as Bucket;
  }
}

function hasTarget(member: GroupWriter, client: Client, slot: Slot): boolean {
  const { namespace, version } = member.client;
  return member.slot === slot && namespace === client.namespace && version === client.version;
}

function start(bucket: Bucket): void {
  const { members } = bucket;
  const [first] = members;
  const command = first?.commands[0];
  if (first === undefined || command === undefined) return;
  bucket.members = [];
  bucket.key = undefined;
  bucket.count = 0;
  bucket.bytes = 0;
  const { dispatcher } = first.client.services;
  const all: Args[] = [];
  for (const { commands } of members) for (const { args } of commands) all.push(args);
  const key = keysOf(command.command, command.args)[0] ?? emptyBytes;
  let isApplied = false;
  const onApplied = (): void => {
    isApplied = true;
  };
  let response: MaybeAsync<StepResponse>;
  try {
    response = dispatcher.step(clientOf(first, members), key, {
      work: commandsOf(all),
      isRead: false,
      onApplied,
    });
  } catch (error) {
    response = Promise.reject(error);
  }
  let from = 0;
  for (const member of members) {
    member.onStart(member, { response, from, isApplied });
    from += member.commands.length;
  }
}

/** Represents all members, and records the write for WAIT and read-your-writes. */
function clientOf({ client }: GroupWriter, members: readonly GroupWriter[]): DispatchClient {
  const { namespace, version } = client;
  const recordWrite: Client["recordWrite"] = (name, slot, shard, sequence, map) => {
    for (const member of members) member.client.recordWrite(name, slot, shard, sequence, map);
  };
  return { namespace, version, kind: "proxy", tracker: undefined, recordWrite };
}
