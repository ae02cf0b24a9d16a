// Which nodes the transport dials, and at which addresses.
import { expect, it, vi } from "vitest";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import { PeerDirectory } from "../../src/driver/peer-directory.js";

const listed = [{ id: "n2" }];

it.each([
  ["GONE", { voters: [], learners: listed }, ["n2"]],
  ["GONE", { voters: listed }, []],
  ["GONE", { voters: [], votersOutgoing: listed }, []],
  ["FENCED", { voters: [] }, []],
])("with a %s node and the membership %j, stops dialing %j", (state, membership, expected) => {
  const transport = { setRemoved: vi.fn() };
  const directory = new PeerDirectory({ self: { id: "n1" }, ports: { transport } } as never);
  const nodes = new Map([["n2", { id: "n2", state }]]);
  directory.update({ ...initialControlState, nodes } as never);
  directory.updateRemoved({ voters: [] } as never, membership as never);
  expect(transport.setRemoved).toHaveBeenLastCalledWith(new Set(expected));
});

it("keeps a reported address when another node's registry lists an older one", () => {
  const transport = { setAddress: vi.fn() };
  const options = { self: { id: "n1" }, peers: new Map(), firstAddresses: new Map() };
  const directory = new PeerDirectory({ ...options, ports: { transport } } as never);
  directory.learnAddress("n2" as never, "new:7400");
  directory.addListedAddress("n2" as never, "old:7400");
  expect(transport.setAddress).toHaveBeenLastCalledWith("n2", "new:7400", "old:7400");
});
