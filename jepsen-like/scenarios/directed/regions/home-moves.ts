// Scenarios for changing the home region, which hosts the primaries (PROTOCOL §13). The Raft voters
// must be redistributed first, even if a node fails in between.

import { voterSpreadProblem } from "../../../../src/core/control/leader/vote-spread.js";
import type { NodeId } from "../../../../src/model/ids.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

/** Two regions with two nodes each. Three of them vote, two of these in the home region. */
const twoRegions: NonNullable<Directed["knobs"]> = {
  nodes: 4,
  voters: 3,
  autoVoters: true,
  settings: { ...settingsForLease(1000), copies: 2 },
  regions: {
    of: ["eu", "eu", "us", "us"],
    distanceMs: { "eu us": 40 },
    settings: { home: "eu" },
  },
};

/** The voters known to the leader; empty while there is none. */
function votersOf(stage: Stage): readonly string[] {
  const status = stage.cluster.leader()?.running?.driver.raftStatus();
  return status?.membership.voters.map(({ id }) => id) ?? [];
}

/** Describes why the voter placement is wrong for the current home region, if it is. */
function problem(stage: Stage): string | undefined {
  const { newest } = stage.cluster.control;
  const voters = votersOf(stage) as readonly NodeId[];
  if (voters.length === 0) return "nobody leads";
  return voterSpreadProblem(newest.nodes, newest.settings.home, voters);
}

/** Requests another home region, as an operator would. Returns the response once it arrives. */
function requestHome(stage: Stage, node: SimNode, home: string): { ok: boolean | undefined } {
  const response: { ok: boolean | undefined } = { ok: undefined };
  const { process, clock, cluster } = stage.running(node);
  process.run("client", () => {
    const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    const deadline = (clock.now() + 8000) as never;
    const options = { requestId: "", basisIndex: 0, deadline };
    cluster.change({ ...unchanged, home }, options, ({ ok }) => {
      response.ok = ok;
    });
  });
  return response;
}

function setUp(stage: Stage): void {
  stage.until("voters in the home region", () => problem(stage) === undefined);
}

const homeOf = (stage: Stage): string => stage.cluster.control.newest.settings.home;

const votesFirst: Directed = {
  name: "regions-votes-before-home",
  rule: "§13 a region becomes home only after the voters have moved",
  knobs: twoRegions,
  script(stage) {
    setUp(stage);
    const [contact = stage.node(3)] = stage.region("us");
    const response = requestHome(stage, contact, "us");
    stage.until("another home", () => homeOf(stage) === "us");
    const wrong = votersOf(stage).length > 0 ? problem(stage) : undefined;
    stage.demand(wrong === undefined, "I22", `us is home, and ${wrong}`);
    stage.until("a response", () => response.ok !== undefined);
    stage.demand(response.ok === true, "I22", "the change of home region was rejected");
  },
};

const abandoned: Directed = {
  name: "regions-home-move-given-up",
  rule: "§13 voters move back if the change of home region is abandoned",
  knobs: twoRegions,
  script(stage) {
    setUp(stage);
    const remote = stage.region("us");
    const remoteVotes = () => remote.filter(({ id }) => votersOf(stage).includes(id)).length;
    const [contact = stage.node(3)] = remote;
    requestHome(stage, contact, "us");
    stage.until("moved voters", () => remoteVotes() === 2);
    stage.kill(contact);
    stage.runFor(500);
    stage.assume(homeOf(stage) === "eu", "home has not moved yet");
    contact.boot();
    const isPlaced = () => problem(stage) === undefined;
    stage.eventually("voters back in the home region", isPlaced, 20_000);
  },
};

export const homeMoveScenarios: readonly Directed[] = [votesFirst, abandoned];
