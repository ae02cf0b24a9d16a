// Runs consecutive data commands on local primaries as one batch: the clock, the namespace and the
// permissions are read once, and the lease is checked last. An operation that fails, has to wait or
// needs more than a batch's view offers is left in the input for the general path.
// Hot path: bench:mix.

import { randomInt } from "node:crypto";
import { bytesEqual } from "../../../base/bytes.js";
import { Random } from "../../../base/random.js";
import { lapsed, lapsedRead } from "../../../driver/shard/refusals.js";
import { longStepsSince } from "../../../model/long-steps/signals.js";
import { invoke } from "../../../redis/commands/invoke.js";
import { Items } from "../../../redis/types/items.js";
import { isError, queued } from "../../../resp/reply.js";
import type { ReplyWriter } from "../../../resp/reply-writer.js";
import type { RequestParser } from "../../../resp/request-parser.js";
import { BatchView } from "../../../service/batch/batch-view.js";
import type { FastPath, FastPathRoute } from "../../../service/fast-path.js";
import type { RateLimiter } from "../../admission/rate-limiter.js";
import { type Client, isClientCommand } from "../client.js";
import { errorOf } from "../data.js";
import type { Facts } from "../namespace-facts.js";
import { mayJoin } from "../shared-steps.js";
import { runBatchedScript } from "./batched-script.js";
import { type Operation, Operations } from "./operations.js";

/** These bound the duration of a batch: its operations, their elements, and its reply bytes. */
const operationsMax = 64;
const slice = 1024;
const replyBytesMax = 256 * 1024;
/** Operations are not timed individually, so none runs here if the slow log might want it. */
const slowUsMin = 5000;
const runLength = 3;

export class CommandBatch {
  readonly #batch: FastPath;
  readonly #writer: ReplyWriter;
  readonly #view: BatchView;
  readonly #operations = new Operations();
  readonly #random = new Random(randomInt(2 ** 32));
  /** Requests that are left to the general path, so that it can join them. */
  #skips = 0;

  constructor(batch: FastPath, writer: ReplyWriter) {
    this.#batch = batch;
    this.#writer = writer;
    this.#view = new BatchView(batch);
  }

  /** Answers the next requests, as far as it can. False = nothing was read or written. */
  answer(parser: RequestParser, client: Client, limiter?: RateLimiter): boolean {
    const { stats } = client.services;
    if (stats.slowUs >= 0 && stats.slowUs < slowUsMin) return false;
    if (this.#skips > 0) {
      this.#skips--;
      return false;
    }
    const first = this.#operations.next(parser);
    if (first === undefined || !this.#batch.begin()) return false;
    const start = parser.unreadAt;
    const written = this.#writer.length;
    const done = this.#runAll(first, parser, client, limiter);
    if (!this.#batch.end()) {
      // Writes have taken effect, so only the reads after the last one can run again.
      while (done.at(-1)?.isRead) done.pop();
      parser.skipTo(done.at(-1)?.end ?? start);
      this.#writer.cut(written);
      for (const operation of done) this.#refuse(operation, client);
    }
    for (const operation of done) this.#count(operation, client);
    return done.length > 0;
  }

  #runAll(
    first: Operation,
    parser: RequestParser,
    client: Client,
    limiter: RateLimiter | undefined,
  ): Operation[] {
    const { now } = this.#batch;
    const route = this.#batch.routeOf(client.namespace);
    const facts = client.services.data.options.facts.of(client.namespace);
    const done: Operation[] = [];
    // A session has to remember what it reads.
    if (!route?.isBatched || route.readMode === "session") return done;
    if (facts.clusterVersion < longStepsSince) return done;
    const elementsMax = facts.config.maxStepElements;
    const items = new Items(this.#view, Date.now(), { random: this.#random, slice, elementsMax });
    let mayRead = false;
    let mayWrite = false;
    for (let next: Operation | undefined = first; next; next = this.#operations.next(parser)) {
      if (next.isTransaction && client.watched.length > 0) break;
      if (next.isRead) mayRead ||= client.may("read", route.name);
      else mayWrite ||= !facts.emitsEvents() && client.may("write", route.name);
      if (!(next.isRead ? mayRead : mayWrite)) break;
      if (limiter !== undefined && limiter.waitMs(now) > 0) break;
      if (continuesRun(done, next, facts)) {
        this.#skips = runLength + 1;
        break;
      }
      if (!this.#run(next, items, route, client)) break;
      limiter?.charge(now, next.cost);
      parser.skipTo(next.end);
      if (done.push(next) === operationsMax || this.#writer.length > replyBytesMax) break;
      if (items.work.sliceLeft < slice / 2) break;
    }
    return done;
  }

  /** False = the operation has had no effect. */
  #run(operation: Operation, items: Items, route: FastPathRoute, client: Client): boolean {
    const { candidate, key, isRead } = operation;
    const view = this.#view;
    const scope = !candidate.spansSlots ? "key" : client.kind === "proxy" ? "node" : "slot";
    if (!view.open(route, key, scope, isRead)) return false;
    const written = this.#writer.length;
    if (!(this.#evaluate(operation, items, client) && view.commit())) {
      this.#writer.cut(written);
      view.uncount();
      candidate.declined();
      return false;
    }
    candidate.succeeded();
    const batch = this.#batch;
    batch.count(route, candidate.kind);
    if (view.change === undefined) return true;
    const { sequence } = batch.item;
    if (route.readMode !== "linearizable") client.past.note(batch.slot, sequence);
    client.written.note(route.name, view.shard.shard, sequence, batch.mapVersion);
    return true;
  }

  /** Writes the replies before the commit, which may overwrite the values that they refer to. */
  #evaluate({ calls, isTransaction }: Operation, items: Items, client: Client): boolean {
    if (isTransaction) {
      this.#acceptQueued(calls.length);
      this.#writer.arrayHeader(calls.length);
    }
    try {
      for (const { command, words } of calls) {
        const reply = isClientCommand(command)
          ? runBatchedScript(client, items, words)
          : invoke(items, command, words);
        if (isError(reply)) return false;
        this.#writer.reply(reply);
      }
      return true;
    } catch {
      // If it is a real error, the general path gets it too, and reports it.
      return false;
    }
  }

  /** Answers MULTI and the commands after it. */
  #acceptQueued(commands: number): void {
    this.#writer.ok();
    for (let i = 0; i < commands; i++) this.#writer.reply(queued);
  }

  #refuse({ candidate, calls, isTransaction, isRead }: Operation, client: Client): void {
    const error = errorOf(isRead ? lapsedRead() : lapsed());
    if (isTransaction) this.#acceptQueued(calls.length);
    this.#writer.reply(error);
    client.services.stats.failedPlain(isTransaction ? "exec" : candidate.name, error);
  }

  #count({ candidate, calls, isTransaction }: Operation, client: Client): void {
    const { stats } = client.services;
    client.lastCommand = isTransaction ? "exec" : candidate.name;
    stats.count(client.lastCommand).us += 1000 * this.#batch.eachMs;
    if (!isTransaction) return;
    stats.count(candidate.name);
    for (const { command } of calls) stats.count(command.name);
  }
}

/** Many writes to one collection are better joined into one record than replicated one by one. */
function continuesRun(done: readonly Operation[], next: Operation, facts: Facts): boolean {
  const { command } = next.candidate;
  if (next.isRead || command === undefined || done.length < runLength) return false;
  for (let back = 1; back <= runLength; back++) {
    const { key, isRead } = done[done.length - back] as Operation;
    if (isRead || !bytesEqual(key, next.key)) return false;
  }
  return !isClientCommand(command) && mayJoin(command, facts);
}
