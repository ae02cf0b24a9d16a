// The control state as the state machine of the Raft log. It decodes and applies commands, keeps
// the results of the last batch for their proposers, and notifies listeners of new states.

import { DecodeError } from "../../base/binary.js";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
} from "../../core/control/codec.js";
import { applyCommand, initialControlState } from "../../core/control/commands/apply.js";
import type { CommandResult } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { policyChanges } from "../../core/control/state/policy-view.js";
import type { LogEntry } from "../../core/raft/log-entry.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import type { LogIndex } from "../../model/ids.js";
import type { PolicyChange } from "../../model/policy.js";
import type { StateMachine } from "./raft-driver.js";

/** Called when the state has changed from `before` to `after`. */
export type ControlListener = (after: ControlState, before: ControlState) => void;

/** Enough for concurrent requests and their retries. */
const policiesMax = 16;

export class ControlMachine implements StateMachine {
  #state: ControlState = initialControlState;
  readonly #results = new Map<number, CommandResult>();
  #policies: readonly { readonly before: ControlState; readonly after: ControlState }[] = [];
  readonly #listeners: ControlListener[] = [];
  readonly #onUnreadable: (index: number, reason: string) => void;
  #stopped = false;

  /**
   * @param onUnreadable called once if this release cannot read a committed entry. Nothing is
   * applied after that, since this state would differ from that of all other nodes ⚑
   */
  constructor(onUnreadable: (index: number, reason: string) => void) {
    this.#onUnreadable = onUnreadable;
  }

  get version(): ClusterVersion {
    return this.#state.clusterVersion;
  }

  /** The state after the last applied entry. */
  get state(): ControlState {
    return this.#state;
  }

  /** Adds a listener, called once after every applied batch that changed something. */
  listen(listener: ControlListener): void {
    this.#listeners.push(listener);
  }

  /** The result of an entry in the last applied batch. */
  resultAt(index: number): CommandResult | undefined {
    return this.#results.get(index);
  }

  /** What a policy changed; undefined unless this process has applied its entry recently. */
  policyChangesAt(index: number): PolicyChange[] | undefined {
    const applied = this.#policies.find(({ after }) => after.appliedIndex === index);
    return applied && policyChanges(applied.before, applied.after);
  }

  apply(entries: readonly LogEntry[]): void {
    const before = this.#state;
    this.#results.clear();
    for (const entry of entries) {
      if (this.#stopped) return;
      if (entry.kind === "command") this.#applyOne(entry);
      else this.#state = { ...this.#state, appliedIndex: entry.index };
    }
    if (this.#stopped) return;
    for (const listener of this.#listeners) listener(this.#state, before);
  }

  restore(state: Uint8Array, lastIndex: LogIndex): void {
    const before = this.#state;
    const restored = this.#tryDecode(lastIndex, () => decodeControlState(state));
    if (restored === undefined) return;
    this.#state = { ...restored, appliedIndex: lastIndex };
    for (const listener of this.#listeners) listener(this.#state, before);
  }

  encode(): Uint8Array {
    return encodeControlState(this.#state);
  }

  #applyOne(entry: LogEntry): void {
    const logged = this.#tryDecode(entry.index, () => decodeLoggedCommand(entry.data));
    if (logged === undefined) return;
    const { state, result } = applyCommand(this.#state, entry.index, logged);
    if (logged.command.kind === "apply-policy" && result.ok) {
      const applied = { before: this.#state, after: state };
      this.#policies = [...this.#policies, applied].slice(-policiesMax);
    }
    this.#state = state;
    this.#results.set(entry.index, result);
  }

  /**
   * The result of `read`. If this release cannot read the entry, stops the state machine and
   * returns undefined.
   */
  #tryDecode<T>(index: number, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#stopped = true;
      this.#onUnreadable(index, error.message);
      return undefined;
    }
  }
}

export function applyFailure(index: number, reason: string): string {
  return `entry ${index} of the Raft log cannot be applied: ${reason}`;
}
