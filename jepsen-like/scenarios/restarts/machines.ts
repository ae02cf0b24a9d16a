// Stops and starts the nodes of the `restarts` scenario as a careful operator does: gracefully, and
// so that each is back within `return_wait`.

import type { Random } from "../../../src/base/random.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { Stage } from "../directed/fixture/stage.js";
import type { RestartModel } from "./model.js";
import type { RestartPlan } from "./plan.js";

/** The time from a node's stop until a later process has loaded its checkpoint. */
type Absence = {
  /** The part of it in which other nodes could have replaced its shards. */
  awaitedMs: number;
  starts: number;
};

const watchMs = 100;
/** What a late start may take: the rest of a stop, an election and the registration. */
const startMsMax = 12_000;
/** The product tolerates this many interrupted starts in a row, however long they take. */
const interruptionsMax = 3;

export class Machines {
  /** Whether any action may have lost a whole shard. */
  mayHaveLostShards = false;
  readonly #stage: Stage;
  readonly #plan: RestartPlan;
  readonly #model: RestartModel;
  readonly #random: Random;
  readonly #absences = new Map<SimNode, Absence>();
  readonly #oldCheckpoints = new Map<SimNode, () => void>();

  constructor(stage: Stage, plan: RestartPlan, model: RestartModel, random: Random) {
    this.#stage = stage;
    this.#plan = plan;
    this.#model = model;
    this.#random = random;
    for (const node of stage.others()) {
      node.stopTimeoutMs = plan.stopTimeoutMs;
      node.onEnd(() => {
        const failure = node.stopResult?.failure;
        stage.demand(!failure || this.mayHaveLostShards, "I57", `${node.id} ${failure}`);
      });
    }
  }

  /** Whether the node was stopped, and has not been started since. */
  isFirstStart(node: SimNode): boolean {
    return this.#absences.get(node)?.starts === 0;
  }

  /** Puts back the checkpoint with which the node last started. */
  restoreOldCheckpoint(node: SimNode): void {
    this.#oldCheckpoints.get(node)?.();
  }

  startAll(): void {
    this.awaitExits();
    for (const node of this.#stage.others()) this.start(node);
  }

  /** One node, or all of them. */
  someNodes(): readonly SimNode[] {
    const nodes = this.#stage.others();
    return this.#random.chance(0.5) ? nodes : [this.#random.pick(nodes)];
  }

  /** A launcher stops its whole cluster without handovers. */
  stopTogether(nodes: readonly SimNode[]): void {
    const all = this.#stage.others();
    const isWhole = nodes.length === all.length && all.every((one) => this.mayInterrupt(one));
    const handsOver = !isWhole || this.#random.chance(0.5);
    for (const node of nodes) this.stop(node, handsOver);
    this.awaitExits();
  }

  stop(node: SimNode, handsOver = true): void {
    if (node.running === undefined || !this.mayInterrupt(node)) return;
    this.beginAbsence(node);
    if (handsOver) node.terminate();
    else node.close();
  }

  beginAbsence(node: SimNode): void {
    node.disk.partMsMax = this.#plan.partMs.write;
    if (!this.#absences.has(node)) this.#absences.set(node, { awaitedMs: 0, starts: 0 });
  }

  /** Returns false if the node is already running. */
  start(node: SimNode, memoryBytes?: number): boolean {
    if (node.running !== undefined) return false;
    const absence = this.#absences.get(node);
    if (absence !== undefined) absence.starts++;
    this.#oldCheckpoints.set(node, node.disk.copyCheckpoint());
    node.itemBytesMax = memoryBytes;
    node.disk.partMsMax = this.#plan.partMs.read;
    node.boot();
    return true;
  }

  mayInterrupt(node: SimNode): boolean {
    const absence = this.#absences.get(node);
    if (absence === undefined || this.mayHaveLostShards) return true;
    return absence.starts <= interruptionsMax && !this.#isDue(absence);
  }

  #isDue({ awaitedMs }: Absence): boolean {
    return awaitedMs > this.#plan.returnWaitMs - startMsMax;
  }

  /** Starts each node before the others may give up on it. */
  watch(): void {
    const { cluster } = this.#stage;
    for (const [node, absence] of this.#absences) {
      const driver = node.running?.driver;
      if (driver?.member && !driver.isLoading && !node.leaving) this.#absences.delete(node);
      if (this.#canOthersServe(node)) absence.awaitedMs += watchMs;
      if (this.#isDue(absence) && !this.mayHaveLostShards) this.start(node);
    }
    cluster.scheduler.after(watchMs, () => this.watch());
  }

  /** Whether a quorum may be running, and a node with memory. */
  #canOthersServe(absent: SimNode): boolean {
    const { voters, autoVoters, regions } = this.#plan.knobs;
    const { cluster } = this.#stage;
    const nodes = this.#stage.others();
    const votes = nodes.slice(0, voters).filter(({ running }) => running).length;
    const hasMemory = (one: SimNode) => cluster.regionOf(one.id) !== regions?.witness;
    const hasTarget = nodes.some((one) => one !== absent && one.running && hasMemory(one));
    return hasTarget && (autoVoters === true || 2 * votes > voters);
  }

  excuseAll(): void {
    this.mayHaveLostShards = true;
    for (const namespace of this.#plan.namespaces) this.#model.excused.add(namespace);
  }

  awaitExits(): void {
    const nodes = this.#stage.others();
    const limitMs = 1.05 * this.#plan.stopTimeoutMs + 100;
    this.#stage.eventually("the exits", () => !nodes.some(({ leaving }) => leaving), limitMs);
  }
}
