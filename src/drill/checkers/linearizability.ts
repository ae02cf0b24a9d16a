// The linearizability checker: searches for an order of one object's operations that agrees with
// real time and with every response. It uses the algorithm of Wing and Gong with Lowe's
// memoization, as Porcupine does, and three optimizations that miss no valid order:
//
// - A read that the current state explains is taken at once: moving it to the front of any order
//   keeps that order legal.
// - An operation of unknown outcome is taken only if the next one depends on it, that is, would be
//   illegal without it or lead to another state. Otherwise the order is legal without it. Without
//   this shortcut, each such operation would double the search.
// - Among identical indeterminate operations, the earliest is linearized first.

import { cpuMs } from "./cpu-time.js";

export type Model<State, Op> = {
  readonly initial: State;
  /** The state after the operation; undefined if its result is impossible in this state. */
  step(state: State, operation: Op): State | undefined;
  /** A canonical encoding of the state, for comparison. */
  text(state: State): string;
  /** Whether the operation never changes a known state. */
  isRead(operation: Op): boolean;
  /** Whether the resulting state is independent of the previous one. */
  isBlind(operation: Op): boolean;
  /** Indeterminate operations with equal names have the same effect. */
  name(operation: Op): string;
};

/** An operation with its times. If `endedAt` is infinite, it may take effect later or never. */
export type Timed<Op> = {
  readonly operation: Op;
  readonly invokedAt: number;
  readonly endedAt: number;
};

/** `unknown` when the search was abandoned, which is not a pass. */
export type Verdict<Op> =
  | { readonly kind: "linearizable" }
  | { readonly kind: "unknown" }
  | {
      readonly kind: "illegal";
      /** The longest ordered part of the history, and the operations that could not follow it. */
      readonly explained: number;
      readonly stuckAt: readonly Op[];
    };

/** The invocation or completion of a completed operation, in time order. */
type Entry<Op> = {
  /** Its position in invocation order. */
  readonly index: number;
  readonly at: number;
  readonly timed: Timed<Op>;
  /** The entry at which the operation ends; undefined for that entry itself. */
  readonly end: Entry<Op> | undefined;
  previous: Entry<Op> | undefined;
  next: Entry<Op> | undefined;
};

/** Identical indeterminate operations, in invocation order. */
type Kind<Op> = { readonly id: number; readonly members: readonly Timed<Op>[]; taken: number };

/** A possible next step in the order. */
type Move<State, Op> = { readonly take: Entry<Op> | Kind<Op>; readonly after: State };

/** A backtracking frame: how to undo a move, and its remaining alternatives. */
type Frame<State, Op> = {
  readonly take: Entry<Op> | Kind<Op>;
  readonly search: SearchState<State>;
  readonly others: readonly Move<State, Op>[];
};

type SearchState<State> = {
  readonly state: State;
  /** Set if an operation of unknown outcome was taken last: the state before it. */
  readonly unnoticed: { readonly before: State } | undefined;
  /** The greatest index taken. */
  readonly high: number;
  /** Identifies the set of operations of unknown outcome that were taken. */
  readonly unknowns: number;
  readonly ended: number;
};

/**
 * Searches for an order.
 * @param stepsMax moves to try before giving up
 * @param millisecondsMax CPU time before giving up
 */
export function checkLinearizable<State, Op>(
  model: Model<State, Op>,
  history: readonly Timed<Op>[],
  stepsMax = 5_000_000,
  millisecondsMax = 60_000,
): Verdict<Op> {
  return new Search(model, history).run(stepsMax, cpuMs() + millisecondsMax);
}

class Search<State, Op> {
  readonly #model: Model<State, Op>;
  readonly #head: Entry<Op>;
  readonly #kinds: readonly Kind<Op>[];
  readonly #needed: number;
  readonly #visited = new Set<string>();
  readonly #sets = new TakenSets();
  readonly #stack: Frame<State, Op>[] = [];
  #search: SearchState<State>;
  #best = -1;
  #stuckAt: Op[] = [];

  constructor(model: Model<State, Op>, history: readonly Timed<Op>[]) {
    this.#model = model;
    const finished = history.filter(({ endedAt }) => Number.isFinite(endedAt));
    this.#needed = finished.length;
    this.#head = listOf(finished);
    this.#kinds = kindsOf(model, history);
    const none = { unnoticed: undefined, high: -1, unknowns: 0, ended: 0 };
    this.#search = { state: model.initial, ...none };
  }

