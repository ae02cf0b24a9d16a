// Every kind of job in every state of its workers: whether, when and how it is reported.

import { describe, expect, it } from "vitest";
import { reportedJobs } from "../../../src/api/grpc/job-reports.js";
import { instant } from "../../../src/base/time.js";
import type { Command } from "../../../src/core/control/commands/command.js";
import { cache } from "../../../src/gen/messages.js";
import { newNamespaceConfigAt } from "../../../src/model/namespace-config.js";
import {
  type JobKind,
  jobKinds,
  jobsPerUserMax,
  registeredJobsMax,
} from "../../../src/model/worker-jobs.js";
import { JobWatch } from "../../../src/service/health/job-watch.js";
import { type Machine, threeNodes } from "../../core/control/machine.js";

const name = "orders";
const settingsOf = { origin: { origin: "read_through" }, import: { import: "switched" } };

function expecting(kind: JobKind): Machine {
  const machine = threeNodes(1);
  machine.must({ kind: "raise-version", to: 10, reason: "" });
  const own = kind === "origin" || kind === "import" ? settingsOf[kind] : {};
  const config = { ...newNamespaceConfigAt(10), maxBytes: 2 ** 20, maxBytesPct: 0, ...own };
  machine.must({ kind: "create-namespace", name, config } as Command);
  if (kind === "cdc" || kind === "purge") {
    machine.must({ kind: "register-jobs", jobs: [{ kind, name }] });
  }
  return machine;
}

/** What a worker reports in one second. A silent one stays connected. */
type Report = "gone" | "silent" | { readonly active: boolean; readonly problem: string };
const working = { active: true, problem: "" };
const passive = { active: false, problem: "" };
const failing = { active: true, problem: "access denied" };
const broken = { ...failing, active: false };

/** The workers' reports by the seconds since the fault began, and the expected warning. */
const states: Record<string, [(second: number) => readonly Report[], string | undefined]> = {
  absent: [() => ["gone"], "worker_absent"],
  frozen: [() => ["silent"], "worker_absent"],
  "only passive": [() => [passive], "worker_absent"],
  failing: [() => [failing], "worker_failing"],
  "failing beside a healthy one": [() => [working, broken], "worker_failing"],
  "crashing repeatedly": [(second) => [second % 5 < 2 ? broken : "gone"], "worker_"],
  "restarted before it has failed for long": [
    (second) => [second % 10 === 9 ? "gone" : second % 10 < 3 ? working : failing],
    "worker_failing",
  ],
  "restarted during a brief failure": [
    (second) => [second % 30 < 8 ? failing : second % 30 < 12 ? "gone" : working],
    undefined,
  ],
  "restarting every 25 s": [(second) => [second % 25 === 24 ? working : "gone"], undefined],
  replaced: [() => ["silent", working], undefined],
  "with a passive": [() => [passive, working], undefined],
  "failing briefly": [(second) => [second % 12 < 11 ? failing : working], undefined],
};

/** Returns a function that lets one second pass, and returns the warnings. */
function watching(machine: Machine, kind: JobKind) {
  const watch = new JobWatch();
  const connections = [{}, {}];
  let now = 0;
  return (reports: readonly Report[]) => {
    now += 1000;
    for (const [at, connection] of connections.entries()) {
      const report = reports[at] ?? "gone";
      if (report === "gone") watch.disconnect(connection);
      else if (report !== "silent") {
        watch.report(connection, [{ kind, name, ...report }], instant(now));
      }
    }
    return watch.check(machine.state, instant(now), 1000);
  };
}

describe.each(jobKinds)("the job %s", (kind) => {
  it.each(Object.entries(states))("with a worker %s", (state, [reportsAt, expected]) => {
    const second = watching(expecting(kind), kind);
    expect(second([working])).toEqual([]);
    const seen = Array.from({ length: 90 }, (_, at) => second(reportsAt(at)));
    expect(seen.slice(0, expected ? 15 : undefined).flat()).toEqual([]);
    for (const warnings of expected ? seen.slice(40) : []) {
      expect(warnings).toMatchObject([{ kind: expect.stringContaining(`${expected}`) }]);
      const cause = warnings[0]?.kind === "worker_failing" ? failing.problem : "`cachectl ";
      expect(warnings[0]?.text).toMatch(new RegExp(`${name}.*${cause}`));
    }
    // The successor of a failing worker needs time to show that it works.
    const isReplaced = /beside|crashing|restarted before/.test(state);
    for (let at = 0; isReplaced && at < 9; at++) second([working]);
    expect(second([working])).toEqual([]);
  });
});

