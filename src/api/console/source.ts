// The console's backend: the interface through which its HTTP routes read cluster state and run
// actions, and the implementation on a real node.

import { after } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import { CacheError } from "../../model/cache-error.js";
import { formatSize } from "../../model/quantity.js";
import type { MemoryReport } from "../../model/statistics/memory-report.js";
import type { Clock } from "../../ports/clock.js";
import type { AdminChangeOptions, ChangeResult } from "../../service/admin/admin-service.js";
import type { ClusterWatch } from "../../service/admin/cluster-watch.js";
import type { MemoryRequest } from "../../service/memory/memory-reports.js";
import { type AdminBackend, nodeStateCommand } from "../grpc/admin/admin-handlers.js";
import { nodeStateNumber } from "../grpc/topology-messages.js";
import type { ClientActivity } from "./client-activity.js";
import type { KeyBrowser } from "./key-browser.js";
import { consoleUrl, type NodeAddresses } from "./site.js";
import type { Action, ClientsView, ItemAction, Views } from "./view.js";
import type { Viewer } from "./viewer.js";
import {
  clusterView,
  eventViews,
  hotKeyViews,
  lossViews,
  namespaceViews,
  operationViews,
  shardViews,
  trafficView,
} from "./views.js";

export type ConsoleSource = {
  readonly self: string;
  readonly release: string;
  readonly keys: Pick<KeyBrowser, "search" | "item">;
  clients(viewer: Viewer): Promise<ClientsView>;
  /** All nodes that a page may reconnect to. */
  nodes(): readonly NodeAddresses[];
  /**
   * Watches the cluster, calling `listener` about once a second. Returns a function that stops it.
   */
  watch(listener: () => void): () => void;
  /**
   * Returns the current views. An unchanged view may be the same object as before.
   * @param revision the viewer's current traffic revision; 0 if none
   */
  views(viewer: Viewer, revision: number): Partial<Views> & { readonly revision: number };
  act(action: Action, viewer: Viewer, respond: (error: CacheError | undefined) => void): void;
  /** The full report, regardless of the viewer. */
  memory(query: MemoryRequest, respond: (report: MemoryReport | CacheError) => void): void;
};

/** The timeout of an action. */
const actionTimeoutMs = 10_000;

type Parts = {
  readonly release: string;
  readonly isSecure: boolean;
  readonly clock: Clock;
  readonly keys: KeyBrowser;
  readonly activity: ClientActivity;
  readonly watch: ClusterWatch;
  readonly backend: Pick<AdminBackend, "admin" | "memory" | "resharding" | "self" | "state">;
};

export class NodeConsole implements ConsoleSource {
  readonly self: string;
  readonly release: string;
  readonly keys: KeyBrowser;
  readonly #parts: Parts;
  readonly #shards = memoize(shardViews);
  readonly #events = memoize(eventViews);

  constructor(parts: Parts) {
    this.self = parts.backend.self;
    this.release = parts.release;
    this.keys = parts.keys;
    this.#parts = parts;
  }

