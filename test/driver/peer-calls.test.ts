// Peer RPCs get at most one response, never one meant for another process, and always terminate.
import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { DecodeError } from "../../src/base/binary.js";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import { type Instant, instant } from "../../src/base/time.js";
import { type CallOutcome, PeerCalls } from "../../src/driver/peer-calls.js";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { type NodeId, nodeId } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import type { PeerMessage } from "../../src/ports/peer-transport.js";
import { repoRoot } from "../tooling/scratch.js";

type Sent = { readonly to: NodeId; readonly message: PeerMessage };

const n1 = nodeId("n1");
const n2 = nodeId("n2");

/** One process of a node, whose messages stay in `sent` until the test delivers them. */
function createProcess(uniqueId: string, connected = true) {
  const sent: Sent[] = [];
  const link = { accepts: connected, lose: (_peer: NodeId): void => undefined };
  const resent: string[] = [];
  let now: Instant = instant(0);
  const calls = new PeerCalls({
    transport: {
      send: (to, _lane, message) => {
        if (link.accepts) sent.push({ to, message });
        return link.accepts;
      },
      onLoss: (listener) => {
        link.lose = listener;
      },
      peerInfo: () => ({ versions: supportedVersions, holdsVersion: false }),
    },
    clock: { now: () => now, wall: () => now },
    identity: { unique: () => uniqueId },
  });
  const outcomes: CallOutcome<string>[] = [];
  const call = (text: string, decode: (bytes: Uint8Array) => string = fromUtf8): void => {
    const request = {
      to: n2,
      method: "data",
      payload: utf8(text),
      deadline: instant(100),
    } as const;
    calls.call({ ...request, decode, onResend: () => resent.push(text) }, (outcome) =>
      outcomes.push(outcome),
    );
  };
  const advanceTo = (to: number): void => {
    now = instant(to);
    calls.tick(now);
  };
  return { calls, sent, outcomes, call, advanceTo, link, resent };
}

const idOf = (first: string): string => first.padEnd(32, "0");

/** A node that echoes every request. */
function echoServer(uniqueId: string) {
  const process = createProcess(uniqueId);
  process.calls.serve("data", ({ payload, reply }) => reply(payload));
  return process;
}

function payloadOf(sent: Sent | undefined): Uint8Array {
  if (sent === undefined) throw new Error("nothing was sent");
  return sent.message.payload;
}

it("responds to a call once", () => {
  const requester = createProcess(idOf("a"));
  const server = echoServer(idOf("b"));
  requester.call("hello");
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  const response = payloadOf(server.sent[0]);
  requester.calls.receiveResponse(n2, response);
  requester.calls.receiveResponse(n2, response);
  requester.advanceTo(200);
  expect(requester.outcomes).toEqual([{ kind: "answered", answer: "hello" }]);
});

it("ignores a response to a previous incarnation's call (I15)", () => {
  const before = createProcess(idOf("a1"));
  const restarted = createProcess(idOf("c7"));
  const server = echoServer(idOf("b"));
  before.call("set A");
  restarted.call("set B");
  server.calls.receiveCall(n1, payloadOf(before.sent[0]));
  restarted.calls.receiveResponse(n2, payloadOf(server.sent[0]));
  expect(restarted.outcomes).toEqual([]);
  restarted.advanceTo(200);
  expect(restarted.outcomes).toEqual([{ kind: "timed-out" }]);
});

it("accepts a response only from the called peer", () => {
  const requester = createProcess(idOf("a"));
  const server = echoServer(idOf("b"));
  requester.call("hello");
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  requester.calls.receiveResponse(nodeId("n3"), payloadOf(server.sent[0]));
  expect(requester.outcomes).toEqual([]);
});

it("fails immediately if a call was not sent", () => {
  const requester = createProcess(idOf("a"), false);
  requester.call("hello");
  expect(requester.outcomes).toEqual([{ kind: "unsent" }]);
});

