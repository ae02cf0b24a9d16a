// Invariant I27 under message loss, delays, pauses, restarts and elections: concurrent loads never
// exceed twice their origin's budget, and without faults they stay within it.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { after } from "../../../../src/base/time.js";
import { type KeyAddress, keyAddress } from "../../../../src/core/control/origin/key-address.js";
import type { Origin } from "../../../../src/core/control/origin/origin.js";
import { shardId } from "../../../../src/model/ids.js";
import {
  defaultNamespaceName,
  initialNamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import type { FakeNode } from "../leader/coordinator-fake-node.js";
import { FaultyCluster, stepMs } from "../lease/lease-world.js";

const timeoutMs = 300;
/** Long enough for all earlier loads, leases and elections to have no more effect. */
const settleMs = 2500;

type Running = { readonly node: FakeNode; readonly load: string; readonly endsAt: number };

/** Callers that exceed the origin's limit on all serving processes. */
class Callers {
  readonly #world: FaultyCluster;
  readonly #random: Random;
  running: Running[] = [];
  /** The loads that each process started, and how long it served. */
  readonly started = new Map<FakeNode, number>();
  readonly servedMs = new Map<FakeNode, number>();
  #loads = 0;

  constructor(world: FaultyCluster, seed: number) {
    this.#world = world;
    this.#random = new Random(seed);
  }

  step(): void {
    const { t, processes } = this.#world;
    const serving = this.#world.serving();
    for (const process of processes) {
      if (process.pausedUntil <= t) process.node.origins.tick(this.#world.now(process));
    }
    for (const { node, load, endsAt } of this.running) {
      if (endsAt > t) continue;
      // The caller's report may reach no process.
      const server = serving.find((one) => one.node === node);
      if (server !== undefined) originOf(node)?.end(load, "worked", server.now);
    }
    this.running = this.running.filter(({ endsAt }) => endsAt > t);
    for (const { node, now } of serving) {
      const origin = originOf(node);
      if (origin === undefined) continue;
      this.servedMs.set(node, (this.servedMs.get(node) ?? 0) + stepMs);
      if (node.origins.hasUpdates()) node.leaseHolder.expedite();
      for (const address of [...node.origins.admit(now)]) this.#load(node, origin, address, now);
      const address = keyAddress(shardId(0), this.#random.u32());
      if (origin.mayLoad(address, now)) this.#load(node, origin, address, now);
      else if (origin.waiting < 50) origin.enqueue(address, now);
    }
  }

  #load(
    node: FakeNode,
    origin: Origin,
    address: KeyAddress,
    now: Parameters<Origin["tick"]>[0],
  ): void {
    const load = `${++this.#loads}`;
    // Measured on the node's clock, which may run fast.
    origin.begin(load, address, after(now, timeoutMs * 2), now);
    const durationMs = this.#random.pick([5, 20, 20, 100, timeoutMs]);
    this.running.push({ node, load, endsAt: this.#world.t + durationMs });
    this.started.set(node, (this.started.get(node) ?? 0) + 1);
  }
}

function originOf(node: FakeNode): Origin | undefined {
  return node.origins.all()[0]?.[1];
}

function setUp(seed: number, originConcurrency: number) {
  const world = new FaultyCluster(new Random(seed));
  const config = { ...initialNamespaceConfig, originConcurrency, originTimeoutMs: timeoutMs };
  const name = defaultNamespaceName;
  world.command({ kind: "set-namespace", name, config, expectVersion: undefined });
  return { world, callers: new Callers(world, seed) };
}

it.each([1, 2, 3, 4, 5, 6])("loads never exceed twice the budget (seed %d)", (seed) => {
  const budget = seed % 2 === 0 ? 2 : 9;
  const { world, callers } = setUp(seed, budget);
  let max = 0;
  while (world.t < 10_000) {
    world.step();
    if (world.t > 1500 && world.random.chance(0.008)) world.injectFault();
    callers.step();
    max = Math.max(max, callers.running.length);
    if (max <= 2 * budget) continue;
    const trace = world.history.slice(-12).join("\n");
    expect.fail(`seed ${seed}, t ${world.t}: ${max} loads, the budget is ${budget}\n${trace}`);
  }
  expect(max).toBeGreaterThanOrEqual(budget);
  world.heal();
  callers.started.clear();
  callers.servedMs.clear();
  let { nodes } = world.state;
  let stableFrom = world.t + settleMs;
  for (const end = world.t + 6000; world.t < end; ) {
    world.step();
    callers.step();
    // Messages are still lost, and occasionally a process is fenced as a result.
    if (nodes !== world.state.nodes) stableFrom = world.t + settleMs;
    nodes = world.state.nodes;
    if (world.t > stableFrom) expect(callers.running.length).toBeLessThanOrEqual(budget);
  }
  // No node starves, although there may be fewer permits than nodes.
  for (const [node, servedMs] of callers.servedMs) {
    if (servedMs > 3500) expect(callers.started.get(node) ?? 0).toBeGreaterThan(0);
  }
  expect(callers.started.size).toBeGreaterThan(0);
});
