// Checks that nothing but the migration happens below the previous release's cluster version: no
// command is logged, no process registers, and no shard opens. The nodes have no rules for it.

import { decodeLoggedCommand, versionNeeded } from "../../src/core/control/codec.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { NodeDriver } from "../../src/driver/node.js";
import { logIndex } from "../../src/model/ids.js";
import { previousRelease } from "../world/sim/sim-network.js";

const oldest = previousRelease.versions.newest;

export class MigrationChecker {
  readonly #storedTerm: number;
  /** The processes that have applied a supported version, and whose log was checked then. */
  readonly #migrated = new WeakSet<NodeDriver>();

  /** @param storedTerm the last term of the entries that were on the disks at the start */
  constructor(storedTerm: number) {
    this.#storedTerm = storedTerm;
  }

  /** Checks a process after each of its steps. */
  check(driver: NodeDriver): void {
    if (this.#migrated.has(driver)) return;
    this.#checkLog(driver);
    const version = driver.state.clusterVersion;
    if (version >= oldest) {
      this.#migrated.add(driver);
      return;
    }
    const isIdle = driver.member === undefined && [...driver.shardDrivers()].length === 0;
    demand(isIdle, "I4", () => `${driver.self} is registered at cluster version ${version}`);
  }

  #checkLog(driver: NodeDriver): void {
    const { purgedIndex, lastIndex } = driver.raftStatus();
    for (let index = purgedIndex + 1; index <= lastIndex; index++) {
      const entry = driver.raftEntry(logIndex(index));
      if (entry?.kind !== "command" || entry.term <= this.#storedTerm) continue;
      // The version never falls within a log, so the first new command decides.
      const version = versionNeeded(entry.data);
      demand(version >= oldest, "I4", () => {
        const { kind } = decodeLoggedCommand(entry.data).command;
        return `${driver.self} has logged ${kind} at cluster version ${version}, in entry ${index}`;
      });
      return;
    }
  }
}
