// The interface through which locks and rate limits send requests, using the namespace client's
// routing and retries.

import type { Operation } from "../call/operation.js";
import type { CallOptions } from "../call-options.js";

export type RequestSender = {
  readonly namespace: string;
  /** Runs an operation. An error while building it rejects the promise, too. */
  run<Result>(options: CallOptions, make: () => Operation<Result>): Promise<Result>;
};
