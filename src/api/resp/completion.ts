// The last stage of every Redis command, on the client's node: passes on its keyspace events,
// messages and tracked keys, and updates the statistics. Neither then depends on where the command
// ran or on how many requests it took. Hot path: `npm run bench -- mix`.

import { performance } from "node:perf_hooks";
import type { ErrorCode } from "../../model/cache-error.js";
import type { ReplyFence } from "../../model/data-request.js";
import type { Sequence, ShardId, Slot } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import { type ErrorReply, isError, type Reply } from "../../protocol/resp/reply.js";
import type { CommandInfo } from "../../redis/commands/command.js";
import type { StepResult } from "../../redis/steps.js";
import { type Args, upper } from "../../redis/types/args.js";
import type { ListenerMeter } from "../../service/traffic/request-meter.js";
import { type Call, type CommandStats, callName } from "./command-stats.js";
import type { PubSubMessage } from "./peers.js";
import type { Notifications } from "./push/notifications.js";
import type { Tracker, Tracking } from "./push/tracking.js";

/** The client methods that effects need. */
export type Writer = {
  /** Why the client may not write to a namespace. Writes are allowed by default. */
  denial?(action: "write", namespace: string): ErrorReply | undefined;
  /** Records a completed write, for WAIT and read-your-writes. @param map the map's version */
  recordWrite?(namespace: string, slot: Slot, shard: number, sequence: number, map: number): void;
};

/** A request as it was sent. Its client may select another database or stop tracking meanwhile. */
export type SentRequest = {
  readonly client: Writer;
  readonly namespace: string;
  readonly tracker: Tracker | undefined;
  readonly slot: Slot;
  readonly isRead: boolean;
  /** The keys that it may change; undefined if its result lists those that it did change. */
  readonly written: Args | undefined;
  readonly onResponse?: ReturnType<Tracking["beginRequest"]> | undefined;
  /** Receives each script's deferred messages, with the script's position in the step. */
  readonly defer?: ((at: number, publish: () => void) => void) | undefined;
};

type Effects = Pick<StepResult, "isChanged" | "seen" | "events" | "messages">;

/** A command's calls in the current batch, and how many of them were part of a transaction. */
export type Tally = { readonly command: CommandInfo; calls: number; queued: number };

type CompletionDeps = {
  readonly stats: CommandStats;
  readonly meter: ListenerMeter;
  readonly notifications: Pick<Notifications, "announce">;
  readonly publish: (message: PubSubMessage) => void;
};

function mayBlock({ isBlocking, command: { name }, args }: Call): boolean {
  if (name === "holdfast.load") return args.some((arg, at) => at > 1 && upper(arg) === "WAIT");
  return isBlocking === true || name === "wait" || name === "waitaof";
}

export class Completion {
  readonly #deps: CompletionDeps;
  /** The commands that have calls in the current batch. */
  readonly #tallies: Tally[] = [];

  constructor(deps: CompletionDeps) {
    this.#deps = deps;
  }

  /**
   * Passes on what a request did. Returns an error if the client may not publish its messages.
   * @param fence undefined if the source server of an import ran it
   */
  apply(
    sent: SentRequest,
    fence: ReplyFence | undefined,
    effects: Effects,
  ): ErrorReply | undefined {
    const { client, namespace, tracker, slot, isRead, defer } = sent;
    const { isChanged, seen, events, messages } = effects;
    const shard = fence?.shard ?? (0 as ShardId);
    const sequence = (fence?.sequence ?? noSequence) as Sequence;
    const isLogged = isChanged && fence !== undefined;
    sent.onResponse?.({ record: { shard, sequence }, isChanged: isLogged, seen });
    if (isChanged && tracker?.isNoLoop === false) {
      const keys = sent.written ?? seen.filter((one) => one.version === 0).map((one) => one.key);
      tracker.changed.push({ namespace, keys });
    }
    if (isLogged) client.recordWrite?.(namespace, slot, shard, sequence, fence.mapVersion);
    for (const event of events) this.#deps.notifications.announce(namespace, event);
    // Readers may run read-only scripts, but publishing is a write.
    const denied = isRead && messages.length > 0 ? client.denial?.("write", namespace) : undefined;
    if (denied !== undefined) return denied;
    for (const { at, ...message } of messages) {
      const publish = (): void => this.#deps.publish({ ...message, namespace });
      if (defer === undefined) publish();
      else defer(at, publish);
    }
    return undefined;
  }

  /** Counts a command that has ended. @param reply undefined if the command has none */
  end(call: Call, reply: Reply | undefined): void {
    const { command, args, namespace, startedAt, isQueued } = call;
    // Time spent blocked does not make a command slow.
    const ms = mayBlock(call) ? 0 : performance.now() - startedAt;
    // A rejected step of a transaction gives the same error to all its commands.
    const errors = command.name === "exec" && Array.isArray(reply) && reply.filter(isError);
    const first = errors ? (errors.find((one) => "code" in one) ?? errors[0]) : reply;
    const error: (ErrorReply & { code?: ErrorCode }) | undefined =
      first !== undefined && isError(first) ? first : undefined;
    const { stats } = this.#deps;
    stats.count(callName(command, args), 1, ms, reply);
    stats.observe(call, ms, error);
    // A redirected command is counted by the node that serves it.
    if (isQueued || error?.text.startsWith("MOVED")) return;
    this.#meter(command, namespace, 1, ms, error?.code);
  }

  /** Adds a successful call to the current batch. It is counted by {@link endBatch}. */
  tally(tally: Tally, isQueued: boolean): void {
    if (tally.calls++ === 0) this.#tallies.push(tally);
    if (isQueued) tally.queued++;
  }

  /** @param ms the duration of each call; undefined discards them, as their replies are not sent */
  endBatch(namespace: string, ms: number | undefined): void {
    for (let tally = this.#tallies.pop(); tally !== undefined; tally = this.#tallies.pop()) {
      const { command, calls, queued } = tally;
      tally.calls = 0;
      tally.queued = 0;
      if (ms === undefined) continue;
      this.#deps.stats.count(command.name, calls, ms, undefined);
      if (calls > queued) this.#meter(command, namespace, calls - queued, ms, undefined);
    }
  }

  #meter(
    { operation }: CommandInfo,
    namespace: string,
    calls: number,
    ms: number,
    code: ErrorCode | undefined,
  ): void {
    if (operation !== undefined) this.#deps.meter.rowFor(operation, namespace).add(ms, code, calls);
  }
}
