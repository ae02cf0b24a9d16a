// Creates a single-slot database before a connection's first command on its keys. The slot and the
// stored keys depend on the namespace's id, so no such command can be routed earlier.

import { keysOf } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import type { Command } from "../client.js";
import { isScript } from "../commands/scripting.js";
import type { Databases } from "../databases.js";

export const notCreatedError = "CLUSTERDOWN the database could not be created; see cachectl status";

export class FirstUse {
  readonly #wake: () => void;
  #creation: "none" | "running" | "ended" = "none";

  constructor(wake: () => void) {
    this.#wake = wake;
  }

  /** After `waiting`, the connection is woken, and calls this again for the same command. */
  check(
    databases: Databases,
    namespace: string,
    command: Command,
    args: Args,
  ): "ready" | "waiting" | "failed" {
    if (this.#creation === "running") return "waiting";
    const hasTried = this.#creation === "ended";
    this.#creation = "none";
    if (!databases.areSingleSlot || !databases.isUnused(namespace)) return "ready";
    if (!isScript(command) && keysOf(command, args).length === 0) return "ready";
    if (hasTried) return "failed";
    this.#creation = "running";
    void databases.create(namespace).then(() => {
      this.#creation = "ended";
      this.#wake();
    });
    return "waiting";
  }
}
