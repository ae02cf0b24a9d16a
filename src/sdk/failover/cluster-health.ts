// Decides from the results of probes whether a whole cluster is down, or stable again. No I/O.

/** `serving`: some node is ready. `unready`: nodes respond, but none is, as without a quorum. */
export type ProbeResult = "serving" | "unready" | "silent";

/** Two probes in a row can time out within the five seconds that a failover may take. */
export const probeTimeoutMs = 1250;
/** Longer than the election that follows the loss of one node, and shorter than two timeouts. */
const outageMs = 2200;
const stableMs = 5000;

const distantPast = Number.NEGATIVE_INFINITY;
const never = Number.POSITIVE_INFINITY;

export class ClusterHealth {
  isProbing = false;
  /** When the latest probe began. All probe timestamps are start times. */
  probedAt = distantPast;
  /** When a node last responded to one of the application's requests. */
  lastContactAt = distantPast;
  #servingAt = distantPast;
  #servingSince = never;
  #failingSince = never;
  /** Consecutive failed probes. */
  #failures = 0;
  #isDown = false;

  get isSuspect(): boolean {
    return this.#failures > 0;
  }

  get isDown(): boolean {
    return this.#isDown;
  }

  /** When the cluster became stable, after serving continuously for long enough; else undefined. */
  get stableSince(): number | undefined {
    // ⚑ failback-when-stable
    const since = this.#servingSince + stableMs;
    return this.#servingAt < since ? undefined : since;
  }

  /** Whether this cluster is up while the other is down, which rules out a client-side fault. */
  isHealthierThan(other: ClusterHealth): boolean {
    return !this.isSuspect && this.#servingAt > other.#failingSince;
  }

  recordProbe(result: ProbeResult, now: number): void {
    const at = this.probedAt;
    this.isProbing = false;
    if (result === "serving") {
      this.#servingAt = at;
      this.#servingSince = Math.min(this.#servingSince, at);
    }
    // A cluster that responds to requests but not to a probe is busy.
    if (
      result === "serving" ||
      (result === "silent" && this.lastContactAt > at + probeTimeoutMs / 2)
    ) {
      this.#failingSince = never;
      this.#failures = 0;
      this.#isDown = false;
      return;
    }
    this.#servingSince = never;
    this.#failingSince = Math.min(this.#failingSince, at);
    this.#failures++;
    const isLong = now - this.#failingSince >= outageMs;
    // One probe may have failed only because this process was paused.
    // ⚑ failover-needs-outage
    this.#isDown = isLong && this.#failures > 1;
  }
}
