// What `status` says about namespaces that prevent standbys, and about splits that wait for one.
import { expect, it } from "vitest";
import { type ShardId, slot } from "../../../src/model/ids.js";
import { type NamespaceConfig, newNamespaceConfigAt } from "../../../src/model/namespace-config.js";
import { namespaceSlotOf } from "../../../src/model/one-slot.js";
import { standbyNotices } from "../../../src/service/admin/standby-notices.js";
import { Machine } from "../../core/control/machine.js";

function served(nodes = ["n1", "n2", "n3"]): Machine {
  const machine = new Machine().bootstrap(2);
  for (const node of nodes) machine.register(node);
  machine.must({ kind: "raise-version", to: 11, reason: "" });
  return machine.serve(0, "n1", "n2").serve(1, "n1", "n2");
}

function noticesWith(config: Partial<NamespaceConfig>, machine = served()): string[] {
  const whole = { ...newNamespaceConfigAt(11), ...config };
  machine.must({ kind: "create-namespace", name: "orders", config: whole });
  return standbyNotices(machine.state);
}

const durable = { durable: true, eviction: "none", writeConcern: "insync" } as const;

it("names the namespace that prevents standbys, and the shards that it concerns", () => {
  expect(noticesWith({})).toEqual([]);
  expect(
    noticesWith({ writePolicy: "write_behind", origin: "read_through", ttlNegativeMs: 1000 }),
  ).toEqual(["none for any shard, because of write-behind in namespace orders"]);
  expect(noticesWith(durable).join()).toMatch(
    /^none for shards 0.+1, because of durable namespace orders$/,
  );
  const machine = served();
  const notices = noticesWith({ ...durable, oneSlot: true }, machine);
  const home = namespaceSlotOf(machine.index as never) <= machine.shard(0).slots.hi ? 0 : 1;
  expect(notices).toEqual([`none for shard ${home}, because of durable namespace orders`]);
});

it("blames no namespace in a cluster that is too small for standbys", () => {
  expect(noticesWith(durable, served(["n1", "n2"]))).toEqual([]);
});

it("shows a split for as long as it waits for a standby", () => {
  const machine = served();
  machine.inSync(0, "n1");
  expect(standbyNotices(machine.state)).toEqual([]);
  machine.must({ kind: "begin-split", shard: 0 as ShardId, at: slot(100), reason: "" });
  expect(standbyNotices(machine.state)).toEqual([
    "splitting shard 0 waits until a backup has caught up",
  ]);
  machine.inSync(0, "n1", "n2");
  expect(standbyNotices(machine.state)).toEqual([]);
});
