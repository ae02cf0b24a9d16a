// Collects the replies to a sequence of pipelined Redis commands (a run) of which some were
// forwarded to other nodes, and joins local and remote replies in request order. A command that is
// declined, lost or slow leaves the run and gets a pending reply of its own.
// Hot path: `npm run bench -- mix`.

import { pooledCopy } from "../../../base/byte-pool.js";
import { bytesIn, emptyView, viewOf } from "../../../base/byte-ranges.js";
import { emptyBytes } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import type { MapVersion, Slot } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import type { Shard } from "../../../model/shard-map.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { ReplyWriter, type RespVersion } from "../../../protocol/resp/reply-writer.js";
import { RequestParser } from "../../../protocol/resp/request-parser.js";
import type { ItemCommand } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import { RemoteCommand, type Run } from "../../../service/batch/run-frames.js";
import type { Client } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import { type Call, callOf } from "../command-stats.js";
import { andThen } from "../maybe-async.js";
import { runPerSlot } from "../multi-key.js";
import type { ReplyEntry } from "../reply-queue.js";
import type { SlotCommand, SlotQueues } from "../slot-queues.js";
import type { BatchCommand } from "./operation.js";

/** A client's request, with its place in the run's input and among the local replies. */
type Request = {
  readonly candidate: BatchCommand;
  readonly at: number;
  readonly end: number;
  readonly outputAt: number;
  outputEnd: number;
};

/** A request, or one key of an MGET. */
export class RunCommand extends RemoteCommand {
  request!: Request;
  /** Where its reply belongs among the local ones. */
  outputAt = 0;
  keyIndex = 0;

  selectKey(index: number, at: number, end: number): void {
    this.isKey = true;
    this.keyIndex = index;
    this.at = at;
    this.end = end;
  }
}

/** Takes the replies of a run, in their order. */
export type RunOutput = {
  /** Reserves a place for a reply before those that remain in the run. */
  open(call?: Call): ReplyEntry;
  complete(entry: ReplyEntry, reply: Reply): void;
  /** Queues a command again. Its reply completes `entry`. */
  retry(command: RunCommand, args: Args, entry: ReplyEntry): SlotCommand;
  readonly queues: Pick<SlotQueues, "resume" | "remove">;
};

const writer = new ReplyWriter();

export class PendingRun implements Run {
  readonly namespace: string;
  readonly version: RespVersion;
  readonly commands: RunCommand[] = [];
  input = emptyView;
  awaited = 0;
  ended!: (ms: number) => void;
  readonly #client: Client;
  readonly #mapVersion: MapVersion;
  #local = emptyView;
  /** The positions in the connection's buffers at which `input` and `#local` begin. */
  #inputAt = 0;
  #outputAt = 0;
  #hasFailed = false;

  constructor(client: Client, mapVersion: MapVersion) {
    this.#client = client;
    this.#mapVersion = mapVersion;
    this.namespace = client.namespace;
    this.version = client.version;
  }

  get bytes(): number {
    return this.input.byteLength + this.#local.byteLength;
  }

  request(candidate: BatchCommand, at: number, end: number, outputAt: number): Request {
    return { candidate, at, end, outputAt, outputEnd: outputAt };
  }

  add(request: Request, shard: Shard, slot: Slot, outputAt: number): RunCommand {
    const command = new RunCommand(this, shard, slot);
    command.request = request;
    command.isRead = request.candidate.command.writes !== true;
    command.at = request.at;
    command.end = request.end;
    command.outputAt = outputAt;
    this.commands.push(command);
    return command;
  }

