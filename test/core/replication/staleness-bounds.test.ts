// Staleness proofs between two nodes: what a response contains, and what it proves to a lagging
// replica.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { AgeResponses, unservedPosition } from "../../../src/core/replication/age-responses.js";
import { ageOf, StalenessBounds } from "../../../src/core/replication/staleness-bounds.js";
import {
  epoch,
  incarnation,
  nodeId,
  sequence,
  shardId,
  shardTime,
} from "../../../src/model/ids.js";

const [primary, replica] = [nodeId("n1"), nodeId("n2")];

function positionOf(shard: number, last: number, epochNumber = 7) {
  return {
    shard: shardId(shard),
    epoch: epoch(epochNumber),
    last: sequence(last),
    time: shardTime(1000),
  };
}

/** Two connected nodes, and their replicas' last sequence. */
function pair(process = 5) {
  const responder = new AgeResponses(incarnation(process));
  const proofs = new StalenessBounds();
  let now = 0;
  let applied = 0;
  const requestTime = () => ({ now: instant(now), wall: now });
  return {
    proofs,
    /** Runs one exchange immediately. With `isLost`, the response never arrives. */
    exchange(ms: number, positions: ReturnType<typeof positionOf>[], isLost = false) {
      now = ms;
      const request = proofs.nextRequest(primary);
      const response = responder.respond(replica, request, positions, instant(now));
      if (!isLost) proofs.onResponse(primary, requestTime(), response, instant(now));
      return response.positions.map(({ shard, last }) => [shard, last]);
    },
    setApplied: (last: number) => {
      applied = last;
    },
    /** The staleness bound of a shard's replica at this time. */
    age(shard: number, ms: number) {
      now = ms;
      const proof = proofs.latestProof(shardId(shard), (_epoch, last) => last <= applied);
      return proof && ageOf(proof, requestTime(), 20);
    },
  };
}

it("proves an idle shard's freshness with no extra bytes", () => {
  const nodes = pair();
  nodes.setApplied(3);
  expect(nodes.exchange(0, [positionOf(0, 3), positionOf(1, 9)])).toEqual([
    [0, 3],
    [1, 9],
  ]);
  expect(nodes.exchange(200, [positionOf(0, 3), positionOf(1, 10)])).toEqual([[1, 10]]);
  expect(nodes.exchange(400, [positionOf(0, 3), positionOf(1, 10)])).toEqual([]);
  expect(nodes.age(0, 450)).toBe(50);
  expect(nodes.age(1, 450)).toBeUndefined();
});

it("resends the contents of a lost response", () => {
  const nodes = pair();
  nodes.exchange(0, [positionOf(0, 3)]);
  expect(nodes.exchange(200, [positionOf(0, 4)], true)).toEqual([[0, 4]]);
  expect(nodes.exchange(400, [positionOf(0, 4)])).toEqual([[0, 4]]);
  expect(nodes.exchange(600, [positionOf(0, 4)])).toEqual([]);
});

it("gives a replica that is behind the newest proof that it has reached", () => {
  const nodes = pair();
  for (let turn = 0; turn < 5; turn++) nodes.exchange(turn * 200, [positionOf(0, 10 + turn)]);
  nodes.setApplied(12);
  expect(nodes.age(0, 1000)).toBe(600);
  nodes.setApplied(13);
  expect(nodes.age(0, 1000)).toBe(400);
  nodes.setApplied(14);
  expect(nodes.age(0, 1000)).toBe(200);
});

it("proves nothing new about a shard that the node no longer serves", () => {
  const nodes = pair();
  nodes.setApplied(3);
  nodes.exchange(0, [positionOf(0, 3), positionOf(1, 3)]);
  // One shard has moved, and the other's lease has expired.
  nodes.exchange(200, [unservedPosition(shardId(1))]);
  nodes.exchange(400, [unservedPosition(shardId(1))]);
  expect(nodes.age(0, 500)).toBe(500);
  expect(nodes.age(1, 500)).toBe(500);
});

it("ignores reordered responses and those of a previous incarnation", () => {
  const proofs = new StalenessBounds();
  const timeAt = (ms: number) => ({ now: instant(ms), wall: ms });
  const response = (from: number, number: number, last: number) => ({
    from: incarnation(from),
    number,
    at: 0,
    positions: [positionOf(0, last)],
  });
  const lastOf = () => {
    let seen = 0;
    proofs.latestProof(shardId(0), (_epoch, last) => {
      seen ||= last;
      return true;
    });
    return seen;
  };
  proofs.onResponse(primary, timeAt(10), response(5, 2, 20), instant(11));
  proofs.onResponse(primary, timeAt(5), response(5, 1, 19), instant(12));
  expect(lastOf()).toBe(20);
  proofs.onResponse(primary, timeAt(20), response(6, 1, 21), instant(21));
  proofs.onResponse(primary, timeAt(15), response(5, 3, 22), instant(22));
  expect(lastOf()).toBe(21);
  expect(proofs.nextRequest(primary)).toEqual({ from: 6, heard: 1 });
});

it("counts the time in which the machine was suspended", () => {
  const proof = { requestedAt: { now: instant(0), wall: 1000 } } as Parameters<typeof ageOf>[0];
  expect(ageOf(proof, { now: instant(50), wall: 1060 }, 20)).toBe(50);
  expect(ageOf(proof, { now: instant(50), wall: 61_000 }, 20)).toBe(59_980);
});
