// Total client buffer memory is limited by disconnecting the largest consumers.
import { expect, it } from "vitest";
import { ClientMemory, type Holder } from "../../../src/api/resp/client-memory.js";

const kib = 1024;

function holder(): Holder & { readonly reasons: string[] } {
  const reasons: string[] = [];
  return { heldBytes: 0, reasons, cut: (reason) => reasons.push(reason) };
}

it("disconnects the largest consumers, and only as many as needed", () => {
  const memory = new ClientMemory(1000 * kib);
  const [small, large, other] = [holder(), holder(), holder()];
  memory.note(small, 200 * kib);
  memory.note(large, 600 * kib);
  memory.note(other, 190 * kib);
  expect(memory.bytes).toBe(990 * kib);
  memory.note(small, 300 * kib);
  expect(large.reasons).toHaveLength(1);
  expect([small.reasons, other.reasons]).toEqual([[], []]);
  expect(memory.bytes).toBe(490 * kib);
});

it("stops counting memory that a client has released", () => {
  const memory = new ClientMemory(1000 * kib);
  const one = holder();
  memory.note(one, 900 * kib);
  memory.note(one, 100);
  memory.note(one, 0);
  expect(memory.bytes).toBe(0);
  for (let round = 0; round < 10; round++) {
    const next = holder();
    memory.note(next, 500 * kib);
    memory.note(next, 0);
    expect(next.reasons).toEqual([]);
  }
});
