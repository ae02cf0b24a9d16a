// Persistence of Raft bootstrap state: a node's promises must survive its restart.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import type { BootstrapStatus } from "../../../src/core/raft/bootstrap.js";
import { decodeHardState } from "../../../src/core/raft/record-codec.js";
import { BootstrapDriver } from "../../../src/driver/raft/bootstrap-driver.js";
import { nodeId, storeId } from "../../../src/model/ids.js";
import type { StoreBatch } from "../../../src/ports/log-store.js";

const member = (id: string, store = id) => ({ id: nodeId(id), storeId: storeId(store) });
const voters = ["n1", "n2"].map((id) => member(id));

function initialVoter() {
  const writes: { batch: StoreBatch; done: () => void }[] = [];
  const world = { raftStarts: 0, peerStatus: undefined as BootstrapStatus | undefined };
  const ports = {
    logStore: {
      write: (batch: StoreBatch, done: () => void) => writes.push({ batch, done }),
    },
    logger: { info: () => undefined, warn: () => undefined },
    clock: { now: () => instant(0) },
  };
  const start = {
    initialVoters: voters.map(({ id }) => id),
    bootstrap: { agreed: voters, gone: [] },
  };
  const names = { start, firstAddresses: new Map() };
  const driver = new BootstrapDriver({
    node: { self: voters[0], address: "n1:1", ports, onFatal: () => undefined, ...names },
    raft: {
      membership: () => ({ voters: [], learners: [] }),
      status: () => ({ lastIndex: 0 }),
      begin: () => world.raftStarts++,
    },
    calls: {
      serve: () => undefined,
      call: (_: unknown, done: (outcome: unknown) => void) =>
        done({ kind: "answered", answer: world.peerStatus }),
    },
    state: () => ({}),
    onFatal: () => undefined,
  } as unknown as ConstructorParameters<typeof BootstrapDriver>[0]);
  return { driver, world, writes };
}

it("joins Raft only after the bootstrap is durable", () => {
  const { driver, world, writes } = initialVoter();
  world.peerStatus = { kind: "agreed", voters };
  driver.tick(instant(1));
  expect([writes.length, world.raftStarts]).toEqual([1, 0]);
  // A node with a term belongs to a group permanently.
  expect(decodeHardState(writes[0]?.batch.hardState ?? new Uint8Array()).term).toBe(1);
  writes[0]?.done();
  expect([driver.isPending, world.raftStarts]).toEqual([false, 1]);
});

it("keeps waiting, without a second write, when another initial voter has lost its disk", () => {
  const { driver, world, writes } = initialVoter();
  world.peerStatus = {
    kind: "new",
    self: member("n2", "empty"),
    names: voters.map(({ id }) => id),
  };
  driver.tick(instant(1));
  expect(writes).toHaveLength(1);
  writes[0]?.done();
  expect([driver.isPending, world.raftStarts]).toEqual([true, 0]);
});
