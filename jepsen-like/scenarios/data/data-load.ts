// Runs the mixed traffic, its origin workers and its policy changes in a simulated cluster.

import type { Random } from "../../../src/base/random.js";
import { after } from "../../../src/base/time.js";
import { slotCount, slotOf } from "../../../src/model/slot.js";
import type { AdminChangeOptions, AdminService } from "../../../src/service/admin/admin-service.js";
import { checkRefusal } from "../../invariants/store-checks.js";
import type { SimCluster } from "../../world/sim/sim-cluster.js";
import { SimFlushWorkers } from "../../world/sim/sim-flush-workers.js";
import { type Assignments, behind, dataNamespaces, drawPolicy } from "./namespaces.js";
import { type ToPrimaries, Traffic } from "./traffic.js";

/** Requests take most of a run's time, so they are frequent only while a replica is busy. */
const tickMs = 25;
const requestChance = { busy: 0.6, quiet: 0.08 };
/** An activity that a fault prolongs gets the frequent requests for only this many ticks. */
const busyTicksMax = 40;

export class DataLoad {
  readonly traffic: Traffic;
  readonly #cluster: SimCluster;
  readonly #random: Random;
  readonly #workers: SimFlushWorkers | undefined;
  #busyTicks = 0;

  constructor(
    cluster: SimCluster,
    random: Random,
    namespaces: readonly string[],
    hasEdits = false,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    const size = { scale: 2, lastSlot: slotCount - 1, namespaces, hasEdits };
    this.traffic = new Traffic(cluster.scheduler, random.fork(), size, this.#toPrimaries);
    this.#workers = namespaces.includes(behind) ? new SimFlushWorkers(cluster) : undefined;
    if (this.#workers !== undefined) this.#workers.table.lateMs = random.pick([1, 30, 300]);
  }

  /** The namespaces to create before {@link start}. */
  get namespaces(): readonly { readonly name: string; readonly config: Assignments }[] {
    return this.traffic.namespaces.map((name) => ({ name, config: dataNamespaces[name] ?? {} }));
  }

  start(): void {
    this.#cluster.trace.event(this.#cluster.now, this.traffic.summary);
    this.#tick();
    this.#cluster.runFor(300);
    this.traffic.preload();
  }

  /** The origin workers continue. */
  stop(): void {
    this.traffic.isPaused = true;
  }

  describeUnflushed(): string | undefined {
    return this.#workers?.hasUnflushed() ? "unflushed writes" : undefined;
  }

  /** Changes a policy, or refills the data, about every two seconds until the load stops. */
  keepChanging(): void {
    this.#cluster.scheduler.after(this.#random.between(0, 4000), () => {
      if (this.traffic.isPaused) return;
      if (this.#random.chance(0.15)) this.traffic.preload();
      else this.changePolicy();
      this.keepChanging();
    });
  }

  changePolicy(): void {
    const name = this.#random.pick(this.traffic.namespaces);
    const config = drawPolicy(this.#random, name);
    this.#onLeader((admin, options) => {
      admin.setNamespace(
        { name, config, expectVersion: 0 },
        { ...options, acceptLoss: true },
        () => undefined,
      );
    });
  }

  /** Flushes a namespace, or deletes it and creates it again. */
  empty(kind: "flush-namespace" | "delete-namespace"): void {
    const namespace = this.#random.pick(this.namespaces);
    this.#onLeader((admin, options) => {
      admin.change({ kind, name: namespace.name }, options, () => {
        if (kind === "delete-namespace") admin.createNamespace(namespace, options, () => undefined);
      });
    });
  }

  #onLeader(invoke: (admin: AdminService, options: AdminChangeOptions) => void): void {
    const running = this.#cluster.leader()?.running;
    running?.process.run("client", () => {
      const deadline = after(running.clock.now(), 2000);
      invoke(running.admin, { requestId: "", basisIndex: 0, deadline });
    });
  }

  #tick(): void {
    const { scheduler, overlaps, nodes, control } = this.#cluster;
    scheduler.after(tickMs, () => this.#tick());
    this.#workers?.connect();
    const isBusy = [...nodes.values()].some((node) =>
      control.newest.shards.some(({ id }) => overlaps.activityOf(node, id) !== undefined),
    );
    this.#busyTicks = isBusy ? this.#busyTicks + 1 : 0;
    const pace = isBusy && this.#busyTicks <= busyTicksMax ? "busy" : "quiet";
    if (this.#random.chance(requestChance[pace])) this.traffic.send(1);
  }

  readonly #toPrimaries: ToPrimaries = (key, requestFor, onLease) => {
    const slot = slotOf(key);
    for (const { id, running } of this.#cluster.nodes.values()) {
      const shards = running?.driver.state.shards;
      const shard = shards?.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
      if (running === undefined || shard?.primary?.node !== id) continue;
      running.process.run("client", () => {
        if (running.driver.shard(shard.id)?.mayServe() !== true) return;
        const options = { deadline: after(running.clock.now(), 500), mayForward: false, epoch: 0 };
        running.cache.execute(requestFor(shard.slots), options, (end) => {
          if (!end.ok) checkRefusal(end.error);
          else if (end.reply.kind === "get" && end.reply.lease) onLease?.(end.reply.lease.stamp);
        });
      });
    }
  };
}
