// Submits a command to the Raft log from any node. If this node is the leader, it proposes the
// command, otherwise it forwards it to the leader, retrying until the deadline. Retries are safe,
// because admin requests have a request id, and all others use compare-and-set.

import { Reader, Writer } from "../../base/binary.js";
import { after, earlier, type Instant } from "../../base/time.js";
import {
  decodeLoggedCommand,
  encodeLoggedCommand,
  resultFormat,
} from "../../core/control/codec.js";
import {
  type Command,
  type CommandResult,
  firstVersionOf,
  type LoggedCommand,
  loggedCommand,
} from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { CacheError } from "../../model/cache-error.js";
import { type ClusterVersion, supportedVersions } from "../../model/cluster-version.js";
import type { NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";
import type { PeerCalls } from "../peer-calls.js";
import type { ControlMachine } from "./control-machine.js";
import type { RaftDriver } from "./raft-driver.js";

export type SubmitResult =
  | { readonly ok: true; readonly result: CommandResult }
  | { readonly ok: false; readonly error: CacheError };

export type Submission = {
  readonly command: Command;
  /** Makes the command exactly-once; undefined for commands protected by compare-and-set. */
  readonly requestId: string | undefined;
  /** The requesting user, recorded in the history. */
  readonly by?: string | undefined;
  readonly basisIndex: number;
  readonly deadline: Instant;
  /**
   * If no leader is known at this time, the command is refused; undefined means at the deadline.
   */
  readonly leaderDeadline?: Instant;
};

export type SubmitterOptions = {
  readonly self: NodeId;
  readonly raft: RaftDriver;
  readonly machine: ControlMachine;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The leader, as far as this node knows. */
  readonly leader: () => NodeId | undefined;
  /** The reason why this node, as the leader, refuses a command now. */
  readonly refusal: (command: Command) => CommandResult | undefined;
  /** The nodes to try round-robin while no leader is known. */
  readonly voters: () => readonly NodeId[];
};

/** The timeout for one attempt at the leader. */
const attemptMs = 1000;
/** The timeout per voter while no leader is known. Most only reply that they are not the leader. */
const searchMs = 200;
/** Milliseconds before the next attempt. */
const retryDelayMs = 50;

/** `not-leader` guarantees that this attempt did not append the command to the log. */
type AttemptCode = "done" | "not-leader" | "unknown";

const codes: readonly AttemptCode[] = ["done", "not-leader", "unknown"];

type AttemptCallback = (code: AttemptCode, result: CommandResult | undefined) => void;

type Reply = { readonly code: AttemptCode; readonly result: CommandResult | undefined };

export class Submitter {
  readonly #options: SubmitterOptions;
  #voterIndex = 0;
  /** The number of {@link submitOnce} calls in flight. */
  #inFlightCount = 0;

  constructor(options: SubmitterOptions) {
    this.#options = options;
    options.calls.serve("submit", ({ from, payload, reply }) => {
      const logged = decodeLoggedCommand(payload);
      const settle: AttemptCallback = (code, result) =>
        reply(encodeResponse({ code, result }, this.#version()));
      const leader = options.leader();
      // A registering node may know only the initial voters, none of which may be the leader now.
      const isRegistering = logged.command.kind === "register" && logged.command.node === from;
      if (isRegistering && leader !== undefined && leader !== options.self && leader !== from) {
        this.#forward(leader, payload, after(options.clock.now(), searchMs), settle);
      } else this.#proposeLocally(logged, settle);
    });
  }

  /** Submits a command. Calls `done` exactly once, at the deadline at the latest. */
  submit(submission: Submission, done: (submitted: SubmitResult) => void): void {
    const { command, requestId, by, basisIndex } = submission;
    // An entry that cannot be decoded would stop the state machine of every node.
    const problem = loggedCommand.wrong?.({ command, requestId, by, basisIndex, at: 0 });
    if (problem === undefined) {
      this.#attempt(submission, false, done);
      return;
    }
    const index = this.#options.machine.state.appliedIndex;
    done({ ok: true, result: { ok: false, index, code: "INVALID_ARGUMENT", message: problem } });
  }

  /**
   * Sends a command to the leader once. Its proposer repeats it until it is applied. Does nothing
   * while no leader is known, or `limits.offersMax` others are in flight. Retrying faster than a
   * busy leader responds would overwhelm it.
   */
  submitOnce(command: Command, basisIndex: number): void {
    const { clock, leader, self } = this.#options;
    const to = leader();
    if (to === undefined || this.#inFlightCount >= limits.offersMax) return;
    this.#inFlightCount++;
    const logged = { requestId: undefined, basisIndex, at: clock.wall(), command };
    const deadline = after(clock.now(), attemptMs);
    const settle: AttemptCallback = () => {
      this.#inFlightCount--;
    };
    if (to === self) this.#proposeLocally(logged, this.#withDeadline(deadline, settle));
    else this.#forward(to, encodeLoggedCommand(logged, this.#version()), deadline, settle);
  }

  #attempt(
    submission: Submission,
    maybeApplied: boolean,
    done: (submitted: SubmitResult) => void,
  ): void {
    const { clock, self } = this.#options;
    const now = clock.now();
    const leaderless = this.#options.leader() === undefined;
    const cannotSucceed = leaderless && now >= leaderDeadlineOf(submission);
    if (now >= submission.deadline || cannotSucceed) {
      done({ ok: false, error: this.#timeoutError(maybeApplied) });
      return;
    }
    if (leaderless && submission.requestId !== undefined) {
      // A registered node learns of every leader that it can reach. It therefore contacts no other
      // node, so that a later rejection is definite.
      this.#retryLater(submission, maybeApplied, done);
      return;
    }
    const logged: LoggedCommand = {
      requestId: submission.requestId,
      basisIndex: submission.basisIndex,
      at: clock.wall(),
      by: submission.by,
      command: submission.command,
    };
    const target = this.#target();
    const settle: AttemptCallback = (code, result) => {
      if (code === "done" && result !== undefined) done({ ok: true, result });
      else this.#retryLater(submission, maybeApplied || code === "unknown", done);
    };
    if (target === self) {
      const settleOnce = this.#withDeadline(submission.deadline, settle);
      this.#proposeLocally(logged, settleOnce);
      return;
    }
    const timeout = leaderless ? searchMs : attemptMs;
    const deadline = earlier(submission.deadline, after(now, timeout));
    this.#forward(target, encodeLoggedCommand(logged, this.#version()), deadline, settle);
  }

  /** The version of requests and responses. A starting node has not applied the current one yet. */
  #version(): ClusterVersion {
    return Math.max(this.#options.machine.version, supportedVersions.oldest);
  }

  #forward(to: NodeId, payload: Uint8Array, deadline: Instant, settle: AttemptCallback): void {
    const request = { to, method: "submit", payload, deadline, decode: decodeResponse } as const;
    this.#options.calls.call(request, (outcome) => {
      if (outcome.kind === "answered") settle(outcome.answer.code, outcome.answer.result);
      else settle(outcome.kind === "unsent" ? "not-leader" : "unknown", undefined);
    });
  }

  /** Settles a proposal as unknown if it has not ended by the deadline. */
  #withDeadline(deadline: Instant, settle: AttemptCallback): AttemptCallback {
    let open = true;
    const once: AttemptCallback = (code, result) => {
      if (!open) return;
      open = false;
      timer.cancel();
      settle(code, result);
    };
    const { timers, clock } = this.#options;
    const timer = timers.after(deadline - clock.now(), () => once("unknown", undefined));
    return once;
  }

  #retryLater(
    submission: Submission,
    maybeApplied: boolean,
    done: (submitted: SubmitResult) => void,
  ): void {
    const { timers, clock } = this.#options;
    const pause = Math.max(0, Math.min(retryDelayMs, submission.deadline - clock.now()));
    timers.after(pause, () => this.#attempt(submission, maybeApplied, done));
  }

  #target(): NodeId {
    const { leader, self } = this.#options;
    const leaderId = leader();
    if (leaderId !== undefined) return leaderId;
    this.#voterIndex++;
    const voters = this.#options.voters();
    return voters[this.#voterIndex % Math.max(1, voters.length)] ?? self;
  }

  #timeoutError(maybeApplied: boolean): CacheError {
    return maybeApplied
      ? new CacheError(
          "INDETERMINATE",
          "timed out waiting for a Raft leader to confirm the request",
        )
      : new CacheError("NO_LEADER", "no Raft leader: changes need a majority of the voters");
  }

  #proposeLocally(logged: LoggedCommand, settle: AttemptCallback): void {
    const { raft, machine, clock, refusal, leader, self } = this.#options;
    // No command may precede the bootstrap or the migration. The sender will retry.
    // ⚑ commands-await-migration
    if (machine.version < supportedVersions.oldest) {
      settle("not-leader", undefined);
      return;
    }
    const registration =
      leader() === self ? appliedRegistration(logged.command, machine.state) : undefined;
    const response = refusal(logged.command) ?? registration;
    if (response !== undefined) {
      settle("done", response);
      return;
    }
    // The sender has applied an upgrade that this node has not. It will retry.
    if (firstVersionOf(logged.command.kind) > raft.version) {
      settle("not-leader", undefined);
      return;
    }
    let index = 0;
    const bytes = encodeLoggedCommand(logged, raft.version);
    const proposed = raft.propose([bytes], clock.now(), (outcome) => {
      if (outcome === "applied") settle("done", machine.resultAt(index));
      else settle(outcome === "replaced" ? "not-leader" : "unknown", undefined);
    });
    if (proposed.ok) index = proposed.firstIndex;
    else settle("not-leader", undefined);
  }
}

