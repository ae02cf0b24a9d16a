// Distinguishes errors that share a code but need different handling (PROTOCOL §14 and §16).
// A reason is encoded as its message; see released-texts.ts.

import { CacheError, type ErrorCode } from "./cache-error.js";
import { reasonTexts } from "./released-texts.js";

export type ErrorReason = keyof typeof reasonTexts;

type Failure = { readonly code: ErrorCode; readonly message: string };

const codes: Readonly<Record<ErrorReason, ErrorCode>> = {
  "duplicate-write": "INDETERMINATE",
  "worker-lost": "INDETERMINATE",
  "hold-lost": "CONFLICT",
  "slice-exceeded": "OVERLOADED",
  "long-step-timeout": "OVERLOADED",
  "reply-lost": "INDETERMINATE",
  "load-backoff": "ORIGIN_BUSY",
};

export function failureFor(reason: ErrorReason): Failure {
  return { code: codes[reason], message: reasonTexts[reason] };
}

export function errorFor(reason: ErrorReason): CacheError {
  return new CacheError(codes[reason], reasonTexts[reason]);
}

export function hasReason({ code, message }: Failure, reason: ErrorReason): boolean {
  if (reason !== "hold-lost") return code === codes[reason] && message === reasonTexts[reason];
  // This one passes through a Redis reply, and a node that has retried it adds its own doubt.
  return (code === "CONFLICT" || code === "INDETERMINATE") && message.includes(reasonTexts[reason]);
}
