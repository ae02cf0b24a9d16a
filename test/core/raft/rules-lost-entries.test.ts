// Rule R7 where only peers can detect the loss: a disk restored from an older backup is valid, but
// lacks entries that it acknowledged.

import { describe, expect, it } from "vitest";
import { Cluster } from "./cluster.js";
import { Disk } from "./sim-node.js";

/** A leader n1 and a follower n3 that once acknowledged more than its disk holds now. */
function restoredCluster({ unheard = [] as string[], purged = false } = {}): Cluster {
  const cluster = new Cluster();
  cluster.elect("n1");
  cluster.propose("n1", "a");
  cluster.run();
  const { hardState, snapshot, entries } = cluster.node("n3").disk;
  const backup = Object.assign(new Disk(), { hardState, snapshot, entries: new Map(entries) });
  cluster.isolate(...unheard);
  cluster.propose("n1", "b", "c");
  cluster.run();
  if (purged) cluster.node("n1").compact();
  cluster.crash("n3");
  cluster.node("n3").disk = backup;
  cluster.restart("n3");
  return cluster;
}

describe("R7 a disk restored from an older backup", () => {
  it.each([false, true])(
    "R7 gets its missing entries from the same leader, purged: %s",
    (purged) => {
      const cluster = restoredCluster({ purged });
      cluster.advance(500);
      expect(cluster.node("n3").applied).toEqual(["a", "b", "c"]);
      expect(cluster.status("n1")).toMatchObject({ role: "leader", term: 1 });
      cluster.propose("n1", "d");
      cluster.run();
      expect(cluster.node("n3").applied).toEqual(["a", "b", "c", "d"]);
    },
  );

  it("R7 grants no vote until it has regained its acknowledged entries", () => {
    // Only n1 and n3 had b and c, and they are committed.
    const cluster = restoredCluster({ unheard: ["n2"] });
    cluster.shouldDrop = ({ kind, to }) => kind === "append" && to === "n3";
    cluster.advance(200);
    expect(cluster.status("n3")).toMatchObject({ role: "learner", lastIndex: 2 });
    cluster.crash("n1");
    cluster.heal();
    cluster.advance(5000);
    expect(cluster.leader()).toBeUndefined();
    cluster.restart("n1");
    cluster.shouldDrop = () => false;
    cluster.advance(3000);
    for (const name of ["n1", "n2", "n3"]) {
      expect(cluster.node(name).applied).toEqual(["a", "b", "c"]);
    }
    expect(cluster.status("n3").isValidVoter).toBe(true);
  });
});
