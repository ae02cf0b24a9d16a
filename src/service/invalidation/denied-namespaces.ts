// Empties a namespace in a client-side (near) cache whose user has lost the right to read it. The
// cache no longer gets that namespace's invalidations, and would otherwise take its values for
// fresh.

import type { HistoryRow } from "../../core/control/state/control-state.js";
import { lastRevocationIndex } from "../../core/control/state/history.js";
import type { AllowedNamespaces } from "../../model/access.js";
import type { Epoch } from "../../model/ids.js";
import type { EventRun, ShardUpdate } from "./shard-updates.js";

/** A user who may read only some namespaces. */
export type RestrictedUser = { readonly name: string; readonly readable: AllowedNamespaces };

/** Bounds the events that are added to each update. */
const namesMax = 32;

export class DeniedNamespaces {
  /** Only names that the subscriber has sent, since it must not learn any others. */
  readonly names = new Set<string>();
  readonly #user: RestrictedUser;
  readonly #revokedAt: number;
  #isComplete: boolean;

  /** @param namesAll whether the subscriber names every namespace that it caches */
  constructor(user: RestrictedUser, history: readonly HistoryRow[], namesAll: boolean) {
    this.#user = user;
    this.#revokedAt = lastRevocationIndex(history, user.name);
    this.#isComplete = namesAll;
  }

  addIfDenied(name: string): void {
    if (this.#user.readable.has(name)) return;
    if (this.names.size < namesMax) this.names.add(name);
    else this.#isComplete = false;
  }

  /** An epoch is a Raft index: a subscriber at a later one than the revocation has had its gap. */
  needsGapAfter(epoch: Epoch): boolean {
    return !this.#isComplete && epoch <= this.#revokedAt;
  }

  /** Once would not suffice, since a node with an older or newer state may still serve reads. */
  readonly invalidateIn = (update: ShardUpdate): ShardUpdate => {
    const { sequence, events, runs = [events] } = update;
    const added: EventRun = Array.from(this.names, (namespace) => {
      return { kind: "namespace", namespace, sequence };
    });
    return { ...update, events: [...events, ...added], runs: [...runs, added] };
  };
}
