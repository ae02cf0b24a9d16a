// The bootstrap of a group as a node stores it: what it has promised must outlive its process.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import { BootstrapDriver } from "../../src/driver/raft/bootstrap-driver.js";
import { nodeId, storeId } from "../../src/model/ids.js";
import type { StoreBatch } from "../../src/ports/log-store.js";
import type { BootstrapStatus } from "../../src/raft/bootstrap.js";
import { decodeHardState } from "../../src/raft/record-codec.js";

const member = (id: string, store = id) => ({ id: nodeId(id), storeId: storeId(store) });
const voters = ["n1", "n2"].map((id) => member(id));

function initialVoter() {
  const writes: { batch: StoreBatch; done: () => void }[] = [];
  const world = { begun: 0, word: undefined as BootstrapStatus | undefined };
  const ports = {
    logStore: {
      write: (batch: StoreBatch, done: () => void) => writes.push({ batch, done }),
    },
    logger: { info: () => undefined, warn: () => undefined },
    clock: { now: () => instant(0) },
  };
  const names = { founders: voters.map(({ id }) => id), firstAddresses: new Map() };
  const driver = new BootstrapDriver({
    node: { self: voters[0], address: "n1:1", ports, onFatal: () => undefined, ...names },
    raft: {
      membership: () => ({ voters: [], learners: [] }),
      status: () => ({ lastIndex: 0 }),
      begin: () => world.begun++,
    },
    calls: {
      serve: () => undefined,
      call: (_: unknown, done: (outcome: unknown) => void) =>
        done({ kind: "answered", answer: world.word }),
    },
    state: () => ({}),
    recovered: { agreed: voters, gone: [] },
    onFatal: () => undefined,
  } as unknown as ConstructorParameters<typeof BootstrapDriver>[0]);
  return { driver, world, writes };
}

it("takes part only once its disk says that the group has begun", () => {
  const { driver, world, writes } = initialVoter();
  world.word = { kind: "agreed", voters };
  driver.tick(instant(1));
  expect([writes.length, world.begun]).toEqual([1, 0]);
  // A node with a term belongs to a group permanently.
  expect(decodeHardState(writes[0]?.batch.hardState ?? new Uint8Array()).term).toBe(1);
  writes[0]?.done();
  expect([driver.isOpen, world.begun]).toEqual([false, 1]);
});

it("goes on waiting when another founder has lost its disk, and promises that on its own", () => {
  const { driver, world, writes } = initialVoter();
  world.word = { kind: "new", self: member("n2", "empty"), names: voters.map(({ id }) => id) };
  driver.tick(instant(1));
  expect(writes).toHaveLength(1);
  writes[0]?.done();
  expect([driver.isOpen, world.begun]).toEqual([true, 0]);
});
