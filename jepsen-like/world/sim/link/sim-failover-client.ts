// A simulated application with `fallback` clusters: the SDK's failover state machine on simulated
// I/O. It caches rows of the database, and reports each read with the oldest row that it may
// return.

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { DataReply, DataRequest } from "../../../../src/model/data-request.js";
import { type ProbeResult, probeTimeoutMs } from "../../../../src/sdk/failover/cluster-health.js";
import {
  FailoverMachine,
  type FailoverTask,
  failoverTickMs,
  type KeyAccess,
  type LinkLag,
  type Switch,
} from "../../../../src/sdk/failover/failover-machine.js";
import type { Change } from "../../../../src/sdk/failover/missing-changes.js";
import type { SimRequest } from "../sim-listener.js";
import type { LinkedRegion, LinkedWorld } from "./linked-world.js";

export type FailoverPlan = {
  readonly link: string;
  readonly bytesMax?: number | undefined;
  /** Called when a read returns a row from before one of the client's own changes. */
  readonly onStale: (text: string) => void;
};

export type ChangeKind = "set" | "keys" | "tags" | "whole";
export type ReadResult = number | "miss" | "bypass" | "failed";
type AdminHandler = Extract<SimRequest, { kind: "admin" }>["ask"];

const namespace = "linked";
const requestMs = 1500;
const hourMs = 3_600_000;

export class SimFailoverClient {
  readonly #world: LinkedWorld;
  readonly #plan: FailoverPlan;
  readonly #machine: FailoverMachine;
  /** By key, the row of the client's last acknowledged change. */
  readonly #lastWritten = new Map<string, number>();
  /** The regions that this client alone cannot reach. */
  readonly unreachable = new Set<number>();
  /** Whether requests to those fail at once, instead of timing out. */
  isRefused = false;
  readonly switches: Switch[] = [];
  losesReplays = false;
  isStopped = false;

  /** Its own region is the world's first, and the others follow in order. */
  constructor(world: LinkedWorld, plan: FailoverPlan) {
    this.#world = world;
    this.#plan = plan;
    const [clusters, bytesMax] = [world.regions.length, plan.bytesMax];
    this.#machine = new FailoverMachine({ clusters, bytesMax, ttlMaxMs: () => hourMs });
    this.#tick();
  }

  get active(): number {
    return this.#machine.active;
  }

