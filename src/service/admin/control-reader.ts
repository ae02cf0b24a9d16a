// Linearizable reads of the control state. Without a leader, a node can return its local state
// together with its age.

import { counter, message, optional } from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError, type ErrorCode } from "../../model/cache-error.js";
import type { Waiters } from "./waiters.js";

/** The freshness of a control state read. */
export type StateAge = {
  /** Whether the leader confirmed that nothing newer was committed before the read. */
  readonly confirmed: boolean;
  /** How long this node has been without a leader; 0 if it has one. */
  readonly leaderlessMs: number;
};

/** Refusals that depend on the state of the cluster. All others depend only on the request. */
const stateDependentCodes: ReadonlySet<ErrorCode> = new Set([
  "BUDGET_EXCEEDED",
  "CONFLICT",
  "NAMESPACE_EXISTS",
  "NOT_FOUND",
  "UNKNOWN_NAMESPACE",
]);

/** Marks a refusal as not final if no leader confirmed the state behind it. */
export function flagIfUnconfirmed(error: CacheError, { confirmed }: StateAge): CacheError {
  if (confirmed || !stateDependentCodes.has(error.code)) return error;
  return new CacheError(
    "NO_LEADER",
    `${error.message} (may be out of date: no Raft leader has confirmed this node's state)`,
    { cause: error },
  );
}

/** The index that the leader confirmed, or undefined if the node is not the leader. */
export const readIndexResponse = message(optional(counter()));

const emptyPayload = new Uint8Array(0);
/** Milliseconds that a read waits for the leader before it uses the local state. */
const barrierMs = 1000;

export class ControlReader {
  readonly #node: NodeDriver;
  readonly #waiters: Waiters;
  /** When this node last knew a leader, or started. */
  #leaderSeenAt: Instant;

  constructor(node: NodeDriver, waiters: Waiters) {
    this.#node = node;
    this.#waiters = waiters;
    this.#leaderSeenAt = node.options.ports.clock.now();
    node.calls.serve("read-index", ({ reply }) => {
      node.readIndex((index) => {
        reply(readIndexResponse.encode(index));
      });
    });
    node.onTick((now) => {
      if (node.leader !== undefined) this.#leaderSeenAt = now;
    });
  }

  /** Waits until everything committed so far is applied here; only briefly without a leader. */
  read(deadline: Instant, respond: (state: ControlState, asOf: StateAge) => void): void {
    const { clock } = this.#node.options.ports;
    const limit = earlier(deadline, after(clock.now(), barrierMs));
    this.#readIndex(limit, (index) => {
      this.whenApplied(index ?? 0, limit, (inTime) => {
        const hasLeader = this.#node.leader !== undefined;
        const leaderlessMs = hasLeader
          ? 0
          : Math.max(1, Math.round(clock.now() - this.#leaderSeenAt));
        respond(this.#node.state, { confirmed: index !== undefined && inTime, leaderlessMs });
      });
    });
  }

  whenApplied(index: number, deadline: Instant, done: (inTime: boolean) => void): void {
    this.#waiters.wait(() => this.#node.state.appliedIndex >= index, deadline, done);
  }

  #readIndex(deadline: Instant, done: (index: number | undefined) => void): void {
    const { leader, self } = this.#node;
    if (leader === self) {
      let index: number | undefined;
      let isDone = false;
      this.#node.readIndex((confirmed) => {
        index = confirmed;
        isDone = true;
      });
      this.#waiters.wait(
        () => isDone,
        deadline,
        () => done(index),
      );
      return;
    }
    if (leader === undefined) {
      done(undefined);
      return;
    }
    const request = {
      to: leader,
      method: "read-index",
      payload: emptyPayload,
      deadline,
      decode: readIndexResponse.decode,
    } as const;
    this.#node.calls.call(request, (outcome) => {
      done(outcome.kind === "answered" ? outcome.answer : undefined);
    });
  }
}
