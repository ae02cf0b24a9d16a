// The operator of the `restarts` scenario. It knows from its own actions whether data may be lost:
// a careful one stops nodes gracefully, and brings each back within `return_wait`.

import type { Random } from "../../../src/base/random.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { waitFor } from "../directed/parts.js";
import type { Stage } from "../directed/stage.js";
import { shuffled } from "../faults/fault.js";
import { drainNode, mergeShards, moveShard, splitShard } from "../faults/reshard-faults.js";
import { pageBytes, type RestartModel } from "./model.js";
import type { RestartPlan } from "./plan.js";

/** The time from a node's stop until a later process has loaded its checkpoint. */
type Absence = {
  /** The part of it in which other nodes could have replaced its shards. */
  awaitedMs: number;
  starts: number;
};

const gapsMs = [0, 3, 30, 300, 1500, 4000, 12_000];
const watchMs = 100;
const cancelMs = 15_000;
/** What a late start may take: the rest of a stop, an election and the registration. */
const startMsMax = 12_000;
/** The product tolerates this many interrupted starts in a row, however long they take. */
const interruptionsMax = 3;
/** Too little for the sessions of most nodes. */
const smallMemoryBytes = 128 * 1024;

export class Operator {
  /** How often each action was taken. */
  readonly counts: Record<string, number> = {};
  /** Whether any action may have lost a whole shard. */
  mayHaveLostShards = false;
  readonly #stage: Stage;
  readonly #plan: RestartPlan;
  readonly #model: RestartModel;
  readonly #random: Random;
  readonly #absences = new Map<SimNode, Absence>();
  readonly #oldCheckpoints = new Map<SimNode, () => void>();
  #undoDrain: (() => void) | undefined;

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

