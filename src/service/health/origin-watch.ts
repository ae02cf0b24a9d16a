// Finds this node's write-behind changes that do not reach their origin, and its open circuit
// breakers. The texts name no node and no count, so that those of all nodes are listed once.

import { getOrCreate } from "../../base/maps.js";
import { oneLine } from "../../base/one-line.js";
import type { Duration } from "../../base/time.js";
import type { Warning } from "../../driver/node-warnings.js";
import type { FlushBacklog } from "../../driver/shard/shard-flushes.js";
import { ConditionAges } from "./condition-ages.js";
import { namespacesText } from "./job-texts.js";

/** Longer than a worker's restart and the backoff after it. */
const stalledMs: Duration = 35_000;
const openMs: Duration = 15_000;

export type OriginFacts = {
  readonly backlogs: readonly FlushBacklog[];
  /** The error of a namespace's last flush. */
  readonly flushError: (namespace: string) => string | undefined;
  /** The namespaces whose circuit breaker rejects loads. */
  readonly openBreakers: readonly string[];
};

export class OriginWatch {
  readonly #open = new ConditionAges();

  check({ backlogs, flushError, openBreakers }: OriginFacts, elapsedMs: Duration): Warning[] {
    this.#open.update(openBreakers, elapsedMs);
    const namesOf = (isAffected: (backlog: FlushBacklog) => boolean): string[] => [
      ...new Set(backlogs.filter(isAffected).map(({ namespace }) => namespace)),
    ];
    const stalledBy = new Map<string | undefined, string[]>();
    for (const name of namesOf(({ waitedMs }) => waitedMs >= stalledMs).sort()) {
      getOrCreate(stalledBy, flushError(name), () => []).push(name);
    }
    return [
      ...Array.from(stalledBy, ([error, names]) => stalledWarning(names, error)),
      ...namesOf(({ hasRefused }) => hasRefused).map(rejectedWarning),
      ...openBreakers.filter((name) => this.#open.hasLasted(name, openMs)).map(breakerWarning),
    ];
  }
}

function stalledWarning(names: readonly string[], error: string | undefined): Warning {
  const cause = oneLine(error ?? "the database is slow, or a row is locked");
  const text =
    `write-behind of ${namespacesText(names)} is stalled (${cause}), so acknowledged changes ` +
    "exist only in the cache: check the database, and see `cachectl origin status`";
  return { kind: "write_behind_stalled", text, subject: `${names[0]}` };
}

function rejectedWarning(name: string): Warning {
  const text =
    `the origin has rejected write-behind changes of ${namespacesText([name])}, which exist ` +
    `only in the cache: list them with \`cachectl origin failed ${name}\`, then correct ` +
    "the cause or run `origin drop`";
  return { kind: "write_behind_rejected", text };
}

function breakerWarning(name: string): Warning {
  const text =
    `the circuit breaker of ${namespacesText([name])} is open because its loads fail, so ` +
    "callers get stale values or errors: check the origin, and the loaders' errors";
  return { kind: "breaker_open", text };
}