  run(stepsMax: number, deadline: number): Verdict<Op> {
    let moves = this.#moves();
    for (let steps = 0; this.#search.ended < this.#needed; steps++) {
      const late = steps % 1024 === 1023 && cpuMs() > deadline;
      if (steps > stepsMax || late) return { kind: "unknown" };
      const [move, ...others] = moves;
      if (move !== undefined) {
        moves = this.#take(move, others) ? this.#moves() : others;
        continue;
      }
      this.#recordStuck();
      const frame = this.#stack.pop();
      if (frame === undefined) {
        return { kind: "illegal", explained: Math.max(0, this.#best), stuckAt: this.#stuckAt };
      }
      this.#undo(frame);
      moves = frame.others;
    }
    return { kind: "linearizable" };
  }

  /** All possible next steps, the likeliest first. */
  #moves(): readonly Move<State, Op>[] {
    const moves: (Move<State, Op> & { readonly until: number })[] = [];
    /** The operations whose results might depend on one of unknown outcome. */
    const dependents: Op[] = [];
    let entry = this.#head.next;
    for (; entry?.end !== undefined; entry = entry.next) {
      const { operation } = entry.timed;
      const after = this.#step(operation);
      if (after !== undefined) {
        if (this.#model.isRead(operation) && this.#isCurrent(after))
          return [{ take: entry, after }];
        moves.push({ take: entry, after, until: entry.timed.endedAt });
      }
      if (after === undefined || !this.#model.isBlind(operation)) dependents.push(operation);
    }
    moves.sort((a, b) => a.until - b.until);
    return [...moves, ...this.#unknownMoves(entry?.at ?? Number.POSITIVE_INFINITY, dependents)];
  }

  #isCurrent(state: State): boolean {
    return this.#model.text(state) === this.#model.text(this.#search.state);
  }

  /** Indeterminate operations that began by then and on which something would depend. */
  #unknownMoves(firstEnd: number, dependents: readonly Op[]): Move<State, Op>[] {
    const open: { readonly kind: Kind<Op>; readonly operation: Op }[] = [];
    for (const kind of this.#kinds) {
      const next = kind.members[kind.taken];
      if (next === undefined || next.invokedAt > firstEnd) continue;
      open.push({ kind, operation: next.operation });
    }
    const others = open.filter(({ operation }) => !this.#model.isBlind(operation));
    const moves: Move<State, Op>[] = [];
    for (const { kind, operation } of open) {
      const after = this.#step(operation);
      if (after === undefined) continue;
      const isObserved =
        dependents.some((one) => this.#observes(one, after)) ||
        others.some((one) => one.kind !== kind && this.#observes(one.operation, after)) ||
        (kind.members.length > kind.taken + 1 && this.#observes(operation, after));
      if (isObserved) moves.push({ take: kind, after });
    }
    return moves;
  }

  /** Whether the operation's result would differ in another state. */
  #observes(operation: Op, state: State): boolean {
    const then = this.#model.step(state, operation);
    if (then === undefined) return false;
    const now = this.#model.step(this.#search.state, operation);
    return now === undefined || this.#model.text(now) !== this.#model.text(then);
  }

  /** The state after an operation; undefined if it is illegal or useless here. */
  #step(operation: Op): State | undefined {
    const { state, unnoticed } = this.#search;
    const after = this.#model.step(state, operation);
    if (after === undefined || unnoticed === undefined) return after;
    const without = this.#model.step(unnoticed.before, operation);
    const observes = without === undefined || this.#model.text(without) !== this.#model.text(after);
    return observes ? after : undefined;
  }

  /** Applies a move, unless the search has already visited the resulting state. */
  #take({ take, after }: Move<State, Op>, others: readonly Move<State, Op>[]): boolean {
    const before = this.#search;
    if ("members" in take) {
      this.#search = {
        ...before,
        state: after,
        unnoticed: { before: before.state },
        unknowns: this.#sets.with(before.unknowns, take.id),
      };
      take.taken++;
    } else {
      const { high, unknowns, ended } = before;
      const raised = Math.max(high, take.index);
      this.#search = {
        state: after,
        unnoticed: undefined,
        high: raised,
        unknowns,
        ended: ended + 1,
      };
      unlink(take);
    }
    const name = this.#searchKey();
    const frame = { take, search: before, others };
    if (this.#visited.has(name)) {
      this.#undo(frame);
      return false;
    }
    this.#visited.add(name);
    this.#stack.push(frame);
    return true;
  }

  #undo({ take, search }: Frame<State, Op>): void {
    this.#search = search;
    if ("members" in take) take.taken--;
    else relink(take);
  }

