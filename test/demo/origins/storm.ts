// pgbench writes, clients read and write, and workers and nodes are killed at random. An inspector
// checks that no stale row stays cached.

import { spawn } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { log, removeOnExit } from "../../support/command-line.js";
import { postgresBinDir } from "../../workers/origin/own-postgres.js";
import { accountsName, type Scene, usersName } from "./scene.js";
import { ThroughWriters, throughRows } from "./through-writers.js";

/** Rows that pgbench changes, and its transactions per second. */
export const busyRows = 5000;
const changesPerSecond = 300;
/** Milliseconds between two kills, plus jitter. */
const killEveryMs = 4000;
const examplesMax = 5;

/** The result of a storm. `wrong` counts values that stayed stale for longer than allowed. */
export type StormReport = {
  readonly seconds: number;
  readonly killed: number;
  readonly wrong: number;
};

export async function storm(scene: Scene, seconds: number): Promise<StormReport> {
  let isDone = false;
  const ended = pgbench(scene, seconds);
  const writers = new ThroughWriters(scene);
  const writing = writers.run();
  const reading = scene.clients.map(async (client) => {
    while (!isDone) {
      // A read may fail while its node is dead.
      await scene.read(client, 1 + Math.floor(Math.random() * busyRows)).catch(() => undefined);
      await delay(1);
    }
  });
  let wrong = 0;
  let compared = 0;
  const inspecting = [usersName, accountsName].map(async (namespace) => {
    const { admin } = scene.cluster.client;
    while (!isDone) {
      // There may be no worker, or no primary, at this moment.
      const inspection = await admin
        .inspectOrigin(namespace, { sample: 500 })
        .catch(() => undefined);
      wrong += inspection?.wrong ?? 0;
      compared += inspection?.compared ?? 0;
      if (inspection?.wrong) log(`${namespace} stays wrong: ${inspection.wrongKeys.join(" ")}`);
      await delay(100);
    }
  });
  const killing = killAtRandom(scene, ended);
  await ended;
  isDone = true;
  writers.stop();
  await Promise.all([...reading, ...inspecting, writing]);
  const killed = await killing;
  await scene.untilCaughtUp();
  await delay(1000);
  wrong += await scene.countStale(Array.from({ length: busyRows }, (_, at) => at + 1));
  await writers.verifyTable();
  wrong += writers.wrong.length;
  for (const one of writers.wrong.slice(0, examplesMax)) log(one);
  const { written, doubtful, refused, read } = writers.counts;
  log(`${compared} comparisons while ${killed} processes were killed`);
  log(
    `${written} writes through the cache, ${doubtful} in doubt, ${refused} refused; ${read} reads`,
  );
  const errors = [...writers.errors].toSorted(([, a], [, b]) => b - a);
  for (const [text, count] of errors.slice(0, examplesMax)) log(`${count} × ${text}`);
  return { seconds, killed, wrong };
}

/** Runs pgbench, and resolves when it exits. */
function pgbench({ postgres }: Scene, seconds: number): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-pgbench-"));
  removeOnExit(folder);
  const script = join(folder, "script.sql");
  const lines = [
    `\\set id random(1, ${busyRows})`,
    "UPDATE users SET name = md5(random()::text) WHERE id = :id;",
    `\\set id random(0, ${throughRows - 1})`,
    "UPDATE accounts SET note = md5(random()::text) WHERE id = :id;",
  ];
  writeFileSync(script, `${lines.join("\n")}\n`);
  const flags = ["-n", "-c", "4", "-T", `${seconds}`, "-R", `${changesPerSecond}`, "-f", script];
  const program = spawn(
    join(postgresBinDir() ?? "", "pgbench"),
    ["-h", "127.0.0.1", "-p", `${postgres.port}`, "-U", "holdfast", ...flags, "postgres"],
    { stdio: "ignore" },
  );
  return new Promise((resolve) => program.once("close", () => resolve()));
}

/** Kills workers and nodes one at a time until `ended`. Returns the number of kills. */
async function killAtRandom(scene: Scene, ended: Promise<void>): Promise<number> {
  const { cluster, workers } = scene;
  let isDone = false;
  const done = ended.then(() => {
    isDone = true;
  });
  for (let killed = 0; ; killed++) {
    await Promise.race([delay(killEveryMs * (0.75 + Math.random() / 2)), done]);
    if (isDone) return killed;
    if (killed % 3 === 2) {
      const program = cluster.program(`n${1 + Math.floor(Math.random() * 3)}`);
      program.kill();
      await program.ended();
      await delay(1000);
      program.start();
      await cluster.untilHealthy();
    } else {
      workers[killed % 2]?.kill();
      await Promise.race([scene.untilWorkersReady(), done]);
    }
  }
}
