// Two processes with the same node id: when peers accept the second, and when the leader lets it
// register.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import type { Register } from "../../src/core/control/commands/command.js";
import {
  DuplicateNodeIds,
  type DuplicateNodeIdsOptions,
} from "../../src/driver/duplicate-node-id.js";
import type { CallOutcome } from "../../src/driver/peer-calls.js";
import { nodeId, type StoreId } from "../../src/model/ids.js";
import type { Admission, PeerInfo, PeerProcess } from "../../src/ports/peer-transport.js";
import { registerOf, threeNodes } from "../core/control/machine.js";

const [n1, n2] = [nodeId("n1"), nodeId("n2")];
const peerProcess = (process: string, address = "elsewn2:7401"): PeerProcess => ({
  node: n2,
  process,
  address,
});
const first = peerProcess("first", "n2:7401");
const second = peerProcess("second");

type Claim = { process: string; address: string; holdsLease: boolean };

/**
 * Node n1 of a cluster in which the process "first" is registered as n2, at n2:7401 with "disk-n2".
 */
function createNode({ mayLive = true } = {}) {
  const cluster = threeNodes();
  const observation = { bootId: "first", address: "n2:7401", storeId: "disk-n2" as StoreId };
  cluster.must(registerOf("n2", observation));
  let now = 0;
  let receive: (peerProcess: PeerProcess, others: readonly PeerProcess[]) => Admission = () =>
    "welcome";
  let onAdmission: (by: typeof n1, admission: Admission) => void = () => undefined;
  let respond: ((outcome: CallOutcome<Claim>) => void) | undefined;
  const connectedPeers = new Map<string, PeerInfo>();
  const [arrivals, reasons]: string[][] = [[], []];
  const transport = {
    onPeerConnect: (host: typeof receive) => {
      receive = host;
    },
    onAdmission: (listener: typeof onAdmission) => {
      onAdmission = listener;
    },
    peerInfo: (node: string) => connectedPeers.get(node),
  };
  let onCall: (call: { reply: (reply: Uint8Array) => void }) => void = () => undefined;
  const calls = {
    serve: (_method: string, serve: typeof onCall) => {
      onCall = serve;
    },
    call: (_request: unknown, done: typeof respond) => {
      respond = done;
    },
  };
  const node = { self: { id: n1 }, process: "own", address: "one:1", listen: "0.0.0.0:1" };
  let [holdsLease, isLeaving] = [false, false];
  const duplicateIds = new DuplicateNodeIds({
    node: { ...node, ports: { transport, clock: { now: () => instant(now) } } },
    calls,
    state: () => cluster.state,
    isBootstrapping: () => false,
    holdsLease: () => holdsLease,
    isLeaving: () => isLeaving,
    mayLive: () => mayLive,
    onArrival: (peer: string, address: string) => arrivals?.push(`${peer} ${address}`),
    onFatal: (reason: string) => reasons?.push(reason),
  } as unknown as DuplicateNodeIdsOptions);
  return {
    cluster,
    duplicateIds,
    arrivals,
    reasons,
    admit: (one: PeerProcess, ...others: PeerProcess[]) => receive(one, others),
    onAdmission: (by: typeof n1, admission: Admission) => onAdmission(by, admission),
    replyToProbe: (claim: Claim) => respond?.({ kind: "answered", answer: claim }),
    gainLease: () => {
      holdsLease = true;
    },
    beginShutdown: () => {
      isLeaving = true;
    },
    /** The response of n1 to an identity probe. */
    probeResponse: () => {
      const output: Uint8Array[] = [];
      onCall({ reply: (respond) => output.push(respond) });
      return output[0]?.at(-1);
    },
    advance: (ms: number) => {
      now += ms;
    },
    /** n1's connection to n2 leads to this process at this address. */
    connectTo: (process: string, address: string) => {
      connectedPeers.set(n2, {
        versions: { oldest: 1, newest: 2 },
        holdsVersion: false,
        process,
        address,
      });
      onAdmission(n2, "welcome");
    },
    register: (overrides: Partial<Register>) =>
      duplicateIds.refusal(
        registerOf("n2", { bootId: "second", storeId: "disk-n2" as StoreId, ...overrides }),
      ),
  };
}

it("accepts a process with an unused id and learns its address", () => {
  const node = createNode();
  expect(node.admit(second)).toBe("welcome");
  expect(node.arrivals).toEqual(["n2 elsewn2:7401"]);
});