it("fails and reports a call whose response does not decode", () => {
  const requester = createProcess(idOf("a"));
  const server = echoServer(idOf("b"));
  requester.call("hello", () => {
    throw new DecodeError("no such answer");
  });
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  expect(() => requester.calls.receiveResponse(n2, payloadOf(server.sent[0]))).toThrow(DecodeError);
  expect(requester.outcomes).toEqual([{ kind: "timed-out" }]);
});

it("passes a late response to its handler once", () => {
  const requester = createProcess(idOf("a"));
  const server = echoServer(idOf("b"));
  const [late, outcomes]: [string[], string[]] = [[], []];
  const request = { to: n2, method: "data", deadline: instant(100), decode: fromUtf8 } as const;
  const withLateHandler = {
    ...request,
    payload: utf8("lease"),
    late: (text: string) => late.push(text),
  };
  requester.calls.call(withLateHandler, ({ kind }) => outcomes.push(kind));
  requester.advanceTo(200);
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  const response = payloadOf(server.sent[0]);
  requester.calls.receiveResponse(nodeId("n3"), response);
  expect(late).toEqual([]);
  requester.calls.receiveResponse(n2, response);
  requester.calls.receiveResponse(n2, response);
  expect([late, outcomes]).toEqual([["lease"], ["timed-out"]]);
});

it("reports a lost connection once, and still delivers the response", () => {
  const [requester, server] = [createProcess(idOf("a")), echoServer(idOf("b"))];
  requester.call("hello");
  requester.link.lose(nodeId("n3"));
  expect(requester.resent).toEqual([]);
  requester.link.lose(n2);
  requester.link.lose(n2);
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  requester.calls.receiveResponse(n2, payloadOf(server.sent[0]));
  expect(requester.resent).toEqual(["hello"]);
  expect(requester.outcomes).toEqual([{ kind: "answered", answer: "hello" }]);
});

it("reports a response that the server's queue rejected, and no earlier or later one", () => {
  const [requester, server] = [createProcess(idOf("a")), echoServer(idOf("b"))];
  for (const text of ["queued", "dropped", "in flight"]) requester.call(text);
  server.calls.receiveCall(n1, payloadOf(requester.sent[0]));
  server.link.accepts = false;
  server.calls.receiveCall(n1, payloadOf(requester.sent[1]));
  server.advanceTo(10);
  server.link.accepts = true;
  server.advanceTo(20);
  server.advanceTo(30);
  expect(server.sent).toHaveLength(2);
  requester.calls.receiveResponse(n2, payloadOf(server.sent[0]));
  requester.calls.receiveCall(n2, payloadOf(server.sent[1]));
  expect(requester.resent).toEqual(["dropped"]);
});

it("reports a large call whose parts cannot be sent", () => {
  const requester = createProcess(idOf("a"), false);
  requester.call("x".repeat(limits.messageBytesMax));
  expect(requester.resent).toHaveLength(1);
});

it("promotes at most 400 bytes per finished call, even after a cold burst", () => {
  const args = ["--import", "tsx", "test/driver/promoted-bytes.ts"];
  const printed = execFileSync(process.execPath, args, { cwd: repoRoot, encoding: "utf8" });
  expect(Number.parseInt(printed, 10)).toBeLessThanOrEqual(400);
});

it("does not visit pending calls before one of them is due", () => {
  const { calls, call, advanceTo, outcomes } = createProcess(idOf("a"));
  let visits = 0;
  const blocked = {
    to: n2,
    method: "data" as const,
    payload: utf8("blocked"),
    decode: fromUtf8,
    get deadline() {
      visits++;
      return instant(1000);
    },
  };
  calls.call(blocked, (outcome) => outcomes.push(outcome));
  call("short");
  advanceTo(100);
  expect(outcomes).toEqual([{ kind: "timed-out" }]);
  visits = 0;
  for (let now = 125; now < 1000; now += 25) advanceTo(now);
  expect(visits).toBe(0);
  advanceTo(1000);
  expect(outcomes).toHaveLength(2);
});
