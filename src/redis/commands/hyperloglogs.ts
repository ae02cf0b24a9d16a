// PFADD, PFCOUNT and PFMERGE: HyperLogLog commands that estimate the number of distinct elements.

import { emptyBytes } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import type { Args } from "../types/args.js";
import { Sketch, storedCount, withElements } from "../types/hyperloglog.js";
import type { Items } from "../types/items.js";
import { everyKey, itemCommands } from "./command.js";

/** Reading a sketch takes about as long as reading this many elements of a collection. */
const elementsPerSketch = 200;
const emptySketch = new Sketch().encode();

function unionOf(items: Items, keys: Args): Sketch {
  const sketch = new Sketch();
  for (const key of keys) {
    const value = items.text(key);
    if (value === undefined) continue;
    items.work.spend(elementsPerSketch, "merge fewer keys at once");
    sketch.merge(value);
  }
  return sketch;
}

function add(items: Items, [, key = emptyBytes, ...elements]: Args): Reply {
  const current = items.text(key);
  const value = withElements(current ?? emptySketch, elements);
  if (value === current) return 0;
  items.put(key, value, "keep");
  return 1;
}

/** Unlike Redis, this does not cache the count, so replicas and read-only users can run it. */
function count(items: Items, [, ...keys]: Args): Reply {
  const only = keys.length === 1 ? items.text(keys[0] ?? emptyBytes) : undefined;
  return (only && storedCount(only)) ?? unionOf(items, keys).count();
}

function merge(items: Items, [, ...keys]: Args): Reply {
  items.put(keys[0] ?? emptyBytes, unionOf(items, keys).encode(), "keep");
  return ok;
}

export const hyperLogLogCommands = itemCommands("hyperloglog", {
  pfadd: [-2, "Adds elements to a HyperLogLog.", { writes: true, run: add }],
  pfcount: [-2, "Estimates the number of distinct elements.", { keys: everyKey, run: count }],
  pfmerge: [
    -2,
    "Merges HyperLogLogs into the first key.",
    { writes: true, keys: everyKey, run: merge },
  ],
});
