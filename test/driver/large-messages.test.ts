// RPC requests and responses that exceed the peer message size limit.
import { expect, it } from "vitest";
import { after, instant } from "../../src/base/time.js";
import { type CallOutcome, PeerCalls } from "../../src/driver/peer-calls.js";
import { nodeId } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import type { PeerMessage } from "../../src/ports/peer-transport.js";

const large = Buffer.alloc(limits.messageBytesMax + 5, "a pattern of odd length");

/** n1 sends `large` to n2, which returns it. @param lost the number of a message that is dropped */
function echo(lost?: number): { outcome: CallOutcome<boolean> | undefined; queuedMax: number } {
  let now = instant(0);
  const queue: (PeerMessage & { readonly to: string })[] = [];
  const send = (to: string, _lane: string, message: PeerMessage) =>
    queue.push({ to, ...message }) > 0;
  const ports = {
    transport: { onLoss: () => undefined, peerInfo: () => undefined, send },
    clock: { now: () => now },
    identity: { unique: () => "1" },
  };
  const [n1, n2] = [new PeerCalls(ports as never), new PeerCalls(ports as never)];
  n2.serve("data", ({ payload, reply }) => reply(payload));
  let outcome: CallOutcome<boolean> | undefined;
  const deadline = after(now, 1000);
  const decode = (response: Uint8Array): boolean => large.equals(response);
  n1.call({ to: nodeId("n2"), method: "data", payload: large, deadline, decode }, (result) => {
    outcome = result;
  });
  let queuedMax = 0;
  for (let count = 0; queue.length > 0; count++) {
    queuedMax = Math.max(
      queuedMax,
      queue.reduce((sum, { payload }) => sum + payload.length, 0),
    );
    const message = queue.shift();
    if (message === undefined || count === lost) continue;
    const [receiver, from] = message.to === "n1" ? [n1, nodeId("n2")] : [n2, nodeId("n1")];
    if (message.kind === "call") receiver.receiveCall(from, message.payload);
    else receiver.receiveResponse(from, message.payload);
  }
  now = deadline;
  n1.tick(now);
  return { outcome, queuedMax };
}

it("chunks requests and responses, with a bounded number of chunks in flight", () => {
  const { outcome, queuedMax } = echo();
  expect(outcome).toEqual({ kind: "answered", answer: true });
  expect(queuedMax).toBeLessThan(limits.messageBytesMax / 4);
});

it.each([0, 3, 150])("delivers nothing if part %i is lost", (lost) => {
  expect(echo(lost).outcome).toEqual({ kind: "timed-out" });
});
