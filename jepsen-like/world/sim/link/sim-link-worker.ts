// A simulated `holdfast link`: the production code that forwards invalidations between clusters, on
// simulated I/O, with a state file that survives restarts.

import type { Names } from "../../../../src/core/changes/link/name-set.js";
import { CacheError } from "../../../../src/model/cache-error.js";
import type { Heartbeat, HeartbeatReply } from "../../../../src/model/links.js";
import { selfLink } from "../../../../src/model/links.js";
import { NodeHealth } from "../../../../src/sdk/call/node-health.js";
import { Router } from "../../../../src/sdk/map/router.js";
import { nearTickMs } from "../../../../src/sdk/near/near-cache.js";
import {
  type Delivery,
  Link,
  type LinkPorts,
  type SavedLink,
} from "../../../../src/workers/link/link.js";
import { nearLink } from "../near-link.js";
import type { SimRequest } from "../sim-listener.js";
import { learnMap } from "../sim-near.js";
import type { LinkedRegion, LinkedWorld } from "./linked-world.js";

/** One run of the worker. A killed one's requests may still arrive. */
type Process = { isAlive: boolean; readonly links: Link[]; readonly router: Router };

const saveMs = 500;
const requestMs = 2500;

export class SimLinkWorker {
  readonly #world: LinkedWorld;
  readonly #region: LinkedRegion;
  readonly #bytesMax: number | undefined;
  #process: Process | undefined;
  /** The state file. */
  saved = new Map<string, SavedLink>();
  gaps = 0;
  requests = 0;
  /** Whether the targets reject its invalidations. */
  isRejected = false;
  /** Whether its invalidations are lost, although its heartbeats arrive. */
  isStalled = false;
  /** The source's name in the targets. */
  name: string;

  constructor(world: LinkedWorld, region: LinkedRegion, bytesMax: number | undefined) {
    this.#world = world;
    this.#region = region;
    this.#bytesMax = bytesMax;
    this.name = region.name;
  }

  /** The regions that it delivers to, by the names of the links. */
  get targets(): ReadonlyMap<string, LinkedRegion> {
    const own = this.#region;
    const targets = this.#world.regions.filter((one) => one !== own || own.replicas.length > 0);
    return new Map(targets.map((one) => [one === own ? selfLink : one.name, one]));
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Whether it follows every shard and has nothing to deliver. */
  get isIdle(): boolean {
    const states = this.#process?.links.map(({ state }) => state) ?? [];
    const isIdle = states.every(({ following, pending }) => {
      return pending === 0 && following.shards === following.of;
    });
    return states.length > 0 && isIdle;
  }

  start(): void {
    if (this.#process !== undefined) return;
    const router = new Router([], new NodeHealth(), { region: "local", zone: "none" });
    const process: Process = { isAlive: true, links: [], router };
    this.#process = process;
    this.#every(process, nearTickMs, () => {
      this.#fetchMap(process);
      for (const link of process.links) link.tick();
    });
    this.#every(process, saveMs, () => this.#save(process));
    this.#fetchMap(process);
  }

