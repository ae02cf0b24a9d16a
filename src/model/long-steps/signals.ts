// The internal errors of long scripts and commands (PROTOCOL §16): "move this to the background
// thread", "timed out there" and "the reply is lost". They are recognized by their text, so that
// they pass through forwarded responses like any other error.

import { CacheError } from "../cache-error.js";

const sliceExceededText = "the operation is too long for the main thread";
const timeoutText = "the request timed out during a long operation, and has had no effect";

/** Thrown by a program: the step has had no effect, and must run in the background. */
export function sliceExceededError(): CacheError {
  return new CacheError("OVERLOADED", sliceExceededText);
}

export function isSliceExceeded({ message }: { readonly message: string }): boolean {
  return message === sliceExceededText;
}

/**
 * The request has had no effect: it is a long operation or waits for one, and needs a longer
 * deadline.
 */
export function longStepTimeoutError(): CacheError {
  return new CacheError("OVERLOADED", timeoutText);
}

export function isLongStepTimeout({ message }: CacheError): boolean {
  return message === timeoutText;
}

/**
 * The response to a retry of a step that has taken effect. Every further retry gets the same
 * response.
 */
export const replyLostText = "command applied; reply too large to replay on retry";
