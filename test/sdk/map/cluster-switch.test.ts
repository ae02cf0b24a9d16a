// Which cluster a client uses, for every sequence of cluster ids that two endpoints report.
import type { ServiceError } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { slowBackoff } from "../../../src/sdk/call/retry-policy.js";
import type { CallPool } from "../../../src/sdk/call/unary-call.js";
import { Router } from "../../../src/sdk/map/router.js";
import { TopologyWatcher } from "../../../src/sdk/map/topology.js";

const endpoints = ["first:1", "second:1"];
const unavailable = { code: 14, details: "No connection established" } as ServiceError;

/**
 * @param phases for each endpoint, a letter for its cluster, or "-" while it is down. R is the
 * result of `raft recover` on A
 */
async function clusterAfter(phases: readonly string[]): Promise<string> {
  let phase = "";
  let time = 0;
  const channel = (address: string) => ({
    makeUnaryRequest: (...args: unknown[]) => {
      const respond = args.at(-1) as (error: ServiceError | null, reply?: object) => void;
      const clusterId = phase[endpoints.indexOf(address)]?.replace("R", "A.R");
      const reply = { shards: [], nodes: [], clusterId, mapVersion: 1 };
      queueMicrotask(() => (clusterId === "-" ? respond(unavailable) : respond(null, reply)));
      return { cancel: () => undefined };
    },
  });
  const ignore = (): void => undefined;
  const pool = {
    channel,
    trackCall: ignore,
    untrackCall: ignore,
    isClosed: false,
  } as unknown as CallPool;
  const router = new Router(endpoints, new NodeHealth(), { region: "", zone: "" });
  const sleep = (): Promise<void> => Promise.resolve();
  const topology = new TopologyWatcher({
    pool,
    router,
    backoff: slowBackoff,
    now: () => time,
    sleep,
  });
  for (phase of phases) {
    for (let round = 0; round < 3; round++, time += 5000) {
      await topology.refresh();
      await new Promise(setImmediate);
    }
  }
  return router.map.clusterId;
}

it.each([
  ["stays while its cluster is down beside another", "AB -B", "A"],
  ["stays when its cluster is back", "AB -B AB", "A"],
  ["stays when the other cluster is recreated", "AB -C", "A"],
  ["stays while one endpoint still has its cluster", "AA BA", "A"],
  ["follows a recreated cluster", "AA BB", "B"],
  ["follows it beside another cluster", "AB CB", "C"],
  ["follows a cluster recovered at the first endpoint", "AA B-", "B"],
  ["follows one recovered at an endpoint that it never needed", "AA -B", "B"],
  ["follows one recovered at an endpoint that never responded", "A- -B", "B"],
  ["follows once the rest of the old cluster has stopped", "AA BA B-", "B"],
  ["follows a recovered cluster that it first saw beside the old one", "-A RA R-", "A.R"],
  ["stays while a cluster from its backup runs beside it", "-A RA", "A"],
  ["follows a second recovery", "AA B- -C", "C"],
  ["follows a tunnel there and back", "A- B- A-", "A"],
  ["does not return to a leftover of the old cluster", "AA B- -A", "B"],
])("%s: %s", async (_, phases, followed) => {
  expect(await clusterAfter(phases.split(" "))).toBe(followed);
});
