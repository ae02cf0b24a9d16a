// Topology changes from the control state to a client's map, through the wire messages: the client
// converges on the node's map from any prior state.
import { describe, expect, it } from "vitest";
import { deltaUpdate, fullUpdate, type Topology } from "../../../src/api/grpc/topology-messages.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { cache } from "../../../src/gen/messages.js";
import {
  defaultNamespaceConfig,
  type NamespaceConfig,
} from "../../../src/model/namespace-config.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { Router } from "../../../src/sdk/map/router.js";
import type { ClusterMap } from "../../../src/sdk/map/shard-view.js";
import { applyTopologyUpdate } from "../../../src/sdk/map/wire-records.js";
import { threeNodes } from "../../core/control/machine.js";

const { WatchTopologyResponse } = cache.v1;

/** A cluster whose node n3 is drained and used again. */
class Cluster {
  readonly #machine = threeNodes();

  get topology(): Topology {
    const { state } = this.#machine;
    return { state, map: shardMapOf(state) };
  }

  set(state: "DRAINING" | "ACTIVE"): Topology {
    const node = this.#machine.member("n3");
    const reason = "the test asks";
    this.#machine.must({ kind: "set-node-state", node, state, resting: false, reason });
    return this.topology;
  }

  create(name: string, fields: Partial<NamespaceConfig>): Topology {
    const config = { ...defaultNamespaceConfig, ...fields };
    this.#machine.must({ kind: "create-namespace", name, config });
    return this.topology;
  }
}

/** The part of one node's stream that a client has read. */
class Stream {
  #sent: Topology | undefined;
  #streamed: ClusterMap | undefined;

  /** The client's map after the node's next message; undefined when it sends none. */
  next(now: Topology): ClusterMap | undefined {
    const update = this.#sent === undefined ? fullUpdate(now) : deltaUpdate(this.#sent, now);
    this.#sent = now;
    if (update === undefined) return undefined;
    const bytes = WatchTopologyResponse.encode(update).finish();
    this.#streamed = applyTopologyUpdate(this.#streamed, WatchTopologyResponse.decode(bytes));
    return this.#streamed;
  }
}

function newRouter(): Router {
  return new Router([], new NodeHealth(), { region: "local", zone: "none" });
}

const stateOf = (router: Router): string | undefined => router.map.nodes.get("n3" as never)?.state;

describe("a client that switches to another node's stream", () => {
  it("learns of entries removed and re-added while the second node lagged", () => {
    const cluster = new Cluster();
    const router = newRouter();
    const before = cluster.topology;
    const drained = cluster.set("DRAINING");
    const reactivated = cluster.set("ACTIVE");
    router.updateMap(new Stream().next(drained) ?? router.map, 0);
    expect(stateOf(router)).toBe("DRAINING");
    const behind = new Stream();
    router.updateMap(behind.next(before) ?? router.map, 0);
    expect(stateOf(router), "an older map is ignored").toBe("DRAINING");
    router.updateMap(behind.next(reactivated) ?? router.map, 0);
    expect(stateOf(router)).toBe("ACTIVE");
    expect(router.map.mapVersion).toBe(reactivated.map.mapVersion);
  });
});

describe("a stream of changes", () => {
  it("sends the newer version even if all changes were reverted", () => {
    const cluster = new Cluster();
    const stream = new Stream();
    stream.next(cluster.topology);
    cluster.set("DRAINING");
    const reactivated = cluster.set("ACTIVE");
    expect(stream.next(reactivated)?.mapVersion).toBe(reactivated.map.mapVersion);
    expect(stream.next(reactivated), "no update is sent twice").toBeUndefined();
  });

  it("carries the settings for unstorable and absent values", () => {
    const cluster = new Cluster();
    const stream = new Stream();
    const defaults = { droppable: true, negativeMs: 1000 };
    expect(stream.next(cluster.topology)?.rules).toEqual(new Map([["default", defaults]]));
    stream.next(cluster.create("carts", { eviction: "none" }));
    const now = cluster.create("pages", { ttlNegativeMs: 0 });
    const all = new Map<string, object>([
      ["default", defaults],
      ["carts", { ...defaults, droppable: false, eviction: "none" }],
      ["pages", { ...defaults, negativeMs: 0 }],
    ]);
    expect(stream.next(now)?.rules).toEqual(all);
    expect(new Stream().next(now)?.rules).toEqual(all);
  });

  it("must begin with the whole map", () => {
    const cluster = new Cluster();
    const update = deltaUpdate(cluster.topology, cluster.set("DRAINING"));
    const message = WatchTopologyResponse.create(update ?? {});
    expect(() => applyTopologyUpdate(undefined, message)).toThrow(/malformed/);
  });
});
