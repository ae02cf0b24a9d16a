// Total client buffer memory is limited by disconnecting the largest consumers.
import { expect, it } from "vitest";
import { type BufferOwner, ClientMemory } from "../../../src/api/resp/client-memory.js";

const kib = 1024;

function holder(): BufferOwner & { readonly reasons: string[] } {
  const reasons: string[] = [];
  return { heldBytes: 0, reasons, disconnect: (reason) => reasons.push(reason) };
}

it("disconnects the largest consumers, and only as many as needed", () => {
  const memory = new ClientMemory(1000 * kib);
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
  const memory = new ClientMemory(1000 * kib);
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
