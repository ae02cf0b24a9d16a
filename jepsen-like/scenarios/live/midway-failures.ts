// Draws the node failure that interrupts a change of the control plane.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveNode } from "../../world/live/live-node.js";
import { isolate } from "./link-nemeses.js";
import type { NemesisContext } from "./nemesis.js";
import { kill, pause } from "./process-nemeses.js";

export type Failure = {
  readonly node: LiveNode;
  readonly leader: string;
  readonly description: string;
  /** Injects the failure, and undoes it after a few leases. */
  readonly run: () => Promise<void>;
};

/** It is chosen in advance, since queries would miss the moment. */
export async function planFailure(
  context: NemesisContext,
  { source, target }: { readonly source: string; readonly target: string },
): Promise<Failure> {
  const { cluster, random } = context;
  const leader = (await cluster.leader())?.id ?? source;
  const [role, id] = random.pick(Object.entries({ source, target, leader }));
  const node = cluster.node(id);
  // A busy machine lengthens the lease, which the failure must outlast.
  const timed = { ...context, leaseMs: (await cluster.operator.leaseMs()) ?? context.leaseMs };
  const faults = {
    pause: () => pause(timed, 2.5, node),
    partition: () => isolate(timed, node),
    ...(!node.isNeverRestarted && { kill: () => kill(timed, [node]) }),
  };
  const [kind, begin] = random.pick(Object.entries(faults));
  const run = async (): Promise<void> => {
    context.markStart();
    const outcome = await begin();
    if (outcome.kind !== "installed") throw new Error(`no ${kind} of ${id}: ${outcome.why}`);
    await delay(outcome.lastsMs);
    await outcome.undo();
  };
  return { node, leader, description: `${kind} of the ${role} ${id}`, run };
}
