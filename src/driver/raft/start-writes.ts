// Stores what a node's start has decided, before Raft writes anything.

import type { NodeOptions } from "../node-options.js";

export function writeStart({ start, ports, onFatal }: NodeOptions): void {
  for (const batch of start.writes) {
    ports.logStore.write(batch, (error) => {
      if (error !== undefined) onFatal(error.message);
    });
  }
}
