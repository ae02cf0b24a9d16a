// Scenarios for callers with generated gRPC stubs, which neither route nor retry (PROTOCOL §5).

import { utf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import { withFingerprint } from "../../../../src/model/write-fingerprint.js";
import type { Invalidation } from "../../../../src/service/invalidation/invalidation.js";
import type { WaitOptions } from "../../../../src/service/request-context.js";
import type { RunningNode, SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  handTo,
  identityOf,
  pickRoles,
  restart,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

type Write = (
  node: RunningNode,
  key: string,
  options: WaitOptions,
  done: (isOk: boolean) => void,
) => void;

function invalidating(targetsOf: (key: string) => Partial<Invalidation>): Write {
  const defaults = { namespace: "strict", keys: [], tags: [], wholeNamespace: false, soft: false };
  return ({ invalidation }, key, options, done) =>
    invalidation.invalidate(
      { wait: "IN_SYNC", ...defaults, ...options, ...targetsOf(key) },
      (result) => done(result.ok && result.receipt.complete),
    );
}

/** Each removes the item, whose tag is its key. */
const removals: Readonly<Record<string, Write>> = {
  delete: ({ cache }, key, options, done) => {
    const request = { kind: "delete", namespace: "strict", key: utf8(key) } as const;
    cache.execute(request, { mayForward: true, epoch: 0, ...options }, ({ ok }) => done(ok));
  },
  key: invalidating((key) => ({ keys: [utf8(key)] })),
  tag: invalidating((key) => ({ tags: [key] })),
};

/** Starts every kind of removal during an outage of 3 s, and checks their results afterwards. */
function removeDuringOutage(stage: Stage, isCancelled: boolean): void {
  const { shard, primary, backups } = pickRoles(stage);
  const [entry] = backups;
  const keyOf = (name: string): string => stage.keyIn(shard, `bare-${name}`);
  const names = Object.keys(removals);
  for (const key of names.map(keyOf)) call(stage, primary, setRequest(key, "v", { tags: [key] }));
  const raft = stage.drop({ kind: "raft" });
  stage.kill(primary);
  stage.runFor(100);
  const results = new Map<string, boolean>();
  const node = stage.running(entry);
  let isAwaited = true;
  node.process.run("client", () => {
    const deadline = after(node.clock.now(), 20_000);
    const options = { deadline, waitsForFailover: true, isAwaited: () => isAwaited };
    for (const [name, remove] of Object.entries(removals)) {
      remove(node, keyOf(name), options, (isOk) => results.set(name, isOk));
    }
  });
  stage.runFor(3000);
  isAwaited = !isCancelled;
  raft.discard();
  const next = awaitSuccessor(stage, shard, primary);
  stage.eventually("all responses", () => results.size === names.length);
  for (const name of names) {
    const status = statusText(call(stage, next, getRequest(keyOf(name))));
    const isExpected = isCancelled
      ? status === "HIT"
      : status === "MISS" && results.get(name) === true;
    stage.demand(isExpected, "I22", `a ${status} follows the removal by ${name}`);
  }
}

function setAsFirstRequest(stage: Stage, at: SimNode, key: string, value: string): string {
  const request = setRequest(key, value, { identity: identityOf("forked", 1) });
  return statusText(call(stage, at, withFingerprint(request)));
}

export const unaryCallScenarios: readonly Directed[] = [
  {
    name: "unary-waits-for-failover",
    rule: "§5 a unary call waits for a new primary until its deadline",
    script: (stage) => removeDuringOutage(stage, false),
  },
  {
    name: "unary-cancelled",
    rule: "§5 a cancelled call does not start later",
    script: (stage) => removeDuringOutage(stage, true),
  },
  {
    name: "unary-reused-identity",
    rule: "§5 every later primary rejects a different write with the same identity",
    script(stage) {
      const { shard, primary, leader, backups } = pickRoles(stage);
      const key = stage.keyIn(shard, "bare");
      const check = (when: string): void => {
        const results = ["a", "b"].map((value) => setAsFirstRequest(stage, leader, key, value));
        stage.demand(`${results}` === "STORED,INVALID_ARGUMENT", "I16", `${results} ${when}`);
      };
      check("at the first primary");
      handTo(stage, shard, backups[0]);
      check("at a replica of its records");
      restart(stage, shard, primary);
      handTo(stage, shard, primary);
      check("after a full sync");
    },
  },
  {
    name: "unary-late-stamped-set",
    rule: "§C4 a stamped set does not overwrite a newer value",
    script(stage) {
      const { shard, primary, leader } = pickRoles(stage);
      const key = stage.keyIn(shard, "bare");
      const miss = call(stage, leader, getRequest(key));
      const loadStamp =
        miss.kind === "reply" && miss.reply.kind === "get" ? miss.reply.loadStamp : 0;
      call(stage, leader, setRequest(key, "new"));
      const late = statusText(call(stage, primary, setRequest(key, "old", { loadStamp })));
      stage.demand(late === "CONDITION_NOT_MET", "linearizability", `the late set got ${late}`);
    },
  },
];
