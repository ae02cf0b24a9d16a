// A stopped node's Raft log is truncated or has a flipped bit: the node refuses to start with a
// clear message, the cluster continues, and replacing the store is safe.
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { adminServiceDefinition } from "../../src/gen/services.js";
import { text } from "../../src/sdk/index.js";
import { type CapturedProcess, exitStatusOf } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { sharedCluster } from "../support/real-cluster.js";
import { RawClient } from "./wire-call.js";

const victim = "n2";

const cluster = sharedCluster();

const storeOf = (node: string): string => join(cluster().data, node, "raft");

/** LevelDB's current log file, which has the highest number. */
function logFile(): string {
  const logs = readdirSync(storeOf(victim)).filter((name) => name.endsWith(".log"));
  return join(storeOf(victim), logs.sort().at(-1) ?? "");
}

/** Fills the log, so that damage in it hits entries and not only its first record. */
async function writePolicies(): Promise<void> {
  for (let number = 0; number < 5; number++) {
    await cluster().client.admin.setNamespace("default", { max_items: `${1000 + number}` });
  }
}

async function expectOthersServe(): Promise<void> {
  const items = cluster().client.namespace("default", { codec: text });
  for (let number = 0; number < 100; number++) {
    await items.set(`while-away-${number}`, "yes", { writeConcern: "insync", timeoutMs: 15_000 });
  }
  expect(await items.get("while-away-7", { timeoutMs: 15_000 })).toBe("yes");
}

/** Starts the node with a replaced log. It must exit with one line that names its folder. */
async function expectRefusesToStart(log: Buffer): Promise<void> {
  const saved = join(cluster().data, "kept");
  cpSync(storeOf(victim), saved, { recursive: true });
  writeFileSync(logFile(), log);
  // Check twice: LevelDB repairs a store on opening, so the node must not have opened it.
  for (const _time of ["first", "second"]) {
    const refused = cluster().restart(victim);
    const exitStatus = await exitStatusOf(refused);
    expectOneLine(refused);
    expect(exitStatus).toBe(1);
  }
  rmSync(storeOf(victim), { recursive: true });
  renameSync(saved, storeOf(victim));
}

function expectOneLine(refused: CapturedProcess): void {
  expect(refused.output()).toBe("");
  expect(refused.errors()).toMatch(/^holdfast: .+\n$/);
  expect(refused.errors()).toContain(join(cluster().data, victim));
  expect(refused.errors()).toMatch(/damaged|missing/);
  console.info(refused.errors().trim());
}

describe("a damaged log", () => {
  let intact: Buffer;
  beforeAll(async () => {
    await writePolicies();
    cluster().signal(victim, "SIGTERM");
    await eventually(() => expect(cluster().starter.output()).toContain(`${victim} has ended`));
    intact = readFileSync(logFile());
    expect(intact.length).toBeGreaterThan(1000);
  });

  it("that is truncated stops the node from starting, but not the cluster", async () => {
    for (const fraction of [0, 0.5, 0.95]) {
      await expectRefusesToStart(intact.subarray(0, Math.floor(intact.length * fraction)));
    }
    await expectOthersServe();
  });

  it("with a flipped bit stops the node from starting, but not the cluster", async () => {
    for (const fraction of [0.02, 0.5, 0.98]) {
      const bytes = Buffer.from(intact);
      const at = Math.floor(bytes.length * fraction);
      bytes[at] = (bytes[at] ?? 0) ^ 0x10;
      await expectRefusesToStart(bytes);
    }
    await expectOthersServe();
  });

  it("works again once it is restored", async () => {
    cluster().restart(victim);
    await cluster().untilHealthy();
    await expectOthersServe();
  });

  it("can be replaced by a new store, which serves but does not vote", async () => {
    // Otherwise the leader would automatically make the node a voter again.
    await cluster().client.admin.setCluster({ auto_voters: "off" });
    cluster().signal(victim, "SIGKILL");
    // The recovery procedure: keep the configuration, move the store and its marks aside, and
    // restart.
    const folder = join(cluster().data, victim);
    for (const name of readdirSync(folder)) {
      if (name === "config.json" || name.startsWith("node.")) continue;
      renameSync(join(folder, name), join(cluster().data, `damaged-${name}`));
    }
    const restarted = cluster().restart(victim);
    await eventually(() => expect(restarted.output()).toContain("listening"));
    await expectOthersServe();
    const { leader, nodes } = await cluster().untilHealthy();
    expect(nodes.find(({ id }) => id === victim)?.raftRole).toBe("learner");
    using raw = new RawClient(cluster().addressOf(leader ?? ""));
    const { peers, voters } = await raw.call(adminServiceDefinition.raftStatus, {});
    expect(voters).toEqual(["n1", "n2", "n3"]);
    const stores = peers.map(({ node, storeMatches }) => [node, storeMatches]);
    const other = ["n1", "n3"].find((id) => id !== leader) ?? "";
    expect(new Map(stores as [string, boolean][])).toEqual(
      new Map([
        [victim, false],
        [other, true],
      ]),
    );
  });

  it("does not count the new store towards a quorum", async () => {
    const { leader } = await cluster().untilHealthy();
    const other = ["n1", "n3"].find((id) => id !== leader) ?? "";
    cluster().signal(other, "SIGKILL");
    const rest = [leader ?? "", victim].map((id) => new RawClient(cluster().addressOf(id)));
    await eventually(async () => {
      for (const raw of rest) {
        const status = await raw.call(adminServiceDefinition.getStatus, {});
        expect(status.leader ?? "").toBe("");
        expect(status.shards?.serving).toBe(0);
      }
    });
    for (const raw of rest) raw[Symbol.dispose]();
    cluster().restart(other);
    await cluster().untilHealthy();
    await expectOthersServe();
  });

  it("lets the new store vote once the leader has logged the change", async () => {
    await cluster().client.admin.setCluster({ auto_voters: "on" });
    await eventually(async () => {
      const { leader, nodes } = await cluster().untilHealthy();
      expect(nodes.find(({ id }) => id === victim)?.raftRole).not.toBe("learner");
      using raw = new RawClient(cluster().addressOf(leader ?? ""));
      const { peers, voters } = await raw.call(adminServiceDefinition.raftStatus, {});
      expect(voters.toSorted()).toEqual(["n1", "n2", "n3"]);
      expect(peers.map(({ storeMatches }) => storeMatches)).toEqual([true, true]);
    }, 100);
  });
});
