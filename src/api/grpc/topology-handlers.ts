// gRPC handlers of TopologyService: the full topology, and a stream of its changes. Changes are
// coalesced for a slow watcher, so its queue never grows.

import type { ServerWritableStream, UntypedServiceImplementation } from "@grpc/grpc-js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { shardMapOf } from "../../core/control/state/shard-map-view.js";
import type { cache } from "../../gen/messages.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import type { NodeId } from "../../model/ids.js";
import { asCacheError, errorStatus } from "./error-status.js";
import { callerOf } from "./guarded.js";
import { fullUpdate, type Topology } from "./topology-messages.js";
import { TopologyUpdates } from "./topology-updates.js";
import { type CallContext, serverStream, unary } from "./unary.js";

export type TopologyBackend = {
  readonly self: NodeId;
  readonly state: () => ControlState;
  /** Sets the listener for new control states. */
  readonly onState: (listener: () => void) => void;
};

type WatchCall = ServerWritableStream<cache.v1.WatchTopologyRequest, Buffer>;

/** The maximum watchers per node. Each costs one message for every change. */
const watchersMax = 4096;

export function topologyHandlers(
  context: CallContext,
  backend: TopologyBackend,
): UntypedServiceImplementation {
  const watchers = new Set<Watcher>();
  const updates = new TopologyUpdates();
  const current = (): Topology => topologyOf(backend.state());
  let seen = current();
  backend.onState(() => {
    const now = current();
    if (sameForClients(seen, now)) return;
    seen = now;
    for (const watcher of watchers) watcher.sendUpdate(now);
  });
  return {
    getTopology: unary<cache.v1.GetTopologyRequest, cache.v1.GetTopologyResponse.$Properties>(
      context,
      (_request, _deadline, reply) => {
        const { clusterId, mapVersion, shards, nodes, namespaces } = fullUpdate(current());
        const answeredBy = backend.self;
        reply.ok({ clusterId, mapVersion, shards, nodes, namespaces, answeredBy, relays: true });
      },
    ),
    watchTopology: serverStream(context, (call: WatchCall) => {
      if (watchers.size >= watchersMax) {
        throw new CacheError(
          "OVERLOADED",
          `this node has reached its limit of ${watchersMax} topology watchers; use another node`,
        );
      }
      const caller = callerOf(call);
      const watcher = new Watcher(call, {
        updates,
        current,
        visible: () => context.guard.view(caller, "see"),
      });
      watchers.add(watcher);
      const onClose = (): void => {
        watchers.delete(watcher);
      };
      call.on("cancelled", onClose);
      call.on("close", onClose);
      call.on("error", onClose);
      watcher.sendUpdate(current());
    }),
  };
}

function topologyOf(state: ControlState): Topology {
  return { state, map: shardMapOf(state) };
}

/** Most log entries change nothing that clients see. */
function sameForClients(a: Topology, b: Topology): boolean {
  const isSame = a.map === b.map && a.state.namespaces === b.state.namespaces;
  // A role change may change which namespaces a user can see.
  return isSame && a.state.users === b.state.users;
}

type WatcherDeps = {
  readonly updates: TopologyUpdates;
  readonly current: () => Topology;
  /** The namespaces that the client may see now; undefined means all. */
  readonly visible: () => AllowedNamespaces | undefined;
};

class Watcher {
  readonly #call: WatchCall;
  readonly #deps: WatcherDeps;
  #sent: Topology | undefined;
  #visible: AllowedNamespaces | undefined;
  /** The stream's buffer is full. Changes are merged until it drains. */
  #full = false;

  constructor(call: WatchCall, deps: WatcherDeps) {
    this.#call = call;
    this.#deps = deps;
    call.on("drain", () => {
      this.#full = false;
      this.sendUpdate(deps.current());
    });
  }

  /** Sends the changes since the last message, unless the client is still receiving it. */
  sendUpdate(now: Topology): void {
    if (this.#full) return;
    let seen: AllowedNamespaces | undefined;
    try {
      seen = this.#deps.visible();
    } catch (error) {
      this.#call.emit("error", errorStatus(asCacheError(error)));
      return;
    }
    // The visible namespaces have changed, so send a full update.
    if (seen !== this.#visible) this.#sent = undefined;
    this.#visible = seen;
    const update = this.#deps.updates.encodeDelta(this.#sent, now, seen);
    this.#sent = now;
    if (update !== undefined) this.#full = !this.#call.write(update);
  }
}
