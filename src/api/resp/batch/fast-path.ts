// Fast path for GET and simple SET on keys whose primary is this node. Consecutive commands are
// served as one batch, directly from the request bytes. Hot path: bench:mix.

import { lapsed, lapsedRead } from "../../../driver/shard/refusals.js";
import { wrongType } from "../../../redis/types/args.js";
import { kindOf } from "../../../redis/types/collections.js";
import { PlainCommands } from "../../../resp/plain-commands.js";
import { type ErrorReply, errorReply } from "../../../resp/reply.js";
import type { ReplyWriter } from "../../../resp/reply-writer.js";
import type { RequestParser } from "../../../resp/request-parser.js";
import type { FastPath, FastPathRoute } from "../../../service/fast-path.js";
import type { AccessGuard, Caller } from "../../admission/guard.js";
import type { RateLimiter } from "../../admission/rate-limiter.js";
import type { Client } from "../client.js";
import { errorOf } from "../data.js";

export type RespFastPathOptions = {
  readonly plain: FastPath;
  readonly guard: Pick<AccessGuard, "mayDo">;
  readonly writer: ReplyWriter;
};

/** The most commands of a batch, and the bytes of replies with which it ends. */
const batchMax = 256;
const replyBytesMax = 256 * 1024;

export class RespFastPath {
  readonly #plain: FastPath;
  readonly #guard: RespFastPathOptions["guard"];
  readonly #writer: ReplyWriter;
  readonly #commands = new PlainCommands();
  /** What the batch has answered, and what of it came last. */
  #gets = 0;
  #sets = 0;
  #isSetLast = false;

  constructor({ plain, guard, writer }: RespFastPathOptions) {
    this.#plain = plain;
    this.#guard = guard;
    this.#writer = writer;
  }

  /** Whether a plain command is next. The parser must be between two requests. */
  finds({ view, unreadAt, unreadEnd }: RequestParser): boolean {
    return this.#commands.find(view, unreadAt, unreadEnd, this.#plain.item);
  }

  /**
   * Answers the command that it {@link finds} and those that follow, as far as it can. False = the
   * first one needs the general path, and nothing was written.
   */
  answer(parser: RequestParser, client: Client, caller: Caller, bound?: RateLimiter): boolean {
    const plain = this.#plain;
    if (!plain.begin()) return false;
    const route = plain.routeOf(client.namespace);
    const before = this.#writer.length;
    this.#gets = 0;
    this.#sets = 0;
    let end = route === undefined ? 0 : this.#runAll(parser, route, client, caller, bound);
    if (!plain.end()) {
      this.#writer.cut(before);
      end = this.#refuseBatch(parser, client);
    }
    if (this.#gets + this.#sets === 0) return false;
    parser.skipTo(end);
    client.services.stats.countPlain(this.#gets, this.#sets);
    client.lastCommand = this.#isSetLast ? "set" : "get";
    return true;
  }

  /**
   * The lease has ended. A set may have taken effect, so neither it nor a read before it can run
   * again; later reads wait for the next lease. Returns where those begin.
   */
  #refuseBatch({ view, unreadAt, unreadEnd }: RequestParser, client: Client): number {
    const commands = this.#commands;
    let end = unreadAt;
    this.#gets = 0;
    for (let sets = 0; sets < this.#sets; end = commands.end) {
      commands.find(view, end, unreadEnd, this.#plain.item);
      if (commands.isSet) this.#fail("set", errorOf(lapsed()), client);
      else this.#fail("get", errorOf(lapsedRead()), client);
      if (commands.isSet) sets++;
      else this.#gets++;
    }
    return end;
  }

  /** Returns where the last command that was answered ends. */
  #runAll(
    { view, unreadEnd }: RequestParser,
    route: FastPathRoute,
    client: Client,
    caller: Caller,
    bound: RateLimiter | undefined,
  ): number {
    const commands = this.#commands;
    const plain = this.#plain;
    const { name } = route;
    let end = 0;
    do {
      const { isSet } = commands;
      // The first command of each kind asks for all.
      if (isSet ? this.#sets === 0 : this.#gets === 0) {
        if (!(isSet ? takesSets(client) : takesGets(route))) break;
        if (this.#guard.mayDo(caller, isSet ? "write" : "read", name) !== undefined) break;
      }
      if (bound !== undefined && bound.waitMs(plain.now) > 0) break;
      if (!(isSet ? this.#set(route, client) : this.#get(route, client))) break;
      bound?.charge(plain.now, 1);
      this.#isSetLast = isSet;
      end = commands.end;
      if (this.#gets + this.#sets === batchMax || this.#writer.length > replyBytesMax) break;
    } while (commands.find(view, end, unreadEnd, plain.item));
    return end;
  }

  #fail(command: "get" | "set", error: ErrorReply, client: Client): void {
    this.#writer.reply(error);
    client.services.stats.failedPlain(command, error);
  }

  #get(route: FastPathRoute, client: Client): boolean {
    const plain = this.#plain;
    if (plain.read(route, 0, false) === undefined) return false;
    const { isHit, bytes, view, start, length } = plain.result;
    if (!isHit) this.#writer.null();
    else if (kindOf(bytes, start, start + length) !== "string") {
      this.#fail("get", errorReply(wrongType), client);
    } else this.#writer.bulkFrom(view, start, length);
    this.#gets++;
    return true;
  }

  #set(route: FastPathRoute, client: Client): boolean {
    const plain = this.#plain;
    const row = plain.write(route, 0, false);
    if (row === undefined) return false;
    const { sequence } = plain.item;
    // Only copies could show a connection its own past.
    if (route.readMode !== "linearizable") client.past.note(plain.slot, sequence);
    client.written.note(route.name, row.shard, sequence, plain.mapVersion);
    this.#writer.ok();
    this.#sets++;
    return true;
  }
}

/** A session must not go back behind its own reads, so the general path notes them. */
function takesGets({ readMode }: FastPathRoute): boolean {
  return readMode !== "session";
}

/** Only a step reports keyspace events. */
function takesSets({ services, namespace }: Client): boolean {
  return !services.data.options.facts.of(namespace).emitsEvents();
}
