// What any release stored opens whole: every log entry keeps its meaning, and current nodes resume
// from its data directories. A restarted cluster mostly waits for old leases, so several run at a
// time. THOROUGH=1 starts every archive in every way.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import { cachectl } from "../cli/run-cachectl.js";
import { startRedisNode } from "../redis/redis-node.js";
import { ProcessCluster } from "../support/cluster.js";
import { mainModuleOf } from "../support/node-program.js";
import { repetitions } from "../support/repetitions.js";
import { repoRoot } from "../tooling/scratch.js";
import { postgresBinDir, TestPostgres } from "../workers/origin/own-postgres.js";
import { archiveChecks } from "./archive-checks.js";
import { expectedItems, readBack } from "./checkpoint-items.js";
import { exportsSince, queueContents, readQueue } from "./durable-items.js";
import { kindsAt } from "./kinds/all.js";
import { type Archive, archives, folderOf, readFixture, releases } from "./releases.js";
import { openArchive, type Start, starts } from "./stored-cluster.js";
import { stateIn } from "./stored-state.js";
import { type RecordedState, unpack } from "./stores.js";

const isThorough = repetitions({ usual: 0, thorough: 1 }) === 1;

/** The oldest and the newest archive of each name, and the checkpoints of every format. */
function isUsual(archive: Archive, how: Start): boolean {
  const { name, version } = archive;
  if (how !== "with all nodes") return name === "items.br" && version === 3;
  const alike = archives.filter((one) => one.name === name);
  return name === "items.br" || archive === alike[0] || archive === alike.at(-1);
}

for (const release of releases) {
  describe(`stores of release ${release.commit.slice(0, 7)}`, () => {
    const facts: RecordedState = JSON.parse(readFixture(release, "known.json"));
    let folder = "";
    beforeAll(() => {
      folder = mkdtempSync(join(tmpdir(), "holdfast-stores-"));
      unpack(readFileSync(join(folderOf(release), "stores.br")), folder);
    });
    afterAll(() => rmSync(folder, { recursive: true, force: true }));

    it("replay from the log to exactly the release's state", async () => {
      for (const node of ["n1", "n2", "n3"]) {
        const state = await stateIn(join(folder, node), facts.index);
        const hash = stateHash(state).toString(16).padStart(8, "0");
        expect([node, state.appliedIndex, hash]).toEqual([node, facts.index, facts.stateHash]);
      }
    });

    it("hold its policies in a snapshot", async () => {
      const state = await stateIn(join(folder, "recovered"));
      expect([...state.namespaces.values()]).toMatchObject(
        facts.namespaces.map(({ name, generation, config }) => ({ name, generation, config })),
      );
      expect(state.shards.map(({ slots }) => slots.lo)).toEqual(facts.slots);
      expect([...state.nodes.values()].map(({ id, state: nodeState }) => [id, nodeState])).toEqual([
        ["n1", "GONE"],
        ["n2", "GONE"],
        ["n3", "GONE"],
      ]);
    });

    if (release.clusterVersion < exportsSince) return;
    it("were exported as an RDB file that restores its namespaces and data", async () => {
      await using node = await startRedisNode();
      const flags = ["--endpoints", node.endpoint, "--timeout=60s"];
      const { code, out, err } = await cachectl([
        "import",
        join(folderOf(release), "export.rdb"),
        ...flags,
      ]);
      expect(code, out + err).toBe(0);
      expect(await readQueue(node.proxy)).toEqual(queueContents);
      expect(await node.client().get("plain")).toBe("value");
    });
  });
}

let postgres: TestPostgres | undefined;
beforeAll(async () => {
  if (postgresBinDir() !== undefined) postgres = await TestPostgres.start();
});
afterAll(() => postgres?.[Symbol.asyncDispose]());

for (const how of starts) {
  describe(`a cluster starts ${how}`, () => {
    for (const archive of archives.filter((one) => isThorough || isUsual(one, how))) {
      const { name, release } = archive;
      it.concurrent(`from ${name} of format ${release.clusterVersion}`, async () => {
        const check = archiveChecks[name];
        if (check === undefined) throw new Error(`archive-checks.ts lacks ${name}`);
        await using cluster = await openArchive(archive, how);
        await check({ ...cluster, postgres }, release);
      });
    }
  });
}

// The archives above are checked without these kinds, and a skip must be visible.
for (const [name, kind] of kindsAt(Number.POSITIVE_INFINITY)) {
  if (kind.isUnavailable) it.todo(`the archives contain ${name}, whose server is not installed`);
}

describe("the manual's restore from volumes works", () => {
  const stopped = archives.filter(({ name }) => name === "items.br");
  for (const { path, version } of isThorough ? stopped : stopped.slice(0, 1)) {
    it(`with the directories of format ${version}`, async (test) => {
      const folder = mkdtempSync(join(tmpdir(), "holdfast-recover-"));
      test.onTestFinished(() => rmSync(folder, { recursive: true }));
      unpack(readFileSync(path), folder);
      const file = join(folder, "items.rdb");
      const sources = ["n1", "n2", "n3"].flatMap((node) => ["--from-data", join(folder, node)]);
      expect(await cachectl(["export", "rdb", file, ...sources])).toMatchObject({ code: 0 });
      const populate = (data: string) => {
        const flags = [
          "--id",
          "n1",
          "--data",
          join(data, "n1"),
          "--recover-from",
          join(folder, "n1"),
          "--skip-journal",
        ];
        execFileSync(process.execPath, [mainModuleOf(repoRoot), ...flags], { stdio: "pipe" });
      };
      const fieldsOf = () => ({ voters: undefined });
      await using cluster = await ProcessCluster.start({ nodes: 1, populate, fieldsOf });
      const { client, addresses, redisPort } = cluster;
      const namespaces = await client.admin.namespaces();
      expect(namespaces.map(({ name }) => name).sort()).toEqual(["database", "default", "kept"]);
      const flags = ["--endpoints", addresses.join(), "--timeout=60s"];
      expect(await cachectl(["import", file, ...flags])).toMatchObject({ code: 0 });
      expect(await readBack(client, redisPort)).toEqual(expectedItems);
    });
  }
});