  /** Takes the planned number of actions, and leaves all nodes running. */
  run(): void {
    const actions = Object.entries(this.#actions());
    this.#watch();
    for (let left = this.#plan.actions; left > 0; left--) {
      const [name, action] = this.#random.pick(actions);
      this.#stage.note(`operator: ${name}`);
      this.counts[name] = (this.counts[name] ?? 0) + 1;
      action();
      this.#pause();
    }
    this.#awaitExits();
    for (const node of this.#stage.others()) this.#start(node);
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
    const { hasShortages, isRough } = this.#plan;
    const anyNode = (): SimNode => this.#random.pick(this.#stage.others());
    return {
      stop: () => this.#stop(anyNode()),
      start: () => this.#start(anyNode()),
      "start-all": () => this.#startAll(),
      maintenance: () => this.#maintain(),
      "interrupt-start": () => this.#interruptStart(this.#someNodes()),
      reshard: () => this.#reshard(),
      "stop-in-reshard": () => this.#stopInReshard(),
      ...(hasShortages && { "small-memory": () => this.#startSmall(this.#someNodes()) }),
      ...(hasShortages && { "small-disk": () => this.#stopOnSmallDisks() }),
      ...(isRough && { kill: () => this.#kill(this.#someNodes()) }),
    };
  }

  /** Stops a region or the whole cluster, in turn or at once, for up to minutes. */
  #maintain(): void {
    const [stage, random] = [this.#stage, this.#random];
    const isInTurn = random.chance(0.6);
    const region = random.chance(0.6) ? stage.region("eu") : [];
    const nodes = shuffled(random, region.length > 0 ? region : stage.others());
    for (const node of nodes) {
      this.#stop(node);
      if (isInTurn) this.#awaitExits();
      else stage.runFor(random.pick([0, 2, 20, 200]));
    }
    this.#awaitExits();
    stage.runFor(random.pick([0, 5000, 1.2 * this.#plan.returnWaitMs]));
    for (const node of random.chance(0.6) ? nodes : shuffled(random, nodes)) {
      this.#start(node);
      stage.runFor(random.pick([0, 300, 9000]));
    }
  }

  /** Restarts nodes, and interrupts that at the registration, the load or the activation. */
  #interruptStart(nodes: readonly SimNode[]): void {
    const random = this.#random;
    this.#stopTogether(nodes);
    const started = nodes.filter((node) => this.#start(node));
    const phase = random.pick(["nothing", "some", "some", "all"] as const);
    waitFor(this.#stage, () => started.some(({ disk }) => disk.checkpointRead === phase), 4000);
    this.#stage.runFor(random.float() * (phase === "nothing" ? 600 : random.pick([1, 10])));
    const kills = random.chance(0.4);
    for (const node of started) {
      const isLoading = node.disk.checkpointRead === "some";
      if (kills && isLoading && this.#mayInterrupt(node)) this.#stage.kill(node);
      else this.#stop(node);
    }
  }

  #startSmall(nodes: readonly SimNode[]): void {
    this.#model.excused.add("pages");
    this.#stopTogether(nodes);
    const small = nodes.filter((node) => !node.running && this.#absences.get(node)?.starts === 0);
    for (const node of small) this.#start(node, smallMemoryBytes);
    this.#stage.runFor(this.#random.pick([1500, 7000]));
    for (const node of small) node.terminate();
    for (const node of small) this.#beginAbsence(node);
  }

  /** A careful operator's disks have room for everything but some of the pages. */
  #stopOnSmallDisks(): void {
    const nodes = this.#stage.others();
    const isTooSmall = this.#plan.isRough && this.#random.chance(0.5);
    const roomBytes = isTooSmall ? 20_000 : 1.05 * this.#plan.ballastBytes + 20 * pageBytes;
    this.#model.excused.add("pages");
    if (isTooSmall) this.#excuseAll();
    const isQuota = isTooSmall && this.#random.chance(0.5);
    for (const { disk } of nodes) disk.checkpointRoom = { roomBytes, isQuota };
    this.#stopTogether(nodes);
    for (const { disk } of nodes) disk.checkpointRoom.roomBytes = Number.POSITIVE_INFINITY;
  }

  /** Crashes nodes, and may put back a checkpoint that they have already loaded once. */
  #kill(nodes: readonly SimNode[]): void {
    this.#excuseAll();
    for (const node of nodes) {
      this.#stage.kill(node);
      if (this.#random.chance(0.6)) this.#oldCheckpoints.get(node)?.();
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
    this.#startAll();
    for (let left = 20; left > 0 && !stage.isHealthy(); left--) stage.runFor(250);
    random.pick([splitShard, mergeShards])({ cluster, random });
    waitFor(stage, () => cluster.control.newest.shards.some(({ pendingOp }) => pendingOp), 1000);
    stage.runFor(random.float() * random.pick([8, 30]));
    this.#stopTogether(stage.others());
  }

  #startAll(): void {
    this.#awaitExits();
    for (const node of this.#stage.others()) this.#start(node);
  }

  /** One node, or all of them. */
  #someNodes(): readonly SimNode[] {
    const nodes = this.#stage.others();
    return this.#random.chance(0.5) ? nodes : [this.#random.pick(nodes)];
  }

  /** A launcher stops its whole cluster without handovers. */
  #stopTogether(nodes: readonly SimNode[]): void {
    const all = this.#stage.others();
    const isWhole = nodes.length === all.length && all.every((one) => this.#mayInterrupt(one));
    const handsOver = !isWhole || this.#random.chance(0.5);
    for (const node of nodes) this.#stop(node, handsOver);
    this.#awaitExits();
  }

  #stop(node: SimNode, handsOver = true): void {
    if (node.running === undefined || !this.#mayInterrupt(node)) return;
    this.#beginAbsence(node);
    if (handsOver) node.terminate();
    else node.close();
  }

  #beginAbsence(node: SimNode): void {
    node.disk.partMsMax = this.#plan.partMs.write;
    if (!this.#absences.has(node)) this.#absences.set(node, { awaitedMs: 0, starts: 0 });
  }

  /** Returns false if the node is already running. */
  #start(node: SimNode, memoryBytes?: number): boolean {
    if (node.running !== undefined) return false;
    const absence = this.#absences.get(node);
    if (absence !== undefined) absence.starts++;
    this.#oldCheckpoints.set(node, node.disk.copyCheckpoint());
    node.itemBytesMax = memoryBytes;
    node.disk.partMsMax = this.#plan.partMs.read;
    node.boot();
    return true;
  }

  #mayInterrupt(node: SimNode): boolean {
    const absence = this.#absences.get(node);
    if (absence === undefined || this.mayHaveLostShards) return true;
    return absence.starts <= interruptionsMax && !this.#isDue(absence);
  }

  #isDue({ awaitedMs }: Absence): boolean {
    return awaitedMs > this.#plan.returnWaitMs - startMsMax;
  }

  /** Starts each node before the others may give up on it. */
  #watch(): void {
    const { cluster } = this.#stage;
    for (const [node, absence] of this.#absences) {
      const driver = node.running?.driver;
      if (driver?.member && !driver.isLoading && !node.leaving) this.#absences.delete(node);
      if (this.#canOthersServe(node)) absence.awaitedMs += watchMs;
      if (this.#isDue(absence) && !this.mayHaveLostShards) this.#start(node);
    }
    cluster.scheduler.after(watchMs, () => this.#watch());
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

  #excuseAll(): void {
    this.mayHaveLostShards = true;
    for (const namespace of this.#plan.namespaces) this.#model.excused.add(namespace);
  }

  #awaitExits(): void {
    const nodes = this.#stage.others();
    const limitMs = 1.05 * this.#plan.stopTimeoutMs + 100;
    this.#stage.eventually("the exits", () => !nodes.some(({ leaving }) => leaving), limitMs);
  }

  #pause(): void {
    this.#stage.runFor(this.#random.float() * this.#random.pick(gapsMs));
  }
}
