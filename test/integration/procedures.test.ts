// Follows the manual's procedures for scaling, restoring and removing on real processes, and checks
// their effect on durable, unevictable and write-behind data.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { OldCheckpoints } from "../../src/server/node/set-aside/old-checkpoints.js";
import { exitStatusOf } from "../built-programs.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { keys, OperatedCluster } from "./operated-cluster.js";

let cluster: OperatedCluster;
beforeEach(async () => {
  cluster = await OperatedCluster.create();
});
afterEach(() => cluster[Symbol.asyncDispose]());

async function expectAllData(): Promise<void> {
  for (const name of ["orders", "sessions"]) {
    expect(await cluster.valuesOf(name)).toEqual({ old: keys.length });
  }
  expect(await cluster.run("export rdb all.rdb")).toContain("carts: includes 200 unflushed");
}

async function remove(id: string): Promise<string> {
  const printed = await cluster.follow(["scaling", "Remove a node"], { n5: id });
  await cluster.stop("SIGKILL", id);
  return printed;
}

async function expectVoters(...ids: string[]): Promise<void> {
  await using cache = await cluster.connect();
  await eventually(async () => {
    const { voters } = await cache.admin.raftStatus(cluster.addressOf("n1"));
    expect(voters.toSorted()).toEqual(ids);
  }, 200);
}

/** Makes these two nodes the only replicas of shard 0. */
async function placeFirstShard(pair: readonly string[]): Promise<void> {
  await cluster.run("cluster set auto_balance=off");
  await using cache = await cluster.connect();
  for (const to of pair) {
    const holders = (await cache.admin.shards())[0]?.record.inSync.map(({ node }) => node) ?? [];
    const from = holders.find((node) => !pair.includes(node));
    if (holders.some((node) => node === to)) continue;
    const countJournals = (): number =>
      readdirSync(join(cluster.folder, `${from}`, "journal")).length;
    const before = countJournals();
    await cluster.run(`shard move 0 --from ${from} --to ${to}`);
    // Until the source has deleted its journal, a recovery could restore old values from it.
    await eventually(() => expect(countJournals()).toBeLessThan(before));
  }
}

it("scales from five nodes to three, to one, and back to three", async () => {
  await cluster.bootstrap("n1", "n2", "n3", "n4", "n5");
  await cluster.run("raft transfer n5");
  for (const id of ["n5", "n4"]) expect(await remove(id)).not.toContain("warning");
  await expectVoters("n1", "n2", "n3");
  await expectAllData();

  await cluster.follow(["scaling", "Remove a node", 1]);
  await remove("n3");
  await expectVoters("n1", "n2");
  await cluster.run("raft transfer n2");
  expect(await remove("n2")).toContain("run `cachectl node remove n2` before you stop it");
  await expectVoters("n1");
  await expectAllData();

  for (const id of ["n2", "n3"]) {
    const names = { "10.0.0.1:7401": cluster.addressOf("n1"), "/var/lib/holdfast": `${id}-new` };
    await cluster.follow(["scaling", "Add a node"], { n4: id, ...names });
  }
  await cluster.run("cluster set copies=2");
  await expectVoters("n1", "n2", "n3");
  await cluster.untilHealthy();
  await cluster.stop("SIGKILL", "n1");
  await expectAllData();
});

it.each(["SIGTERM", "SIGKILL"] as const)(
  "restores the newest data after %s, although it recovers from the oldest volume",
  async (signal) => {
    await cluster.bootstrap("n1", "n2", "n3");
    await cluster.run("cluster set return_wait=0");
    await cluster.stop(signal, "n1");
    await cluster.untilHealthy();
    // The old volume now has other slot ranges than the new ones.
    await cluster.run("shard split 0");
    await cluster.run("shard merge 2 3");
    await cluster.write("new");
    for (const name of ["orders", "sessions"]) {
      await cluster.run(`delete -n ${name} ${keys.slice(0, 50).join(" ")}`);
    }
    await cluster.stop(signal, "n2", "n3");
    const one = "export rdb one.rdb --from-data n1";
    await expect(cluster.run(one)).rejects.toThrow(/lacks slots of .*sessions/);
    expect(await cluster.run(`${one} --allow-incomplete`)).toContain("may be outdated");
    const recover = "raft recover --from-snapshot n1 --data other --id n1";
    await expect(cluster.run(recover)).rejects.toThrow(/--skip-journal.*--use-journal/);

    const isGraceful = signal === "SIGTERM";
    // Crashed nodes have no sessions.
    const flags = isGraceful ? {} : { "--from-data n3": "--from-data n3 --allow-incomplete" };
    const printed = await cluster.follow(["backup-and-recovery", "Volume snapshots"], flags);
    expect(printed).not.toContain("outdated");
    expect(await cluster.valuesOf("orders")).toEqual({ new: 150 });
    expect(await cluster.valuesOf("sessions")).toEqual(isGraceful ? { new: 150 } : {});
    expect(printed).toContain(isGraceful ? "includes 200 unflushed" : "only the durable");
  },
);

it("keeps all data when one node of a healthy cluster gets a new data directory", async () => {
  await cluster.bootstrap("n1", "n2", "n3");
  await cluster.stop("SIGKILL", "n3");
  cluster.start(`--id n3 --data n3-new --join ${cluster.addressOf("n1")}`);
  await cluster.untilHealthy();
  await expectAllData();
});

