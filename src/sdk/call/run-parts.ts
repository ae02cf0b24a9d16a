// The interfaces between the client, an in-flight operation and its retries.

import type { CacheError } from "../../model/cache-error.js";
import type { IdentitySource } from "../../model/identity-source.js";
import type { RetryOptions } from "../call-options.js";
import type { Events } from "../events.js";
import type { Route } from "../map/router.js";
import type { CallSpan, Telemetry } from "../telemetry/telemetry.js";
import type { Attempt } from "./attempt.js";
import type { RouteDeps } from "./next-route.js";
import type { NodeStreams } from "./node-streams.js";
import type { Operation } from "./operation.js";
import type { BackoffOptions, RetryBudget } from "./retry-policy.js";

export type RunParts = RouteDeps & {
  readonly streams: Pick<NodeStreams, "submit" | "cancel">;
  readonly identities: Pick<IdentitySource, "complete">;
  readonly budget: RetryBudget;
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
