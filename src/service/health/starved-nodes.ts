// The health warning for nodes that the leader drains because they keep losing their lease.

import type { ControlState } from "../../core/control/state/control-state.js";
import type { Warning } from "../../driver/node-warnings.js";

export function starvedNodes({ nodes }: Pick<ControlState, "nodes">): Warning[] {
  const starved = [...nodes.values()].filter((node) => node.resting && node.state === "DRAINING");
  return starved.map(({ id }) => {
    const text =
      `${id} is draining because it lost its lease twice within a minute, so other nodes serve ` +
      "its shards: check its machine for CPU starvation, swapping and network pauses; it " +
      "returns by itself after a minute without such a loss";
    return { kind: "node_starved", text };
  });
}
