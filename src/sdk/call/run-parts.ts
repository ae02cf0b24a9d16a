// The interfaces between the client, an in-flight operation and its retries.

import type { CacheError } from "../../model/cache-error.js";
import type { IdentitySource } from "../../model/identity-source.js";
import type { RetryOptions } from "../call-options.js";
import type { Events } from "../events.js";
import type { Key } from "../item-fields.js";
import type { Fallback } from "../load/fallback.js";
import type { Route } from "../map/router.js";
import type { CallSpan, Telemetry } from "../telemetry/telemetry.js";
import type { Attempt } from "./attempt.js";
import type { RouteDeps } from "./next-route.js";
import type { NodeStreams } from "./node-streams.js";
import type { Operation } from "./operation.js";
import type { BackoffOptions, RetryBudget } from "./retry-policy.js";

export type RunParts = RouteDeps & {
  readonly streams: Pick<NodeStreams, "submit" | "cancel"> &
    Partial<Pick<NodeStreams, "isInTransit">>;
  readonly identities: Pick<IdentitySource, "complete">;
  readonly budget: RetryBudget;
  readonly outages?: CallGate | undefined;
  readonly fallback?: Pick<Fallback, "values">;
  readonly events: Pick<Events, "emit">;
  /** Undefined means tracing is off. */
  readonly telemetry?: Pick<Telemetry, "current"> | undefined;
  readonly backoff: BackoffOptions;
  readonly settings: {
    readonly timeoutMs: number;
    readonly tryTimeoutMs: number;
    readonly attemptsMax: number;
  };
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
};

/** An operation in progress. Times are those of `now`. */
export type Run = {
  readonly parts: RunParts;
  readonly operation: Operation;
  readonly options: RetryOptions;
  readonly startedAt: number;
  readonly deadline: number;
  /** The tracing span of the application's call. */
  readonly span: CallSpan | undefined;
  /** Whether the caller has its result. */
  readonly isDone: boolean;
  /** The latest attempt. */
  readonly last: Attempt | undefined;
  /** Creates an attempt, numbered from 1. The caller submits it. */
  attempt(route: Route, at: number, number: number): Attempt;
  /** Fails the operation without a response. */
  fail(failure: CacheError): void;
};

/** An application's operation that has not been sent yet. */
export type GatedRun = Run & {
  readonly namespace: string;
  /** Sends the first attempt, unless the operation has ended. */
  start(onSuccess?: () => void): void;
};

/** Decides whether an application's operation is sent during and after an outage. */
export type CallGate = {
  /** Whether no outage is known and nothing is queued, so that calls need no admission. */
  readonly isQuiet: boolean;
  /** Starts or fails the operation, now or by its deadline. */
  admit(run: GatedRun, key: Key): void;
  /** Returns the error for the caller. */
  onFailure(run: GatedRun, key: Key, error: CacheError): CacheError;
  /** Whether a caller that can load the value should do so without asking the primary. */
  isBypassed(namespace: string, key: Key): boolean;
};
