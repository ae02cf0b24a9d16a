// The connection of simulated clients to nodes: a request and a reply over a link that may be cut,
// to a process that may pause or crash meanwhile.

import type { Random } from "../../../src/base/random.js";
import { after, type Instant } from "../../../src/base/time.js";
import type { Respond } from "../../../src/driver/shard/shard-call.js";
import type { CacheError } from "../../../src/model/cache-error.js";
import type { DataReply, DataRequest } from "../../../src/model/data-request.js";
import type { NodeId } from "../../../src/model/ids.js";
import type { ShardMap } from "../../../src/model/shard-map.js";
import type { ReceiptPart } from "../../../src/service/invalidation/receipt-part.js";
import type { ObservedNamespace } from "../../admin-history.js";
import type { Scheduler } from "./scheduler.js";
import type { RunningNode, SimNode } from "./sim-node.js";
import { SessionRequests } from "./sim-session.js";

/** The result of one attempt, as the client sees it. */
export type Attempt =
  | { readonly kind: "reply"; readonly reply: DataReply }
  | { readonly kind: "receipt"; readonly parts: readonly ReceiptPart[]; readonly complete: boolean }
  | { readonly kind: "error"; readonly error: CacheError }
  | { readonly kind: "map"; readonly map: ShardMap }
  /** A flush is effective on every shard. */
  | { readonly kind: "flushed" }
  | { readonly kind: "replied"; readonly reply: OperatorReply }
  /** The connection failed, so the request definitely had no effect. */
  | { readonly kind: "unreachable" }
  /** The connection broke or timed out, so the outcome is unknown. */
  | { readonly kind: "lost" };

/** The response to an admin change or read. */
export type OperatorReply =
  | { readonly kind: "changed"; readonly index: number; readonly value: number }
  | { readonly kind: "seen"; readonly namespace: ObservedNamespace | undefined };

/** A client's request: for one shard, for many, or for the shard map. */
export type SimRequest =
  /** `epoch` is the one by which the client routed, or 0. */
  | { readonly kind: "data"; readonly request: DataRequest; readonly epoch: number }
  | { readonly kind: "map" }
  /** An admin service call. */
  | {
      readonly kind: "admin";
      readonly ask: (
        node: RunningNode,
        deadline: Instant,
        respond: (attempt: Attempt) => void,
      ) => void;
    }
  | { readonly kind: "flush"; readonly namespace: string }
  | {
      readonly kind: "invalidate";
      readonly namespace: string;
      readonly namespaces?: readonly string[];
      /** Default: none. */
      readonly keys?: readonly Uint8Array[];
      readonly tags: readonly string[];
      readonly wholeNamespace: boolean;
      /** Default: IN_SYNC. */
      readonly wait?: "IN_SYNC" | "REGION" | "ALL";
      /** The caller's region. Defaults to the node's. */
      readonly region?: string;
    };

/** Gets every response at the moment it leaves a node, before the client does. */
export type ResponseObserver = (node: RunningNode, request: SimRequest, attempt: Attempt) => void;

/** The links between clients and nodes. */
export class SimListener {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #nodes: ReadonlyMap<NodeId, SimNode>;
  readonly #observer: ResponseObserver;
  readonly #cut = new Set<NodeId>();
  readonly #pendingCalls = new Map<NodeId, Set<() => void>>();
  readonly #requests = new WeakMap<RunningNode, SessionRequests>();
  #invalidations = 0;

  constructor(options: {
    readonly scheduler: Scheduler;
    readonly random: Random;
    readonly nodes: ReadonlyMap<NodeId, SimNode>;
    readonly observer: ResponseObserver;
  }) {
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#nodes = options.nodes;
    this.#observer = options.observer;
    for (const [id, node] of options.nodes) {
      this.#pendingCalls.set(id, new Set());
      node.onEnd(() => this.#breakAll(id));
    }
  }

  /** Cuts all clients off from a node, or restores the links. */
  setCut(node: NodeId, cut: boolean): void {
    if (cut) this.#cut.add(node);
    else this.#cut.delete(node);
  }

  /** Whether clients cannot reach a node. */
  isCut(node: NodeId): boolean {
    return this.#cut.has(node);
  }

  /** Sends a request; calls `done` once, at the latest after `timeoutMs` of true time. */
  ask(to: NodeId, request: SimRequest, timeoutMs: number, done: (attempt: Attempt) => void): void {
    let isDone = false;
    const finish = (attempt: Attempt): void => {
      if (isDone) return;
      isDone = true;
      this.#scheduler.cancel(timeout);
      done(attempt);
    };
    const timeout = this.#scheduler.after(timeoutMs, () => finish({ kind: "lost" }));
    this.#scheduler.after(this.#delay(), () => {
      if (isDone || this.#cut.has(to)) return;
      const running = this.#nodes.get(to)?.running;
      if (running === undefined) {
        finish({ kind: "unreachable" });
        return;
      }
      this.#accept(to, running, { request, timeoutMs, finish });
    });
  }