it("says that a process which waits with a new data directory joins after the removal", async () => {
  await cluster.bootstrap("n1", "n2", "n3");
  await cluster.run("cluster set copies=1");
  await using cache = await cluster.connect();
  await eventually(async () => {
    const nodes = await cache.admin.nodes();
    expect(nodes.map(({ backups }) => backups)).toEqual([0, 0, 0]);
    expect(nodes.find(({ id }) => id === "n3")?.primaries).toBeGreaterThan(0);
  }, 200);
  await cluster.stop("SIGKILL", "n3");
  cluster.start(`--id n3 --data n3-new --join ${cluster.addressOf("n1")}`);
  await eventually(async () => {
    const { awaitedNodes, nodes } = await cache.admin.status();
    expect(nodes).toContainEqual(expect.objectContaining({ id: "n3", state: "FENCED" }));
    expect(awaitedNodes).toMatchObject([{ node: "n3", hasNewStore: true }]);
  }, 200);
  expect(await cluster.run("node remove n3 --yes")).toContain("keep its process running");
  await eventually(async () => expect(await cluster.run("node list")).toMatch(/n3 +ACTIVE/), 200);
});

it("warns before it removes the last replicas, whose data stays exportable", async () => {
  await cluster.bootstrap("n1", "n2", "n3", "n4", "n5");
  await placeFirstShard(["n4", "n5"]);
  await cluster.write("new");
  await cluster.stop("SIGKILL", "n4", "n5");
  const loss = /durable items of orders.*writes of carts.*unevictable items of sessions/;
  await eventually(async () => expect(await cluster.run("status")).toMatch(loss), 500);
  const ask = ["node", "remove", "n4", "--endpoints", cluster.addressOf("n1")];
  const declined = await cachectl(ask, { confirms: false });
  expect(declined).toMatchObject({ code: 2, err: expect.stringMatching(loss) });
  expect(await cachectl(ask)).toMatchObject({ code: 1, err: expect.stringMatching(loss) });
  expect(await cluster.run("node remove n4 --yes")).toMatch(loss);
  await using cache = await cluster.connect();
  const removal = { node: "n5", state: "GONE" } as const;
  const refusal = { code: "LOSS_NOT_ACCEPTED" };
  await expect(cache.admin.setNodeState(removal)).rejects.toMatchObject(refusal);
  expect((await cache.admin.setNodeState(removal, { acceptLoss: true })).warning).toMatch(loss);
  await cluster.untilHealthy();
  expect((await cluster.valuesOf("orders"))["new"]).toBeLessThan(keys.length);

  for (const id of ["n4", "n5"]) {
    expect(await exitStatusOf(cluster.start(`--id ${id} --data ${id}`))).toBe(1);
  }
  await cluster.follow(["troubleshooting", "Removing a node that is down"]);
  expect(await cluster.valuesOf("orders")).toEqual({ new: keys.length });
});

it("saves the items of a survivor whose cluster a recovery has replaced", async () => {
  await cluster.bootstrap("n1", "n2", "n3");
  await cluster.run("cluster set copies=3");
  await cluster.untilHealthy();
  await cluster.stop("SIGTERM", "n3");
  const survivor = cluster.start("--id n3 --data n3");
  await cluster.untilHealthy();
  await cluster.write("new", ["sessions"]);
  await cluster.stop("SIGKILL", "n1", "n2");
  await cluster.run("raft recover --from-snapshot n1 --data again --id n1 --use-journal");
  cluster.start("--id n1 --data again");
  expect(await exitStatusOf(survivor)).toBe(1);
  await cluster.untilHealthy();
  await cluster.run("export rdb saved.rdb --from-data n3 --namespace sessions");
  await cluster.run("import saved.rdb --namespace sessions");
  expect(await cluster.valuesOf("sessions")).toEqual({ new: keys.length });
});

it("sets a checkpoint aside after a cold start, but not after an ordinary restart", async () => {
  await cluster.bootstrap("n1", "n2", "n3");
  await cluster.run("cluster set copies=3");
  await cluster.untilHealthy();
  await cluster.stop("SIGTERM", "n3");
  cluster.start("--id n3 --data n3");
  await cluster.untilHealthy();
  const old = new OldCheckpoints(join(cluster.folder, "n3"));
  await eventually(() => expect(old.folders()).toEqual([]), 200);

  await cluster.stop("SIGTERM", "n3");
  await cluster.write("new", ["sessions"]);
  await cluster.stop("SIGKILL", "n1", "n2");
  // The shards wait for n2, so n3 has to keep its file through a crash of its own.
  for (const id of ["n1", "n3"]) cluster.start(`--id ${id} --data ${id}`);
  await eventually(() => expect(old.folders("retired")).toHaveLength(1), 200);
  await cluster.stop("SIGKILL", "n3");
  for (const id of ["n2", "n3"]) cluster.start(`--id ${id} --data ${id}`);
  await cluster.untilHealthy();
  expect(await cluster.valuesOf("sessions")).toEqual({});
  expect(await cluster.run("losses")).toMatch(
    /^database writes of carts may be lost.*--from-data/s,
  );
  const command = await eventually(async () => {
    return /export rdb .*checkpoint-\d+/.exec(await cluster.run("status")) ?? expect.unreachable();
  }, 500);
  expect(await cluster.run(command[0])).toMatch(/sessions +200\n.*carts: includes 200 unflushed/s);
  await cluster.run(`import ${command[0].split(" ")[2]} --include-origins --replace`);
  await expectAllData();
});
