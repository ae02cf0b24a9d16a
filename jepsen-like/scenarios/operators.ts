// The simulated administrators of the random scenarios: they create, change, flush and drop their
// own namespaces, and hand shards over. Every config has a unique number that identifies it.

import type { Random } from "../../src/base/random.js";
import { type AdminAction, type AdminOperation, operatorNamespaces } from "../admin-history.js";

/** Chooses the next command of any operator. */
export class OperatorWorkload {
  readonly #shards: number;
  #marks = 100_000;
  /** The last observed version of each namespace. */
  readonly #versions = new Map<string, number>();

  /** @param shards the number of shards to hand over; 0 for no handovers */
  constructor(shards: number) {
    this.#shards = shards;
  }

  next(random: Random, name = random.pick(operatorNamespaces)): AdminAction {
    const draw = random.float();
    if (draw < 0.2) return { f: "create", name, mark: ++this.#marks };
    if (draw < 0.5) {
      const expectVersion = random.chance(0.5) ? (this.#versions.get(name) ?? 0) : 0;
      return { f: "set", name, mark: ++this.#marks, expectVersion };
    }
    if (draw < 0.65) return { f: "flush", name };
    if (draw < 0.75) return { f: "drop", name };
    if (draw < 0.9 || this.#shards === 0) return { f: "read", name };
    return { f: "hand-over", shard: random.between(0, this.#shards - 1) };
  }

  ended({ action, seen, replies }: AdminOperation): void {
    if (!("name" in action)) return;
    const version = seen?.version ?? replies.at(-1)?.index;
    if (version !== undefined) this.#versions.set(action.name, version);
  }
}
