// Cluster health problems, including an inability to survive the next failure.
import { describe, expect, it } from "vitest";
import { type HealthInput, healthOf } from "../../src/model/cluster-health.js";

const shards = { total: 8, serving: 8, underReplicated: 0, unserved: [], shortOfCopies: [] };
const five = ["n1", "n2", "n3", "n4", "n5"];
const healthy: HealthInput = {
  shards,
  members: five.slice(0, 3),
  silent: [],
  hasLeader: true,
  voters: five.slice(0, 3),
  silentVoters: [],
  lostVotes: [],
  copies: 2,
};
const health = (changed: Partial<HealthInput>) => healthOf({ ...healthy, ...changed });

it("reports no problem when nothing is missing", () => {
  const summary = "8 of 8 shards serve";
  expect(health({})).toEqual({ isHealthy: true, isFlawless: true, summary, problems: [] });
});

it("reports when one region has all replicas, and when it runs without the others", () => {
  const refusing = health({ shards: { ...shards, refusing: 8 } });
  expect(refusing.isHealthy).toBe(false);
  expect(refusing.summary).toContain("8 of 8 shards reject in-sync writes");
  const alone = health({ leftOut: ["us"] });
  expect(alone.isHealthy).toBe(false);
  expect(alone.problems).toEqual([expect.stringContaining("until us has caught up")]);
});

describe("voter health", () => {
  it("is unhealthy when the next loss of a voter leaves no majority", () => {
    expect(health({ voters: five, silentVoters: ["n4", "n5"] })).toMatchObject({
      isHealthy: false,
      problems: [expect.stringMatching(/^3 of 5 voters are available, and the quorum is 3: one/)],
    });
    expect(health({ voters: five, silentVoters: ["n3"], lostVotes: ["n4"] }).isHealthy).toBe(false);
  });

  it("is healthy while the group can lose another voter", () => {
    expect(health({ voters: five, silentVoters: ["n5"] }).isHealthy).toBe(true);
  });

  it("is unhealthy with a single voter among several nodes, except in a small cluster", () => {
    const alone = health({ voters: ["n2"] });
    expect(alone.isHealthy).toBe(false);
    expect(alone.summary).toContain("only n2 is a voter, and losing it stops the cluster");
    expect(health({ voters: ["n1", "n2"] }).problems[0]).toContain("losing either stops");
    expect(health({ voters: ["n1"], members: ["n1", "n2"] }).isHealthy).toBe(true);
    const two = health({ voters: ["n1", "n2"], members: ["n1", "n2"] });
    expect(two).toMatchObject({ isHealthy: true, isFlawless: false });
  });
});

it("is healthy, with a note, with fewer nodes than the replication factor", () => {
  expect(health({ copies: 5 })).toMatchObject({
    isHealthy: true,
    isFlawless: false,
    problems: ["copies=5 needs 5 nodes; the cluster has 3, so shards have fewer replicas"],
  });
});

it("is unhealthy while a node is unresponsive", () => {
  expect(health({ silent: ["n3"] })).toMatchObject({
    isHealthy: false,
    problems: ["n3 does not answer"],
  });
});

it("lists the first warnings, and stays healthy", () => {
  const warnings = Array.from({ length: 22 }, (_, at) => `warning ${at}`);
  const { isHealthy, problems } = health({ warnings });
  expect(isHealthy).toBe(true);
  expect(problems).toEqual([...warnings.slice(0, 20), "2 more in `cachectl status --output json`"]);
});