  /** The memoization key: the highest linearized index, and the lower ones not yet linearized. */
  #searchKey(): string {
    const { state, unnoticed, high, unknowns } = this.#search;
    let name = `${high} ${unknowns}`;
    for (let entry = this.#head.next; entry !== undefined; entry = entry.next) {
      if (entry.end === undefined) continue;
      if (entry.index > high) break;
      name += ` ${entry.index}`;
    }
    const before = unnoticed === undefined ? "" : `/${this.#model.text(unnoticed.before)}`;
    return `${name}:${this.#model.text(state)}${before}`;
  }

  #recordStuck(): void {
    if (this.#search.ended <= this.#best) return;
    this.#best = this.#search.ended;
    this.#stuckAt = [];
    for (let entry = this.#head.next; entry?.end !== undefined; entry = entry.next) {
      this.#stuckAt.push(entry.timed.operation);
    }
  }
}

/** Assigns ids to sets of indeterminate operations, regardless of insertion order. */
class TakenSets {
  readonly #byName = new Map<string, number>([["", 0]]);
  readonly #members: (readonly number[])[] = [[]];
  readonly #larger = new Map<string, number>();

  /** Returns the id of `set` extended by one operation of `kind`. */
  with(set: number, kind: number): number {
    const step = `${set}+${kind}`;
    const cached = this.#larger.get(step);
    if (cached !== undefined) return cached;
    const members = [...(this.#members[set] ?? []), kind].sort((a, b) => a - b);
    const name = members.join(" ");
    const number = this.#byName.get(name) ?? this.#members.length;
    if (number === this.#members.length) {
      this.#members.push(members);
      this.#byName.set(name, number);
    }
    this.#larger.set(step, number);
    return number;
  }
}

function kindsOf<State, Op>(
  model: Model<State, Op>,
  history: readonly Timed<Op>[],
): readonly Kind<Op>[] {
  const byName = new Map<string, Timed<Op>[]>();
  for (const timed of history) {
    if (Number.isFinite(timed.endedAt)) continue;
    const name = model.name(timed.operation);
    const members = byName.get(name);
    if (members === undefined) byName.set(name, [timed]);
    else members.push(timed);
  }
  return [...byName.values()].map((members, id) => {
    return { id, members: members.sort((a, b) => a.invokedAt - b.invokedAt), taken: 0 };
  });
}

/**
 * The invocations and completions of operations as a linked list in the order of time, after a
 * head.
 */
function listOf<Op>(history: readonly Timed<Op>[]): Entry<Op> {
  const unlinked = { previous: undefined, next: undefined };
  const entries: Entry<Op>[] = [];
  const sorted = [...history].sort((a, b) => a.invokedAt - b.invokedAt);
  sorted.forEach((timed, index) => {
    const end = { index, at: timed.endedAt, timed, end: undefined, ...unlinked };
    entries.push({ index, at: timed.invokedAt, timed, end, ...unlinked }, end);
  });
  // At equal times an invocation comes first: the two operations overlap.
  entries.sort((a, b) => a.at - b.at || Number(a.end === undefined) - Number(b.end === undefined));
  const timed = {} as Timed<Op>;
  const head: Entry<Op> = { index: -1, at: 0, timed, end: undefined, ...unlinked };
  let last = head;
  for (const entry of entries) {
    last.next = entry;
    entry.previous = last;
    last = entry;
  }
  return head;
}

function unlink<Op>(entry: Entry<Op>): void {
  for (const one of [entry, entry.end]) {
    if (one === undefined || one.previous === undefined) continue;
    one.previous.next = one.next;
    if (one.next !== undefined) one.next.previous = one.previous;
  }
}

function relink<Op>(entry: Entry<Op>): void {
  for (const one of [entry.end, entry]) {
    if (one === undefined || one.previous === undefined) continue;
    one.previous.next = one;
    if (one.next !== undefined) one.next.previous = one;
  }
}
