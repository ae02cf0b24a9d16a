// Which tag invalidations share a round, and when rounds start.
import { expect, it } from "vitest";
import { type Instant, instant } from "../../src/base/time.js";
import { Rounds } from "../../src/service/invalidation/rounds.js";

function fixture() {
  const soon: (() => void)[] = [];
  const delayed = new Set<() => void>();
  const started: { tags: string; deadline: number; end: () => void }[] = [];
  const results: string[] = [];
  const after = (_ms: number, work: () => void) => {
    delayed.add(work);
    return { cancel: () => delayed.delete(work) };
  };
  const rounds = new Rounds<{ tags: readonly string[]; deadline: Instant }, number>(
    { soon: (work) => soon.push(work), after },
    ({ tags, deadline }, respond) => {
      const number = started.length;
      started.push({ tags: tags.join(), deadline, end: () => respond(number) });
    },
  );
  const add = (tags: string[], deadline = 1000, group = "") =>
    rounds.add(group, { tags, deadline: instant(deadline) }, (n) => results.push(`${tags}@${n}`));
  const turn = () => {
    for (const work of soon.splice(0)) work();
  };
  return { add, turn, later: delayed, started, results };
}

it("puts calls that arrive during a round into the next one, even for the same tag", () => {
  const { add, turn, later, started, results } = fixture();
  add(["a"]);
  add(["a", "b"], 990);
  turn();
  add(["a"]);
  turn();
  add(["c"]);
  expect(started).toMatchObject([{ tags: "a,b", deadline: 990 }]);
  started[0]?.end();
  for (const work of later) work();
  started[1]?.end();
  expect(results).toEqual(["a@0", "a,b@0", "a@1", "c@1"]);
  expect(later.size).toBe(0);
});

it("merges alternating callers into one round", () => {
  const { add, turn, started } = fixture();
  add(["a"]);
  turn();
  for (const tag of ["b", "c", "d"]) add([tag]);
  started[0]?.end();
  turn();
  add(["e"]);
  turn();
  expect(started.map(({ tags }) => tags)).toEqual(["a", "b,c,d,e"]);
});

it("does not wait for a stuck round", () => {
  const { add, turn, later, started } = fixture();
  add(["stuck"]);
  turn();
  add(["b"]);
  for (const work of later) work();
  started[1]?.end();
  add(["c"]);
  turn();
  expect(started.map(({ tags }) => tags)).toEqual(["stuck", "b", "c"]);
});

it("uses separate rounds for different options or deadlines, and for too many tags", () => {
  const { add, turn, started } = fixture();
  const many = Array.from({ length: 1024 }, (_, at) => `t${at}`);
  add(["a"]);
  add(["b"], 1000, "soft");
  add(["c"], 100);
  add(many, 100);
  turn();
  expect(started.map(({ tags }) => tags)).toEqual(["a", "b", "c", many.join()]);
});
