// Which nodes a launcher starts when its count is lower than the cluster's.
import { expect, it } from "vitest";
import { decideLaunch } from "../../src/server/local-members.js";

const ids = ["n1", "n2", "n3", "n4", "n5", "n6"];
const five = ids.slice(0, 5);

function clusterOf({ gone = "", durableOn = [] as string[], stopped = five } = {}) {
  const nodes = new Map(five.map((id) => [id, { state: id === gone ? "GONE" : "ACTIVE" }]));
  const shards = [{}, { recoverySet: durableOn.map((node) => ({ node })) }];
  const voters = five.filter((id) => id !== gone).map((id) => ({ id }));
  return { state: { nodes, shards }, membership: { voters, learners: [] }, stopped } as never;
}

it("a default count includes all members that were not removed and do not run", () => {
  const launch = (cluster: never) => decideLaunch(ids, { count: 3, flag: undefined }, cluster);
  expect(launch(clusterOf())).toEqual({ count: 5, skipped: [] });
  expect(launch(clusterOf({ gone: "n5" }))).toEqual({ count: 4, skipped: [] });
  expect(launch(clusterOf({ gone: "n4" }))).toEqual({ count: 5, skipped: ["n4"] });
  expect(launch(clusterOf({ stopped: five.slice(0, 3) }))).toEqual({ count: 3, skipped: [] });
});

it("a smaller count is refused if it loses the quorum or durable data, and otherwise warns", () => {
  const launch = (count: number, cluster: never) =>
    decideLaunch(ids, { count, flag: `--nodes ${count}` }, cluster);
  expect(() => launch(2, clusterOf())).toThrow("--nodes 2 leaves out n3, n4, n5, which the Raft");
  expect(() => launch(3, clusterOf({ durableOn: ["n4", "n5"] }))).toThrow("of 1 of 2 shards");
  expect(launch(3, clusterOf({ durableOn: ["n3", "n5"] })).warning).toMatch("leaves out n4, n5");
  expect(launch(4, clusterOf({ gone: "n5" }))).toEqual({ count: 4, skipped: [] });
});
