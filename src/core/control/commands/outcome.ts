// The results of control plane commands: applied, rejected, or a batch that was applied in part.

import type { ErrorCode } from "../../../model/cache-error.js";
import type { ShardId } from "../../../model/ids.js";
import type { Shard, ShardExpectation } from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult } from "./command.js";

export type Refusal = { readonly code: ErrorCode; readonly message: string };

export function done(draft: Draft, value = 0): CommandResult {
  return { ok: true, index: draft.index, conflicts: [], value };
}

/** Rejects a command without changing the state. */
export function refused(draft: Draft, code: ErrorCode, message: string): CommandResult {
  return { ok: false, index: draft.index, code, message };
}

export function conflict(message: string): Refusal {
  return { code: "CONFLICT", message };
}

/** Applies items in order, skipping any that cannot be applied. */
export class Batch {
  readonly #draft: Draft;
  readonly #conflicts: ShardId[] = [];
  #firstRefusal: Refusal | undefined;
  #hasApplied = false;

  constructor(draft: Draft) {
    this.#draft = draft;
  }

  /**
   * Applies an item if the shard is in the expected state.
   * @param apply makes the change, or returns a reason without changing anything
   */
  applyIfCurrent(expect: ShardExpectation, apply: (shard: Shard) => Refusal | undefined): void {
    this.#apply(expect.shard, checkExpectation(this.#draft, expect), apply);
  }

  /** Applies an item regardless of the shard's state; only `apply` can reject it. */
  shard(id: ShardId, apply: (shard: Shard) => Refusal | undefined): void {
    this.#apply(id, this.#draft.shard(id) ?? shardNotFound(id), apply);
  }

  /** Records an outcome that belongs to no batch item. */
  addOutcome(refusal: Refusal | undefined): void {
    if (refusal === undefined) this.#hasApplied = true;
    else this.#firstRefusal ??= refusal;
  }

  #apply(id: ShardId, shard: Shard | Refusal, apply: (shard: Shard) => Refusal | undefined): void {
    const refusal = isShard(shard) ? apply(shard) : shard;
    if (refusal === undefined) {
      this.#hasApplied = true;
      return;
    }
    this.#firstRefusal ??= refusal;
    this.#conflicts.push(id);
  }

  /** The result is a failure only if nothing could be applied. */
  result(value = 0): CommandResult {
    const { index } = this.#draft;
    if (!this.#hasApplied && this.#firstRefusal !== undefined)
      return { ok: false, index, ...this.#firstRefusal };
    return { ok: true, index, conflicts: this.#conflicts, value };
  }
}

/** The shard if it is in exactly the expected state, else the reason. */
export function checkExpectation(draft: Draft, expect: ShardExpectation): Shard | Refusal {
  const shard = draft.shard(expect.shard);
  if (shard === undefined) return shardNotFound(expect.shard);
  // ⚑ in-sync-config-version
  if (shard.epoch === expect.epoch && shard.configVersion === expect.configVersion) return shard;
  return conflict(
    `shard ${shard.id} is at epoch ${shard.epoch}, version ${shard.configVersion}; ` +
      `expected ${expect.epoch}, ${expect.configVersion}`,
  );
}

function shardNotFound(id: ShardId): Refusal {
  return { code: "NOT_FOUND", message: `no shard ${id}` };
}

function isShard(result: Shard | Refusal): result is Shard {
  return "slots" in result;
}
