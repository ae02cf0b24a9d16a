// Tunes the JavaScript engine for a process that must not pause. The flags affect only code that is
// compiled later: import this file first, and all others dynamically.

import { setFlagsFromString } from "node:v8";

const flags = [
  // By default, functions are compiled on first use and discarded when unused for a while. The code
  // for failovers and moves would then be compiled in the middle of one.
  "--no-lazy",
  "--no-flush-bytecode",
  // Young garbage: collect seldom, and without waiting for other threads to get a processor.
  "--semi-space-growth-factor=16",
  "--no-parallel-scavenge",
  // Plain requests leave little of it, but buffers that only a collection frees. With 64 MB of
  // those the engine would collect the whole heap.
  "--minor-gc-task-trigger=25",
  // Old garbage: collect it when there is as much of it as of live data, and mark it in small steps
  // between requests. Concurrent marking would occupy every processor of a small machine for 50 ms.
  "--heap-growing-percent=100",
  "--no-concurrent-marking",
];

for (const flag of flags) setFlagsFromString(flag);

/** How much of its callees a compiled function takes in: as V8 has it, and three times as much. */
const inlining = {
  usual: ["--max-inlined-bytecode-size=460", "--max-inlined-bytecode-size-cumulative=920"],
  wide: ["--max-inlined-bytecode-size=1000", "--max-inlined-bytecode-size-cumulative=3000"],
};
let isWide = false;

/**
 * For what is compiled from now on. A write passes many small functions, and takes a sixth less time
 * if they are joined. But compiling takes twice as long, which code that runs once never pays back.
 */
export function inlineWidely(isWanted: boolean): void {
  if (isWanted === isWide) return;
  isWide = isWanted;
  for (const flag of isWide ? inlining.wide : inlining.usual) setFlagsFromString(flag);
}
