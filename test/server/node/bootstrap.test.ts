// Real nodes bootstrap from the same list of voter names and addresses, without store ids, as in a
// StatefulSet.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { formatStore } from "../../../src/platform/level-log-store.js";
import { connect } from "../../../src/sdk/index.js";
import { readNodeConfig } from "../../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../../src/server/node/start-node.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";

let data: string;
let ports: ReadonlyMap<string, number>;
const running = new Map<string, RunningNode>();

beforeAll(async () => {
  data = mkdtempSync(join(tmpdir(), "holdfast-founding-"));
  const allocated = new Map<string, number>();
  for (const id of ["n1", "n2", "n3", "n4"]) allocated.set(id, await freePort());
  ports = allocated;
});

afterAll(async () => {
  for (const node of running.values()) await node.stop();
  rmSync(data, { recursive: true, force: true });
});

/** Starts a node from the configuration template that all nodes share. */
async function start(id: string): Promise<RunningNode> {
  const voters = ["n1", "n2", "n3"].map((name) => `${name}@127.0.0.1:${ports.get(name)}`);
  const identity = { id, data: join(data, id), listen: `127.0.0.1:${ports.get(id)}` };
  const flags = { ...identity, http: "none", voters: voters.join(","), shards: "4" };
  const log = join(data, `${id}.log`);
  const config = readNodeConfig(new Map(Object.entries({ ...flags, log })), "/");
  const node = await startNode(config, (reason) => expect.unreachable(reason));
  running.set(id, node);
  return node;
}

/** The voters that a node's log reports as having lost their vote. */
function warnings(id: string): readonly unknown[] {
  const lines = readFileSync(join(data, `${id}.log`), "utf8")
    .trimEnd()
    .split("\n");
  const entries = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  return entries.filter(({ level, voter }) => level === "warn" && voter).map(({ voter }) => voter);
}

async function stop(id: string): Promise<void> {
  await running.get(id)?.stop();
  running.delete(id);
}

it("a shared voter list creates one cluster once all voters are up", async () => {
  const n3 = await start("n3");
  const n2 = await start("n2");
  await eventually(() => expect(n3.node.waitsFor).toBe("n1"));
  expect(n2.node.raftStatus().term).toBe(0);
  const late = start("n4");
  const n1 = await start("n1");
  await eventually(() => expect(n1.node.leader).toBeDefined());
  const { voters } = n1.node.raftStatus().membership;
  expect(voters.map(({ id }) => id).sort()).toEqual(["n1", "n2", "n3"]);
  const n4 = await late;
  await eventually(() => expect(n4.node.member).toBeDefined());
  expect(n4.node.raftStatus().role).toBe("learner");
  const { clusterId } = n1.node.state;

  // A node that lost its data directory becomes a learner; its name alone gives it no vote. The
  // leader would reassign the vote.
  await using client = await connect({ endpoints: [`127.0.0.1:${ports.get("n1")}`] });
  await client.admin.setCluster({ auto_voters: "off" });
  await stop("n3");
  rmSync(join(data, "n3"), { recursive: true });
  const rejoined = await start("n3");
  await eventually(() => expect(rejoined.node.member).toBeDefined());
  expect(rejoined.node.state.clusterId).toBe(clusterId);
  expect(rejoined.node.raftStatus()).toMatchObject({ role: "learner", isValidVoter: false });
  await eventually(() => expect(n1.node.lostVotes).toEqual(["n3"]));
  await eventually(() => expect([warnings("n1"), warnings("n3")]).toEqual([["n3"], ["n3"]]));

  // Restarted voters need no new bootstrap, since they know each other by store id.
  await stop("n1");
  await stop("n2");
  const [one, two] = [await start("n1"), await start("n2")];
  await eventually(() => expect(one.node.leader).toBeDefined());
  expect([one, two].map(({ node }) => node.state.clusterId)).toEqual([clusterId, clusterId]);
});

it("a mistyped store id is reported immediately by the affected node", async () => {
  const identity = { id: "n5", data: join(data, "n5"), listen: `127.0.0.1:${await freePort()}` };
  const storeId = await formatStore(identity.data);
  const wrong = `${storeId.startsWith("0") ? "1" : "0"}${storeId.slice(1)}`;
  const log = join(data, "n5.log");
  const lostVotesWith = async (store: string) => {
    const flags = { ...identity, http: "none", log, voters: `n5=${store}@${identity.listen}` };
    const config = readNodeConfig(new Map(Object.entries(flags)), "/");
    const { node, stop: end } = await startNode(config, (reason) => expect.unreachable(reason));
    const lost = node.lostVotes;
    await end();
    return lost;
  };
  expect(await lostVotesWith(wrong)).toEqual(["n5"]);
  // The log is written asynchronously.
  await eventually(() => expect(warnings("n5")).toEqual(["n5"]));
  expect(await lostVotesWith(storeId)).toEqual([]);
});
