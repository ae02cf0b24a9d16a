// A topology change is computed and encoded once for all watchers at the same version.
import { expect, it } from "vitest";
import type { Topology } from "../../../src/api/grpc/topology-messages.js";
import { TopologyUpdates } from "../../../src/api/grpc/topology-updates.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { cache } from "../../../src/gen/messages.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { type Machine, threeNodes } from "../../core/control/machine.js";

function topologyOf({ state }: Machine): Topology {
  return { state, map: shardMapOf(state) };
}

function create(machine: Machine, name: string): Topology {
  const config = { ...defaultNamespaceConfig, maxBytes: 1024 };
  machine.must({ kind: "create-namespace", name, config });
  return topologyOf(machine);
}

it("shares one encoded update among watchers that have the same map", () => {
  const machine = threeNodes();
  const updates = new TopologyUpdates();
  const [first, second, third] = ["a", "b", "c"].map((name) => create(machine, name));
  if (first === undefined || second === undefined || third === undefined) throw new Error();
  const update = (sent: Topology | undefined) => {
    const bytes = updates.encodeDelta(sent, third);
    expect(updates.encodeDelta(sent && { ...sent }, { ...third })).toBe(bytes);
    const { full, namespaces } = cache.v1.WatchTopologyResponse.decode(bytes ?? Buffer.alloc(0));
    return { full, names: namespaces.map(({ name }) => name) };
  };
  expect(update(second)).toEqual({ full: false, names: ["c"] });
  expect(update(first)).toEqual({ full: false, names: ["b", "c"] });
  expect(update(undefined)).toEqual({ full: true, names: ["a", "b", "c", "default"] });
  expect(updates.encodeDelta(third, third)).toBeUndefined();
  expect(updates.encodeDelta(first, second)).not.toBe(updates.encodeDelta(first, third));
});
