// Fills the namespace `pages` and keeps it full, so that the other workloads' writes must evict.

import type { Command } from "../ports.js";
import { nth, type Round } from "../round.js";
import { sized } from "../values.js";

const namespace = "pages";
/** The budget of the namespace if it is to be full. */
export const fullCacheBytes = 3 * 2 ** 20;
const itemBytes = 4000;
const itemsPerFill = 64;

export async function keepCacheFull(round: Round): Promise<void> {
  const write = (turn: number, count: number): Command => {
    const pair = (): string[] => [round.key("page", nth(round.tags, turn)), sized("p", itemBytes)];
    return ["MSET", ...Array.from({ length: count }, pair).flat()];
  };
  for (let turn = 0; turn < fullCacheBytes / itemBytes / itemsPerFill; turn++) {
    await round.reliably(namespace, ...write(turn, itemsPerFill));
  }
  const node = round.random.pick(round.network.nodes);
  const client = round.client({ protocol: "proxy", node, namespace });
  round.repeat(500, async (_, turn) => void (await client.call(...write(turn, 1))));
}
