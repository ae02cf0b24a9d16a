// A node that is excluded from its cluster must appear as down to Prometheus.
import { expect, it } from "vitest";
import { HttpServer } from "../../src/api/http/server.js";
import { ExclusionDetector } from "../../src/server/node/exclusion-detector.js";
import { freePort } from "../support/port-block.js";

/** A stub node for `ExclusionDetector`, which ticks once per simulated second. */
function nodeWith(overrides: object) {
  let now = 1000;
  let tick = (_now: number): void => undefined;
  const state = {
    self: "n4",
    leader: undefined as string | undefined,
    leaving: false,
    waitsFor: undefined as string | undefined,
    voters: { votes: false },
    reached: [] as string[],
    lease: false,
    ...overrides,
  };
  const { leader: _, ...fixed } = state;
  const detector = new ExclusionDetector({
    ...fixed,
    get leader() {
      return state.leader;
    },
    holdsLease: () => state.lease,
    state: { nodes: new Map([["n4", {}]]) },
    options: {
      firstAddresses: new Map([["n1", "n1:7401"]]),
      ports: {
        clock: { now: () => now },
        transport: { peerInfo: (id: string) => (state.reached.includes(id) ? {} : undefined) },
      },
    },
    onTick: (receive: typeof tick) => {
      tick = receive;
    },
  } as never);
  const advance = (seconds: number): boolean => {
    for (let i = 0; i < seconds; i++) {
      now += 1000;
      tick(now);
    }
    return detector.isExcluded;
  };
  return { state, advance };
}

it("is excluded when the cluster has a leader that grants it no lease", () => {
  const { state, advance } = nodeWith({ leader: "n1" });
  expect(advance(2)).toBe(false);
  expect(advance(2)).toBe(true);
  state.lease = true;
  expect(advance(1)).toBe(false);
  // A node that has served may just be overloaded.
  state.lease = false;
  expect(advance(14)).toBe(false);
  // The leader may be briefly unknown.
  state.leader = undefined;
  expect(advance(1)).toBe(true);
});

it.each([
  ["is the leader", { leader: "n4" }],
  ["serves", { leader: "n1", lease: true }],
  ["waits for its cluster to bootstrap", { waitsFor: "n2" }],
  ["is a voter that may be the last one", { voters: { votes: true } }],
  ["reaches peers that also have no leader", { reached: ["n1"] }],
  ["is shutting down", { leader: "n1", leaving: true }],
])("is not excluded while it %s", (_what, overrides) => {
  expect(nodeWith(overrides).advance(60)).toBe(false);
});

it("is excluded if it is a non-voter that has reached no peer since startup", () => {
  expect(nodeWith({}).advance(20)).toBe(true);
});

it("fails the scrape of an excluded node, unless the request has ?always", async () => {
  const server = new HttpServer({
    notReady: () => "no lease",
    metrics: () => Promise.resolve("holdfast_lease_held 0\n"),
    metricsType: "text/plain",
    isOutside: () => true,
  });
  const address = `127.0.0.1:${await freePort()}`;
  await server.listen(address);
  const scrape = await fetch(`http://${address}/metrics`);
  expect([scrape.status, await scrape.text()]).toEqual([503, ""]);
  expect(scrape.statusText).toContain("/readyz");
  const forced = await fetch(`http://${address}/metrics?always`);
  expect([forced.status, await forced.text()]).toEqual([200, "holdfast_lease_held 0\n"]);
  await server.close();
});
