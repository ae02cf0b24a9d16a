// Faults (nemeses) for real clusters that only change the workload: demanding client requests, and
// namespace policy changes while they run.

import { setTimeout as delay } from "node:timers/promises";
import type { Nemesis, NemesisContext, Outcome, RegisterContext } from "./nemesis.js";

export const loadNemeses = {
  "hot-key": async (context) => {
    const { whom, end } = context.workload.heat(context.random);
    return installed(context, whom, end);
  },
  "memory-pressure": async (context) =>
    installed(context, "large values", context.workload.press()),
  "flip-policies": (context) => flipPolicies(context),
} as const satisfies Record<string, Nemesis<RegisterContext>>;

function installed({ leaseMs }: NemesisContext, whom: string, end: () => void): Outcome {
  const undo = async (): Promise<void> => end();
  return { kind: "installed", whom, victims: [], lastsMs: 4 * leaseMs, undo };
}

/** Milliseconds between two changes. */
const flipEveryMs = 150;

/** Eviction policies and other limits of the workload's namespaces change repeatedly. */
async function flipPolicies(context: RegisterContext): Promise<Outcome> {
  const { cluster, random, workload } = context;
  let over = false;
  const flip = async (): Promise<void> => {
    const { name, config } = workload.policy(random);
    await cluster.operator.setNamespace(name, config);
  };
  await flip();
  const flipping = (async () => {
    while (!over) {
      await delay(flipEveryMs);
      await flip();
    }
  })();
  // An error is reported when the nemesis is undone.
  flipping.catch(() => undefined);
  const undo = async (): Promise<void> => {
    over = true;
    await flipping;
  };
  return { kind: "installed", whom: "namespaces", victims: [], lastsMs: 4 * context.leaseMs, undo };
}
