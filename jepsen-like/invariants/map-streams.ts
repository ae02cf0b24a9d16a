// Checks the streams of shard map updates. Each starts with a full map, followed by changes in
// order. The client's map must equal the node's at every version, cover each slot once (invariant
// I12), and never regress.

import { demand } from "../../src/drill/checkers/violation.js";
import type { NodeAddress } from "../../src/model/shard-map.js";
import { slotCount } from "../../src/model/slot.js";
import type { ShardView } from "../../src/sdk/map/shard-view.js";

/** The checked fields of a shard map, common to clients and nodes. */
export type WatchedMap = {
  readonly mapVersion: number;
  readonly shards: readonly Omit<ShardView, "primaryAddress">[];
  readonly nodes: ReadonlyMap<string, NodeAddress>;
};

export type MapMessage = {
  readonly full: boolean;
  readonly mapVersion: number;
  /** The {@link mapText} of the node's map when it sent the message. */
  readonly sent: string;
  /** The version of the client's map before, and its map after. */
  readonly before: number;
  readonly map: WatchedMap;
};

const texts = new WeakMap<object, string>();

/** A canonical encoding of the map, for comparison. */
export function mapText(map: WatchedMap): string {
  const cached = texts.get(map);
  if (cached !== undefined) return cached;
  const shards = map.shards.map(
    ({ id, slots, epoch, configVersion, primary, backups, joining, inSync, takeover }) => {
      const members = [primary ? [primary] : [], backups, joining, inSync].map((list) =>
        list.map(({ node, incarnation }) => `${node}@${incarnation}`).join(","),
      );
      return [id, slots.lo, slots.hi, epoch, configVersion, takeover, ...members].join(" ");
    },
  );
  const nodes = [...map.nodes.values()]
    .map(({ id, incarnation, state, address }) => [id, incarnation, state, address].join(" "))
    .sort();
  const text = [map.mapVersion, ...shards, ...nodes].join("\n");
  texts.set(map, text);
  return text;
}

type Stream = { readonly name: string; version: number; messages: number };

/** All streams of a run. */
export class MapStreams {
  readonly #streams: Stream[] = [];
  #deltas = 0;

  get resets(): number {
    return this.#streams.length;
  }

  /** Messages that contained only changes. */
  get deltas(): number {
    return this.#deltas;
  }

  /** Records that a client opened a stream, and returns the stream's number. */
  opened(client: number, node: string): number {
    return this.#streams.push({ name: `client ${client} at ${node}`, version: 0, messages: 0 }) - 1;
  }

  /** Checks a message of a stream after the client has applied it. */
  received(stream: number, { full, mapVersion, sent, before, map }: MapMessage): void {
    const previous = this.#streams[stream];
    if (previous === undefined) throw new Error(`unreachable: there is no stream ${stream}`);
    const { name, messages, version } = previous;
    demand(messages > 0 || full, "map-stream", () => `${name} begins with a change`);
    demand(mapVersion >= version, "map-stream", () => {
      return `${name} goes from map ${version} back to ${mapVersion}`;
    });
    demand(map.mapVersion >= before, "map-stream", () => {
      return `${name}: the client's map goes from ${before} back to ${map.mapVersion}`;
    });
    if (!full) this.#deltas++;
    previous.version = mapVersion;
    previous.messages++;
    requireCover(map, name);
    if (map.mapVersion !== mapVersion) return;
    demand(mapText(map) === sent, "map-stream", () => {
      return `${name} lacks something of map ${mapVersion}:\n${mapText(map)}\n— sent —\n${sent}`;
    });
  }
}

/** I12: the ranges cover every slot once. */
function requireCover(map: WatchedMap, name: string): void {
  if (map.shards.length === 0) return;
  let next = 0;
  for (const { slots } of [...map.shards].sort((a, b) => a.slots.lo - b.slots.lo)) {
    demand(slots.lo === next, "map-stream", () => {
      return `${name}: map ${map.mapVersion} has slot ${next} in no shard, or twice`;
    });
    next = slots.hi + 1;
  }
  demand(next === slotCount, "map-stream", () => `${name}: slots from ${next} on have no shard`);
}
