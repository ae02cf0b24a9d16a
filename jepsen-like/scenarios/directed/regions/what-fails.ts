// Tests the table "What fails" in docs/operations/stretched-cluster.md. Each scenario injects one
// row's failure and checks the documented outcomes. test/docs/regions-table.test.ts keeps the texts
// equal.

import type { DataRequest } from "../../../../src/model/data-request.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { requireRemovals } from "./one-region.js";
import { setWithGrace, staleReadStatus, threeRegions } from "./regions.js";

/** The cells that a script checks, quoted from the documentation. */
export type Cells = {
  readonly fails: string;
  readonly serves?: string;
  readonly reads?: string;
  readonly outage?: string;
  readonly lost?: string;
  readonly cure?: string;
};

/** A scenario, and the table cells that it checks. */
type TableCase = Omit<Directed, "rule"> & { readonly cells: Cells };

const untilBound = "local in `us`, up to the staleness bound";

/** Writes one key in each shard, and returns the values. */
function fill(stage: Stage): ReadonlyMap<string, string> {
  const values = new Map([0, 1].map((shard) => [stage.keyIn(shard), ""]));
  for (const key of values.keys()) values.set(key, stage.set(key));
  stage.runFor(1000);
  return values;
}

function requireValues(stage: Stage, values: ReadonlyMap<string, string>, at?: SimNode[]): void {
  for (const [key, value] of values) {
    const actual = stage.get(key, at === undefined ? {} : { at });
    stage.demand(actual === value, "I10", `${key} was ${value} and is ${actual}`);
  }
}

const areServed = (stage: Stage, nodes: readonly SimNode[]): boolean =>
  [0, 1].every((shard) => nodes.some((node) => stage.serves(node, shard)));

/** Asserts that local replicas serve reads within the staleness bound, and not beyond it. */
function requireReadsUntilBound(stage: Stage, nodes: readonly SimNode[], key: string): void {
  const read = (node: SimNode, maxStalenessMs: number): string => {
    const request = { ...getRequest(key), readMode: "bounded", maxStalenessMs } as DataRequest;
    return statusText(call(stage, node, request));
  };
  for (const node of nodes) {
    const [old, fresh] = [read(node, 60_000), read(node, 1000)];
    stage.demand(old === "HIT", "I22", `${node.id} returned ${old} for a 60 s bound`);
    stage.demand(fresh !== "HIT", "I19", `${node.id} served a stale value under a 1 s bound`);
  }
}

/** The home region continues without `us`, whichever of its links fail, and readmits it later. */
function withoutUs(stage: Stage, others: readonly SimNode[]): void {
  const [home, us] = [stage.region("eu"), stage.region("us")];
  const values = new Map(fill(stage));
  stage.cut(us, others);
  const [first = ""] = values.keys();
  // The nodes detect the partition at different times. No read may fail in between.
  for (const end = stage.now + 4500; stage.now < end; stage.runFor(100)) {
    for (const readMode of ["bounded", "any"] as const) {
      const request = { ...getRequest(first), readMode, maxStalenessMs: 60_000 } as DataRequest;
      const answers = us.map((node) => statusText(call(stage, node, request)));
      const areHits = answers.every((actual) => actual === "HIT");
      stage.demand(areHits, "I22", `reads in mode ${readMode} ended as ${answers}`);
    }
  }
  requireReadsUntilBound(stage, us, first);
  for (let turn = 0; turn < 3; turn++) {
    stage.demand(areServed(stage, home), "I22", "home does not serve");
    for (const key of values.keys()) values.set(key, stage.set(key, { at: home }));
    stage.runFor(3000);
  }
  stage.reconnect(us, others);
  const readsUpdate = () =>
    us.every((node) => {
      const request = { ...getRequest(first), readMode: "bounded", maxStalenessMs: 800 };
      return statusText(call(stage, node, request as DataRequest)) === "HIT";
    });
  stage.eventually("new values near by", readsUpdate, 20_000);
  requireValues(stage, values);
}

const link: TableCase = {
  name: "what-fails-link",
  cells: {
    fails: "the link between `eu` and `us`, while `ap` reaches both and is not a witness",
    serves: "`eu`",
    reads: untilBound,
    lost: "none",
    cure: "none",
  },
  knobs: threeRegions(),
  script: (stage) => withoutUs(stage, stage.region("eu")),
};

const abroad: TableCase = {
  name: "what-fails-us",
  cells: { ...link.cells, fails: "`us`" },
  knobs: threeRegions(),
  script: (stage) => withoutUs(stage, stage.others(...stage.region("us"))),
};