  /**
   * Copies its requests, and takes the local replies that have to wait.
   * @param from where those begin; default: at the first forwarded request
   */
  close(input: DataView, output: ReplyWriter, from?: number): void {
    const { commands } = this;
    const first = commands[0]?.request;
    this.#outputAt = from ?? first?.outputAt ?? 0;
    if (output.length > this.#outputAt) this.#local = viewOf(output.takeFrom(this.#outputAt));
    if (first === undefined) return;
    const { end } = (commands[commands.length - 1] as RunCommand).request;
    this.input = viewOf(pooledCopy(bytesIn(input, first.at, end)));
    this.#inputAt = first.at;
    for (const command of commands) {
      command.at -= first.at;
      command.end -= first.at;
    }
  }

  /** Returns the replies that remain after those that were given to `output`. */
  finish(ms: number, output: RunOutput): Reply {
    const { commands } = this;
    const { stats, completion } = this.#client.services;
    // One slow log entry stands for the run, since more would add load when the node is slow.
    let isSlow = stats.isSlow(ms);
    let written = this.#outputAt;
    for (let from = 0, to = 0; from < commands.length; from = to) {
      const { request } = commands[from] as RunCommand;
      while (to < commands.length && commands[to]?.request === request) to++;
      this.#writeLocal(written, request.outputAt);
      written = request.outputEnd;
      if (this.record(from, to)) {
        completion.tally(request.candidate, false);
        if (isSlow) stats.observe(this.#callOf(request, ms), ms);
        this.#write(from, to);
      } else {
        if (writer.length > 0) output.complete(output.open(), takeReply());
        this.#detach(from, to, ms, output);
      }
      isSlow = false;
    }
    completion.endBatch(this.namespace, ms);
    this.#writeLocal(written, this.#outputAt + this.#local.byteLength);
    return takeReply();
  }

  /** The reply of a run of one command; undefined if that has to be repeated. */
  finishOne(): Reply | undefined {
    if (!this.record(0, 1)) return timeoutError(this.commands);
    this.#write(0, 1);
    return takeReply();
  }

  /** Records the outcome of a request's commands. Returns whether all have replies. */
  record(from: number, to: number): boolean {
    const { commands, namespace } = this;
    const { request, slot, shard, sequence } = commands[from] as RunCommand;
    let hasReplies = true;
    for (let at = from; at < to; at++) hasReplies &&= commands[at]?.outcome === "answered";
    if (hasReplies && sequence !== noSequence) {
      this.#client.recordWrite(namespace, slot, shard.id, sequence, this.#mapVersion);
    }
    // Later failures may only be consequences of the first.
    if (!this.#hasFailed) request.candidate.remote.record(hasReplies);
    this.#hasFailed ||= !hasReplies;
    return hasReplies;
  }

  #write(from: number, to: number): void {
    const { request } = this.commands[from] as RunCommand;
    let written = request.outputAt;
    for (let at = from; at < to; at++) {
      const { outputAt, reply, replyAt, replyLength } = this.commands[at] as RunCommand;
      this.#writeLocal(written, outputAt);
      writer.encoded(reply, replyAt, replyLength);
      written = outputAt;
    }
    this.#writeLocal(written, request.outputEnd);
  }

  #writeLocal(at: number, end: number): void {
    if (end > at) writer.encoded(this.#local, at - this.#outputAt, end - at);
  }

  #detach(from: number, to: number, ms: number, output: RunOutput): void {
    const commands = this.commands.slice(from, to);
    const first = commands[0] as RunCommand;
    const call = this.#callOf(first.request, ms);
    const entry = output.open(call);
    const error = timeoutError(commands);
    const missing = commands.filter(({ outcome }) => outcome !== "answered");
    if (error !== undefined) output.complete(entry, error);
    else if (missing.length > 0 && !first.isKey) output.retry(first, call.args, entry);
    else {
      for (const command of missing) command.replyLength = 0;
      this.#write(from, to);
      if (missing.length === 0) output.complete(entry, takeReply());
      else readMissingKeys(call, missing, takeReply(), entry, output);
    }
  }

  #callOf({ candidate, at, end }: Request, ms: number): Call {
    const parser = new RequestParser();
    parser.push(bytesIn(this.input, at - this.#inputAt, end - this.#inputAt));
    parser.next();
    return callOf(this.#client, candidate.command, parser.args(), ms);
  }
}

/**
 * Completes an MGET. Its keys may have been declined for their size, so they are read in rounds.
 * @param partial the reply without those keys
 */
function readMissingKeys(
  { command, args }: Call,
  missing: readonly RunCommand[],
  partial: Reply,
  entry: ReplyEntry,
  output: RunOutput,
): void {
  const others = new Set([...args.keys()].slice(1));
  const parts = missing.map((one) => {
    const [at, key] = [one.keyIndex + 1, args[one.keyIndex + 1] ?? emptyBytes];
    const queued = output.retry(one, [args[0] ?? emptyBytes, key], entry);
    const reply = new Promise<Reply>((resolve) => {
      queued.resolve = resolve;
    });
    queued.isPaused = true;
    others.delete(at);
    return { slot: one.slot, key, indexes: [at], queued, reply };
  });
  const shares = [...parts, { slot: 0 as Slot, key: emptyBytes, indexes: [...others] }];
  let started = 0;
  const combined = runPerSlot(command as ItemCommand, args, shares, () => {
    const part = parts[started++];
    if (part !== undefined) output.queues.resume(part.queued);
    return part?.reply ?? partial;
  });
  void andThen(combined, (reply) => {
    for (const { queued } of parts.slice(started)) output.queues.remove(queued);
    output.complete(entry, reply);
  });
}

function takeReply(): Reply {
  return { kind: "encoded", bytes: writer.takeFrom(0) };
}

export function timeoutError(
  commands: readonly RunCommand[],
): ReturnType<typeof errorOf> | undefined {
  const late = commands.find(({ outcome }) => outcome === "timed-out");
  if (late === undefined) return undefined;
  const text = `the primary on ${late.shard.primary?.node} did not respond in time`;
  if (late.isRead) return errorOf(new CacheError("NO_PRIMARY", text));
  return errorOf(new CacheError("INDETERMINATE", `${text}; the write may have taken effect`));
}
