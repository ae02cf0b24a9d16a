// The operator of the `restarts` scenario. It takes random actions, and knows from them whether
// data may be lost.

import type { Random } from "../../../src/base/random.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { waitFor } from "../directed/fixture/parts.js";
import type { Stage } from "../directed/fixture/stage.js";
import { shuffled } from "../faults/fault.js";
import { drainNode, mergeShards, moveShard, splitShard } from "../faults/reshard-faults.js";
import { Machines } from "./machines.js";
import { Mishaps } from "./mishaps.js";
import { pageBytes, type RestartModel } from "./model.js";
import type { RestartPlan } from "./plan.js";

const gapsMs = [0, 3, 30, 300, 1500, 4000, 12_000];
const cancelMs = 15_000;
/** Too little for the sessions of most nodes. */
const smallMemoryBytes = 128 * 1024;

export class Operator {
  /** How often each action was taken. */
  readonly counts: Record<string, number> = {};
  readonly #stage: Stage;
  readonly #plan: RestartPlan;
  readonly #model: RestartModel;
  readonly #random: Random;
  readonly #machines: Machines;
  readonly #mishaps: Mishaps;
  #undoDrain: (() => void) | undefined;

  constructor(stage: Stage, plan: RestartPlan, model: RestartModel, random: Random) {
    this.#stage = stage;
    this.#plan = plan;
    this.#model = model;
    this.#random = random;
    this.#machines = new Machines(stage, plan, model, random);
    this.#mishaps = new Mishaps(stage, this.#machines, random);
  }

  get mayHaveLostShards(): boolean {
    return this.#machines.mayHaveLostShards;
  }

