// A monotonic clock that also counts the time for which the machine was suspended. The clocks of
// macOS and Windows do that already; on Linux, only the uptime does. To its users, a suspension
// then looks like any other pause of the process. This is a hot path.

/** The machine's clocks, in milliseconds. */
export type MachineClocks = {
  readonly platform: string;
  readonly monotonic: () => number;
  readonly wall: () => number;
  /** May throw where a sandbox denies it. */
  readonly uptime: () => number;
};

/** Smaller gains are ignored, since some systems report the uptime in whole seconds. */
const suspensionMsMin = 2000;
/** Reading the uptime opens a file, so it is read only when the wall clock has moved this far. */
const checkMs = 1000;

/** Returns a function that reads the clock. Its first reading after a suspension includes it. */
export function continuousClock(clocks: MachineClocks): () => number {
  if (clocks.platform !== "linux") return clocks.monotonic;
  let last = sample(clocks);
  let suspendedMs = 0;
  return () => {
    if (Math.abs(clocks.wall() - last.wall) >= checkMs) {
      const next = sample(clocks);
      // The wall clock never adds time. It only vetoes an uptime that jumps by itself, as when a
      // container's uptime is replaced by its host's.
      const elapsedMs = Math.min(next.uptime - last.uptime, next.wall - last.wall);
      const gainMs = elapsedMs - (next.endedAt - last.startedAt);
      if (gainMs > suspensionMsMin) suspendedMs += gainMs;
      last = next;
    }
    return clocks.monotonic() + suspendedMs;
  };
}

type Sample = Readonly<Record<"startedAt" | "uptime" | "wall" | "endedAt", number>>;

/** The monotonic clock is read first and last, so that a stall in between is not a gain. */
function sample(clocks: MachineClocks): Sample {
  const startedAt = clocks.monotonic();
  return { startedAt, uptime: uptimeOf(clocks), wall: clocks.wall(), endedAt: clocks.monotonic() };
}

function uptimeOf(clocks: MachineClocks): number {
  try {
    return clocks.uptime();
  } catch {
    return Number.NaN;
  }
}
