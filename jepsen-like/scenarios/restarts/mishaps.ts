// The accidents of the `restarts` scenario. The operator repairs each within seconds, so none
// excuses any loss.

import type { Random } from "../../../src/base/random.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { waitFor } from "../directed/fixture/parts.js";
import type { Stage } from "../directed/fixture/stage.js";
import type { Machines } from "./machines.js";

const clockStepsMs = [2000, 120_000, 3_600_000];
const repairMs = [500, 3000, 8000];
/** An election, a lease before the fence, and the load of a checkpoint. */
const resumeMsMax = 14_000;

export class Mishaps {
  readonly #stage: Stage;
  readonly #machines: Machines;
  readonly #random: Random;
  /** Whether a node has kept a new data directory, and so may have lost its vote. */
  #hasLostDisk = false;

  constructor(stage: Stage, machines: Machines, random: Random) {
    this.#stage = stage;
    this.#machines = machines;
    this.#random = random;
  }

  actions(): Record<string, () => void> {
    return {
      "clock-step": () => this.#stepClock(),
      "full-disks": () => this.#fillDisks(),
      "read-errors": () => this.#failReads(),
      "swapped-directories": () => this.#swapDirectories(),
      "empty-directory": () => this.#startEmpty(),
      "missing-machine": () => this.#leaveMachineDown(),
    };
  }

  #stepClock(): void {
    const random = this.#random;
    const nodes = this.#stop(this.#machines.someNodes());
    const stepMs = random.pick([-1, 1]) * random.pick(clockStepsMs);
    for (const node of nodes) if (random.chance(0.7)) node.jumpWall(stepMs);
    this.#machines.startAll();
  }

  /** The log store repeats a failed write until there is room, so the write seems to hang. */
  #fillDisks(): void {
    if (!this.#settle()) return;
    const nodes = this.#machines.someNodes();
    const forMs = this.#random.pick(repairMs);
    for (const { disk } of nodes) {
      disk.hang(forMs);
      disk.journal.fault = "full";
    }
    this.#stage.runFor(forMs);
    for (const { disk } of nodes) disk.journal.fault = undefined;
    this.#settle();
  }

  #failReads(): void {
    const nodes = this.#stop(this.#machines.someNodes());
    for (const { disk } of nodes) disk.failsCheckpointReads = true;
    this.#machines.startAll();
    this.#stage.runFor(this.#random.pick(repairMs));
    for (const { disk } of nodes) disk.failsCheckpointReads = false;
  }

  #swapDirectories(): void {
    const nodes = this.#stop(this.#stage.others());
    const first = nodes.length > 1 ? this.#random.pick(nodes) : undefined;
    const second = first && this.#random.pick(nodes.filter((node) => node !== first));
    if (first === undefined || second === undefined) return;
    first.boot({ disk: second.disk });
    second.boot({ disk: first.disk });
    for (const node of nodes) if (node !== first && node !== second) this.#machines.start(node);
    this.#stage.runFor(this.#random.pick(repairMs));
    this.#machines.startAll();
  }

  /** A node starts before its volume is mounted. */
  #startEmpty(): void {
    const stage = this.#stage;
    const node = this.#stopAllWithSpareVote(this.#random.pick(["together", "in-turn"] as const));
    if (node === undefined) return;
    node.startEmpty();
    this.#machines.startAll();
    stage.runFor(this.#random.pick(repairMs));
    // A node that no shard was waiting for has joined, and may hold data by now.
    if (stage.cluster.control.newest.nodes.get(node.id)?.storeId !== node.disk.storeId) {
      this.#hasLostDisk = true;
      node.keepSpareDisk();
      return;
    }
    node.restore();
    this.#machines.start(node);
  }

  /** All shards that have an in-sync replica on another machine must serve without this one. */
  #leaveMachineDown(): void {
    const stage = this.#stage;
    const missing = this.#stopAllWithSpareVote("together");
    if (missing === undefined) return;
    const { shards } = stage.cluster.control.newest;
    const complete = shards.filter(({ inSync }) => inSync.some(({ node }) => node !== missing.id));
    const others = stage.others(missing);
    for (const node of others) this.#machines.start(node);
    const isServed = ({ id }: { id: number }) => others.some((node) => stage.serves(node, id));
    stage.eventually(`service without ${missing.id}`, () => complete.every(isServed), resumeMsMax);
    this.#machines.startAll();
  }

  /**
   * Stops a healthy cluster. Returns a node without which the others have a quorum, if any.
   * In turn, that node stops last, and so has the only replicas of some shards.
   */
  #stopAllWithSpareVote(order: "together" | "in-turn"): SimNode | undefined {
    const [stage, random] = [this.#stage, this.#random];
    if (this.#hasLostDisk || this.#machines.mayHaveLostShards || !this.#settle()) return undefined;
    const nodes = stage.others();
    const { voters } = stage.running(stage.leader()).driver.raftStatus().membership;
    const spare = nodes.filter(({ id }) => voters.length > 2 || voters.every((v) => v.id !== id));
    if (spare.length === 0) return undefined;
    const chosen = random.pick(spare);
    for (const node of order === "in-turn" ? stage.others(chosen) : []) this.#stop([node]);
    this.#stop(nodes);
    return chosen;
  }

  /** Returns the nodes that have stopped. */
  #stop(nodes: readonly SimNode[]): SimNode[] {
    this.#machines.stopTogether(nodes);
    return nodes.filter(({ running }) => running === undefined);
  }

  /** Starts all nodes. Returns false if the cluster stays unhealthy, as it may during a drain. */
  #settle(): boolean {
    const stage = this.#stage;
    this.#machines.startAll();
    for (let left = 60; left > 0 && !stage.isHealthy(); left--) stage.runFor(250);
    stage.runFor(200);
    return waitFor(stage, () => stage.isHealthy(), 100);
  }
}
