// Checks that once a change of namespace settings is reported as effective, no primary responds
// under the older settings (invariant I17). Each response is checked as it leaves its node.

import { demand } from "../../src/drill/checkers/violation.js";
import type { Attempt, SimRequest } from "../world/sim/sim-listener.js";
import type { RunningNode } from "../world/sim/sim-node.js";
import type { ControlChecker } from "./control-checker.js";

/** Watches the configs under which primaries reply. */
export class ConfigChecker {
  readonly #control: ControlChecker;
  #repliesUnderChange = 0;

  constructor(control: ControlChecker) {
    this.#control = control;
  }

  /** Replies of primaries while a change of their namespace was committed but not yet effective. */
  get repliesUnderChange(): number {
    return this.#repliesUnderChange;
  }

  /** Checks a response as it leaves a node. */
  checkResponse(node: RunningNode, query: SimRequest, attempt: Attempt): void {
    if (attempt.kind !== "reply" || query.kind !== "data") return;
    const { request } = query;
    if (request.kind === "get" && (request.readMode ?? "linearizable") !== "linearizable") return;
    const { shard, epoch } = attempt.reply.fence;
    const replica = node.driver.shard(shard);
    if (replica?.record?.primary?.node !== node.driver.self || replica.replica.epoch() !== epoch)
      return;
    const committed = this.#control.newest.namespaces.get(request.namespace);
    const running = replica.store.resolve(request.namespace);
    // Dropped, or created again: the name now belongs to another namespace.
    if (committed === undefined || running === undefined || running.id !== committed.id) return;
    if (committed.effectiveVersion < committed.version) this.#repliesUnderChange++;
    // A process that paused after it checked its lease may respond late: that is unavoidable.
    if (node.process.stalled) return;
    demand(running.version >= committed.effectiveVersion, "I17", () => {
      const runs = `${request.namespace} at version ${running.version}`;
      const who = `${node.driver.self} answers for shard ${shard} (epoch ${epoch})`;
      return `${who} under ${runs}, although ${committed.effectiveVersion} is effective`;
    });
  }
}