  /** Takes the planned number of actions, and leaves all nodes running. */
  run(): void {
    const actions = Object.entries(this.#actions());
    this.#machines.watch();
    for (let left = this.#plan.actions; left > 0; left--) {
      const [name, action] = this.#random.pick(actions);
      this.#stage.note(`operator: ${name}`);
      this.counts[name] = (this.counts[name] ?? 0) + 1;
      action();
      this.#pause();
    }
    this.#machines.awaitExits();
    for (const node of this.#stage.others()) this.#machines.start(node);
    this.#undoDrain?.();
    if (this.#plan.knobs.nodeBytes !== undefined) this.#cancelOperations();
  }

  /** A move that does not fit into its target's memory waits until it is cancelled. */
  #cancelOperations(): void {
    const { cluster } = this.#stage;
    cluster.scheduler.after(cancelMs, () => {
      const ids = cluster.leader() ? cluster.control.newest.inProgress.keys() : [];
      for (const id of [...ids]) this.#stage.cancel(id);
      this.#cancelOperations();
    });
  }

  #actions(): Record<string, () => void> {
    const { hasShortages, hasMishaps, isRough } = this.#plan;
    const anyNode = (): SimNode => this.#random.pick(this.#stage.others());
    return {
      stop: () => this.#machines.stop(anyNode()),
      start: () => this.#machines.start(anyNode()),
      "start-all": () => this.#machines.startAll(),
      maintenance: () => this.#maintain(),
      "interrupt-start": () => this.#interruptStart(this.#machines.someNodes()),
      reshard: () => this.#reshard(),
      "stop-in-reshard": () => this.#stopInReshard(),
      ...(hasShortages && { "small-memory": () => this.#startSmall(this.#machines.someNodes()) }),
      ...(hasShortages && { "small-disk": () => this.#stopOnSmallDisks() }),
      ...(hasMishaps && this.#mishaps.actions()),
      ...(isRough && { kill: () => this.#kill(this.#machines.someNodes()) }),
    };
  }

  /** Stops a region or the whole cluster, in turn or at once, for up to minutes. */
  #maintain(): void {
    const [stage, random] = [this.#stage, this.#random];
    const isInTurn = random.chance(0.6);
    const region = random.chance(0.6) ? stage.region("eu") : [];
    const nodes = shuffled(random, region.length > 0 ? region : stage.others());
    for (const node of nodes) {
      this.#machines.stop(node);
      if (isInTurn) this.#machines.awaitExits();
      else stage.runFor(random.pick([0, 2, 20, 200]));
    }
    this.#machines.awaitExits();
    stage.runFor(random.pick([0, 5000, 1.2 * this.#plan.returnWaitMs]));
    for (const node of random.chance(0.6) ? nodes : shuffled(random, nodes)) {
      this.#machines.start(node);
      stage.runFor(random.pick([0, 300, 9000]));
    }
  }

  /** Restarts nodes, and interrupts that at the registration, the load or the activation. */
  #interruptStart(nodes: readonly SimNode[]): void {
    const random = this.#random;
    this.#machines.stopTogether(nodes);
    const started = nodes.filter((node) => this.#machines.start(node));
    const phase = random.pick(["nothing", "some", "some", "all"] as const);
    waitFor(this.#stage, () => started.some(({ disk }) => disk.checkpointRead === phase), 4000);
    this.#stage.runFor(random.float() * (phase === "nothing" ? 600 : random.pick([1, 10])));
    const kills = random.chance(0.4);
    for (const node of started) {
      const isLoading = node.disk.checkpointRead === "some";
      if (kills && isLoading && this.#machines.mayInterrupt(node)) this.#stage.kill(node);
      else this.#machines.stop(node);
    }
  }

  #startSmall(nodes: readonly SimNode[]): void {
    this.#model.excused.add("pages");
    this.#machines.stopTogether(nodes);
    const small = nodes.filter((node) => !node.running && this.#machines.isFirstStart(node));
    for (const node of small) this.#machines.start(node, smallMemoryBytes);
    this.#stage.runFor(this.#random.pick([1500, 7000]));
    for (const node of small) node.terminate();
    for (const node of small) this.#machines.beginAbsence(node);
  }

  /** A careful operator's disks have room for everything but some of the pages. */
  #stopOnSmallDisks(): void {
    const nodes = this.#stage.others();
    const isTooSmall = this.#plan.isRough && this.#random.chance(0.5);
    const roomBytes = isTooSmall ? 20_000 : 1.05 * this.#plan.ballastBytes + 20 * pageBytes;
    this.#model.excused.add("pages");
    if (isTooSmall) this.#machines.excuseAll();
    const isQuota = isTooSmall && this.#random.chance(0.5);
    for (const { disk } of nodes) disk.checkpointRoom = { roomBytes, isQuota };
    this.#machines.stopTogether(nodes);
    for (const { disk } of nodes) disk.checkpointRoom.roomBytes = Number.POSITIVE_INFINITY;
  }

  /** Crashes nodes, and may put back a checkpoint that they have already loaded once. */
  #kill(nodes: readonly SimNode[]): void {
    this.#machines.excuseAll();
    for (const node of nodes) {
      this.#stage.kill(node);
      if (this.#random.chance(0.6)) this.#machines.restoreOldCheckpoint(node);
    }
  }

  #reshard(): void {
    const context = { cluster: this.#stage.cluster, random: this.#random };
    if (this.#undoDrain === undefined && this.#random.chance(0.25)) {
      this.#undoDrain = drainNode(context, this.#random.pick(this.#stage.others()))?.undo;
    } else this.#random.pick([moveShard, splitShard, mergeShards])(context);
  }

  #stopInReshard(): void {
    const [stage, random] = [this.#stage, this.#random];
    const { cluster } = stage;
    this.#machines.startAll();
    for (let left = 20; left > 0 && !stage.isHealthy(); left--) stage.runFor(250);
    random.pick([splitShard, mergeShards])({ cluster, random });
    waitFor(stage, () => cluster.control.newest.shards.some(({ pendingOp }) => pendingOp), 1000);
    stage.runFor(random.float() * random.pick([8, 30]));
    this.#machines.stopTogether(stage.others());
  }

  #pause(): void {
    this.#stage.runFor(this.#random.float() * this.#random.pick(gapsMs));
  }
}
