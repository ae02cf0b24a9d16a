// Runs the listeners, which use promises and Node's timers, in virtual time. Promises settle after
// each event. Meanwhile the global clocks and timers are those of the process that the event woke.

import { syncBuiltinESMExports } from "node:module";
import timerPromises from "node:timers/promises";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode } from "./sim-node.js";

type Callback = () => void;

const { nextTick } = process;
const clusterCheckMs = 1000;

/** What `setTimeout` and `setInterval` return in a simulated process. */
class VirtualTimeout {
  cancel: Callback = () => undefined;

  unref(): this {
    return this;
  }
}

export class AsyncRuntime implements Disposable {
  readonly #cluster: SimCluster;
  readonly #restores: Callback[] = [];
  #current: RunningNode | undefined;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    const clear = (_: RunningNode, timeout?: VirtualTimeout): void => timeout?.cancel();
    this.#replace(globalThis, "setTimeout", startTimer);
    this.#replace(globalThis, "setInterval", (node, fire: Callback, ms: number) =>
      startTimer(node, fire, ms, true),
    );
    this.#replace(globalThis, "clearTimeout", clear);
    this.#replace(globalThis, "clearInterval", clear);
    const defer = (node: RunningNode, fire: Callback): unknown =>
      cluster.scheduler.after(0.01, () => node.process.run("signal", fire));
    this.#replace(globalThis, "setImmediate", defer);
    this.#replace(
      timerPromises,
      "setImmediate",
      (node) => new Promise<void>((fire) => defer(node, fire)),
    );
    this.#replace(
      timerPromises,
      "setTimeout",
      (node, ms: number) => new Promise<void>((fire) => startTimer(node, fire, ms)),
    );
    this.#replace(
      process,
      "nextTick",
      (node, fire: (...args: unknown[]) => void, ...args: unknown[]) =>
        node.process.soon(() => fire(...args)),
    );
    this.#replace(performance, "now", ({ clock }) => clock.now());
    this.#replace(Date, "now", ({ clock }) => Math.floor(clock.wall()));
    syncBuiltinESMExports();
  }

  adopt(node: RunningNode): void {
    node.process.onEnter = () => {
      this.#current = node;
    };
  }

  /**
   * Runs the world until the work has ended.
   * @throws {Error} if that takes longer than the limit
   */
  async run<T>(work: Promise<T>, limitMs: number, afterEvent?: () => void): Promise<T> {
    const cluster = this.#cluster;
    const end = cluster.now + limitMs;
    let isDone = false;
    const finish = (): void => {
      isDone = true;
    };
    work.then(finish, finish);
    await Promise.resolve();
    for (let checkAt = cluster.now; !isDone; ) {
      if (!cluster.scheduler.runNext(end)) throw new Error(`no end within ${limitMs} virtual ms`);
      // A tick that a microtask schedules runs after all other microtasks.
      await new Promise<void>((resolve) => nextTick(resolve));
      afterEvent?.();
      this.#current = undefined;
      if (cluster.now < checkAt) continue;
      checkAt = cluster.now + clusterCheckMs;
      cluster.checkCluster();
    }
    return work;
  }

  [Symbol.dispose](): void {
    this.#current = undefined;
    for (const restore of this.#restores) restore();
    syncBuiltinESMExports();
  }

  #replace<Args extends unknown[]>(
    owner: object,
    name: string,
    virtual: (node: RunningNode, ...args: Args) => unknown,
  ): void {
    const real: (...args: Args) => unknown = Reflect.get(owner, name);
    Reflect.set(owner, name, (...args: Args) =>
      this.#current === undefined ? real.apply(owner, args) : virtual(this.#current, ...args),
    );
    this.#restores.push(() => Reflect.set(owner, name, real));
  }
}

function startTimer(
  { driver }: RunningNode,
  fire: Callback,
  ms: number,
  repeats = false,
): VirtualTimeout {
  const timeout = new VirtualTimeout();
  const arm = (): void => {
    const timer = driver.options.ports.timers.after(ms, () => {
      if (repeats) arm();
      fire();
    });
    timeout.cancel = () => timer.cancel();
  };
  arm();
  return timeout;
}
