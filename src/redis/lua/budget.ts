// Instruction, time and memory limits for the Lua scripts of one atomic operation (step).

/** Measures what scripts use. Times are milliseconds since an arbitrary moment. */
export type ScriptClock = {
  now(): number;
  /** The CPU time of this thread. It is expensive to read. */
  cpuMs(): number;
  readonly memory?: ScriptMemory;
};

/** All of these are expensive to call. */
export type ScriptMemory = {
  /** The bytes by which the process can still grow. */
  spareBytes(): number;
  /** The heap and buffers of this thread, including garbage. */
  usedBytes(): number;
  /** Frees this thread's garbage. */
  collect(): void;
};

/** A script has exceeded a resource limit. */
export class ScriptLimitError extends Error {
  override readonly name = "ScriptLimitError";
}

/**
 * The limits on string bytes that scripts create or pass to commands: main thread and background.
 */
const defaultBytesMax = 32 * 1024 * 1024;
const backgroundBytesMax = 256 * 1024 * 1024;
/**
 * The instruction limit corresponds to about ten milliseconds. The time limit covers slow
 * instructions, such as commands.
 */
const defaults = { instructions: 250_000, ms: 500 };
/** The limits at which a script leaves a batch or moves to the background thread. */
const attemptLimits = {
  batch: { instructions: 2000, ms: 5 },
  slice: { instructions: 100_000, ms: 50 },
};
/** The time limit in the background thread, which matches Redis's busy script threshold. */
export const backgroundScriptMs = 5000;
/** The interpreter's approximate speed, including occasional commands. */
const instructionsPerMs = 5000;
/** Milliseconds between checks of the CPU time. Most scripts end before the first. */
const pollMs = 10;
const mib = 1024 * 1024;
/** The string bytes between checks of the process's memory. */
const pollBytes = 4 * mib;
/**
 * With less than `spare` bytes free, a script fails if it holds `held` bytes. The process's growth
 * would not identify such a script, since it includes garbage and the work of other threads.
 * Garbage is collected when the thread has grown by `suspect` bytes. Beyond `certain`, that would
 * itself take too much time and memory.
 */
const shortage = { spare: 64 * mib, held: 16 * mib, suspect: 24 * mib, certain: 128 * mib };

export class ScriptBudget {
  readonly #instructionsMax: number;
  readonly #bytesMax: number;
  readonly #msMax: number;
  #instructions = 0;
  #bytes = 0;
  #nextCheck: number;
  #cpuMsAtStart: number | undefined;
  #uncheckedBytes = 0;
  #leastUsedBytes = Number.POSITIVE_INFINITY;
  /** Never cleared once set, since a script may catch errors. */
  exceeded: ScriptLimitError | undefined;
  /** Whether earlier scripts have used up the limit, so that this one might succeed by itself. */
  isSharedLimitHit = false;
  /** The fraction of one script's instruction or byte limit that earlier scripts have used. */
  #usedEarlier = 0;
  #earlierMs = 0;
  readonly #clock: ScriptClock;
  readonly #startedAt: number;

  /** @param longMs the time limit for long-running scripts; 0 if they are not allowed */
  constructor(clock: ScriptClock, longMs: number | keyof typeof attemptLimits = 0) {
    this.#clock = clock;
    this.#startedAt = clock.now();
    this.#nextCheck = this.#startedAt + pollMs;
    this.#bytesMax = longMs === backgroundScriptMs ? backgroundBytesMax : defaultBytesMax;
    if (typeof longMs === "string") {
      this.#msMax = attemptLimits[longMs].ms;
      this.#instructionsMax = attemptLimits[longMs].instructions;
      return;
    }
    this.#msMax = Math.max(defaults.ms, longMs);
    this.#instructionsMax = longMs > 0 ? this.#msMax * instructionsPerMs : defaults.instructions;
  }

  /** The number of instructions that the current script has executed. */
  get instructions(): number {
    return this.#instructions;
  }

  /**
   * Call this before each script. Each gets the full instruction and byte limits, which
   * distinguishes one oversized script from a step with too many scripts. The time is shared.
   * @throws {ScriptLimitError} when earlier scripts have used up one script's budget
   */
  beginScript(): void {
    const instructions = this.#instructions / this.#instructionsMax;
    this.#usedEarlier += Math.max(instructions, this.#bytes / this.#bytesMax);
    this.#instructions = 0;
    this.#bytes = 0;
    this.#earlierMs = this.#clock.now() - this.#startedAt;
    if (this.#usedEarlier <= 1) return;
    this.isSharedLimitHit = true;
    this.#exceed("exceeded the limits shared by the scripts of a transaction");
  }

  /** @throws {ScriptLimitError} */
  spendInstructions(count: number): void {
    this.#instructions += count;
    if (this.exceeded !== undefined) throw this.exceeded;
    if (this.#instructions <= this.#instructionsMax) return;
    this.#exceed(`exceeded the limit of ${this.#instructionsMax} instructions`);
  }

  /** @throws {ScriptLimitError} */
  spendBytes(count: number): void {
    this.#bytes += count;
    if (this.#bytes > this.#bytesMax)
      this.#exceed(`allocated more than ${this.#bytesMax} bytes of strings`);
    this.watchMemory(count, count);
  }

  /**
   * Notes bytes that are added to a string of this length, and leaves room for two copies of it.
   * @throws {ScriptLimitError}
   */
  watchMemory(added: number, length: number): void {
    this.#uncheckedBytes += added;
    if (this.#uncheckedBytes >= pollBytes) this.#checkMemory(2 * length);
  }

  #checkMemory(neededBytes: number): void {
    this.#uncheckedBytes = 0;
    const { memory } = this.#clock;
    if (memory === undefined) return;
    const growth = (): number => {
      const used = memory.usedBytes();
      this.#leastUsedBytes = Math.min(this.#leastUsedBytes, used);
      return used - this.#leastUsedBytes + neededBytes;
    };
    const withGarbage = growth();
    if (withGarbage < shortage.suspect && neededBytes < shortage.held) return;
    // The allocator may keep what a large script frees, and later scripts need room beside that.
    const reserve = Math.max(shortage.spare, Math.min(2 * withGarbage, shortage.certain));
    if (memory.spareBytes() - neededBytes >= reserve) return;
    if (withGarbage < shortage.certain) memory.collect();
    if (growth() < shortage.held) return;
    this.#exceed("came too close to the memory limit of the node's container");
  }

  /** The CPU time of the script's thread. */
  cpuSeconds(): number {
    return this.#clock.cpuMs() / 1000;
  }

  /**
   * Only CPU time counts, since other processes may preempt this one. @throws {ScriptLimitError}
   */
  checkTime(): void {
    const now = this.#clock.now();
    if (now < this.#nextCheck) return;
    this.#nextCheck = now + pollMs;
    this.#checkMemory(0);
    const used = this.#clock.cpuMs();
    this.#cpuMsAtStart ??= used;
    if (used - this.#cpuMsAtStart + pollMs <= this.#msMax) return;
    this.isSharedLimitHit = this.#earlierMs > this.#msMax / 10;
    this.#exceed(`exceeded the time limit of ${this.#msMax} ms`);
  }

  #exceed(what: string): never {
    this.exceeded ??= new ScriptLimitError(`the script ${what}`);
    throw this.exceeded;
  }
}
