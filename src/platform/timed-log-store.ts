// Wraps the Raft log store to measure its write latency.

import type { Latencies } from "../base/latencies.js";
import type { Clock } from "../ports/clock.js";
import type { LogStore } from "../ports/log-store.js";

export function timedLogStore(store: LogStore, clock: Clock, latencies: Latencies): LogStore {
  return {
    get failure() {
      return store.failure;
    },
    write: (batch, done) => {
      const startedAt = clock.now();
      store.write(batch, (error) => {
        latencies.add(clock.now() - startedAt);
        done(error);
      });
    },
  };
}
