// Where two replication histories diverge, against a model that keeps every record.
import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import {
  epochOfSequence,
  isLost,
  type Lineage,
  lastCommon,
  lastCommonWithReader,
  lineageAt,
  lineageWith,
} from "../../../src/core/replication/lineage.js";
import { epoch, sequence } from "../../../src/model/ids.js";
import { firstSequence } from "../../../src/model/sequence.js";

type History = { readonly lineage: Lineage; readonly records: readonly number[] };

/** Generates randomly branching histories. */
function randomHistories(random: Random): History[] {
  const histories: History[] = [];
  for (let ordinal = 1; ordinal < 12; ordinal++) {
    const parent = histories.length > 0 && random.chance(0.9) ? random.pick(histories) : undefined;
    const prefixLength = parent === undefined ? 0 : random.between(1, parent.records.length);
    const records = parent?.records.slice(0, prefixLength) ?? [];
    const inherited = sequence(records.at(-1) ?? 0);
    const start = firstSequence(ordinal);
    const base = lineageAt(parent?.lineage ?? [], inherited);
    const lineage = lineageWith(base, { epoch: epoch(ordinal * 10), start, inherited });
    const appended = Array.from({ length: random.between(1, 4) }, (_, i) => start + i);
    histories.push({ lineage, records: [...records, ...appended] });
  }
  return histories;
}

describe("the last common sequence", () => {
  it("is the last record that both histories have, in 300 random families", () => {
    for (let seed = 0; seed < 300; seed++) {
      const histories = randomHistories(new Random(seed));
      for (const a of histories) {
        for (const b of histories) {
          const shared = a.records.findLast((record) => b.records.includes(record));
          const actual = lastCommon(pointOf(a), pointOf(b));
          if (actual !== shared) throw new Error(`seed ${seed}: ${actual} is not ${shared}`);
        }
      }
    }
  });

  it("is the same for a reader who knows only the epoch that it read last", () => {
    for (let seed = 0; seed < 300; seed++) {
      const histories = randomHistories(new Random(seed));
      for (const { lineage, records } of histories) {
        for (const read of records) {
          const readEpoch = epochOfSequence(lineage, sequence(read)) ?? epoch(0);
          for (const replica of histories) {
            const hasEpoch = replica.lineage.some((entry) => entry.epoch === readEpoch);
            const shared = records.findLast((one) => one <= read && replica.records.includes(one));
            const actual = lastCommonWithReader(pointOf(replica), readEpoch, sequence(read));
            if (actual !== (hasEpoch ? shared : undefined)) {
              throw new Error(`seed ${seed}: ${actual} is not ${shared}, epoch ${readEpoch}`);
            }
          }
        }
      }
    }
  });

  it("determines whether a later epoch started without a given record", () => {
    for (let seed = 0; seed < 300; seed++) {
      const histories = randomHistories(new Random(seed));
      const all = new Set(histories.flatMap(({ records }) => records));
      for (const { lineage, records } of histories) {
        const epochStart = lineage.at(-1)?.start ?? 0;
        const lost = [...all].filter((record) => isLost(lineage, sequence(record)));
        const missing = [...all].filter(
          (record) => record < epochStart && !records.includes(record),
        );
        expect(lost, `seed ${seed}`).toEqual(missing);
      }
    }
  });

  it("knows which epoch assigned a sequence", () => {
    const [first, second] = [firstSequence(1), firstSequence(2)];
    const lineage = [
      { epoch: epoch(5), start: first, inherited: sequence(0) },
      { epoch: epoch(9), start: second, inherited: sequence(first + 3) },
    ];
    expect(epochOfSequence(lineage, sequence(first + 2))).toBe(5);
    expect(epochOfSequence(lineage, sequence(second + 2))).toBe(9);
    expect(epochOfSequence(lineage, sequence(4))).toBeUndefined();
    expect(() =>
      lineageWith(lineage, { epoch: epoch(9), start: second, inherited: first }),
    ).toThrow("I6");
  });
});

function pointOf({ lineage, records }: History) {
  return { lineage, last: sequence(records.at(-1) ?? 0) };
}
