// How long a node waits for an importer, and for the source server behind it.
import { expect, it } from "vitest";
import { type RelayedStep, relayStep } from "../../../src/api/resp/relayed-steps.js";
import { utf8 } from "../../../src/base/bytes.js";
import type { Instant } from "../../../src/base/time.js";
import { relayResponse } from "../../../src/model/relay.js";
import { ImportGate } from "../../../src/service/import/import-gate.js";
import { type AssignedTask, OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import { DisconnectSignal } from "../../../src/service/request-context.js";

/** Starts a pop on a node to which no importer has connected yet. */
function startPop(line: string) {
  let now = 0 as Instant;
  let tick: (now: Instant) => void = () => undefined;
  const clock = { now: () => now, wall: () => now };
  const workers = new OriginWorkers(clock, (listener) => {
    tick = listener;
  });
  const namespaces = new Map([["jobs", { config: { import: "following" }, version: 1 }]]);
  const gate = new ImportGate({ workers, clock, namespaces: () => namespaces } as never);
  const caller = new DisconnectSignal();
  const step: RelayedStep = {
    namespace: "jobs",
    version: 2,
    key: utf8("q"),
    work: { kind: "commands", commands: [line.split(" ").map((arg) => utf8(arg))] },
    watched: [],
    written: [utf8("q")],
    isRead: false,
    isOneSlot: true,
    turn: line.startsWith("B") ? { waitMs: 1000, caller } : undefined,
  };
  const tasks: AssignedTask[] = [];
  const link = workers.join((task) => tasks.push(task));
  const view = { name: "i", loadsFor: [], writesFor: [], flushesFor: [], relaysFor: { jobs: 2 } };
  const connect = (): void => link.updateView(view);
  const advanceTo = (ms: number): void => {
    now = ms as Instant;
    tick(now);
  };
  return { response: relayStep(gate, step, now), caller, tasks, link, connect, advanceTo };
}

it.each(["BRPOP q 1", "RPOP q"])("delivers a slow source's reply to %s", async (line) => {
  const { response, tasks, link, connect, advanceTo } = startPop(line);
  connect();
  expect(tasks).toMatchObject([{ id: 1, waitMs: 5000 }]);
  advanceTo(14_000);
  const replies = [utf8("$3\r\njob\r\n")];
  const value = relayResponse.encode({ kind: "replies", isAborted: false, replies });
  link.complete(1, { kind: "item", value, tags: [], ttlMs: undefined });
  expect(await response).toMatchObject({ replies });
});

it("gives up on an importer that never responds", async () => {
  const { response, connect, advanceTo } = startPop("RPOP q");
  connect();
  advanceTo(30_000);
  expect(await response).toMatchObject({ code: "INDETERMINATE" });
});

it("waits only five seconds for an importer to connect", async () => {
  const { response, advanceTo } = startPop("RPOP q");
  advanceTo(5000);
  expect(await response).toMatchObject({ code: "ORIGIN_FAILED" });
});

it("pops nothing for a worker that has left before an importer connected", async () => {
  const { response, caller, tasks, connect } = startPop("BRPOP q 1");
  caller.disconnect();
  connect();
  expect(tasks).toEqual([]);
  expect(await response).toMatchObject({ code: "ORIGIN_FAILED" });
});
