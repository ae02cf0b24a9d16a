// Faults (nemeses) for real clusters that keep changing the policies of namespaces in use.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../../src/model/cache-error.js";
import { planFailure } from "./midway-failures.js";
import {
  anyNode,
  type Nemesis,
  type NemesisContext,
  type Outcome,
  type RegisterContext,
} from "./nemesis.js";

type Policy = { readonly name: string; readonly config: Readonly<Record<string, string>> };

const flipEveryMs = 150;

export const policyNemeses = {
  "flip-policies": (context) =>
    flipPolicies(context, () => context.workload.policy(context.random), true),
  "flip-policies-under-fault": (context) =>
    flipPolicies(context, () => context.workload.policy(context.random), false),
} as const satisfies Record<string, Nemesis<RegisterContext>>;

export async function flipPolicies(
  context: NemesisContext,
  next: () => Policy,
  isAlone: boolean,
): Promise<Outcome> {
  // Requests go through every node, and every node must apply them.
  const nodes = { source: anyNode(context).id, target: anyNode(context).id };
  const failure = isAlone ? undefined : await planFailure(context, nodes);
  context.markStart();
  let flips = 0;
  let isOver = false;
  const flip = async (): Promise<void> => {
    for (; !isOver; await delay(flipEveryMs)) {
      const { name, config } = next();
      try {
        await context.cluster.operator.setNamespace(name, config);
        flips++;
      } catch (error) {
        if (!(error instanceof CacheError && error.retryable)) throw error;
      }
    }
  };
  const disturb = async (): Promise<void> => {
    await delay(context.leaseMs);
    await (failure?.run() ?? delay(3 * context.leaseMs));
    isOver = true;
  };
  await Promise.all([flip(), disturb()]);
  if (flips === 0) return { kind: "indeterminate", why: "no policy change succeeded" };
  return {
    kind: "installed",
    whom: [`${flips} changes`, failure?.description ?? []].flat().join(", "),
    victims: failure === undefined ? [] : [failure.node.id],
    lastsMs: 0,
    undo: async () => undefined,
  };
}
