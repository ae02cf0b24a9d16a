// Conditions that need an operator, but affect neither readiness nor exit codes. The code that
// notices one raises it each time, and it lapses once that has not happened for a while.

import { after, type Duration, type Instant } from "../base/time.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";

/** For conditions that are checked every second. */
const checkedMs: Duration = 3000;

/** How long each kind of warning outlasts its last occurrence. */
const lifetimesMs = {
  state_diverged: 30_000,
  replica_diverged: Number.POSITIVE_INFINITY,
  namespace_full: 60_000,
  origin_taken: 30_000,
  link_one_way: checkedMs,
  token_expiring: 3_600_000,
  checkpoint_deleted: 3_600_000,
  disk_full: 12_000,
  worker_absent: checkedMs,
  worker_failing: checkedMs,
  write_behind_stalled: checkedMs,
  write_behind_rejected: checkedMs,
  breaker_open: checkedMs,
  operation_stalled: checkedMs,
  node_starved: checkedMs,
  data_lost: checkedMs,
  import_awaited: checkedMs,
} as const satisfies Record<string, Duration>;

export type WarningKind = keyof typeof lifetimesMs;
export const warningKinds = Object.keys(lifetimesMs) as readonly WarningKind[];

export type Warning = {
  readonly kind: WarningKind;
  /** The problem and its remedy, without a trailing period. */
  readonly text: string;
  /** Identifies a warning of its kind whose text changes. Default: the text. */
  readonly subject?: string;
  /** Ends the warning early when it returns true. */
  readonly isResolved?: () => boolean;
};

export class NodeWarnings {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, "warn">;
  readonly #raised = new Map<string, { readonly warning: Warning; readonly until: Instant }>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Pick<Logger, "warn"> }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Raises or extends a warning. Returns whether it is new, in which case it is logged. */
  raise(warning: Warning, now: Instant): boolean {
    const { kind, text, subject = text } = warning;
    const key = `${kind} ${subject}`;
    const isNew = (this.#raised.get(key)?.until ?? now) <= now;
    if (isNew) {
      this.#removeLapsed(now);
      this.#logger.warn("health warning", { kind, problem: text });
    }
    this.#raised.set(key, { warning, until: after(now, lifetimesMs[kind]) });
    return isNew;
  }

  /** The current warnings, oldest first. */
  list(): Warning[] {
    if (this.#raised.size > 0) this.#removeLapsed(this.#clock.now());
    return Array.from(this.#raised.values(), ({ warning }) => warning);
  }

  #removeLapsed(now: Instant): void {
    for (const [key, { warning, until }] of this.#raised) {
      if (until <= now || warning.isResolved?.() === true) this.#raised.delete(key);
    }
  }
}
