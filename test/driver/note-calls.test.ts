// The keeper's responses: which process may give them, and for how long.

import { describe, expect, it } from "vitest";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import type { NotePage } from "../../src/core/replication/standby/notes.js";
import type { CallHandler, PeerCalls } from "../../src/driver/peer-calls.js";
import { NoteCalls } from "../../src/driver/shard/note-calls.js";
import type { Member, Standby } from "../../src/model/shard-map.js";
import type { Clock } from "../../src/ports/clock.js";

const keeper = { node: "n3", incarnation: 7 } as Member;
const standby = { member: { node: "n2", incarnation: 5 }, keeper, since: 20 } as Standby;

/** Fetches the notes from a process whose state, at this log index, has no standby. */
function fetchFrom(self: Member, appliedIndex: number): NotePage | undefined {
  const handlers = new Map<string, CallHandler>();
  const calls: Pick<PeerCalls, "serve" | "call"> = {
    serve: (method, handler) => void handlers.set(method, handler),
    call: ({ to, method, payload, decode }, done) => {
      const reply = (bytes: Uint8Array) => done({ kind: "answered", answer: decode(bytes) });
      handlers.get(method)?.({ from: to, payload, remaining: 1000, reply });
    },
  };
  const notes = new NoteCalls({
    self,
    calls: calls as PeerCalls,
    clock: { now: () => 0 } as Clock,
    state: () => ({ ...initialControlState, appliedIndex }),
    tuning: undefined,
  });
  let page: NotePage | undefined;
  notes.fetch(0 as never, standby, 0, (received) => {
    page = received;
  });
  return page;
}

describe("keeper", () => {
  it("responds before it has applied the entry that names it", () => {
    expect(fetchFrom(keeper, 19)).toEqual({
      coverage: undefined,
      offset: 0,
      total: 0,
      notes: [],
      requests: [],
    });
  });

  it("does not claim that nothing changed if it is another process of the node", () => {
    expect(fetchFrom({ ...keeper, incarnation: 6 as never }, 19)).toBeUndefined();
  });

  it("does not claim that nothing changed once the standby has ended", () => {
    expect(fetchFrom(keeper, 21)).toBeUndefined();
  });
});
