// The states that one row may go through, given the sets and deletes that were requested for it.

/** An `unknown` request may take effect at any later time. So may one that is still in flight. */
export type Outcome = "acknowledged" | "refused" | "unknown";

/** The number of a set, or null for a missing row. */
export type RowState = number | null;

export type RowRequest = {
  readonly isDelete: boolean;
  /** Whether the database must reject it. */
  readonly isInvalid: boolean;
  outcome: Outcome;
  /** It began before its shard lost its data. */
  mayBeLost: boolean;
  /** It was in flight then, so its retry may not have been recognized. */
  mayRepeat: boolean;
};

/** Requests are sent one at a time. A set writes its own position in `requests`. */
export class RowModel {
  readonly requests: RowRequest[] = [];
  /** The changes that the database has committed, in order. */
  readonly commits: RowState[] = [];
  readonly #isWriteBehind: boolean;

  constructor(isWriteBehind: boolean) {
    this.#isWriteBehind = isWriteBehind;
  }

  get state(): RowState {
    return this.commits.at(-1) ?? null;
  }

  begin(kind: "set" | "delete" | "invalid-set"): RowRequest {
    const request: RowRequest = {
      isDelete: kind === "delete",
      isInvalid: kind === "invalid-set",
      outcome: "unknown",
      mayBeLost: false,
      mayRepeat: false,
    };
    this.requests.push(request);
    return request;
  }

  noteLoss(): void {
    for (const request of this.requests) {
      request.mayBeLost = this.#isWriteBehind;
      if (request.outcome === "unknown") request.mayRepeat = true;
    }
  }

  /** Describes the first commit that no request explains. */
  unexplainedCommit(): string | undefined {
    let newest = -1;
    for (const [at, state] of this.commits.entries()) {
      const position = state ?? this.#deleteFrom(newest);
      const request = this.requests[position];
      const what = `commit ${at + 1} of [${this.commits.slice(Math.max(0, at - 4), at + 1)}]`;
      if (request === undefined || !mayCommit(request)) return `${what} was never accepted`;
      // A flush whose result was lost is repeated.
      const mayRepeat = this.#isWriteBehind || request.mayRepeat || state === null;
      if (!mayRepeat && this.commits.indexOf(state) < at) return `${what} is a repetition`;
      if (isUnordered(request)) continue;
      if (position < newest) return `${what} overwrites the newer request ${newest}`;
      newest = position;
    }
    return undefined;
  }

  /** The states in which nothing remains to be written. */
  finalStates(): readonly RowState[] {
    const last = this.requests.findLastIndex((request) => {
      return mayCommit(request) && request.outcome === "acknowledged" && !request.mayBeLost;
    });
    const states = this.requests.flatMap((request, at) => {
      const isPossible = mayCommit(request) && (at >= last || isUnordered(request));
      return isPossible ? [request.isDelete ? null : at] : [];
    });
    return last < 0 ? [null, ...states] : states;
  }

  /** The delete that constrains later commits least. */
  #deleteFrom(newest: number): number {
    const isDelete = (request: RowRequest): boolean => request.isDelete && mayCommit(request);
    const unordered = this.requests.findIndex((one) => isDelete(one) && isUnordered(one));
    if (unordered >= 0) return unordered;
    return this.requests.findIndex((one, at) => isDelete(one) && at >= newest);
  }
}

function mayCommit({ outcome, isInvalid }: RowRequest): boolean {
  return outcome !== "refused" && !isInvalid;
}

function isUnordered({ outcome, mayRepeat }: RowRequest): boolean {
  return outcome === "unknown" || mayRepeat;
}
