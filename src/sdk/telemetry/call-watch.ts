// Times application calls for `call` event listeners and OpenTelemetry. Without either, the
// overhead is one flag check per call.

import type { Events } from "../events.js";
import type { Call, Telemetry } from "./telemetry.js";

export class CallWatch {
  readonly #events: Events;
  readonly #telemetry: Telemetry | undefined;

  constructor(events: Events, telemetry?: Telemetry | undefined) {
    this.#events = events;
    this.#telemetry = telemetry;
  }

  /** Whether calls have any observer. */
  get isEnabled(): boolean {
    return this.#telemetry !== undefined || this.#events.hasListeners("call");
  }

  /**
   * Runs a call and reports its outcome.
   * @param countHits how many keys had a value, if the call reads any
   */
  watch<Result>(
    call: Call,
    run: () => Promise<Result>,
    countHits?: (result: Result) => number,
  ): Promise<Result> {
    const startedAt = performance.now();
    const traced = this.#telemetry?.begin(call, run);
    const result = traced?.result ?? run();
    const end = (hits: number | undefined, error?: unknown): void => {
      const durationMs = performance.now() - startedAt;
      traced?.end({ durationMs, hits, error });
      this.#events.emit("call", { ...call, durationMs, hits, error });
    };
    result.then(
      (value) => end(countHits?.(value)),
      (error: unknown) => end(undefined, error),
    );
    return result;
  }
}
