// Nodes without a quorum refuse requests with a specific error. An outcome is indeterminate only if
// an unresponsive node was contacted.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import {
  getRequest,
  send,
  setRequest,
} from "../../jepsen-like/scenarios/directed/fixture/parts.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";

/** Two of five nodes are left, and their leases have expired. */
function minority(seed: number): { stage: Stage; living: readonly [SimNode, SimNode] } {
  const knobs = { ...directedKnobs(seed), nodes: 5, voters: 5, shards: 10 };
  const stage = new Stage({ seed, knobs, print: undefined });
  stage.boot();
  const living = [stage.node(4), stage.node(5)] as const;
  for (const node of stage.others(...living)) stage.kill(node);
  stage.runFor(2 * stage.fullLeaseMs);
  return { stage, living };
}

it.each([
  { timeoutMs: 5000, seed: 1 },
  { timeoutMs: 5000, seed: 2 },
  { timeoutMs: 900, seed: 3 },
  { timeoutMs: 300, seed: 4 },
])("a minority node definitely refuses keys that another live node owns: %o", (testCase) => {
  const { stage, living } = minority(testCase.seed);
  const [local, remote] = living;
  const { id } = stage.shardWhere(({ primary }) => primary?.node === remote.id);
  const key = stage.keyIn(id);
  const startedAt = stage.now;
  const requests = [setRequest(key, "late"), getRequest(key)].map((request) =>
    // A handler reserves part of the caller's timeout for the response.
    send(stage, local, { kind: "data", request, epoch: 0 }, testCase.timeoutMs),
  );
  stage.until("responses", () => requests.every(({ response }) => response !== undefined));
  for (const { response } of requests) {
    expect(response).toMatchObject({
      kind: "error",
      error: { code: "NO_PRIMARY", outcome: "refused" },
    });
  }
  expect(stage.now - startedAt).toBeLessThan(2000);
});