  nodes(): readonly NodeAddresses[] {
    return [...this.#parts.backend.state().nodes.values()].filter(({ state }) => state !== "GONE");
  }

  watch(listener: () => void): () => void {
    return this.#parts.watch.watch(listener);
  }

  views(viewer: Viewer, revision: number): Partial<Views> & { readonly revision: number } {
    const { watch, clock, isSecure } = this.#parts;
    const { watched } = watch;
    const { status, traffic } = watched;
    if (status === undefined) return { revision };
    const { state } = status;
    const { shards, nodes } = state;
    const served = [...status.serving].join();
    return {
      revision: traffic.revision,
      cluster: clusterView(status, viewer, (node) => consoleUrl(node, isSecure)),
      shards: this.#shards([shards, nodes, served], status),
      traffic: trafficView({ traffic, status }, { revision, wall: clock.wall() }, viewer.canSee),
      namespaces: namespaceViews(state, viewer).filter(({ name }) => viewer.canSee(name)),
      operations: operationViews(watched, state),
      events: viewer.mayOperate ? this.#events([state.history], state.history) : null,
      losses: lossViews(state, viewer.canSee),
      hotKeys: hotKeyViews(watched, viewer),
    };
  }

  act(action: Action, viewer: Viewer, respond: (error: CacheError | undefined) => void): void {
    if ("target" in action) {
      this.keys.act(action, { has: viewer.canWrite }, respond);
      return;
    }
    const { clock } = this.#parts;
    const deadline = after(clock.now(), actionTimeoutMs);
    const { requestId } = action;
    const options = { requestId, basisIndex: 0, deadline, by: viewer.name };
    this.#perform(action, options, (result) => respond(result.ok ? undefined : result.error));
  }

  memory(query: MemoryRequest, respond: (report: MemoryReport | CacheError) => void): void {
    const { backend, clock } = this.#parts;
    backend.memory.query(query, after(clock.now(), actionTimeoutMs), respond);
  }

  clients(viewer: Viewer): Promise<ClientsView> {
    return this.#parts.activity.view(viewer);
  }

  #perform(
    action: Exclude<Action, ItemAction>,
    options: AdminChangeOptions,
    respond: (result: ChangeResult) => void,
  ): void {
    const { admin, resharding } = this.#parts.backend;
    const reason = "requested in the console";
    switch (action.kind) {
      case "fail-over":
        admin.failoverShard({ shard: action.shard, to: action.to, reason }, options, respond);
        return;
      case "drain":
        resharding.drainNode({ node: action.node, reason }, options, respond);
        return;
      case "undrain":
        this.#reactivate({ node: action.node, reason }, options, respond);
        return;
      case "move-memory":
        admin.propose(options, respond, (state) => memoryMove(action, state, reason));
        return;
      case "set-policy": {
        const { namespace: name, config, version: expectVersion } = action;
        const request = { name, config, expectVersion };
        const { isTrial: dryRun, acceptLoss = false } = action;
        admin.setNamespace(request, { ...options, dryRun, acceptLoss }, respond);
      }
    }
  }

  /** The two steps of `cachectl node add`. Each is deduplicated, so a retry completes the rest. */
  #reactivate(
    { node, reason }: { readonly node: string; readonly reason: string },
    options: AdminChangeOptions,
    respond: (result: ChangeResult) => void,
  ): void {
    const { admin, resharding } = this.#parts.backend;
    const fail = ({ code, message }: CacheError): void => {
      const text = `${node} is active, but no shards are moving to it: ${message}`;
      respond({ ok: false, error: new CacheError(code, text) });
    };
    const second = { ...options, requestId: `${options.requestId}/rebalance` };
    const onMoves = (result: ChangeResult) => (result.ok ? respond(result) : fail(result.error));
    const rebalance = (activation: ChangeResult): void =>
      resharding.plan({ onto: node }, options.deadline, (plan) => {
        if (plan instanceof CacheError) fail(plan);
        else if (plan.moves.length === 0) respond(activation);
        else resharding.rebalance({ onto: node, reason }, second, onMoves);
      });
    const onState = (result: ChangeResult) => (result.ok ? rebalance(result) : respond(result));
    const request = { node, state: nodeStateNumber("ACTIVE"), reason };
    admin.propose(options, onState, (state) => nodeStateCommand(request, state));
  }
}

/** @throws {CacheError} CONFLICT unless both namespaces have the limits that the user saw */
function memoryMove(
  { kind, from, to, bytes, limits }: Extract<Action, { readonly kind: "move-memory" }>,
  { namespaces }: ControlState,
  reason: string,
): Command {
  const versionOf = (name: string, expected: number): number => {
    const record = namespaces.get(name);
    if (record === undefined) throw unknownNamespace(name);
    if (record.config.maxBytes === expected) return record.version;
    const sizes = `${formatSize(record.config.maxBytes)}, not ${formatSize(expected)}`;
    throw new CacheError("CONFLICT", `max_bytes of ${name} is now ${sizes}; nothing was moved`);
  };
  const expectVersions = [versionOf(from, limits.from), versionOf(to, limits.to)];
  return { kind, from, to, bytes, expectVersions, reason };
}

/** Memoizes a view until one of the keys changes. */
function memoize<From, View>(build: (from: From) => View) {
  let keys: readonly unknown[] = [];
  let view: View | undefined;
  return (current: readonly unknown[], from: From): View => {
    if (view === undefined || current.some((key, at) => key !== keys[at])) view = build(from);
    keys = current;
    return view;
  };
}
