// Submitting a command while the leader is unknown.
import { expect, it } from "vitest";
import { Scheduler } from "../../../jepsen-like/world/sim/scheduler.js";
import { SimClock } from "../../../jepsen-like/world/sim/sim-clock.js";
import { SimProcess } from "../../../jepsen-like/world/sim/sim-process.js";
import { SimTimers } from "../../../jepsen-like/world/sim/sim-timers.js";
import { Random } from "../../../src/base/random.js";
import { after } from "../../../src/base/time.js";
import { encodeControlState } from "../../../src/core/control/codec.js";
import type { Command } from "../../../src/core/control/commands/command.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import { PeerCalls } from "../../../src/driver/peer-calls.js";
import { ControlMachine } from "../../../src/driver/raft/control-machine.js";
import type { RaftDriver } from "../../../src/driver/raft/raft-driver.js";
import { type SubmitResult, Submitter } from "../../../src/driver/raft/submitter.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { logIndex, type NodeId, nodeId, slot } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import type { PeerTransport } from "../../../src/ports/peer-transport.js";
import { threeNodes } from "../../core/control/machine.js";

/** An isolated node whose peers accept requests but never respond. */
function isolatedNode(voters: readonly NodeId[], leader?: NodeId, state?: ControlState) {
  const scheduler = new Scheduler();
  const random = new Random(5);
  const observer = { began: () => undefined, ended: () => undefined };
  const process = new SimProcess({ scheduler, random, observer });
  const clock = new SimClock({ scheduler, process, rate: 1, offset: 1000, wallOffset: 0 });
  const timers = new SimTimers({ scheduler, process, clock, random, lateMsMax: 0 });
  const recipients: NodeId[] = [];
  const transport: Pick<PeerTransport, "send" | "onLoss" | "peerInfo"> = {
    send: (to) => recipients.push(to) > 0,
    onLoss: () => undefined,
    peerInfo: () => undefined,
  };
  const calls = new PeerCalls({ transport, clock, identity: { unique: () => "0123456789abcdef" } });
  const machine = new ControlMachine(() => expect.unreachable());
  if (state !== undefined) machine.restore(encodeControlState(state), logIndex(state.appliedIndex));
  const submitter = new Submitter({
    self: nodeId("n9"),
    raft: { version: machine.version, propose: () => ({ ok: false }) } as unknown as RaftDriver,
    machine,
    calls,
    clock,
    timers,
    leader: () => leader,
    refusal: () => undefined,
    voters: () => voters,
  });
  const run = (ms: number): void => {
    const end = scheduler.now + ms;
    while (scheduler.now < end) {
      scheduler.runUntil(scheduler.now + 25);
      calls.tick(clock.now());
    }
  };
  return { submitter, recipients, clock, run };
}

it("tries every voter within a second, since followers cannot reply to an unknown node", () => {
  const voters = [nodeId("n1"), nodeId("n2"), nodeId("n3")];
  const { submitter, recipients, clock, run } = isolatedNode(voters);
  const submission = {
    command: { kind: "delete-namespace", name: "any" },
    requestId: undefined,
    basisIndex: 0,
    deadline: after(clock.now(), 2000),
  } as const;
  submitter.submit(submission, () => undefined);
  run(900);
  expect(new Set(recipients)).toEqual(new Set(voters));
});

it("definitely refuses an admin command before its deadline if there is no leader", () => {
  const { submitter, recipients, clock, run } = isolatedNode([nodeId("n1"), nodeId("n2")]);
  const results: SubmitResult[] = [];
  const submission = {
    command: { kind: "delete-namespace", name: "any" },
    requestId: "once",
    basisIndex: 0,
    deadline: after(clock.now(), 2000),
    leaderDeadline: after(clock.now(), 1000),
  } as const;
  submitter.submit(submission, (submitted) => results.push(submitted));
  run(900);
  expect(results).toEqual([]);
  run(200);
  expect(results).toMatchObject([{ ok: false, error: { code: "NO_LEADER", outcome: "refused" } }]);
  expect(recipients).toEqual([]);
});

it("does not flood a slow leader with retries", () => {
  const leader = nodeId("n1");
  const { submitter, recipients, run } = isolatedNode([leader], leader);
  const submitAll = () => {
    for (let shard = 0; shard < 1600; shard++) {
      submitter.submitOnce({ kind: "delete-namespace", name: `${shard}` }, 0);
    }
  };
  // Repeat as often as shards retry unapplied proposals.
  for (let turn = 0; turn < 4; turn++) {
    submitAll();
    run(200);
  }
  expect(recipients).toHaveLength(limits.offersMax);
  run(400);
  submitAll();
  expect(recipients).toHaveLength(2 * limits.offersMax);
});

it("confirms an existing registration without a new log entry", () => {
  const cluster = threeNodes();
  cluster.must({ kind: "raise-version", to: supportedVersions.oldest, reason: "" });
  const self = nodeId("n9");
  const { submitter, clock, run } = isolatedNode([], self, cluster.state);
  const record = cluster.state.nodes.get(nodeId("n1"));
  if (record === undefined) throw new Error("n1 is not registered");
  const { id: node, incarnation, ...fields } = record;
  const register = (bootId: string) => {
    const results: SubmitResult[] = [];
    const submission = {
      command: { kind: "register", node, ...fields, bootId },
      requestId: undefined,
      basisIndex: 0,
      deadline: after(clock.now(), 500),
    } as const;
    submitter.submit(submission, (submitted) => results.push(submitted));
    run(600);
    return results;
  };
  expect(register(record.bootId)).toMatchObject([{ result: { ok: true, value: incarnation } }]);
  // A different process needs a log entry, but this log accepts no proposals.
  expect(register("another")).toMatchObject([{ ok: false }]);
});

it("rejects a command above the current cluster version without crashing", () => {
  const { submitter, clock, run } = isolatedNode([nodeId("n9")], nodeId("n9"));
  const results: SubmitResult[] = [];
  const command = { kind: "begin-merge", at: slot(7), reason: "" } as const;
  const options = { requestId: undefined, basisIndex: 0, deadline: after(clock.now(), 500) };
  submitter.submit({ command, ...options }, (submitted) => results.push(submitted));
  run(600);
  expect(results).toMatchObject([{ ok: false }]);
});

it("rejects a command that no node could decode, and sends it nowhere", () => {
  const leader = nodeId("n1");
  const { submitter, recipients, clock } = isolatedNode([leader], leader);
  const results: SubmitResult[] = [];
  const commands = [
    { kind: "change-settings", change: { onHomeLost: "never" } },
    { kind: "cancel-operation", id: -1, reason: "" },
  ] as unknown as Command[];
  for (const command of commands) {
    const deadline = after(clock.now(), 2000);
    submitter.submit({ command, requestId: "once", basisIndex: 0, deadline }, (one) =>
      results.push(one),
    );
  }
  const rejected = (message: RegExp) => {
    return { result: { code: "INVALID_ARGUMENT", message: expect.stringMatching(message) } };
  };
  expect(results).toMatchObject([rejected(/onHomeLost is "never"/), rejected(/id is not a whole/)]);
  expect(recipients).toEqual([]);
});