it("rejects a second process once the first has confirmed its lease", () => {
  const node = createNode();
  expect(node.admit(second, first)).toBe("later");
  node.replyToProbe({ process: "first", address: "n2:7401", holdsLease: true });
  const refusal = "duplicate node id: n2 is already running at n2:7401";
  expect(node.admit(second, first)).toEqual({ refusal });
  expect(node.arrivals).toEqual([]);
});

it("does not refuse a process because of a live one that may not own the id", () => {
  const node = createNode();
  for (let i = 0; i < 20; i++) {
    expect(node.admit(second, first)).toBe("later");
    node.advance(300);
    node.replyToProbe({ process: "first", address: "n2:7401", holdsLease: false });
  }
});

it("releases the id only after the other process has been silent for a lease", () => {
  const node = createNode();
  expect(node.admit(second, first)).toBe("later");
  node.advance(1000);
  expect(node.admit(second, first)).toBe("later");
  // The new process responds at the old one's address, which does not prove that the old one is
  // alive.
  node.replyToProbe({ process: "second", address: "n2:7401", holdsLease: false });
  node.advance(100);
  expect(node.admit(second, first)).toBe("welcome");
});

it("does not consider a process dead without probing it", () => {
  const node = createNode();
  const alive = { process: "first", address: "n2:7401", holdsLease: false };
  expect(node.admit(second, first)).toBe("later");
  node.replyToProbe(alive);
  node.advance(60_000);
  expect(node.admit(second, first)).toBe("later");
  node.replyToProbe(alive);
  // One response may be lost just before the new process disconnects for a while.
  expect(node.admit(second, first)).toBe("later");
  node.advance(60_000);
  expect(node.admit(second, first)).toBe("later");
});

it("claims its id while it has a lease, and yields it on shutdown", () => {
  const node = createNode();
  const withoutLease = node.probeResponse();
  node.gainLease();
  expect(node.probeResponse()).not.toEqual(withoutLease);
  node.beginShutdown();
  expect(node.probeResponse()).toEqual(withoutLease);
});

it("accepts the registered process immediately, whichever connected first", () => {
  expect(createNode().admit(first, second)).toBe("welcome");
});

it("exits naming both addresses if another process owns the id, unless it has a lease", () => {
  const node = createNode();
  node.onAdmission(n2, { refusal: "duplicate node id: n1 is already running at tn2:7401" });
  expect(node.reasons).toEqual([
    "duplicate node id: n1 is already running at tn2:7401; this process (one:1, " +
      "listening on 0.0.0.0:1) exits: use another --id with a new --data, or stop the other one",
  ]);
  node.gainLease();
  node.onAdmission(n2, { refusal: "duplicate node id: n1 is already running at tn2:7401" });
  expect(node.reasons).toHaveLength(1);
});

it("stays out of Raft while a peer probes for another process with its id", () => {
  const node = createNode();
  expect(node.duplicateIds.isSuspected).toBe(false);
  node.onAdmission(n2, "later");
  expect(node.duplicateIds.isSuspected).toBe(true);
  node.onAdmission(n2, "welcome");
  expect(node.duplicateIds.isSuspected).toBe(false);
});

it("rejects a registration that would replace a possibly live process", () => {
  const node = createNode();
  expect(node.register({})).toMatchObject({ ok: false, code: "CONFLICT" });
  expect(node.register({ bootId: "first/1" })).toBeUndefined();
  const { incarnation } = node.cluster.member("n2");
  expect(node.register({ sealed: { incarnation, copies: [] } })).toBeUndefined();
  expect(createNode({ mayLive: false }).register({})).toBeUndefined();
});

it("skips the lease wait if the new process responds at the old one's address", () => {
  const node = createNode();
  node.connectTo("first", "n2:7401");
  expect(node.register({})).toMatchObject({ code: "CONFLICT" });
  node.connectTo("second", "n2:7401");
  expect(node.register({})).toBeUndefined();
  expect(node.register({ storeId: "another" as StoreId })).toMatchObject({ code: "CONFLICT" });
});

it("waits if a copied file names the new address but the old process was elsewhere", () => {
  const node = createNode();
  node.connectTo("first", "by-its-voters:1");
  node.connectTo("second", "n2:7401");
  expect(node.register({})).toMatchObject({ code: "CONFLICT" });
});
