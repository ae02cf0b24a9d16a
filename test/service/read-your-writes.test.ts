// A connection's write positions, which local replicas need for read-your-writes.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import type { DataReply, DataRequest } from "../../src/model/data-request.js";
import type { Slot } from "../../src/model/ids.js";
import { slotOf } from "../../src/model/slot.js";
import { ReadYourWrites } from "../../src/service/read-your-writes.js";

const write = (key: string): DataRequest => ({ kind: "delete", namespace: "n", key: utf8(key) });
const read = (key: string): DataRequest => {
  return { kind: "get", namespace: "n", key: utf8(key), readMode: "bounded" };
};
const reply = (sequence: number) => ({ kind: "delete", fence: { sequence } }) as DataReply;
const slotOfKey = (key: string): Slot => slotOf(utf8(key));

describe("a connection's read-your-writes state", () => {
  it("tracks its writes per slot, but not its reads", () => {
    const readYourWrites = new ReadYourWrites();
    readYourWrites.recordReply(write("a"), reply(7));
    readYourWrites.recordReply(write("a"), reply(5));
    readYourWrites.recordReply(read("a"), reply(99));
    expect(readYourWrites.requiredFor(slotOfKey("a"))).toBe(7);
    expect(readYourWrites.requiredFor(slotOfKey("b"))).toBe(0);
  });

  it("contains invalidations of all slots that they hit", () => {
    const readYourWrites = new ReadYourWrites();
    const slots = { lo: 0 as Slot, hi: 8191 as Slot };
    readYourWrites.recordAll([{ slots, sequence: 12 }]);
    expect([
      readYourWrites.requiredFor(0 as Slot),
      readYourWrites.requiredFor(8191 as Slot),
      readYourWrites.requiredFor(8192 as Slot),
    ]).toEqual([12, 12, 0]);
  });

  it("never forgets a write, however many there are", () => {
    const readYourWrites = new ReadYourWrites();
    for (let at = 1; at <= 2000; at++) readYourWrites.recordReply(write(`key-${at}`), reply(at));
    for (let at = 1; at <= 2000; at++) {
      expect(readYourWrites.requiredFor(slotOfKey(`key-${at}`))).toBeGreaterThanOrEqual(at);
    }
  });

  it("keeps an invalidation of a whole shard, whatever fails or happens in its slots later", () => {
    const readYourWrites = new ReadYourWrites();
    const all = { lo: 0 as Slot, hi: 8191 as Slot };
    const one = { lo: 0 as Slot, hi: 0 as Slot };
    readYourWrites.recordAll([{ slots: all, sequence: 12 }]);
    readYourWrites.recordAll([{ slots: one, sequence: 13 }]);
    readYourWrites.recordAll([{ slots: all, sequence: 0 }]);
    expect([
      readYourWrites.requiredFor(0 as Slot),
      readYourWrites.requiredFor(5000 as Slot),
    ]).toEqual([13, 12]);
  });

  it("stays separate per shard, however much was written", () => {
    const readYourWrites = new ReadYourWrites();
    for (let slot = 0; slot < 8192; slot++) {
      const slots = { lo: slot as Slot, hi: slot as Slot };
      readYourWrites.recordAll([{ slots, sequence: 1000 + slot }]);
    }
    expect(readYourWrites.requiredFor(8192 as Slot)).toBe(0);
  });
});
