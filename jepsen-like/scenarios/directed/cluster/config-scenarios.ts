// Scenarios for the control plane (PROTOCOL §2, §3 R7, §8, §9): when settings take effect,
// exactly-once admin requests, corrupt Raft logs, and streams of shard map updates.

import { instant } from "../../../../src/base/time.js";
import type { Command } from "../../../../src/core/control/commands/command.js";
import type { NamespaceRecord } from "../../../../src/core/control/state/control-state.js";
import type { ChangeResult } from "../../../../src/service/admin/admin-service.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { SimWatcher } from "../../../world/sim/sim-watcher.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, call, pickRoles, send, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

function strict(stage: Stage): NamespaceRecord {
  const record = stage.cluster.control.newest.namespaces.get("strict");
  if (record === undefined) throw new Error("unreachable: the stage makes the namespace");
  return record;
}

/**
 * A primary misses a change but still holds its lease, so it serves under the old config. The
 * change becomes effective only once that lease expires (I17).
 */
function effectiveTooSoon(stage: Stage): void {
  const { shard, primary, leader } = pickRoles(stage);
  const key = stage.keyIn(shard);
  stage.set(key);
  awaitOldLeases(stage);
  stage.cut([primary], [leader]);
  const changed = stage.admin(leader, "a change of policy", (admin, options, done) => {
    const change = { name: "strict", config: { eviction: "lfu" }, expectVersion: 0 };
    admin.setNamespace(change, options, done);
  });
  stage.assume(changed, "the change is committed");
  const { version } = strict(stage);
  for (let i = 0; i < 40; i++) {
    stage.begin({ key, action: { f: "get" }, at: [primary] });
    stage.runFor(20);
  }
  stage.assume(stage.cluster.configs.repliesUnderChange > 0, "it answered under the old config");
  stage.eventually("it is effective", () => strict(stage).effectiveVersion === version);
  stage.set(key, { at: stage.others(primary) });
  stage.begin({ key, action: { f: "get" }, at: [primary] });
  stage.runFor(500);
  stage.reconnect([primary], [leader]);
}

/** Sends a command under a request id through a node, and waits for the response. */
function request(stage: Stage, node: SimNode, requestId: string, command: Command): ChangeResult {
  let changed: ChangeResult | undefined;
  const { process, clock, admin, driver } = stage.running(node);
  process.run("client", () => {
    const deadline = instant(clock.now() + 4000);
    const basisIndex = driver.state.appliedIndex;
    admin.change(command, { requestId, basisIndex, deadline }, (answer) => {
      changed = answer;
    });
  });
  stage.until("a response to an operator", () => changed !== undefined);
  if (changed === undefined) throw new Error("unreachable: it was answered");
  return changed;
}

/** An operator's response is lost, and the request is repeated through another node. */
function requestRepeated(stage: Stage): void {
  const before = strict(stage).generation;
  const flush = { kind: "flush-namespace", name: "strict" } as const;
  const [first, again] = [1, 2].map((number) =>
    request(stage, stage.node(number), "the same", flush),
  );
  const isSame =
    first?.ok === true && again?.ok === true && first.result.index === again.result.index;
  stage.demand(isSame, "admin", "a repeated request must return the original result");
  const { generation } = strict(stage);
  stage.demand(generation === before + 1, "admin", `${generation - before} flushes of one request`);
}

/**
 * A namespace is created through one node and used at once through another that does not know it
 * yet. That node must not report it as missing or as effective.
 */
