// Tries a Redis client's single-key command on the fast path of the key's primary, local or remote,
// and falls back to the general path if it is declined or gets no response. Hot path: bench:mix.

import { emptyBytes } from "../../../base/bytes.js";
import type { CacheError } from "../../../model/cache-error.js";
import type { RequestIdentity } from "../../../model/data-request.js";
import type { Sequence, Slot } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import type { Shard, ShardMap } from "../../../model/shard-map.js";
import { batchSlice } from "../../../redis/batch-program.js";
import type { ItemCommand } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import type { Reply } from "../../../resp/reply.js";
import type { RespVersion } from "../../../resp/reply-writer.js";
import type { Attempt, BatchedCommands } from "../../../service/batch/batched-commands.js";
import type { Client } from "../client.js";
import { commandsOf, errorOf, onlyReply } from "../data.js";
import type { MaybeAsync } from "../maybe-async.js";
import type { Facts } from "../namespace-facts.js";
import type { SlotCommand } from "../slot-queues.js";
import { Candidate } from "./operations.js";

/** Runs the command on the general path. */
type Fallback = (one: SlotCommand) => MaybeAsync<Reply>;

const requestBytesMax = 16 * 1024;

/** Whether the client needs nothing that only a step reports. */
export function mayAttempt(client: Client, { writes }: ItemCommand, facts: Facts): boolean {
  if (client.tracker !== undefined || client.isImporter) return false;
  // A batch declines a command long before it reaches any usual limit.
  const { maxStepElements } = facts.config;
  if (maxStepElements > 0 && maxStepElements < batchSlice) return false;
  return !(writes === true && facts.emitsEvents());
}

export class Attempts {
  readonly #commands: BatchedCommands;
  readonly #candidates = new Map<ItemCommand, Candidate>();

  constructor(commands: BatchedCommands) {
    this.#commands = commands;
  }

  /** The caller has checked {@link mayAttempt}, and that the first argument is the only key. */
  run(client: Client, one: SlotCommand, fallback: Fallback): MaybeAsync<Reply> {
    const { command, args: words, slot } = one;
    const candidate = this.#candidateOf(command);
    let bytes = 0;
    for (const word of words) bytes += word.length;
    if (candidate.command === undefined || bytes > requestBytesMax || !candidate.admits()) {
      return fallback(one);
    }
    const call = { client, one, candidate, fallback, commands: this.#commands };
    const attempt = new ClientAttempt(call, words, slot);
    // Other reads may be served by a local replica.
    const needsPrimary = !attempt.isRead || client.readMode === "linearizable";
    const isStarted = this.#commands.start(attempt, client.kind === "proxy" && needsPrimary);
    return isStarted ? attempt.reply() : fallback(one);
  }

  #candidateOf(command: ItemCommand): Candidate {
    let candidate = this.#candidates.get(command);
    if (candidate === undefined) {
      candidate = new Candidate(command);
      this.#candidates.set(command, candidate);
    }
    return candidate;
  }
}

type Call = {
  readonly client: Client;
  readonly one: SlotCommand;
  readonly candidate: Candidate;
  readonly fallback: Fallback;
  readonly commands: BatchedCommands;
};

class ClientAttempt implements Attempt {
  readonly namespace: string;
  readonly version: RespVersion;
  readonly words: Args;
  readonly slot: Slot;
  readonly kind: Attempt["kind"];
  readonly isRead: boolean;
  readonly isCounted: boolean;
  readonly #call: Call;
  #reply: MaybeAsync<Reply> | undefined = undefined;
  #resolve: ((reply: MaybeAsync<Reply>) => void) | undefined = undefined;

  constructor(call: Call, words: Args, slot: Slot) {
    this.#call = call;
    this.namespace = call.client.namespace;
    this.version = call.client.version;
    this.words = words;
    this.slot = slot;
    this.kind = call.candidate.kind;
    this.isRead = call.one.command.writes !== true;
    this.isCounted = call.one.command.reads;
  }

  reply(): MaybeAsync<Reply> {
    if (this.#reply !== undefined) return this.#reply;
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  answered(bytes: Uint8Array, sequence: Sequence, shard: Shard, map: ShardMap): void {
    const { client, candidate } = this.#call;
    candidate.succeeded();
    client.received?.(bytes.length);
    if (sequence !== noSequence) {
      client.past.note(this.slot, sequence);
      client.written.note(this.namespace, shard.id, sequence, map.mapVersion);
    }
    this.#settle({ kind: "encoded", bytes });
  }

  declined(): void {
    const { candidate, one, fallback } = this.#call;
    candidate.declined();
    // A local command must take effect before the next one starts.
    if (this.#resolve === undefined) this.#settle(fallback(one));
    else this.#settle(Promise.resolve().then(() => fallback(one)));
  }

  unknown(identity: RequestIdentity): void {
    const { client, commands } = this.#call;
    const work = commandsOf([this.words]);
    const how = { work, isRead: false, repeats: identity, operations: [this.kind] };
    const repeated = Promise.resolve()
      .then(() => client.services.data.step(client, this.words[1] ?? emptyBytes, how))
      .finally(() => commands.conclude(identity));
    this.#settle(repeated.then(onlyReply));
  }

  failed(error: CacheError): void {
    this.#settle(errorOf(error));
  }

  #settle(reply: MaybeAsync<Reply>): void {
    this.#reply = reply;
    this.#resolve?.(reply);
  }
}
