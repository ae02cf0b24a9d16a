// Creates a Redis database that keeps all its keys in one hash slot, before a connection's first
// command on them. The slot and the stored keys depend on the namespace's id, so no such command
// can be routed earlier.

import { keysOf } from "../../../redis/commands/command.js";
import type { Args } from "../../../redis/types/args.js";
import { type Command, isClientCommand } from "../client.js";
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
    const keys = keysOf(command, args).length;
    if (!isScript(command) && keys === 0) return "ready";
    // Its reply does not depend on slots, so it only has to know that the database is still unused.
    const isPlainRead =
      !isClientCommand(command) &&
      command.writes !== true &&
      command.waitMs === undefined &&
      (keys === 1 || command.spread !== undefined);
    if (hasTried) return isPlainRead ? "ready" : "failed";
    this.#creation = "running";
    void (isPlainRead ? databases.refresh() : databases.create(namespace)).then(() => {
      this.#creation = "ended";
      this.#wake();
    });
    return "waiting";
  }
}
