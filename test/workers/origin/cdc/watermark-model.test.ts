// A model of loads from lagging replicas, explored in every interleaving. Invariant: once a commit
// is invalidated, the cache has no result from before it. Each weaker rule must violate that.
import { expect, it } from "vitest";

const initial = {
  ...{ committed: 0, invalidated: 0, workerStep: 0, sending: 0 },
  /** The replay positions of two replicas. */
  ...{ own: 0, other: 0 },
  /** Items of the cache; -1 means absent. */
  ...{ watermark: 0, cached: -1 },
  ...{ readerStep: 0, hasLease: false, required: 0, replayed: 0, result: 0 },
};
type State = typeof initial;
type Step = (state: State) => Partial<State>;
const commitsMax = 2;

const receive: Step = ({ committed }) => ({ sending: committed });
const publish: Step = ({ sending }) => ({ watermark: sending });
const invalidate: Step = ({ sending }) => ({ invalidated: sending, cached: -1, hasLease: false });
const lease: Step = () => ({ hasLease: true });
const readWatermark: Step = ({ watermark }) => ({
  required: watermark < 0 ? commitsMax + 1 : watermark,
});
const readPosition: Step = ({ own }) => ({ replayed: own });
const query: Step = ({ own }) => ({ result: own });
const fill: Step = ({ hasLease, replayed, required, result, cached }) => ({
  cached: hasLease && replayed >= required ? result : cached,
  ...{ hasLease: false, required: 0, replayed: 0, result: 0 },
});

function findStaleState({
  worker = [receive, publish, invalidate],
  reader = [lease, readWatermark, readPosition, query, fill],
}): State | undefined {
  const states = new Map([["", initial]]);
  for (const state of states.values()) {
    const { committed, own, other, workerStep, readerStep, cached, invalidated } = state;
    if (cached >= 0 && cached < invalidated) return state;
    for (const change of [
      { committed: Math.min(commitsMax, committed + 1) },
      { own: Math.min(committed, own + 1) },
      { other: Math.min(committed, other + 1) },
      { watermark: -1 },
      { ...worker[workerStep]?.(state), workerStep: (workerStep + 1) % worker.length },
      { ...reader[readerStep]?.(state), readerStep: (readerStep + 1) % reader.length },
    ]) {
      const next = { ...state, ...change };
      states.set(Object.values(next).join(), next);
    }
  }
  expect([...states.values()].some(({ cached }) => cached === commitsMax)).toBe(true);
  return undefined;
}

it("never keeps a stale result from a replica", () => {
  expect(findStaleState({})).toBeUndefined();
});

const readOtherReplica: Step = ({ other }) => ({ replayed: other });
const trustWatermark: Step = ({ watermark }) => ({ required: watermark });
it.each([
  ["the worker invalidates first", { worker: [receive, invalidate, publish] }],
  [
    "the watermark is read before the lease",
    { reader: [readWatermark, lease, readPosition, query, fill] },
  ],
  [
    "the position is read after the query",
    { reader: [lease, readWatermark, query, readPosition, fill] },
  ],
  [
    "another connection reads the position",
    { reader: [lease, readWatermark, readOtherReplica, query, fill] },
  ],
  [
    "an absent watermark counts as reached",
    { reader: [lease, trustWatermark, readPosition, query, fill] },
  ],
])("keeps a stale result if %s", (_name, rule) => {
  expect(findStaleState(rule)).toBeDefined();
});