function createdElsewhere(stage: Stage): void {
  const { shard, primary, leader } = pickRoles(stage);
  awaitOldLeases(stage);
  const late = stage.hold({ to: primary, raft: ({ kind }) => kind === "append" });
  const created = stage.admin(leader, "a namespace", (admin, options, done) => {
    admin.createNamespace({ name: "fresh", config: {} }, options, done);
  });
  stage.assume(created, "the namespace is committed");
  const version = stage.cluster.control.newest.namespaces.get("fresh")?.version ?? 0;
  const { process, clock, admin, driver } = stage.running(primary);
  stage.assume(!driver.state.namespaces.has("fresh"), "the primary has not applied it");
  let wasEffective: boolean | undefined;
  process.run("client", () => {
    const deadline = instant(clock.now() + 2000);
    admin.waitEffective({ name: "fresh", version }, deadline, ({ effective }) => {
      wasEffective = effective && driver.state.namespaces.has("fresh");
    });
  });
  const request = setRequest(stage.keyIn(shard), "1", { namespace: "fresh" });
  const write = send(stage, primary, { kind: "data", request, epoch: 0 });
  stage.runFor(50);
  late.release();
  stage.until("both responses", () => write.response !== undefined && wasEffective !== undefined);
  stage.demand(
    statusText(write.response) === "STORED",
    "admin",
    `the write got ${statusText(write.response)}`,
  );
  stage.demand(wasEffective === true, "admin", "no version is effective before it is known");
  const unknown = call(stage, primary, setRequest("k", "1", { namespace: "none" }));
  stage.demand(
    statusText(unknown) === "UNKNOWN_NAMESPACE",
    "admin",
    "an unknown namespace must be rejected",
  );
}

/** Two operators change a namespace from the same version: the second change must fail. */
function setOfAnOldVersion(stage: Stage): void {
  const { version, config } = strict(stage);
  const set = (maxStalenessMs: number): Command => {
    const change = { ...config, maxStalenessMs };
    return { kind: "set-namespace", name: "strict", config: change, expectVersion: version };
  };
  const first = request(stage, stage.node(1), "one", set(11));
  const second = request(stage, stage.node(2), "two", set(22));
  stage.demand(first.ok && !second.ok, "admin", "only the first change of a version succeeds");
  const { maxStalenessMs } = strict(stage).config;
  stage.demand(
    maxStalenessMs === 11,
    "admin",
    `the first one's config stays, not ${maxStalenessMs}`,
  );
}

/** A bit of a stored log flips while its process is down: every start must be refused. */
function bitFlips(stage: Stage): void {
  const node = stage.others(stage.leader())[0];
  if (node === undefined) throw new Error("unreachable: there are three nodes");
  for (let i = 0; i < 12; i++) {
    stage.kill(node);
    const flipped = node.disk.flipBit();
    stage.assume(flipped !== undefined, "there is a log to corrupt");
    node.boot();
    stage.runFor(20);
    stage.demand(node.running === undefined, "corruption", `it runs with ${flipped}`);
    node.disk.repair();
    node.boot();
    stage.runFor(50);
  }
}

/** Clients follow the map through handovers and a failover. */
function mapFollowed(stage: Stage): void {
  const { scheduler, listener, nodes, random, mapStreams: streams } = stage.cluster;
  const watchers = [1, 2].map((id) => {
    return new SimWatcher({ id, scheduler, random: random.fork(), listener, nodes, streams });
  });
  for (const watcher of watchers) watcher.start();
  const { shard, primary } = pickRoles(stage);
  for (let i = 0; i < 3; i++) {
    const from = stage.primary(shard);
    stage.handOver(shard, stage.others(from)[0] ?? from);
    stage.eventually("a handover", () => stage.primary(shard) !== from);
    stage.runFor(100);
  }
  stage.kill(primary);
  stage.runFor(3000);
  primary.boot();
  stage.eventually("all know the newest map", () =>
    watchers.every(({ mapVersion }) => mapVersion === stage.cluster.control.newest.mapVersion),
  );
  stage.assume(streams.deltas > 3, "changes came on the streams");
  for (const watcher of watchers) watcher.stop();
}

export const configScenarios: readonly Directed[] = [
  { name: "effective-too-soon", rule: "§8 Effective", script: effectiveTooSoon },
  { name: "request-repeated", rule: "§2 requests", script: requestRepeated },
  { name: "created-elsewhere", rule: "§8 a new namespace", script: createdElsewhere },
  { name: "set-of-an-old-version", rule: "§8 versions", script: setOfAnOldVersion },
  { name: "bit-flips", rule: "§3 R7", script: bitFlips },
  { name: "map-followed", rule: "§9 the stream of changes", script: mapFollowed },
];
