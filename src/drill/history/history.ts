// The history of a test run: the clients' operations and results, with start and end times.
// Checkers use nothing else, so they can be tested on hand-made histories.

/** The outcome: applied, definitely not applied, or indeterminate. */
export type Ending = "ok" | "fail" | "info";

/** The request of an operation, in the terms of its checker. */
export type Action =
  | { readonly f: "get" }
  /** Writes a value that is used only once; it expires after `ttlMs`, if given. */
  | { readonly f: "set"; readonly value: string; readonly ttlMs?: number }
  /** Writes only if there is no value. */
  | { readonly f: "add"; readonly value: string }
  /**
   * Replaces a value that was read, named by its version. If a failover loses a write that is being
   * retried, its value may get a second version.
   */
  | {
      readonly f: "cas";
      readonly from: string;
      readonly fromVersion?: number;
      readonly value: string;
    }
  | { readonly f: "delete" }
  | { readonly f: "increment"; readonly delta: number }
  /** Invalidates all items of the namespace that have the tag; `key` is empty. */
  | {
      readonly f: "invalidate";
      readonly tag: string;
      /** Whether it waits for every replica and every near cache. */
      readonly everywhere?: boolean;
    }
  /** Invalidates all items of the namespace by a command of the control plane; `key` is empty. */
  | { readonly f: "flush" };

/** The result of an operation that ended ok. */
export type Result = {
  /** get: the value, undefined on a miss. increment: the sum as text. */
  readonly value?: string | undefined;
  /** Whether a conditional write was stored. */
  readonly stored?: boolean;
  /** The item's version: of the write, or of the value read; 0 on a miss. */
  readonly version: number;
  /** The greatest sequence that the response reveals. */
  readonly sequence: number;
  readonly shard: number;
  readonly epoch: number;
  /** invalidate: the sequence of the invalidation in each shard. */
  readonly parts?: readonly {
    readonly shard: number;
    readonly sequence: number;
    /** The slots that were reached, if the world reports them. */
    readonly slots?: { readonly lo: number; readonly hi: number };
  }[];
};

export type Operation = {
  readonly id: number;
  readonly client: number;
  readonly namespace: string;
  readonly key: string;
  readonly action: Action;
  /** Whether the reply waited until every in-sync replica had the effect. */
  readonly insync: boolean;
  /** For reads: true if served by the primary, false if any replica could serve it. */
  readonly linearizable: boolean;
  /** For a delete: whether it has an identity, and its namespace holds more than copies. */
  readonly deduplicated?: boolean | undefined;
  readonly invokedAt: number;
  /** Infinite if it is unknown whether it took or will take effect. */
  endedAt: number;
  ending: Ending;
  answer: Result | undefined;
  /** Requests sent for it; where that is allowed (delete), more than one may have taken effect. */
  attempts: number;
  /** The last error, as text. */
  error: string;
};

/** The part of an operation that the latency and throughput charts need. */
export type Timing = Pick<Operation, "invokedAt" | "endedAt" | "ending">;

/** All operations of a run, in the order in which they began. */
export class History {
  readonly #operations: Operation[];

  /** @param operations a part of another history, to check it alone */
  constructor(operations: readonly Operation[] = []) {
    this.#operations = [...operations];
  }

  get operations(): readonly Operation[] {
    return this.#operations;
  }

  /** Starts an operation. Its outcome is indeterminate until it completes. */
  begin(
    started: Pick<
      Operation,
      | "client"
      | "namespace"
      | "key"
      | "action"
      | "insync"
      | "linearizable"
      | "deduplicated"
      | "invokedAt"
    >,
  ): Operation {
    const operation: Operation = {
      id: this.#operations.length,
      endedAt: Number.POSITIVE_INFINITY,
      ending: "info",
      answer: undefined,
      attempts: 0,
      error: "",
      ...started,
    };
    this.#operations.push(operation);
    return operation;
  }

  /** The operations on each key of a namespace, without those that definitely did nothing. */
  byKey(namespace: string): Map<string, Operation[]> {
    const keys = new Map<string, Operation[]>();
    for (const operation of this.#operations) {
      if (operation.namespace !== namespace || operation.key === "") continue;
      if (operation.ending === "fail") continue;
      const existing = keys.get(operation.key);
      if (existing === undefined) keys.set(operation.key, [operation]);
      else existing.push(operation);
    }
    return keys;
  }
}

export function operationText(operation: Operation): string {
  const { id, client, namespace, key, action, invokedAt, endedAt, ending, answer } = operation;
  const { f, ...details } = action;
  const args = Object.values(details).join("→");
  const outcome =
    answer === undefined
      ? operation.error
      : [
          ...(answer.stored === false ? ["not met"] : []),
          ...(answer.value === undefined ? [] : [answer.value]),
          // Histories of other tools have no versions.
          ...(Number.isNaN(answer.version) ? [] : [`v${answer.version}`]),
          `e${answer.epoch}`,
        ].join(" ");
  const end = Number.isFinite(endedAt) ? endedAt.toFixed(2) : "?";
  const times = `${invokedAt.toFixed(2)}–${end}`;
  return `#${id} c${client} ${times} ${namespace}/${key} ${f} ${args} ${ending} ${outcome}`.trim();
}