  /** Commits a row, and then updates or invalidates the cache. */
  change(key: string, by: ChangeKind, done: (isOk: boolean) => void): void {
    const row = this.#world.database.commit(key);
    const change: Change = {
      namespace,
      kind: by === "set" ? "keys" : by,
      names: [key],
      soft: false,
      isGlobal: by !== "set",
    };
    const call = { namespace, keys: () => [key] };
    this.#admit(call, (cluster) => {
      const sentAt = this.#world.scheduler.now;
      const onDone = (result: unknown): void => {
        const isOk = result !== undefined;
        const isForwarded = isOk && (by !== "set" || this.#plan.link === "writes");
        this.#machine.recordChange(cluster, change, isForwarded, this.#world.scheduler.now);
        if (isOk && change.kind === "keys") this.#machine.recordRenewal(cluster, call, sentAt);
        if (isOk) this.#lastWritten.set(key, row);
        done(isOk);
      };
      const set = { kind: "set", value: utf8(`${row}`), condition: { kind: "none" } } as const;
      const request = { ...itemOf(key), ...set, loadStamp: undefined };
      if (by === "set")
        this.#call(cluster, (at, reply) => this.#request(at, request, reply), onDone);
      else this.#invalidate(cluster, change, false, onDone);
    });
  }

  read(key: string, done: (result: ReadResult) => void): void {
    const own = this.#lastWritten.get(key) ?? 0;
    this.#admit({ namespace, keys: () => [key], isLoad: true }, (cluster, isBypassed) => {
      const onDone = (result: ReadResult = "failed"): void => {
        if (typeof result === "number" && result < own) {
          this.#plan.onStale(
            `the client reads row ${result} of ${key} in r${cluster} after ${own}`,
          );
        }
        done(result);
      };
      if (isBypassed) done("bypass");
      else this.#call<ReadResult>(cluster, (at, reply) => this.load(at, key, reply), onDone);
    });
  }

  /** `getOrLoad` within a region, as any application there calls it. */
  load(at: LinkedRegion, key: string, done: (result: ReadResult) => void): void {
    const options = { lease: "if-miss", leaseMs: 1000, waitMs: 0, acceptStale: false } as const;
    const request = { kind: "load", namespace, key: utf8(key), near: false, ...options } as const;
    this.#request(at, request, (reply) => {
      if (reply?.kind !== "get") return done("failed");
      if (reply.status === "HIT") return done(Number(fromUtf8(reply.value)));
      if (reply.lease === undefined) return done("miss");
      const loaded = { kind: "value", value: utf8(`${this.#world.database.read(key)}`) } as const;
      const fill = { ...itemOf(key), kind: "fill", lease: reply.lease.stamp, loaded } as const;
      return this.#request(at, fill, () => done("miss"));
    });
  }

  #admit(call: KeyAccess, send: (cluster: number, isBypassed: boolean) => void): void {
    const { scheduler } = this.#world;
    const access = this.#machine.access(this.active, call, scheduler.now);
    if (access !== "wait") send(this.active, access.length > 0);
    else if (!this.isStopped) scheduler.after(10, () => this.#admit(call, send));
  }

  #tick(): void {
    const { scheduler } = this.#world;
    if (this.isStopped) return;
    for (const task of this.#machine.dueTasks(scheduler.now)) this.#perform(task);
    scheduler.after(failoverTickMs, () => this.#tick());
  }

  #perform(task: FailoverTask): void {
    const [machine, { scheduler }] = [this.#machine, this.#world];
    if (task.kind === "switched") this.switches.push(task);
    else if (task.kind === "repeat") {
      const { cluster, replay } = task;
      const onDone = (isOk = false) =>
        machine.onReplayDone(cluster, replay, isOk ? "applied" : "failed", scheduler.now);
      if (this.losesReplays) scheduler.after(requestMs, () => onDone());
      else this.#invalidate(cluster, replay.change, replay.isLocal, onDone);
    } else if (task.kind === "measure") {
      const onDone = (lags?: LinkLag[]) => machine.onLagMeasured(task.cluster, lags);
      this.#call<LinkLag[]>(task.cluster, (at, reply) => this.#measure(at, reply), onDone);
    } else if (task.kind === "probe") {
      const onDone = (result: ProbeResult = "silent") =>
        machine.onProbeResult(task.cluster, result, scheduler.now);
      this.#call<ProbeResult>(task.cluster, probe, onDone, probeTimeoutMs);
    }
  }

  #measure(at: LinkedRegion, reply: (lags?: LinkLag[]) => void): void {
    let lags: LinkLag[] | undefined;
    const ask: AdminHandler = (node, _deadline, respond) => {
      const links = node.services.incomingLinks.list();
      lags = this.#world.regions.map(({ cluster }, source) => {
        const link = links.find(({ clusterId }) => clusterId === cluster.control.newest.clusterId);
        return {
          source,
          namespace,
          lagMs: link?.caughtUpMs[namespace] ?? Number.POSITIVE_INFINITY,
        };
      });
      respond({ kind: "lost" });
    };
    this.#world.send(at, { kind: "admin", ask }, requestMs, () => reply(lags));
  }

  #invalidate(cluster: number, change: Change, local: boolean, done: (isOk?: true) => void): void {
    const { kind, names, soft } = change;
    const keys = kind === "keys" ? names.map((name) => utf8(name)) : [];
    const tags = kind === "tags" ? names : kind === "fence" ? [kind] : [];
    const what = { namespace, keys, tags, wholeNamespace: kind === "whole", soft, local };
    const serve = (at: LinkedRegion, reply: (isOk?: true) => void): void =>
      this.#world.invalidate(at, { ...what, wait: "IN_SYNC" }, (isOk) => reply(isOk || undefined));
    this.#call(cluster, serve, done);
  }

  #request(at: LinkedRegion, request: DataRequest, done: (reply?: DataReply) => void): void {
    this.#world.send(at, { kind: "data", request, epoch: 0 }, requestMs, (end) => {
      done(end.kind === "reply" ? end.reply : undefined);
    });
  }

  /** Without a response in time, `done` gets undefined. */
  #call<Result>(
    cluster: number,
    serve: (at: LinkedRegion, reply: (result?: Result) => void) => void,
    done: (result?: Result) => void,
    timeoutMs = requestMs + 300,
  ): void {
    const [from, to] = [this.#world.home, this.#world.regions[cluster] as LinkedRegion];
    this.#world.call<Result | undefined>(
      { from, to, timeoutMs },
      (reply) => {
        if (!this.unreachable.has(cluster)) serve(to, reply);
        else if (this.isRefused) reply(undefined);
      },
      (result) => done(result instanceof Error ? undefined : result),
    );
  }
}

function probe({ cluster }: LinkedRegion, reply: (result: ProbeResult) => void): void {
  let result: ProbeResult = "silent";
  let pending = cluster.nodes.size;
  const ask: AdminHandler = ({ driver }, _deadline, respond) => {
    const isReady = driver.leader !== undefined && driver.holdsLease();
    if (result !== "serving") result = isReady ? "serving" : "unready";
    respond({ kind: "lost" });
  };
  for (const id of cluster.nodes.keys()) {
    cluster.listener.ask(id, { kind: "admin", ask }, probeTimeoutMs / 2, () => {
      if (--pending === 0) reply(result);
    });
  }
}

function itemOf(key: string) {
  const unset = { ttlJitterPct: undefined, graceMs: undefined, writeConcern: undefined };
  const item = { namespace, key: utf8(key), tags: [key], identity: undefined };
  return { ttl: "default" as const, ...item, ...unset };
}
