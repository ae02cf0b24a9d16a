// Runs the table of cases for the SDK, `holdfast/fetch`, Go and Python. CASES selects rows by a
// regular expression.

import { log } from "../support/command-line.js";
import { cases } from "./cases.js";
import { buildGrpcExamples, type ExampleApp } from "./example-apps.js";
import { grpcCases } from "./grpc-cases.js";
import type { Row } from "./restarts.js";
import { Stage } from "./stage.js";
import { type Case, Rendezvous, Trial } from "./trial.js";

async function runCase(stage: Stage, one: Case, apps: readonly ExampleApp[]): Promise<Row[]> {
  const rendezvous = new Rendezvous(apps.length);
  const rows = apps.map(async (app): Promise<Row> => {
    const trial = new Trial(stage, app, one, rendezvous);
    const row = { case: JSON.stringify(one.name), client: app.name };
    try {
      await one.run(trial);
      return { ...row, result: "passed", ...trial.figures };
    } catch (error) {
      const { stack = "" } = error as Error;
      log(`✗ ${one.name}, ${app.name}\n${stack.split("\n    at async")[0]}\n${app.log}`);
      return { ...row, result: "failed" };
    } finally {
      rendezvous.leave();
    }
  });
  return Promise.all(rows);
}

export async function checkCases(basePort: number): Promise<Row[]> {
  buildGrpcExamples();
  const pattern = new RegExp(process.env["CASES"] ?? "", "i");
  const chosen = [...cases, ...grpcCases].filter(({ name }) => pattern.test(name));
  const rows: Row[] = [];
  for (const userRate of new Set(chosen.map((one) => one.userRate))) {
    await using stage = await Stage.start(basePort, userRate);
    for (const one of chosen.filter((other) => other.userRate === userRate)) {
      log(`${one.name} (at ${Math.round(process.uptime())} s)`);
      const isGrpcOnly = grpcCases.includes(one);
      const apps = stage.apps.filter(({ name }) => !isGrpcOnly || /Go|Python/.test(name));
      rows.push(...(await runCase(stage, one, apps)));
      // An exhausted rate limit does not recover in time.
      if (userRate === undefined) await stage.recover();
    }
  }
  const failed = rows.filter(({ result }) => result === "failed");
  if (failed.length > 0) throw new Error(`${failed.length} of ${rows.length} trials failed`);
  return rows;
}
