// Detects that the machine is too busy for time bounds to say anything about the cluster.

import { cpus } from "node:os";

const sampleMs = 100;
/** If this process stalls for longer, its proxies and timers prolong the faults. */
const stallMsMax = 400;
const idleShareMin = 0.1;

export class MachineLoad implements Disposable {
  readonly #start = cpuTimes();
  readonly #timer: NodeJS.Timeout;
  #longestStallMs = 0;

  constructor() {
    let last = performance.now();
    this.#timer = setInterval(() => {
      const now = performance.now();
      this.#longestStallMs = Math.max(this.#longestStallMs, now - last - sampleMs);
      last = now;
    }, sampleMs);
  }

  /** Since this object was created. */
  wasSaturated(): boolean {
    const { idle, total } = cpuTimes();
    const idleShare = (idle - this.#start.idle) / (total - this.#start.total);
    return idleShare < idleShareMin || this.#longestStallMs > stallMsMax;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

function cpuTimes(): { readonly idle: number; readonly total: number } {
  let [idle, total] = [0, 0];
  for (const { times } of cpus()) {
    idle += times.idle;
    total += times.idle + times.user + times.nice + times.sys + times.irq;
  }
  return { idle, total };
}
