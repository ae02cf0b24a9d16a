// A simulated application that calls `getOrLoad`: it reads the cache, waits, loads when permitted,
// and gives up at its timeout. If no node responds, it loads at the fallback rate that the cluster
// gave it earlier.

import { utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import type { DataRequest, GetReply } from "../../../src/model/data-request.js";
import type { NodeId } from "../../../src/model/ids.js";
import { OriginRateLimiter } from "../../../src/sdk/load/origin-rate-limiter.js";
import type { LimitedOrigin } from "./limited-origin.js";
import type { Scheduler } from "./scheduler.js";
import type { Attempt, SimListener } from "./sim-listener.js";
import type { SimNode } from "./sim-node.js";

export type SimCallerOptions = {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly origin: LimitedOrigin;
  readonly namespace: string;
};

/** The result of a call. `busy` means that it could not start a load before its timeout. */
export type LoadCallResult = "cached" | "loaded" | "absent" | "failed" | "busy";

const attemptMs = 1500;
const pauseMs = 40;

export class SimCaller {
  readonly #options: SimCallerOptions;
  readonly limiter: OriginRateLimiter;

  constructor(options: SimCallerOptions) {
    this.#options = options;
    this.limiter = new OriginRateLimiter(() => options.random.float());
  }

  /** @param timeoutMs for the whole call, and for a load */
  getOrLoad(key: string, timeoutMs: number, done: (end: LoadCallResult) => void): void {
    this.#request(
      { key, timeoutMs, until: this.#options.scheduler.now + timeoutMs, done },
      new Set(),
    );
  }

  /** @param failed the nodes that failed since the last response; if all have, the cache is down */
  #request(call: Call, failed: ReadonlySet<NodeId>): void {
    const { scheduler, random, listener, nodes } = this.#options;
    const leftMs = call.until - scheduler.now;
    if (leftMs <= 0) {
      call.done("busy");
      return;
    }
    if (failed.size === nodes.size) {
      this.#loadUncached(call, leftMs);
      return;
    }
    const to = random.pick([...nodes.keys()].filter((node) => !failed.has(node)));
    const waitMs = Math.min(Math.ceil(leftMs), attemptMs - 100);
    const request: DataRequest = {
      kind: "load",
      namespace: this.#options.namespace,
      key: utf8(call.key),
      lease: "if-miss-or-stale",
      leaseMs: call.timeoutMs,
      waitMs,
      acceptStale: true,
      near: false,
    };
    listener.ask(to, { kind: "data", request, epoch: 0 }, attemptMs, (attempt) => {
      const reply = attempt.kind === "reply" ? attempt.reply : undefined;
      if (reply?.kind === "get") {
        this.#updateRate(to);
        this.#onReply(call, reply);
        return;
      }
      const excluded = attempt.kind === "error" ? new Set<NodeId>() : new Set([...failed, to]);
      scheduler.after(random.float() * pauseMs, () => this.#request(call, excluded));
    });
  }

  /** The node's reply carries the fallback load rate, as in its request streams. */
  #updateRate(node: NodeId): void {
    const { nodes, namespace, scheduler } = this.#options;
    const rate = nodes.get(node)?.running?.services.shards.loadRate(this, namespace);
    this.limiter.setRate(node, rate ?? 0, scheduler.now);
  }

  #onReply(call: Call, { status, lease }: GetReply): void {
    if (lease === undefined) {
      if (status === "LOADING") this.#request(call, new Set());
      else call.done(status === "NEGATIVE" ? "absent" : "cached");
      return;
    }
    this.#options.origin.load(lease.leaseMs, (succeeded) => {
      const loaded = succeeded
        ? ({ kind: "value", value: utf8("row") } as const)
        : ({ kind: "failed" } as const);
      this.#fill(call.key, lease.stamp, loaded);
      if (status === "STALE") call.done("cached");
      else call.done(succeeded ? "loaded" : "failed");
    });
  }

  #loadUncached(call: Call, leftMs: number): void {
    const { scheduler, origin } = this.#options;
    const waitMs = this.limiter.take(scheduler.now, leftMs);
    if (waitMs === undefined) {
      call.done("busy");
      return;
    }
    scheduler.after(waitMs, () => {
      // No node granted a permit, so the load counts against no budget.
      const isPermitted = false;
      const end = (succeeded: boolean): void => call.done(succeeded ? "loaded" : "failed");
      origin.load(call.timeoutMs, end, isPermitted);
    });
  }

  #fill(
    key: string,
    lease: number,
    loaded: Extract<DataRequest, { kind: "fill" }>["loaded"],
    tries = 3,
  ): void {
    const { listener, random, nodes, namespace } = this.#options;
    const request: DataRequest = {
      kind: "fill",
      namespace,
      key: utf8(key),
      lease,
      loaded,
      ttl: "default",
      ttlJitterPct: undefined,
      tags: [],
      graceMs: undefined,
      writeConcern: undefined,
      identity: undefined,
    };
    const retry = (attempt: Attempt): void => {
      if (attempt.kind !== "reply" && tries > 1) this.#fill(key, lease, loaded, tries - 1);
    };
    const to = random.pick([...nodes.keys()]);
    listener.ask(to, { kind: "data", request, epoch: 0 }, attemptMs, retry);
  }
}

type Call = {
  readonly key: string;
  readonly timeoutMs: number;
  readonly until: number;
  readonly done: (end: LoadCallResult) => void;
};