  #accept(
    to: NodeId,
    running: RunningNode,
    call: {
      readonly request: SimRequest;
      readonly timeoutMs: number;
      readonly finish: (attempt: Attempt) => void;
    },
  ): void {
    const open = this.#pendingCalls.get(to);
    const onBreak = (): void => {
      this.#scheduler.after(this.#delay(), () => call.finish({ kind: "lost" }));
    };
    open?.add(onBreak);
    running.process.run("client", () => {
      this.#execute(running, call.request, call.timeoutMs, (attempt) => {
        this.#observer(running, call.request, attempt);
        open?.delete(onBreak);
        if (this.#cut.has(to)) return;
        this.#scheduler.after(this.#delay(), () => call.finish(attempt));
      });
    });
  }

  #execute(
    running: RunningNode,
    query: SimRequest,
    timeoutMs: number,
    respond: (attempt: Attempt) => void,
  ): void {
    const deadline = after(running.clock.now(), timeoutMs);
    switch (query.kind) {
      case "data": {
        running.served.requests++;
        const { request, epoch } = query;
        const onExecuted: Respond = (executed) => {
          if (executed.ok) respond({ kind: "reply", reply: executed.reply });
          else respond({ kind: "error", error: executed.error });
        };
        const requests = this.#requests.get(running) ?? new SessionRequests(running);
        this.#requests.set(running, requests);
        requests.execute(
          request,
          { deadline, mayForward: true, epoch, mayTakeLong: request.kind === "step" },
          onExecuted,
        );
        return;
      }
      case "map":
        respond({ kind: "map", map: running.driver.map() });
        return;
      case "admin":
        query.ask(running, deadline, respond);
        return;
      case "flush":
        flush(running, query.namespace, deadline, respond);
        return;
      case "invalidate":
        invalidate(running, query, this.#isSoft(query), { deadline, respond });
        return;
    }
  }

  /** Makes every third tag or namespace invalidation soft, where no reader accepts stale values. */
  #isSoft({ namespace, keys }: Extract<SimRequest, { kind: "invalidate" }>): boolean {
    return namespace !== "loaded" && keys === undefined && this.#invalidations++ % 3 === 2;
  }

  #breakAll(node: NodeId): void {
    const open = this.#pendingCalls.get(node);
    if (open === undefined) return;
    for (const onBreak of open) onBreak();
    open.clear();
  }

  #delay(): number {
    return 0.05 + this.#random.float() * 0.5;
  }
}

function invalidate(
  { invalidation }: RunningNode,
  query: Extract<SimRequest, { kind: "invalidate" }>,
  soft: boolean,
  { deadline, respond }: { deadline: Instant; respond: (attempt: Attempt) => void },
): void {
  const { namespace, keys = [], tags, wholeNamespace, wait = "IN_SYNC", region = "" } = query;
  const request = { namespace, keys, tags, wholeNamespace, soft, wait, region, deadline };
  invalidation.invalidate({ namespaces: query.namespaces, ...request }, (result) => {
    if (result.ok) respond({ kind: "receipt", ...result.receipt });
    else respond({ kind: "error", error: result.error });
  });
}

/** Flushes a namespace, and waits until every shard's primary has logged it. */
function flush(
  { admin }: RunningNode,
  name: string,
  deadline: Instant,
  respond: (attempt: Attempt) => void,
): void {
  const options = { requestId: "", basisIndex: 0, deadline };
  admin.change({ kind: "flush-namespace", name }, options, (changed) => {
    if (!changed.ok) {
      respond({ kind: "error", error: changed.error });
      return;
    }
    const { index: version } = changed.result;
    admin.waitEffective({ name, version }, deadline, ({ effective }) => {
      respond(effective ? { kind: "flushed" } : { kind: "lost" });
    });
  });
}
