// Several simulated clusters on one clock, each in its own region with a link worker and database
// replicas, connected by a wide-area network that can be partitioned.

import type { Random } from "../../../../src/base/random.js";
import type { Invalidation } from "../../../../src/service/invalidation/invalidation.js";
import type { Scheduler } from "../scheduler.js";
import type { SimCluster } from "../sim-cluster.js";
import type { Attempt, SimRequest } from "../sim-listener.js";
import { type DatabaseReplica, ReplicatedDatabase } from "./replicated-database.js";

export type LinkedRegion = {
  readonly name: string;
  readonly cluster: SimCluster;
  /** The database replicas that its loaders read. If empty, they read the primary database. */
  readonly replicas: readonly DatabaseReplica[];
  isPartitioned: boolean;
};

type Route = { readonly from: LinkedRegion; readonly to: LinkedRegion; readonly timeoutMs: number };

const replayMs = 40;
const invalidateMs = 1500;

export class LinkedWorld {
  readonly database = new ReplicatedDatabase();
  readonly regions: readonly LinkedRegion[];
  /** The region of the primary database. */
  readonly home: LinkedRegion;
  readonly scheduler: Scheduler;
  readonly random: Random;
  hasWanDelay = true;

  constructor(regions: readonly [LinkedRegion, ...LinkedRegion[]]) {
    this.regions = regions;
    this.home = regions[0];
    this.scheduler = this.home.cluster.scheduler;
    this.random = this.home.cluster.random.fork();
    this.#replay();
  }

  canReach(a: LinkedRegion, b: LinkedRegion): boolean {
    return a === b || !(a.isPartitioned || b.isPartitioned);
  }

  /** Sends a request to any running node of a region, from within it. */
  send(
    at: LinkedRegion,
    request: SimRequest,
    timeoutMs: number,
    done: (end: Attempt) => void,
  ): void {
    const nodes = [...at.cluster.nodes.values()];
    const running = nodes.filter((node) => node.running !== undefined);
    const { id } = this.random.pick(running.length > 0 ? running : nodes);
    at.cluster.listener.ask(id, request, timeoutMs, done);
  }

  invalidate(
    at: LinkedRegion,
    invalidation: Omit<Invalidation, "deadline">,
    done: (isComplete: boolean, isSkipped: boolean) => void,
  ): void {
    const ask: Extract<SimRequest, { kind: "admin" }>["ask"] = (node, deadline, respond) => {
      node.invalidation.invalidate({ ...invalidation, deadline }, (result) => {
        respond(result.ok ? { kind: "receipt", ...result.receipt } : { kind: "lost" });
      });
    };
    this.send(at, { kind: "admin", ask }, invalidateMs, (attempt) => {
      done(attempt.kind === "receipt" && attempt.complete, "isSkipped" in attempt);
    });
  }

  /** A request and its response, either of which may be lost. Requests overtake each other. */
  call<Result>(
    { from, to, timeoutMs }: Route,
    serve: (reply: (result: Result) => void) => void,
    done: (result: Result | Error) => void,
  ): void {
    const { scheduler, random } = this;
    const timeout = scheduler.after(timeoutMs, () => done(new Error("timed out")));
    const transmit = (arrive: () => void): void => {
      const ms = from === to || !this.hasWanDelay ? 0.5 : 40 + random.float() * 60;
      scheduler.after(ms, () => this.canReach(from, to) && arrive());
    };
    const respond = (result: Result): void => {
      if (timeout.work === undefined) return;
      scheduler.cancel(timeout);
      done(result);
    };
    transmit(() => serve((result) => transmit(() => respond(result))));
  }

  #replay(): void {
    const { database, random } = this;
    for (const region of this.regions.filter((one) => this.canReach(one, this.home))) {
      for (const replica of region.replicas) {
        if (replica.isStalled || !random.chance(0.3)) continue;
        replica.replayed += Math.ceil(random.float() * (database.position - replica.replayed));
      }
    }
    this.scheduler.after(replayMs, () => this.#replay());
  }
}