const oneLeft = "`us` or its link to `eu`, with `survive=region` and a witness";
const withWitness = threeRegions({ survive: "region", regionPatienceMs: 4000 }, "ap");

/** Home times out waiting for `us`, which keeps its items. Returns the value that only home has. */
function continueWithoutRegion(stage: Stage, key: string): string {
  stage.cut(stage.region("us"), stage.region("eu"));
  const write = () => statusText(call(stage, stage.primary(0), setRequest(key, stage.value())));
  stage.runFor(3500);
  const early = write();
  stage.demand(early === "NOT_ENOUGH_REPLICAS", "I10", `a write to one region ended ${early}`);
  stage.eventually("writes at home alone", () => write() === "STORED", 8000);
  stage.demand(areServed(stage, stage.region("eu")), "I22", "home does not serve");
  return stage.set(key);
}

const alone: TableCase = {
  name: "what-fails-us-of-two",
  cells: {
    fails: oneLeft,
    serves:
      "`eu`; in-sync writes other than removals are rejected until `region_patience` has passed",
    reads: `${untilBound}; all others in \`eu\``,
    cure: "none: `us` rejoins automatically",
  },
  knobs: withWitness,
  script(stage) {
    const [key = ""] = fill(stage).keys();
    const value = continueWithoutRegion(stage, key);
    for (const region of ["eu", "ap"]) {
      const actual = stage.get(key, { at: stage.region(region) });
      stage.demand(actual === value, "I22", `${region} finds ${actual}, not ${value}`);
    }
    requireReadsUntilBound(stage, stage.region("us"), key);
    stage.reconnect(stage.region("us"), stage.region("eu"));
    const hasRejoined = () => stage.cluster.control.newest.settings.leftOut === "";
    stage.eventually("two regions", hasRejoined, 30_000);
    for (const node of stage.region("eu")) stage.kill(node);
    stage.eventually("primaries in us", () => areServed(stage, stage.region("us")), 15_000);
    requireValues(stage, new Map([[key, value]]), stage.region("us"));
  },
};

const lostMeanwhile: TableCase = {
  name: "what-fails-eu-after-us",
  cells: { fails: oneLeft, lost: "none, unless `eu` is lost before `us` has caught up" },
  knobs: withWitness,
  script(stage) {
    const [key = ""] = fill(stage).keys();
    continueWithoutRegion(stage, key);
    const us = stage.region("us");
    for (const to of us) stage.drop({ to, kind: "replication" });
    stage.reconnect(us, stage.region("eu"));
    stage.runFor(3000);
    for (const node of stage.region("eu")) stage.kill(node);
    stage.runFor(15_000);
    for (const node of us) {
      const actual = statusText(call(stage, node, getRequest(key)));
      stage.demand(actual !== "HIT", "I10", `${node.id} has an older value than was acknowledged`);
    }
  },
};

const briefly: TableCase = {
  name: "what-fails-eu-briefly",
  cells: {
    fails: "`eu`, for less than `region_patience`",
    serves: "none",
    reads: "local, up to the staleness bound",
    lost: "none, even if its nodes return one by one",
    cure: "none",
  },
  knobs: threeRegions(),
  script(stage) {
    const values = fill(stage);
    const home = stage.region("eu");
    const others = stage.others(...home);
    stage.cut(home, others);
    stage.runFor(5000);
    const [key = ""] = values.keys();
    requireReadsUntilBound(stage, others, key);
    for (let turn = 0; turn < 5; turn++) {
      const wrong = stage.others().find((node) => [0, 1].some((one) => stage.serves(node, one)));
      stage.demand(wrong === undefined, "I31", `${wrong?.id} serves before the timeout`);
      stage.runFor(2000);
    }
    for (const node of home) {
      stage.reconnect([node], others);
      stage.runFor(500);
    }
    stage.eventually("home", () => areServed(stage, home), 20_000);
    requireValues(stage, values);
  },
};

const gone = "`eu`, for longer";
const successors = "other regions: empty, or from read replicas with `on_home_lost=stale`";

/** Partitions the home region until other regions take over. */
function loseHome(stage: Stage): ReadonlyMap<string, string> {
  const values = fill(stage);
  const others = stage.others(...stage.region("eu"));
  stage.cut(stage.region("eu"), others);
  stage.eventually("others that serve", () => areServed(stage, others), 30_000);
  return values;
}

