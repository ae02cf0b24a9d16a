// Combines concurrent tag invalidations into rounds (group commit), so that they share their peer
// calls, replication frames and receipt. A call only joins a round that has not started: a running
// one may have passed a shard before the caller changed its database.

import { earlier, type Instant } from "../../base/time.js";
import { limits } from "../../model/limits.js";
import type { Timer, Timers } from "../../ports/timers.js";
import type { WaitOptions } from "../request-context.js";

/** The invalidation fields that a round uses. */
type Call = WaitOptions & { readonly tags: readonly string[] };

type Round<Request, Result> = {
  readonly first: Request;
  readonly tags: Set<string>;
  readonly callers: { readonly request: Request; readonly respond: (result: Result) => void }[];
  deadline: Instant;
};

/** The longest wait for a running round, which may be stuck or wait for another region. */
const delayMsMax = 15;
/**
 * Callers often call again as soon as their round ends. If two consecutive rounds total this many
 * callers, the second waits briefly for them, or the two groups would alternate forever.
 */
const lingerCallersMin = 4;
const lingerMs = 1;
/** A round ends at its callers' earliest deadline, so theirs must be this close to the first. */
const deadlineSpreadMs = 25;

export class Rounds<Request extends Call, Result> {
  readonly #timers: Timers;
  readonly #run: (request: Request, respond: (result: Result) => void) => void;
  #waiting: Round<Request, Result>[] = [];
  /** The last waiting round of each group. */
  readonly #joinable = new Map<string, Round<Request, Result>>();
  /** The unfinished rounds among those that were started last. */
  #running = { count: 0 };
  /**
   * The number of waiting calls, and the count that starts their rounds; 0 means no such threshold.
   */
  #calls = 0;
  #expected = 0;
  #timer: Timer | undefined;

  constructor(timers: Timers, run: (request: Request, respond: (result: Result) => void) => void) {
    this.#timers = timers;
    this.#run = run;
  }

  /** @param group equal for requests that differ only in their tags and deadlines */
  add(group: string, request: Request, respond: (result: Result) => void): void {
    const { tags, deadline } = request;
    let round = this.#joinable.get(group);
    if (round === undefined || !fits(round, request)) {
      round = { first: request, tags: new Set(), callers: [], deadline };
      this.#joinable.set(group, round);
      if (this.#waiting.push(round) === 1) this.#schedule();
    }
    for (const tag of tags) round.tags.add(tag);
    round.deadline = earlier(round.deadline, deadline);
    round.callers.push({ request, respond });
    if (++this.#calls === this.#expected) this.#timers.soon(this.flush);
  }

  /** Starts the waiting rounds now. */
  readonly flush = (): void => {
    const rounds = this.#waiting;
    if (rounds.length === 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#waiting = [];
    const calls = this.#calls;
    this.#calls = 0;
    this.#expected = 0;
    // ⚑ running-round-is-closed
    this.#joinable.clear();
    const running = { count: rounds.length };
    this.#running = running;
    for (const { first, tags, deadline, callers } of rounds) {
      const isAwaited = (): boolean => callers.some(({ request }) => request.isAwaited?.() ?? true);
      this.#run({ ...first, tags: [...tags], deadline, isAwaited }, (result) => {
        if (--running.count === 0 && running === this.#running) this.#onRoundsDone(calls);
        for (const { respond } of callers) respond(result);
      });
    }
  };

  #onRoundsDone(calls: number): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#expected = this.#calls + calls;
    if (this.#expected < lingerCallersMin) this.#timers.soon(this.flush);
    else this.#timer = this.#timers.after(lingerMs, this.flush);
  }

  #schedule(): void {
    if (this.#running.count === 0) this.#timers.soon(this.flush);
    else this.#timer = this.#timers.after(delayMsMax, this.flush);
  }
}

function fits({ first, tags }: Pick<Round<Call, never>, "first" | "tags">, call: Call): boolean {
  const hasRoom = tags.size + call.tags.length <= limits.invalidateTargetsMax;
  return hasRoom && Math.abs(call.deadline - first.deadline) <= deadlineSpreadMs;
}
