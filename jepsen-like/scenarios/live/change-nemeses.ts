// Faults (nemeses) that reshard a real cluster or change its voters, alone or with a node failure
// midway. Each change runs as a `cachectl` process, whose exit code must match what happened.

import { setTimeout as delay } from "node:timers/promises";
import { demand } from "../../../src/drill/checkers/violation.js";
import {
  type Change,
  type ChangeContext,
  type ChangePlanner,
  changes,
  type Progress,
} from "./changes.js";
import { heal, untilSettled } from "./healing.js";
import { type Failure, planFailure } from "./midway-failures.js";
import { type Nemesis, noVictim, type Outcome, othersThan } from "./nemesis.js";

/** Small shards move within milliseconds. Slow links of the source prolong each phase. */
const linkDelayMs = 180;
const pollMs = 15;
const unknownOutcomeCode = 4;

type Disturbance = "none" | "failure" | "cancel";
type ChangeName = keyof typeof changes;

/** Each change alone, and with a kill, pause or partition of its source, target or the leader. */
export function forEachChange<T>(make: (nemesis: Nemesis<ChangeContext>, isAlone: boolean) => T) {
  const entries = Object.entries(changes).flatMap(([name, plan]) => [
    [name, make((context) => runChange(context, plan, "none"), true)],
    [`${name}-under-fault`, make((context) => runChange(context, plan, "failure"), false)],
  ]);
  return Object.fromEntries(entries) as Record<ChangeName | `${ChangeName}-under-fault`, T>;
}

export const changeNemeses = {
  ...forEachChange((nemesis) => nemesis),
  "cancel-reshard": (context) => {
    const name = context.random.pick(["move-shard", "merge-shards", "rebalance"] as const);
    return runChange(context, changes[name], "cancel");
  },
} as const satisfies Record<string, Nemesis>;

async function runChange(
  context: ChangeContext,
  plan: ChangePlanner,
  disturbance: Disturbance,
): Promise<Outcome> {
  const { cluster } = context;
  await untilSettled(cluster);
  context.markStart();
  const change = await plan(context);
  if (change === undefined) return noVictim;
  const failure = disturbance === "failure" ? await planFailure(context, change) : undefined;
  if (disturbance !== "none") delayLinks(context, change.source);
  const command = cluster.runCachectl(...change.args, ...(change.flags ?? []));
  const { phase, id } = disturbance === "none" ? absent : await untilBegun(change, command);
  const failedAt =
    failure && phase === "running" ? await inject(context, failure, change) : undefined;
  if (disturbance === "cancel" && phase === "running") {
    await cluster.operator.cachectl("operation", "cancel", `${id}`);
  }
  const what = change.args.join(" ");
  await heal(cluster, what, () => undefined);
  const { code, output } = await command;
  const end = await untilEnded(context, change);
  checkExitCode(code, end.phase, `cachectl ${what}: ${output}`);
  await change.revert?.();
  if (end.phase === "absent") return { kind: "indeterminate", why: `${what}: ${output}` };
  if (disturbance !== "none" && phase !== "running") {
    return { kind: "indeterminate", why: `${what} ended before it could be interrupted` };
  }
  const isMidway = failedAt !== undefined && (end.endedAt ?? Number.POSITIVE_INFINITY) > failedAt;
  const result = isMidway ? `${end.phase} under a fault` : end.phase;
  return {
    kind: "installed",
    whom: [what, failure?.description ?? [], result, `exit code ${code}`].flat().join(", "),
    change: `${change.kind} ${result}`,
    victims: failure === undefined ? [] : [failure.node.id],
    lastsMs: 0,
    undo: async () => undefined,
  };
}

/** Success means done, and a definite failure means not done. */
export function checkExitCode(code: number, phase: Progress["phase"], context: string): void {
  const isRight = code === unknownOutcomeCode || (phase === "done" ? code === 0 : code > 0);
  demand(
    isRight,
    "admin",
    () => `the exit code is ${code}, but the change is ${phase}; ${context}`,
  );
}

function delayLinks(context: ChangeContext, node: string): void {
  for (const other of othersThan(context, [node])) {
    context.cluster.network.setPair(node, other, { kind: "delay", delayMs: linkDelayMs });
  }
}

const absent: Progress = { phase: "absent" };

async function untilBegun(change: Change, command: Promise<unknown>): Promise<Progress> {
  for (;;) {
    const hasExited = await Promise.race([command.then(() => true), delay(pollMs, false)]);
    const progress = (await change.progress()) ?? absent;
    if (hasExited || progress.phase !== "absent") return progress;
  }
}

async function untilEnded({ cluster }: ChangeContext, change: Change): Promise<Progress> {
  let progress: Progress | undefined;
  await untilSettled(cluster, async () => {
    progress = await change.progress();
    return progress !== undefined && progress.phase !== "running";
  });
  return progress ?? absent;
}

/** Returns the Raft index that was committed when the failure began. */
async function inject(
  { cluster, random }: ChangeContext,
  failure: Failure,
  { kind }: Change,
): Promise<number> {
  // A split has few phases.
  await delay(random.float() ** 2 * (kind === "split" ? 1 : 6) * linkDelayMs);
  const view = await cluster.operator.raftOf(failure.leader).catch(() => undefined);
  await failure.run();
  return view?.commitIndex ?? Number.POSITIVE_INFINITY;
}
