// The link log of a shard: how many invalidations it retains, and what it returns.
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { LinkLog } from "../../../src/core/cache/link-log.js";
import type { LinkRecord } from "../../../src/model/data-record.js";
import type { Sequence } from "../../../src/model/ids.js";

/** A shard's share in a cluster of 64. */
const retainedBytes = 512 * 1024;
const base = {
  kind: "link",
  name: "pages",
  soft: false,
  keys: [],
  tags: [],
  retainedBytes,
} as const;
const sequenceOf = (count: number) => (2 ** 52 + 2 * count) as Sequence;

it.each([
  ["tags", 10_000, 20_000, (at: number) => ({ tags: [`product:${1_000_000 + at}`] })],
  ["keys", 500_000 / 64, 20_000, (at: number) => ({ keys: [utf8(`${at}`.padEnd(32, "k"))] })],
  [
    "mixed sizes",
    100,
    600,
    (at: number) => ({ keys: [utf8("k".repeat(1 + ((at * 997) % 6000)))] }),
  ],
])(
  "retains the documented number of %s, in order, on replicas too",
  (_what, minRetained, count, namesAt) => {
    const recordAt = (at: number): LinkRecord => ({ ...base, ...namesAt(at) });
    const log = new LinkLog();
    for (let at = 1; at < count / 2; at++) log.add(sequenceOf(at), recordAt(at));
    const replica = new LinkLog(log.tables());
    for (const one of [log, replica]) {
      for (let at = count / 2; at <= count; at++) one.add(sequenceOf(at), recordAt(at));
      const retained = [...one.after(0 as Sequence)].map(({ sequence }) => sequence);
      const dropped = count - retained.length;
      expect(retained.length).toBeGreaterThanOrEqual(minRetained);
      expect(retained).toEqual(retained.map((_, at) => sequenceOf(dropped + 1 + at)));
      expect([one.floor, one.newest]).toEqual([sequenceOf(dropped), sequenceOf(count)]);
      for (let at = dropped; at < count; at += Math.ceil(retained.length / 100)) {
        const [next] = one.after(sequenceOf(at));
        expect(next).toMatchObject({ sequence: sequenceOf(at + 1), names: { name: "pages" } });
        const { keys, tags } = recordAt(at + 1);
        expect([next?.names.keys.flatMap((key) => [...key]).join(), next?.names.tags]).toEqual([
          keys.flatMap((key) => [...key]).join(),
          tags,
        ]);
      }
    }
    expect(replica.floor).toBe(log.floor);
  },
);
