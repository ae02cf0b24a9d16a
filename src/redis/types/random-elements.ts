// Random sampling of a collection's elements, in time proportional to the sample size rather than
// the collection's.

import type { Random } from "../../base/random.js";
import { CommandError } from "./args.js";
import { type Elements, lengthOf } from "./collection-access.js";
import type { WorkMeter } from "./work.js";

/** Up to this size, reading a collection once costs less than finding several indexes in it. */
const smallMax = 1000;
/** Redis' lower limit on a count, below which the reply length would overflow. */
const countMin = -(2 ** 62);
/** The memory charged for each element of a sample with repeats, in addition to its contents. */
const repeatBytes = 64;

/** All indexes below `size` in random order, generated lazily. */
function* shuffled(size: number, random: Random): Generator<number> {
  // A sparse partial shuffle, which stores only the positions that were swapped.
  const moved = new Map<number, number>();
  for (let at = 0; at < size; at++) {
    const chosen = random.between(at, size - 1);
    yield moved.get(chosen) ?? chosen;
    moved.set(chosen, moved.get(at) ?? at);
  }
}

function* randomIndexes(size: number, random: Random): Generator<number> {
  for (;;) yield random.between(0, size - 1);
}

/**
 * With a negative count, an element may appear several times.
 * @throws {CacheError} when there are too many elements for one step
 */
export function sample<E>(
  elements: Elements<E>,
  count: number,
  { work, random }: { readonly work: WorkMeter; readonly random: Random },
): E[] {
  if (count <= countMin) throw new CommandError("ERR value is out of range");
  const hint = "use a smaller count";
  const wanted = count < 0 && elements.size > 0 ? -count : Math.min(Math.abs(count), elements.size);
  if (wanted === 0) return [];
  work.spend(wanted, hint);
  // The collection does not bound repeats, and one huge array would end the whole process.
  if (count < 0) work.spendBytes(wanted * repeatBytes);
  const length = lengthOf(elements);
  const all = wanted > 1 && length <= smallMax ? [...elements.from(0, length)] : undefined;
  const chosen: E[] = [];
  for (const index of (count < 0 ? randomIndexes : shuffled)(all?.length ?? length, random)) {
    const [element] = all === undefined ? elements.from(index, 1) : [all[index]];
    if (element === undefined) work.spend(1, hint);
    else if (chosen.push(element) === wanted) break;
  }
  // The reply copies an element each time that it was chosen.
  if (all !== undefined) work.spendBytes(sizeOf(chosen));
  return chosen;
}

function sizeOf(part: unknown): number {
  if (Array.isArray(part)) return part.reduce((sum: number, one) => sum + sizeOf(one), 0);
  return typeof part === "string" || part instanceof Uint8Array ? part.length : 0;
}
