// Sends requests at a fixed arrival rate. Latency counts from the scheduled start, so a stall
// counts for every request that it delays.

export type Path = {
  readonly name: string;
  readonly perSecond: number;
  /** Resolves to whether the key was found. */
  read(): Promise<boolean>;
};

export type Samples = { readonly ms: number[]; failed: number; missed: number };

const sleeper = new Int32Array(new SharedArrayBuffer(4));

/**
 * The paths alternate with every request, so that a stall delays all of them alike. Each entry gets
 * the same share of the time, so a path with a lower rate skips some rounds.
 */
function* interleaved(turns: readonly Path[]): Generator<Path, never> {
  const shares = turns.map((path) => ({ path, usedMs: 0 }));
  for (let allowedMs = 1; ; allowedMs++) {
    for (const share of shares) {
      if (share.usedMs >= allowedMs) continue;
      share.usedMs += 1000 / share.path.perSecond;
      yield share.path;
    }
  }
}

/** Returns a function that stops the reads, and resolves to the samples of each path. */
export function readAtFixedRate(turns: readonly Path[]): () => Promise<Record<string, Samples>> {
  const samples: Record<string, Samples> = {};
  for (const { name } of turns) samples[name] = { ms: [], failed: 0, missed: 0 };
  const paths = interleaved(turns);
  let dueAt = performance.now();
  let pending = 0;
  let onDrained: (() => void) | undefined;

  const send = async (path: Path, scheduledAt: number): Promise<void> => {
    const own = samples[path.name] as Samples;
    pending++;
    try {
      if (!(await path.read())) own.missed++;
    } catch {
      own.failed++;
    }
    own.ms.push(performance.now() - scheduledAt);
    if (--pending === 0) setImmediate(sendDue);
  };
  const sendDue = (): void => {
    if (onDrained !== undefined) {
      if (pending === 0) onDrained();
      return;
    }
    // Timers are late by up to a millisecond, which is longer than a read. A blocking wait is
    // precise, but possible only while no response is expected.
    if (pending === 0) Atomics.wait(sleeper, 0, 0, dueAt - performance.now());
    for (const now = performance.now(); dueAt <= now || pending === 0; ) {
      const path = paths.next().value;
      void send(path, dueAt);
      dueAt += 1000 / path.perSecond;
    }
    timer.refresh();
  };
  const timer = setTimeout(sendDue, 1);
  return () =>
    new Promise((resolve) => {
      onDrained = () => resolve(samples);
      sendDue();
    });
}