describe.each(["cdc", "purge"] as const)("a retired %s worker", (jobKind) => {
  it.each([[[name]], [[]]])("is forgotten by the command in its warning: %j", (names) => {
    const machine = expecting(jobKind);
    const second = watching(machine, jobKind);
    const [warning] = Array.from({ length: 40 }, () => second([])).at(-1) ?? [];
    expect(warning?.text).toContain(`\`cachectl worker forget ${jobKind} ${name}\``);
    expect(warning?.text.includes("or downgraded")).toBe(jobKind === "purge");
    machine.must({ kind: "forget-jobs", jobKind, names });
    expect(second([])).toEqual([]);
  });

  it("is not forgotten beside a mistyped name", () => {
    const machine = expecting(jobKind);
    const result = machine.apply({ kind: "forget-jobs", jobKind, names: [name, "typo"] });
    expect(result).toMatchObject({ ok: false, code: "NOT_FOUND" });
    expect(machine.state.settings.jobs).toEqual([{ kind: jobKind, name }]);
  });

  it("is one of a bounded number", () => {
    const machine = expecting(jobKind);
    const max = registeredJobsMax[jobKind];
    const jobs = Array.from({ length: 2 * max }, (_, at) => ({
      kind: jobKind,
      name: `${at >> 1}`,
    }));
    machine.must({ kind: "register-jobs", jobs });
    expect(new Set(machine.state.settings.jobs?.map((job) => job.name)).size).toBe(max);
    expect(machine.state.settings.jobs).toHaveLength(max);
  });
});

describe("purge jobs of several users", () => {
  type Reports = Record<string, readonly object[]>;
  const purge = (fields: object, target = name) => ({ kind: "purge", name: target, ...fields });

  /** Returns a function that runs for 40 s with one connection per job, and returns the texts. */
  function secured() {
    const machine = expecting("cdc");
    machine.must({ kind: "forget-jobs", jobKind: "cdc", names: [] });
    const watch = new JobWatch();
    let now = 0;
    const second = (reports: Reports): string[] => {
      now += 1000;
      for (const [user, jobs] of Object.entries(reports)) {
        for (const job of jobs) {
          const worker = new cache.v1.OriginWorker({ name: "w", jobs: [job] });
          watch.report(
            job,
            reportedJobs(worker, (action) => action === "follow", user),
            instant(now),
          );
        }
      }
      const jobs = watch.unregistered(machine.state, instant(now));
      if (jobs.length > 0) machine.must({ kind: "register-jobs", jobs });
      expect(watch.unregistered(machine.state, instant(now))).toEqual([]);
      return watch.check(machine.state, instant(now), 1000).map(({ text }) => text);
    };
    const run = (reports: Reports) =>
      Array.from({ length: 40 }, () => second(reports)).at(-1) ?? [];
    return { machine, run };
  }

  it("do not hide another user's dead worker", () => {
    const { run } = secured();
    expect(run({ cdn: [purge(working)] })).toEqual([]);
    expect(run({ eve: [purge(working)] })).toEqual([
      expect.stringMatching(/^no purge worker of user cdn serves orders.*purge cdn\/orders`/),
    ]);
  });

  it("do not replace another user's error", () => {
    const other = { active: true, problem: "all is well" };
    expect(secured().run({ cdn: [purge(failing)], eve: [purge(other)] })).toEqual([
      expect.stringMatching(/^user cdn reports that purges of orders .*access denied/),
      expect.stringMatching(/^user eve reports that purges of orders .*all is well/),
    ]);
  });

  it("are bounded per user, and forgotten without those of others", () => {
    const { machine, run } = secured();
    const eve = Array.from({ length: registeredJobsMax.purge }, (_, at) =>
      purge({ active: true, problem: `${at}` }, at === 0 ? name : `t${at}`),
    );
    expect(run({ eve, cdn: [purge(working)] })).toHaveLength(jobsPerUserMax);
    const [ofEve = "", ofCdn, ...rest] = run({});
    expect([ofCdn, ...rest]).toEqual([expect.stringContaining("of user cdn")]);
    const names = /forget purge (.*)`/.exec(ofEve)?.[1]?.split(" ") ?? [];
    machine.must({ kind: "forget-jobs", jobKind: "purge", names });
    expect(run({})).toEqual([ofCdn]);
  });
});

describe("a worker's report", () => {
  const reportOf = (fields: object, permitted: string) =>
    reportedJobs(new cache.v1.OriginWorker(fields), (action) => action === permitted);

  it("claims only the jobs that its user may do", () => {
    const jobs = [...jobKinds, "later"].map((kind) => ({ kind, name, ...working }));
    const kindsFor = (action: string) => reportOf({ jobs }, action).map(({ kind }) => kind);
    expect(kindsFor("follow")).toEqual(["purge"]);
    expect(kindsFor("invalidate")).toEqual(["cdc"]);
    expect(kindsFor("write")).toEqual(["origin", "import"]);
  });
});
