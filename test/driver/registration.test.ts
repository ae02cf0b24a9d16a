// A node that was permanently removed from the cluster.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import type { NodeOptions } from "../../src/driver/node-options.js";
import type { ControlMachine } from "../../src/driver/raft/control-machine.js";
import type { Submitter } from "../../src/driver/raft/submitter.js";
import { Registration } from "../../src/driver/registration.js";
import { threeNodes } from "../core/control/machine.js";

it("exits only after it stops being a voter, since a quorum may need it", () => {
  const cluster = threeNodes();
  cluster.must(cluster.setState("n1", "GONE"));
  const record = cluster.state.nodes.get(cluster.member("n1").node);
  const reasons: string[] = [];
  const options = {
    self: { id: record?.id },
    voters: [],
    ports: { identity: { unique: () => record?.bootId } },
    onFatal: (reason: string) => reasons.push(reason),
  } as unknown as NodeOptions;
  let isVoter = true;
  const machine = { state: cluster.state } as ControlMachine;
  const registration = new Registration(options, {} as Submitter, machine, {
    voters: () => [],
    votes: () => isVoter,
    knowsLeader: () => true,
  });
  registration.tick(instant(0));
  expect(reasons).toEqual([]);
  isVoter = false;
  registration.tick(instant(0));
  expect(reasons).toEqual([expect.stringContaining("removed from the cluster")]);
});

it("does not exit when a registration from before its removal is refused", () => {
  const cluster = threeNodes();
  const record = cluster.state.nodes.get(cluster.member("n1").node);
  const reasons: string[] = [];
  const options = {
    self: { id: record?.id },
    voters: [],
    ports: { identity: { unique: () => record?.bootId } },
    onFatal: (reason: string) => reasons.push(reason),
  } as unknown as NodeOptions;
  const machine = { state: cluster.state };
  let knowsLeader = false;
  let refuse = () => {};
  const submitter = {
    submit: (_submission: unknown, done: (submitted: unknown) => void) => {
      const result = { ok: false, code: "INVALID_ARGUMENT", message: "n1 was removed" };
      refuse = () => done({ ok: true, result });
    },
  } as unknown as Submitter;
  const registration = new Registration(options, submitter, machine as ControlMachine, {
    voters: () => [],
    votes: () => true,
    knowsLeader: () => knowsLeader,
  });
  // After a long time without a leader, the node registers again in case it was removed.
  registration.tick(instant(1_000_000));
  knowsLeader = true;
  cluster.must(cluster.setState("n1", "GONE"));
  machine.state = cluster.state;
  refuse();
  registration.tick(instant(1_000_010));
  expect(reasons).toEqual([]);
  // The node knows no leader and is rejected, since the cluster has continued without it.
  knowsLeader = false;
  refuse();
  expect(reasons).toEqual(["n1 was removed"]);
});

it("backs off until its committed registration is applied locally", () => {
  const cluster = threeNodes();
  let now = 0;
  let submissions = 0;
  const clock = { now: () => instant(now) };
  const options = {
    self: { id: cluster.member("n1").node },
    voters: [],
    ports: { clock, identity: { unique: () => "another process" } },
  } as unknown as NodeOptions;
  const submitter = {
    submit: (_submission: unknown, done: (submitted: unknown) => void) => {
      submissions++;
      done({ ok: true, result: { ok: true } });
    },
  } as unknown as Submitter;
  const machine = { state: cluster.state } as ControlMachine;
  const registration = new Registration(options, submitter, machine, {
    voters: () => [],
    votes: () => true,
    knowsLeader: () => true,
  });
  for (; now < 60_000; now += 25) registration.tick(instant(now));
  expect(submissions).toBe(5);
});

it.each([
  ["after", true],
  ["before it learns of", false],
])("does not exit while it is a voter, if restarted %s its removal", (_, knowsRemoval) => {
  const cluster = threeNodes();
  if (knowsRemoval) cluster.must(cluster.setState("n1", "GONE"));
  const reasons: string[] = [];
  const options = {
    self: { id: cluster.member("n1").node },
    voters: [],
    ports: { identity: { unique: () => "another process" } },
    onFatal: (reason: string) => reasons.push(reason),
  } as unknown as NodeOptions;
  const submitter = {
    submit: (_submission: unknown, done: (submitted: unknown) => void) => {
      const result = { ok: false, code: "INVALID_ARGUMENT", message: "n1 was removed" };
      done({ ok: true, result });
    },
  } as unknown as Submitter;
  let isVoter = true;
  const machine = { state: cluster.state } as ControlMachine;
  const raft = { voters: () => [], votes: () => isVoter, knowsLeader: () => true };
  const registration = new Registration(options, submitter, machine, raft);
  registration.tick(instant(0));
  expect(reasons).toEqual([]);
  isVoter = false;
  registration.tick(instant(10));
  expect(reasons).toEqual(["n1 was removed"]);
});

it("reports why the leader defers a voter that started with another data directory", () => {
  const cluster = threeNodes();
  let now = 0;
  const logged: unknown[] = [];
  const logger = { error: (_text: string, fields: unknown) => logged.push(fields) };
  const clock = { now: () => instant(now) };
  const options = {
    self: { id: cluster.member("n1").node },
    ports: { clock, logger, identity: { unique: () => "another process" } },
  } as unknown as NodeOptions;
  const reason = "its volume may not be mounted";
  const submitter = {
    submit: (_submission: unknown, done: (submitted: unknown) => void) =>
      done({ ok: true, result: { ok: false, code: "CONFLICT", message: reason } }),
  } as unknown as Submitter;
  const machine = { state: cluster.state } as ControlMachine;
  const raft = { voters: () => [], votes: () => true, knowsLeader: () => true };
  const registration = new Registration(options, submitter, machine, raft);
  for (; now < 10_000; now += 25) registration.tick(instant(now));
  expect(registration.problem).toBe(reason);
  expect(logged).toEqual([{ reason }]);
});
