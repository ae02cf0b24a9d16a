// Scenarios that change the lease duration of a running cluster. No node may take over a shard
// while an old, longer lease is valid, and a shorter lease must not make a healthy node appear
// dead.

import { settingsForLease } from "../../../../src/model/settings.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, awaitSuccessor, pickRoles, waitFor } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { displace } from "./lease-steps.js";

function changeLease(stage: Stage, leaseMs: number): void {
  const change = { leaseMs, copies: undefined, autoUpgrade: undefined };
  const isChanged = stage.admin(stage.leader(), `a lease of ${leaseMs}`, (admin, options, done) => {
    admin.change({ kind: "change-settings", change }, options, done);
  });
  stage.demand(isChanged, "admin", "the lease can be changed");
}

const current = (stage: Stage) => stage.cluster.control.newest.settings;

/**
 * Another process takes the primary's node id on another machine, while the primary keeps running
 * with its lease. The successor must wait for the end of that lease, however short leases are now.
 */
function replacePrimary(stage: Stage): void {
  const { shard, primary } = pickRoles(stage);
  const key = stage.keyIn(shard);
  stage.set(key);
  displace(stage, primary);
  awaitSuccessor(stage, shard, primary);
  stage.set(key, { at: stage.others(primary) });
}

const raised: Directed = {
  name: "lease-raised",
  rule: "§4 the takeover wait grows before a longer lease is granted",
  script(stage) {
    awaitOldLeases(stage);
    changeLease(stage, 4000);
    stage.eventually("leases of four seconds", () => current(stage).leaseMs === 4000);
    stage.runFor(1000);
    replacePrimary(stage);
  },
};

const lowered: Directed = {
  name: "lease-lowered",
  rule: "§4 a shorter lease is granted before the takeover wait shrinks",
  knobs: { settings: { ...settingsForLease(4000), copies: 3 } },
  script(stage) {
    awaitOldLeases(stage);
    changeLease(stage, 500);
    replacePrimary(stage);
    const reached = () => current(stage).leaseWaitMs === 500;
    stage.eventually("the shorter takeover wait", reached);
  },
};

/**
 * Heartbeats were paced for the long lease, so under the short one nodes would seem to have failed.
 */
const healthy: Directed = {
  name: "lease-lowered-under-the-healthy",
  rule: "§4 failure detection uses a new lease duration only once the node has received it",
  knobs: { settings: { ...settingsForLease(10_000), copies: 3 } },
  script(stage) {
    awaitOldLeases(stage);
    const { history } = stage.cluster.control.newest;
    for (let i = 1; i <= 4; i++) {
      stage.runFor(430 * i);
      changeLease(stage, 500);
      stage.runFor(1000);
      changeLease(stage, 10_000);
      stage.eventually("long leases again", () => current(stage).leaseMs === 10_000);
      stage.runFor(4000);
    }
    const rows = stage.cluster.control.newest.history.slice(history.length);
    const fenced = rows.find(({ kind }) => kind === "fence" || kind === "failover");
    stage.demand(fenced === undefined, "I22", `a healthy node was fenced: ${fenced?.reason}`);
  },
};

const dead: Directed = {
  name: "lease-raised-after-a-fence",
  rule: "§4 only a heartbeat that is newer than the fence unfences a node",
  script(stage) {
    const { primary } = pickRoles(stage);
    const isFenced = (): boolean =>
      stage.cluster.control.newest.nodes.get(primary.id)?.state === "FENCED";
    stage.kill(primary);
    stage.eventually("the fence", isFenced);
    changeLease(stage, 8000);
    stage.demand(!waitFor(stage, () => !isFenced(), 4000), "I22", "a dead node was unfenced");
    stage.assume(current(stage).leaseMs === 8000, "the lease is longer");
  },
};

export const leaseChangeScenarios: readonly Directed[] = [raised, lowered, healthy, dead];