/**
 * Returns the result of an already applied registration. A lagging process would otherwise keep
 * extending the log that it is trying to catch up with.
 */
function appliedRegistration(command: Command, state: ControlState): CommandResult | undefined {
  if (command.kind !== "register") return undefined;
  const record = state.nodes.get(command.node);
  if (record?.bootId !== command.bootId || record.state === "GONE") return undefined;
  return { ok: true, index: state.appliedIndex, conflicts: [], value: record.incarnation };
}

function leaderDeadlineOf({ leaderDeadline: by, deadline }: Submission): Instant {
  return by === undefined ? deadline : earlier(by, deadline);
}

/** The leader's response to a forwarded command. */
export function encodeResponse({ code, result }: Reply, version: ClusterVersion): Uint8Array {
  const writer = new Writer(64).u8(codes.indexOf(code));
  const write = (to: Writer, value: CommandResult) => to.raw(resultFormat.encode(value, version));
  return writer.optional(result, write).finish();
}

/** @throws {DecodeError} when the bytes are malformed */
export function decodeResponse(bytes: Uint8Array): Reply {
  const reader = new Reader(bytes);
  const code = codes[reader.u8()] ?? "unknown";
  return { code, result: reader.optional((from) => resultFormat.decode(from.raw(from.remaining))) };
}
