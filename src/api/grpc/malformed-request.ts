// Explains why a gRPC request cannot be decoded.

import { decodeByReflection } from "./introspection.js";

/** Larger requests are not decoded a second time, which would delay other clients. */
const inspectedBytesMax = 1024 * 1024;

/** Replaces a gRPC request that cannot be decoded, so that its handler can return a clear error. */
export class MalformedRequest {
  readonly reason: string;

  /** @param error what the generated decoder threw, which names no field */
  constructor(path: string, bytes: Buffer, error: unknown) {
    this.reason = error instanceof Error ? error.message : String(error);
    if (!this.reason.includes("beyond the safe integers")) return;
    const message = bytes.length > inspectedBytesMax ? undefined : decodeByReflection(path, bytes);
    this.reason =
      integerProblem(message, "") ?? "every integer must be between -(2^53 - 1) and 2^53 - 1";
  }
}

/** Describes the first integer in a message that a JavaScript number cannot represent. */
function integerProblem(value: unknown, field: string): string | undefined {
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    const hint = field.endsWith("source_version") ? "; use microseconds for timestamps" : "";
    return `${field} must be ${value < 0 ? "at least -(2^53 - 1)" : "at most 2^53 - 1"}${hint}`;
  }
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return undefined;
  for (const [name, child] of Object.entries(value)) {
    const suffix = Array.isArray(value) ? `[${name}]` : `${field && "."}${name}`;
    const problem = integerProblem(child, field + suffix);
    if (problem !== undefined) return problem;
  }
  return undefined;
}
