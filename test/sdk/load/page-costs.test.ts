// Budgets what a miss, a fill and a key invalidation cost a client and two nodes in this process:
// frames on all their streams, and allocated heap bytes as a proxy for CPU time. Timers add to
// both, more so on a slow machine, so the lower quartile of single operations counts.

import { setImmediate as nextTurn } from "node:timers/promises";
import { getHeapStatistics } from "node:v8";
import { expect, it, onTestFinished } from "vitest";
import { SocketStream } from "../../../src/protocol/stream/socket-stream.js";
import { json } from "../../../src/sdk/index.js";
import { quantile } from "../../support/samples.js";
import { startTwoNodes } from "../../support/two-nodes.js";

/**
 * The frames are the request, the response, the record, and its acknowledgement if that is awaited.
 * The record of a lease is sent with the next one.
 * The bytes are about 25% above the higher of the figures on Node.js 20 and 26, unoptimized.
 */
const budgets = {
  miss: { frames: 2, bytes: 75_000 },
  fill: { frames: 3, bytes: 90_000 },
  invalidation: { frames: 4, bytes: 118_000 },
};

class Meter {
  readonly #samples: { name: string; frames: number; bytes: number }[] = [];
  #frames = 0;

  constructor() {
    // A spy would allocate its record of each call.
    const { write } = SocketStream.prototype;
    const count = () => this.#frames++;
    SocketStream.prototype.write = function (frame, onWritten) {
      count();
      write.call(this, frame, onWritten);
    };
    onTestFinished(() => {
      SocketStream.prototype.write = write;
    });
  }

  async measure(name: keyof typeof budgets, operation: () => Promise<unknown>): Promise<void> {
    this.#frames = 0;
    const before = getHeapStatistics().used_heap_size;
    await operation();
    // Replication may follow the response.
    for (let turn = 0; turn < 4; turn++) await nextTurn();
    const bytes = getHeapStatistics().used_heap_size - before;
    // A garbage collection spoils the sample.
    if (bytes > 0) this.#samples.push({ name, frames: this.#frames, bytes });
  }

  costOf(name: string, unit: "frames" | "bytes"): number {
    const costs = this.#samples.filter((one) => one.name === name).map((one) => one[unit]);
    return quantile(costs, 0.25);
  }
}

it("a miss, a fill and a key invalidation stay within their budgets", async () => {
  await using nodes = await startTwoNodes();
  const items = nodes.cache.namespace("default", { codec: json() });
  const meter = new Meter();
  for (let id = 0; id < 100; id++) {
    let finishLoad: (value: unknown) => void;
    let result: Promise<unknown>;
    const loaded = new Promise((resolve) => {
      finishLoad = resolve;
    });
    const miss = (onMiss: (_?: unknown) => void): void => {
      const loader = () => {
        onMiss();
        return loaded;
      };
      result = items.getOrLoad(`item:${id}`, loader, { ttl: "10m", tags: ["shop"] });
    };
    await meter.measure("miss", () => new Promise(miss));
    await meter.measure("fill", () => {
      finishLoad({ id, text: "x".repeat(1000) });
      return result;
    });
    await meter.measure("invalidation", () => items.invalidateKeys([`item:${id}`]));
  }
  for (const [name, { frames, bytes }] of Object.entries(budgets)) {
    expect.soft(meter.costOf(name, "frames"), name).toBe(frames);
    expect.soft(meter.costOf(name, "bytes"), name).toBeLessThanOrEqual(bytes);
  }
});
