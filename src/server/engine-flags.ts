// Tunes the JavaScript engine for a process that must not pause. The flags affect only code that is
// compiled later: import this file first, and all others dynamically.

import { executionAsyncResource } from "node:async_hooks";
import { setFlagsFromString } from "node:v8";

const flags = [
  // By default, functions are compiled on first use and discarded when unused for a while. The code
  // for failovers and moves would then be compiled in the middle of one.
  "--no-lazy",
  "--no-flush-bytecode",
  // Young generation: collect rarely, and without waiting for other threads to be scheduled.
  "--semi-space-growth-factor=16",
  "--no-parallel-scavenge",
  // Fast-path requests create little garbage, but they leave buffers that only a collection frees.
  // At 64 MB of those, V8 would run a full collection.
  "--minor-gc-task-trigger=25",
  // After one burst on a cold node, V8 would allocate all later requests in the old generation.
  "--no-allocation-site-pretenuring",
  // Old generation: collect when garbage equals live data, and mark in small steps between
  // requests. Concurrent marking would occupy every core of a small machine for 50 ms.
  "--heap-growing-percent=100",
  "--no-concurrent-marking",
  // Inline more, since a write passes through many small functions. Never change these later: V8
  // compiles in other threads, and aborts if a limit changes during a compilation.
  "--max-inlined-bytecode-size=700",
  "--max-inlined-bytecode-size-cumulative=2000",
];

// Disable early optimization of small functions. V8 would compile each with everything that it
// calls, so an idle node would spend minutes compiling code that runs five times a second. Later
// versions lack this behaviour and reject the flag.
if (Number.parseInt(process.versions.v8, 10) < 12) {
  flags.push("--max-bytecode-size-for-early-opt=0");
}

for (const flag of flags) setFlagsFromString(flag);

// A full collection frees the hidden class of `process.nextTick`'s entries if none is alive, and V8
// then builds every later entry on a slow path. Retaining one entry prevents that.
process.nextTick(() => {
  Reflect.set(globalThis, Symbol.for("holdfast.retainedTick"), executionAsyncResource());
});