  stop(how: "graceful" | "killed"): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#process = undefined;
    process.isAlive = false;
    for (const link of process.links) link.close();
    if (how === "graceful") this.#save(process);
  }

  /** Kills the worker, and loses its state file. */
  destroy(): void {
    this.stop("killed");
    this.saved.clear();
  }

  #save({ links }: Process): void {
    for (const link of links) this.saved.set(link.name, link.saved());
  }

  #every(process: Process, ms: number, work: () => void): void {
    this.#world.scheduler.after(ms, () => {
      if (!process.isAlive) return;
      work();
      this.#every(process, ms, work);
    });
  }

  #fetchMap(process: Process): void {
    const { scheduler } = this.#world;
    this.#world.send(this.#region, { kind: "map" }, nearTickMs, (attempt) => {
      if (attempt.kind !== "map" || attempt.map.shards.length === 0 || !process.isAlive) return;
      const { clusterId } = this.#region.cluster.control.newest;
      learnMap(process.router, attempt.map, scheduler.now, clusterId);
      for (const [name, target] of process.links.length === 0 ? this.targets : []) {
        const lane = { replicas: target.replicas.length, isSelf: name === selfLink };
        const source = { name: this.name, address: this.#region.name, replaces: "" };
        const options = {
          name,
          source,
          saved: this.saved.get(name),
          bytesMax: this.#bytesMax,
          ...lane,
        };
        process.links.push(new Link(options, this.#ports(process, target)));
      }
      for (const link of process.links) link.reconcile();
    });
  }

  #ports(process: Process, target: LinkedRegion): LinkPorts {
    const world = this.#world;
    const { scheduler, random, database } = world;
    const { listener, nodes, facts } = this.#region.cluster;
    const call = <Result>(
      to: LinkedRegion,
      serve: (reply: (result: Result) => void) => void,
      done: (result: Result | Error) => void,
    ): void => {
      world.call({ from: this.#region, to, timeoutMs: requestMs }, serve, (result) => {
        if (process.isAlive) done(result);
      });
    };
    return {
      source: {
        map: () => process.router.map,
        now: () => scheduler.now,
        connect: nearLink({ scheduler, random, listener, nodes, facts, isBlocked: () => false }),
      },
      invalidate: (names, done) => {
        this.requests++;
        call<Delivery | Error>(target, (reply) => this.#deliver(target, names, reply), done);
      },
      heartbeat: (beat, done) => {
        call<HeartbeatReply | Error>(
          target,
          (reply) => this.#sendHeartbeat(target, beat, reply),
          done,
        );
      },
      position: (done) => call(world.home, (reply) => reply(BigInt(database.position)), done),
      replayed: (replica, done) => {
        call(target, (reply) => reply(BigInt(target.replicas[replica]?.replayed ?? 0)), done);
      },
      setTimer: (ms, work) => {
        const event = scheduler.after(ms + 0.1, work);
        return () => scheduler.cancel(event);
      },
      onGap: () => void this.gaps++,
    };
  }

  #sendHeartbeat(
    target: LinkedRegion,
    beat: Heartbeat,
    reply: (end: HeartbeatReply | Error) => void,
  ): void {
    let result: HeartbeatReply | Error = new Error("the target did not respond");
    const ask: Extract<SimRequest, { kind: "admin" }>["ask"] = (node, deadline, respond) => {
      const sender = { by: undefined, writable: undefined, deadline };
      node.services.incomingLinks.heartbeat(beat, sender, (answer) => {
        result = answer;
        respond({ kind: "lost" });
      });
    };
    this.#world.send(target, { kind: "admin", ask }, requestMs, () => reply(result));
  }

  #deliver(target: LinkedRegion, sent: Names, reply: (end: Delivery | Error) => void): void {
    const { namespace, kind, names, soft } = sent;
    if (this.isStalled) return;
    if (this.isRejected) {
      reply(new CacheError("PERMISSION_DENIED", `no role on ${namespace}`));
      return;
    }
    const keys = kind === "keys" ? names.map((name) => Buffer.from(name, "latin1")) : [];
    const tags = kind === "tags" ? names : [];
    const local = kind === "gap" ? kind : sent.write !== "repeat" || "write-repeat";
    const what = {
      namespace,
      keys,
      tags,
      wholeNamespace: names.length === 0,
      soft,
      local,
      fromLink: true,
    } as const;
    const { eviction } = target.cluster.control.newest.namespaces.get(namespace)?.config ?? {};
    const delivery = kind === "gap" && eviction?.startsWith("volatile") ? "sparing" : "complete";
    this.#world.invalidate(target, { ...what, wait: "IN_SYNC" }, (isComplete, isSkipped) => {
      if (isSkipped) reply(kind === "gap" ? "sparing" : "skipped");
      else reply(isComplete ? delivery : new Error("the target did not confirm"));
    });
  }
}
