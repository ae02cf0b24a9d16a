// Scenarios for Redis commands that a node forwards in a batch (PROTOCOL §16).

import { BatchExecutor } from "../../../../src/api/resp/batch/batch-executor.js";
import { viewOf } from "../../../../src/base/byte-ranges.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { Random } from "../../../../src/base/random.js";
import type { RequestIdentity } from "../../../../src/model/data-request.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import { slotOf } from "../../../../src/model/slot.js";
import { RemoteCommand } from "../../../../src/service/batch/run-frames.js";
import { encodeCommands } from "../../../world/encode-commands.js";
import { repliesText } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, call, pickRoles } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";
import { pairIn, step } from "./steps.js";

/** Batches decline writes that must wait for replicas. */
const namespace = "loose";

/** Runs a command as an atomic operation. */
function run(stage: Stage, node: SimNode, command: string, identity?: RequestIdentity): string {
  const request = { ...step(command), namespace, writeConcern: undefined, identity };
  const executed = call(stage, node, request);
  if (executed.kind !== "reply") return executed.kind;
  return executed.reply.kind === "step" ? repliesText(executed.reply.result) : "";
}

/** Installs the batch executor, which the Redis listener would normally do. */
function serveRuns(stage: Stage, node: SimNode): void {
  const { services, clock, driver } = stage.running(node);
  const wall = (): number => clock.wall();
  const batch = services.fastPathFor("redis");
  services.forwarder.executor = new BatchExecutor(batch, new Random(1), wall, driver.errors);
}

/** Forwards a write that gets no response, and returns the identity for its retry. */
function forwardWithoutResponse(
  stage: Stage,
  node: SimNode,
  command: string,
  held?: Rule,
): RequestIdentity | undefined {
  const { process, services } = stage.running(node);
  const { forwarder } = services;
  const args = command.split(" ");
  const slot = slotOf(utf8(args[1] ?? ""));
  const outcomes: (RequestIdentity | undefined)[] = [];
  const ended = (): void => {
    const { clientId, ackedUpTo } = forwarder.identities;
    const { outcome, requestSeq } = remote;
    stage.assume(outcome === "unknown" || outcome === "declined", `${command} gets no response`);
    outcomes.push(outcome === "unknown" ? { clientId, requestSeq, ackedUpTo } : undefined);
  };
  const [input, commands] = [viewOf(encodeCommands([args])), [] as RemoteCommand[]];
  const sent = { namespace, version: 2 as const, input, commands, awaited: 0, ended };
  const shard = forwarder.targetOf(slot);
  stage.assume(shard !== undefined, `${command} is forwarded`);
  const remote = new RemoteCommand(sent, shard as Shard, slot);
  commands.push(Object.assign(remote, { isRead: false, end: input.byteLength }));
  process.run("client", () => forwarder.send(sent));
  if (held !== undefined) {
    // Its connection breaks, but the call is still in the primary's socket buffer.
    stage.until("the call", () => held.held.length > 0);
    for (const sent of held.held) stage.cluster.network.discard(sent);
  }
  stage.until(`the end of ${command}`, () => outcomes.length > 0);
  return outcomes[0];
}

const unanswered: Directed = {
  name: "batched-command-unanswered",
  rule: "§16 a batched write without a response takes effect once, also across a failover",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    awaitOldLeases(stage);
    serveRuns(stage, primary);
    stage.drop({ from: primary, to: proxy, kind: "answer" });
    const commands = [`PEXPIRE ${key} 90000`, `DECRBY ${key} 7`, `PEXPIRE ${key} 90000 NX`];
    const identities = commands.map((command) => forwardWithoutResponse(stage, proxy, command));
    const applied = run(stage, primary, `GET ${key}`);
    stage.assume(applied === "-7", "the batches have run");
    stage.kill(primary);
    const others = stage.others(primary);
    stage.eventually("a failover", () => others.some((node) => stage.serves(node, shard)));
    const replies = commands.map((command, at) => run(stage, proxy, command, identities[at]));
    const seen = `${replies.join(" ")}, ${run(stage, proxy, `GET ${key}`)}`;
    stage.demand(seen === "0 -7 1, -7", "I16", `the retries and a read gave ${seen}`);
  },
};

const late: Directed = {
  name: "batched-command-late",
  rule: "§16 a batched write that arrives after its retry has no effect",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    awaitOldLeases(stage);
    serveRuns(stage, primary);
    // A batch only takes a command that extends the TTL.
    run(stage, primary, `SET ${key} 1 PX 60000`);
    const held = stage.hold({ from: proxy, to: primary, kind: "call" });
    const command = `PEXPIRE ${key} 90000`;
    run(stage, primary, command, forwardWithoutResponse(stage, proxy, command, held));
    run(stage, primary, `PEXPIRE ${key} 30000`);
    held.release();
    stage.runFor(200);
    const ttl = run(stage, primary, `PTTL ${key}`);
    stage.demand(Number(ttl) <= 30_000, "I16", `a late batch has set the TTL to ${ttl}`);
  },
};

const patchUnanswered: Directed = {
  name: "batched-patch-unanswered",
  rule: "§16 a batched APPEND to a large string takes effect once, although its response is lost",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const [key] = pairIn(stage, shard);
    const [proxy = primary] = stage.others(primary);
    run(stage, primary, `SETRANGE ${key} 19999 x`);
    awaitOldLeases(stage);
    serveRuns(stage, primary);
    const lost = stage.drop({ from: primary, to: proxy, kind: "answer" });
    const identity = forwardWithoutResponse(stage, proxy, `APPEND ${key} y`);
    lost.discard();
    const length = run(stage, primary, `APPEND ${key} y`, identity);
    stage.demand(length === "20001", "I16", `one byte was appended, and there are ${length}`);
  },
};

export const batchedCommandScenarios: readonly Directed[] = [unanswered, patchUnanswered, late];
