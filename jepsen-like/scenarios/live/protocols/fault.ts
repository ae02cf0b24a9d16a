// A fault of the protocol scenario: a nemesis that also states what it may cost clients.

import type { Random } from "../../../../src/base/random.js";
import { limits } from "../../../../src/model/limits.js";
import type { Tolerance } from "../../../protocols/checkers/finding.js";
import type { Demand } from "../../../protocols/checkers/recovery.js";
import type { Round } from "../../../protocols/round.js";
import type { LiveNode } from "../../../world/live/live-node.js";
import type { Installed, NemesisContext, Outcome } from "../nemesis.js";

/**
 * The nodes by their role for the busiest shard. Faults choose victims by role, so that a seed hits
 * the same replicas wherever they are. A single node has all roles.
 */
export type Roles = Readonly<Record<"primary" | "backup" | "spare", LiveNode>>;

export type FaultContext = NemesisContext &
  Roles & {
    readonly round: Round;
    /** A slot of the busiest shard. */
    readonly slot: number;
  };

export type Fault = (
  context: FaultContext,
) => Promise<Tolerance & { readonly outcome: Outcome; readonly demand?: Demand }>;

/** The health summary must mention one of these while nodes are down or unreachable. */
const nodeCause = /\bn\d\b|node|leader|replica/;

export const noErrors: Tolerance = { errorsForMs: 0, cause: nodeCause };
/** Requests may fail until the fault ends. */
export const outage: Tolerance = { errorsForMs: Number.POSITIVE_INFINITY, cause: nodeCause };

/** Allows for an election, the expiry of a lease, and the takeover. */
export function failover({ leaseMs }: Pick<NemesisContext, "leaseMs">): Tolerance {
  return { errorsForMs: 2 * leaseMs + 3000, cause: nodeCause };
}

/** A lease is already partly used when a delay begins, and so may a deadline be. */
export function harmlessMs({ leaseMs }: Pick<NemesisContext, "leaseMs">): number {
  return Math.min(leaseMs / 2, limits.defaultDeadlineMs / 2);
}

/** Every duration up to the request deadline that nodes or the SDK use as a network timeout. */
const timeoutsMs = [75, 100, 150, 200, 250, 400, 500, 600, 1000, 1500, 2000, 3000, 5000];

/** The delays just below and just above each timeout and the lease, in ascending order. */
export function criticalDelays({ leaseMs }: Pick<NemesisContext, "leaseMs">): number[] {
  const delays = [...new Set([...timeoutsMs, leaseMs])].flatMap((ms) => [0.9 * ms, 1.25 * ms]);
  return delays.map(Math.round).sort((a, b) => a - b);
}

/** Three harmless delays, mostly long ones, since those also exceed the shorter timeouts. */
export function harmlessDelays(context: Pick<NemesisContext, "leaseMs" | "random">): number[] {
  const delays = criticalDelays(context).filter((ms) => ms <= harmlessMs(context));
  return [delays, delays.slice(-4), delays.slice(-2)].map((some) => context.random.pick(some));
}

/** Usually the primary. */
export function someReplica({ primary, backup, random }: Roles & { random: Random }): LiveNode {
  return random.chance(0.75) ? primary : backup;
}

/** The runner heals links and processes after `lastsMs`, and `undo` must revert anything else. */
export function installed(
  whom: string,
  victims: readonly LiveNode[],
  lastsMs = 0,
  undo: () => unknown = () => undefined,
): Installed {
  const ids = victims.map(({ id }) => id);
  return { kind: "installed", whom, victims: ids, lastsMs, undo: async () => void (await undo()) };
}
