// Group commit for collections: writes to one local slot share an atomic operation (step) and its
// replication record, which are most of a small write's cost. They come from one pipeline, or
// from connections that write the same key in one event loop iteration. Hot path: bench:mix.

import { bytesEqual, emptyBytes } from "../../../base/bytes.js";
import { hash32 } from "../../../base/hash.js";
import type { Slot } from "../../../model/ids.js";
import { keysOf } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import type { Client } from "../client.js";
import { commandsOf, type DataClient, type StepResponse } from "../data.js";
import type { MaybeAsync } from "../maybe-async.js";
import type { SlotCommand } from "../slot-queues.js";

/** Limits on the commands in one step, and on their size. */
const joinedMax = 64;
const joinedBytesMax = 64 * 1024;
/** Slots that are tracked at once. This bounds the work at the end of an iteration. */
const laneCount = 16;

/** The step of a group, as one of its members sees it. */
export type JoinedStep = {
  readonly response: MaybeAsync<StepResponse>;
  /** The position of the member's first reply. */
  readonly from: number;
  /** Whether it has taken effect, and waits at most for replicas. */
  readonly isApplied: boolean;
};

/** One connection's consecutive commands in a group. */
export type Member = {
  readonly client: Client;
  readonly slot: Slot;
  readonly commands: SlotCommand[];
  readonly started: (member: Member, step: JoinedStep) => void;
};

/** A hash bucket of slots. It holds at most one pending group. */
class Lane {
  lastHash = -1;
  lastClient = 0;
  members: Member[] = [];
  /** The only key of the group's commands; undefined if they have several. */
  key: Uint8Array | undefined = undefined;
  count = 0;
  bytes = 0;
}

export class JoinedWrites {
  readonly #lanes = Array.from({ length: laneCount }, () => new Lane());
  #isScheduled = false;

  /** Records a write. Returns whether the key's previous one came from another connection. */
  isContended(slot: Slot, key: Uint8Array, { id }: Client): boolean {
    const lane = this.#laneOf(slot);
    const hash = hash32(key, 0);
    const isContended = lane.lastHash === hash && lane.lastClient !== id;
    lane.lastHash = hash;
    lane.lastClient = id;
    return isContended;
  }

  /**
   * Starts the pending group unless a command may be added to it. Connections share only writes to
   * one key: a slow command or a delete makes the whole step wait; on one key it would anyway.
   * @param key undefined if the command has several
   */
  prepare(client: Client, slot: Slot, key: Uint8Array | undefined): void {
    const lane = this.#laneOf(slot);
    const [first] = lane.members;
    if (first !== undefined && hasTarget(first, client, slot)) {
      if (key !== undefined && lane.key !== undefined && bytesEqual(key, lane.key)) return;
      lane.key = undefined;
      if (first.client === client && lane.members.length === 1) return;
    }
    start(lane);
    lane.key = key;
  }

  /** Call {@link prepare} first. The group starts when it is full, or after the iteration. */
  add(member: Member, one: SlotCommand): void {
    const lane = this.#laneOf(member.slot);
    if (member.commands.push(one) === 1) lane.members.push(member);
    lane.bytes += one.due?.bytes ?? 0;
    if (++lane.count === joinedMax || lane.bytes > joinedBytesMax) start(lane);
    else if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(this.#startAll);
    }
  }

  /** Starts the member's group now, since its connection continues with another command. */
  startWith({ slot }: Member): void {
    start(this.#laneOf(slot));
  }

  readonly #startAll = (): void => {
    this.#isScheduled = false;
    for (const lane of this.#lanes) if (lane.count > 0) start(lane);
  };

  #laneOf(slot: Slot): Lane {
    return this.#lanes[slot % laneCount] as Lane;
  }
}

function hasTarget(member: Member, client: Client, slot: Slot): boolean {
  const { namespace, version } = member.client;
  return member.slot === slot && namespace === client.namespace && version === client.version;
}

function start(lane: Lane): void {
  const { members } = lane;
  const [first] = members;
  const command = first?.commands[0];
  if (first === undefined || command === undefined) return;
  lane.members = [];
  lane.key = undefined;
  lane.count = 0;
  lane.bytes = 0;
  const { data } = first.client.services;
  const { primaryOf, writesInWait } = data.options;
  const all: Args[] = [];
  for (const { commands } of members) for (const { args } of commands) all.push(args);
  const key = keysOf(command.command, command.args)[0] ?? emptyBytes;
  const before = writesInWait();
  let response: MaybeAsync<StepResponse>;
  try {
    response = data.step(clientOf(first, members), key, { work: commandsOf(all), isRead: false });
  } catch (error) {
    response = Promise.reject(error);
  }
  const isApplied = writesInWait() === before && primaryOf(first.slot)?.mayServe() === true;
  let from = 0;
  for (const member of members) {
    member.started(member, { response, from, isApplied });
    from += member.commands.length;
  }
}

/** Represents all members, and records the write for WAIT and read-your-writes. */
function clientOf({ client }: Member, members: readonly Member[]): DataClient {
  const { namespace, version } = client;
  const noteWrite: Client["noteWrite"] = (name, slot, shard, sequence, map) => {
    for (const member of members) member.client.noteWrite(name, slot, shard, sequence, map);
  };
  return { namespace, version, kind: "proxy", tracker: undefined, noteWrite };
}
