// Tunes the JavaScript engine for a process that must not pause. The flags affect only code that is
// compiled later: import this file first, and all others dynamically.

import { setFlagsFromString } from "node:v8";

const flags = [
  // By default, functions are compiled on first use and discarded when unused for a while. The code
  // for failovers and moves would then be compiled in the middle of one.
  "--no-lazy",
  "--no-flush-bytecode",
  // Young garbage: collect rarely, and without waiting for other threads to get a processor.
  "--semi-space-growth-factor=16",
  "--no-parallel-scavenge",
  // Plain requests leave little of it, but buffers that only a collection frees. With 64 MB of
  // those the engine would collect the whole heap.
  "--minor-gc-task-trigger=25",
  // After one burst on a cold node, V8 would allocate all later requests in the old generation.
  "--no-allocation-site-pretenuring",
  // Old garbage: collect it when there is as much of it as of live data, and mark it in small steps
  // between requests. Concurrent marking would occupy every processor of a small machine for 50 ms.
  "--heap-growing-percent=100",
  "--no-concurrent-marking",
  // A write passes many small functions. Never change these later: V8 compiles in other threads,
  // and ends the process when a limit changes under them.
  "--max-inlined-bytecode-size=700",
  "--max-inlined-bytecode-size-cumulative=2000",
];

// Small functions are optimized as late as others. V8 would take them first, each with all that it
// calls, and an idle node would spend minutes on compiling what runs five times a second. Later
// versions have no such rule, and print an error for its flag.
if (Number.parseInt(process.versions.v8, 10) < 12) {
  flags.push("--max-bytecode-size-for-early-opt=0");
}

for (const flag of flags) setFlagsFromString(flag);
