// Starts planned changes of primary (handovers), and injects faults into the nodes involved, either
// shortly after the start or in a specific phase.

import { instant } from "../../../src/base/time.js";
import type { HandOverRecord } from "../../../src/core/control/state/operation.js";
import type { SimCluster } from "../../world/sim/sim-cluster.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { anyNode, type FaultContext, type Injected, nothingToUndo, somePrimary } from "./fault.js";
import { pause } from "./process-faults.js";

/** The phases of a handover, in order, as an observer can distinguish them. */
export type HandOverPhase = "begun" | "draining" | "released" | "transferred";

/** Asks for a handover of a shard. */
export function handOver(context: FaultContext): Injected {
  const shard = context.random.between(0, context.cluster.shardCount - 1);
  return requestHandOver(context, shard)
    ? { whom: `shard ${shard}`, undo: nothingToUndo }
    : undefined;
}

function requestHandOver(context: FaultContext, shard: number): boolean {
  const listener = anyNode(context).running;
  if (listener === undefined) return false;
  listener.process.run("client", () => {
    const deadline = instant(listener.clock.now() + 3000);
    const request = { shard, to: "", reason: "the suite asks" };
    listener.admin.failoverShard(
      request,
      { requestId: "", basisIndex: 0, deadline },
      () => undefined,
    );
  });
  return true;
}

/** Begins a handover, and a few steps later a fault hits one of the nodes involved. */
export function soonAfterHandOver(
  context: FaultContext,
  inject: (node: SimNode | undefined) => Injected,
): Injected {
  const { cluster, random } = context;
  const begun = handOver(context);
  if (begun === undefined) return undefined;
  const delayedFault = new DelayedFault(cluster);
  cluster.scheduler.after(random.float() * random.pick([2, 10, 60]), () => {
    const whom = random.pick([
      () => cluster.leader(),
      () => somePrimary(context),
      () => anyNode(context),
    ]);
    delayedFault.inject(() => inject(whom()));
  });
  return { whom: begun.whom, undo: () => delayedFault.end() };
}

/** How often the phase of a handover is checked, in true milliseconds. */
const pollMs = 0.5;
/** How long to wait for a phase. */
const phaseAwaitedMs = 1200;

/** Begins a handover and pauses one of its nodes exactly in a given phase. */
export function pauseInPhase(context: FaultContext, phase: HandOverPhase): Injected {
  const { cluster, random } = context;
  const shard = random.between(0, cluster.shardCount - 1);
  const from = cluster.primaryOf(shard);
  const before = cluster.control.newest.operationsBegun;
  if (from === undefined || !requestHandOver(context, shard)) return undefined;
  const delayedFault = new DelayedFault(cluster);
  const until = cluster.now + phaseAwaitedMs;
  const poll = (): void => {
    if (delayedFault.ended || cluster.now > until) return;
    const operation = operationAfter(cluster, before, shard);
    if (operation === undefined || phaseOf(operation, from) !== phase) {
      cluster.scheduler.after(pollMs, poll);
      return;
    }
    cluster.facts.phasePauses++;
    const target = cluster.nodes.get(operation.to.node);
    // There may be no leader just now.
    const whom = random.pick([() => from, () => target, () => cluster.leader()]);
    delayedFault.inject(() => pause(context, whom()));
  };
  poll();
  return { whom: `shard ${shard}, ${phase}`, undo: () => delayedFault.end() };
}

function operationAfter(
  cluster: SimCluster,
  begun: number,
  shard: number,
): HandOverRecord | undefined {
  const { operations, operationsBegun } = cluster.control.newest;
  for (let id = begun + 1; id <= operationsBegun; id++) {
    const operation = operations.get(id);
    if (operation?.kind === "hand-over" && operation.shard === shard) return operation;
  }
  return undefined;
}

function phaseOf(operation: HandOverRecord, from: SimNode): HandOverPhase | undefined {
  if (operation.phase === "done") return "transferred";
  if (operation.phase !== "releasing") return undefined;
  const replica = from.running?.driver.shard(operation.shard);
  if (replica?.record?.pendingOp !== operation.id) return "begun";
  if (replica.replica.released() !== undefined) return "released";
  return replica.replica.isPrimary() ? "begun" : "draining";
}

/** A second fault that follows later, unless the first has ended by then. */
class DelayedFault {
  readonly #cluster: SimCluster;
  #ended = false;
  #undo = nothingToUndo;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  get ended(): boolean {
    return this.#ended;
  }

  inject(begin: () => Injected): void {
    const fault = this.#ended ? undefined : begin();
    if (fault === undefined) return;
    this.#cluster.trace.event(this.#cluster.now, `strikes ${fault.whom}`);
    this.#undo = () => fault.undo();
  }

  end(): void {
    this.#ended = true;
    this.#undo();
  }
}
