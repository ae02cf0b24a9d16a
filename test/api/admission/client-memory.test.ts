// Total client buffer memory is limited by disconnecting large and stalled consumers.
import { expect, it } from "vitest";
import { type BufferOwner, ClientMemory } from "../../../src/api/admission/client-memory.js";

const kib = 1024;

function holder(): BufferOwner & { readonly reasons: string[] } {
  const reasons: string[] = [];
  return { heldBytes: 0, reasons, disconnect: (reason) => reasons.push(reason) };
}

it("disconnects the largest consumers, and only as many as needed", () => {
  const memory = new ClientMemory({ now: () => 0 }, 1000 * kib);
  const [small, large, other] = [holder(), holder(), holder()];
  memory.record(small, 200 * kib);
  memory.record(large, 600 * kib);
  memory.record(other, 190 * kib);
  expect(memory.bytes).toBe(990 * kib);
  memory.record(small, 300 * kib);
  expect(large.reasons).toHaveLength(1);
  expect([small.reasons, other.reasons]).toEqual([[], []]);
  expect(memory.bytes).toBe(490 * kib);
});

it("stops counting memory that a client has released", () => {
  const memory = new ClientMemory({ now: () => 0 }, 1000 * kib);
  const one = holder();
  memory.record(one, 900 * kib);
  memory.record(one, 100);
  memory.record(one, 0);
  expect(memory.bytes).toBe(0);
  for (let round = 0; round < 10; round++) {
    const next = holder();
    memory.record(next, 500 * kib);
    memory.record(next, 0);
    expect(next.reasons).toEqual([]);
  }
});

it("disconnects small clients that have stalled before a large one that reads", () => {
  let now = 0;
  const memory = new ClientMemory({ now: () => now }, 1000 * kib);
  const reader = holder();
  memory.record(reader, 300 * kib);
  const stalled = Array.from({ length: 20 }, holder);
  for (const one of stalled) memory.record(one, 32 * kib);
  now = 1000;
  memory.record(reader, 200 * kib);
  now += 10;
  memory.record(reader, 500 * kib);
  expect(reader.reasons).toEqual([]);
  expect(stalled.filter(({ reasons }) => reasons.length > 0)).toHaveLength(5);
});

it("keeps a client that has long held very little when another takes everything", () => {
  let now = 0;
  const memory = new ClientMemory({ now: () => now }, 100_000 * kib);
  const [idle, greedy] = [holder(), holder()];
  memory.record(idle, 100 * kib);
  now = 86_400_000;
  memory.record(greedy, 100_000 * kib);
  expect([idle.reasons.length, greedy.reasons.length]).toEqual([0, 1]);
});
