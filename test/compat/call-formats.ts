// The envelopes of peer requests and responses, encoded and decoded by the peer call layer.
import { Reader } from "../../src/base/binary.js";
import type { Instant } from "../../src/base/time.js";
import { type CallMethod, PeerCalls } from "../../src/driver/peer-calls.js";
import { nodeId } from "../../src/model/ids.js";
import type { PeerMessage } from "../../src/ports/peer-transport.js";

type Call = { method: CallMethod; id: number; remaining: number; payload: Uint8Array };
type Reply = { id: number; payload: Uint8Array };

const peer = nodeId("n2");
const methods: readonly CallMethod[] = [
  "data-10",
  "submit",
  "read-index",
  "status",
  "position",
  "transfers",
  "voters",
  "reach",
  "receipt",
  "namespace-stats-6",
  "invalidate-6",
];

/** A call layer whose first request has this ID, and the messages that it sends. */
function callsFrom(id: number): { calls: PeerCalls; sent: PeerMessage[] } {
  const sent: PeerMessage[] = [];
  const calls = new PeerCalls({
    transport: {
      send: (_to, _lane, message) => sent.push(message) > 0,
      onLoss: () => undefined,
      peerInfo: () => undefined,
    },
    clock: { now: () => 0 as Instant, wall: () => 0 },
    identity: { unique: () => (id - 1).toString(16).padStart(12, "0").padEnd(32, "0") },
  });
  return { calls, sent };
}

function onlyPayload(sent: readonly PeerMessage[]): Uint8Array {
  const [message] = sent;
  if (message === undefined || sent.length > 1) throw new Error("one message was expected");
  return message.payload;
}

/** A request: its ID, method, remaining time and payload. */
export const callFormat = {
  encode({ method, id, remaining, payload }: Call): Uint8Array {
    const { calls, sent } = callsFrom(id);
    const deadline = remaining as Instant;
    calls.call({ to: peer, method, payload, deadline, decode: (bytes) => bytes }, () => undefined);
    return onlyPayload(sent);
  },
  decode(bytes: Uint8Array): Call {
    const { calls, sent } = callsFrom(1);
    let received: Omit<Call, "id"> | undefined;
    for (const method of methods) {
      calls.serve(method, ({ payload, remaining, reply }) => {
        received = { method, remaining, payload };
        reply(new Uint8Array());
      });
    }
    calls.receiveCall(peer, bytes);
    if (received === undefined) throw new Error("no handler received the request");
    // An empty response contains only the request ID.
    return { ...received, id: new Reader(onlyPayload(sent)).varint() };
  },
};

/** A response: the request ID and the payload. */
export const responseFormat = {
  encode({ id, payload }: Reply): Uint8Array {
    const empty = new Uint8Array();
    const { calls, sent } = callsFrom(1);
    calls.serve("status", ({ reply }) => reply(payload));
    calls.receiveCall(
      peer,
      callFormat.encode({ method: "status", id, remaining: 1, payload: empty }),
    );
    return onlyPayload(sent);
  },
  /** Only the requester receives the response. */
  decode(bytes: Uint8Array): Reply {
    const id = new Reader(bytes).varint();
    const { calls } = callsFrom(id);
    let received: Uint8Array | undefined;
    const request = {
      method: "status",
      payload: new Uint8Array(),
      deadline: 1 as Instant,
    } as const;
    calls.call({ to: peer, ...request, decode: (payload) => payload }, (outcome) => {
      if (outcome.kind === "answered") received = outcome.answer;
    });
    calls.receiveResponse(peer, bytes);
    if (received === undefined) throw new Error("no caller received the response");
    return { id, payload: received };
  },
};