const empty: TableCase = {
  name: "what-fails-eu-cold",
  cells: { fails: gone, serves: successors, lost: "all items, or the latest writes" },
  knobs: threeRegions({ regionPatienceMs: 3000, onHomeLost: "cold" }),
  script(stage) {
    for (const [shard, key] of [...loseHome(stage).keys()].entries()) {
      const actual = staleReadStatus(stage, shard, key);
      stage.demand(actual !== "HIT" && actual !== "STALE", "I22", `${key} is ${actual}`);
      stage.set(key, { at: stage.others(...stage.region("eu")) });
    }
  },
};

const fromReplicas: TableCase = {
  name: "what-fails-eu-stale",
  cells: { fails: gone, serves: successors, reads: "other regions; old items count as stale" },
  knobs: threeRegions({ regionPatienceMs: 3000, onHomeLost: "stale" }),
  script(stage) {
    const graceful = stage.keyIn(0, "graceful");
    setWithGrace(stage, graceful);
    const [key = ""] = loseHome(stage).keys();
    const actual = stage.get(key, { at: stage.others(...stage.region("eu")) });
    stage.demand(actual === undefined, "I23", `a plain read finds ${actual}`);
    const old = [key, graceful].map((one) => staleReadStatus(stage, 0, one)).join();
    stage.demand(old === "MISS,STALE", "I22", `stale reads without and with a grace get ${old}`);
  },
};

const givenUp: TableCase = {
  name: "what-fails-eu-given-up",
  cells: { fails: gone, cure: "to fail over sooner, `cachectl region home us --lost`" },
  knobs: threeRegions({ onHomeLost: "stale" }),
  script(stage) {
    fill(stage);
    const home = stage.region("eu");
    const others = stage.others(...home);
    stage.cut(home, others);
    stage.runFor(8000);
    stage.demand(!areServed(stage, others), "I31", "others serve before the timeout");
    stage.changeSettings({ home: "us", givenUp: "eu" });
    stage.eventually("others that serve", () => areServed(stage, others), 10_000);
  },
};

const survived: TableCase = {
  name: "what-fails-eu-survived",
  cells: {
    fails: "`eu`, with `survive=region`",
    serves: "`us`, within seconds",
    reads: "all in `us`",
    lost: "no acknowledged in-sync write",
    cure: "none: failback is automatic",
  },
  knobs: threeRegions({ survive: "region", nextRegion: "us" }),
  script(stage) {
    const values = fill(stage);
    const home = stage.region("eu");
    for (const node of home) stage.kill(node);
    stage.eventually("primaries in us", () => areServed(stage, stage.region("us")), 12_000);
    for (const region of ["us", "ap"]) requireValues(stage, values, stage.region(region));
    stage.cluster.bootAll();
    stage.eventually("primaries at home", () => areServed(stage, home), 120_000);
    requireValues(stage, values);
  },
};

/**
 * Checks the documented time after which reads and removals succeed again.
 * @param inject returns the nodes that the clients use
 */
function timed(row: TableCase, outage: string, inject: (stage: Stage) => SimNode[]): TableCase {
  return {
    ...row,
    name: `${row.name}-outage`,
    cells: { fails: row.cells.fails, outage },
    script: (stage) => requireRemovals(stage, inject(stage), 1000 * Number.parseFloat(outage)),
  };
}

function cutLink(stage: Stage): SimNode[] {
  stage.cut(stage.region("us"), stage.region("eu"));
  return stage.region("eu");
}

const killRegion =
  (name: string) =>
  (stage: Stage): SimNode[] => {
    for (const node of stage.region(name)) stage.kill(node);
    return stage.region(name === "eu" ? "us" : "eu");
  };

function cutHomeBriefly(stage: Stage): SimNode[] {
  const home = stage.region("eu");
  stage.cut(home, stage.others(...home));
  stage.runFor(10_000);
  stage.reconnect(home, stage.others(...home));
  return home;
}

const witnessByDefault = threeRegions({ survive: "region" }, "ap");

export const tableCases: readonly TableCase[] = [
  link,
  abroad,
  alone,
  lostMeanwhile,
  briefly,
  empty,
  fromReplicas,
  givenUp,
  survived,
  timed(link, "0 s", cutLink),
  timed(abroad, "0 s", killRegion("us")),
  timed({ ...alone, knobs: witnessByDefault }, "2 s", killRegion("us")),
  timed(briefly, "1 s after it returns", cutHomeBriefly),
  timed({ ...empty, knobs: threeRegions() }, "67 s", killRegion("eu")),
  timed({ ...survived, knobs: witnessByDefault }, "6 s", killRegion("eu")),
];

export const whatFailsScenarios: readonly Directed[] = tableCases.map(({ cells, ...scenario }) => ({
  ...scenario,
  rule: `§13 when ${cells.fails} fails: ${Object.values(cells).slice(1).join("; ")}`,
}));
