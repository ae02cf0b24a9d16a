// The trace context that a request carries for the node's log. Only sampled traces are propagated,
// since the others are not recorded anywhere.

import { toHex } from "../base/bytes.js";

/** 16 bytes for the trace, and 8 for the caller's span in it. */
export type TraceContext = Uint8Array;

const traceBytes = 16;
export const traceContextBytes: number = traceBytes + 8;

/** The header `traceparent` of W3C Trace Context: version, trace, span and flags. */
const header = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;
const sampled = 1;

/** Reads the header `traceparent`; undefined if it is malformed, or the trace is not sampled. */
export function traceContextOf(traceparent: string): TraceContext | undefined {
  const [, trace, span, flags] = header.exec(traceparent) ?? [];
  if (trace === undefined || span === undefined || flags === undefined) return undefined;
  return (Number.parseInt(flags, 16) & sampled) === 0 ? undefined : traceContext(trace, span);
}

/** Builds a context from hexadecimal trace and span ids. */
export function traceContext(trace: string, span: string): TraceContext {
  const digits = trace + span;
  const context = new Uint8Array(traceContextBytes);
  for (let at = 0; at < context.length; at++) {
    context[at] = Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16);
  }
  return context;
}

export function traceparentOf(context: TraceContext): string {
  const { trace_id: trace, span_id: span } = traceFields(context);
  return `00-${trace}-${span}-01`;
}

/** The fields of a log line, by the names that OpenTelemetry gives them in JSON. */
export function traceFields(context: TraceContext): {
  readonly trace_id: string;
  readonly span_id: string;
} {
  const digits = toHex(context);
  return { trace_id: digits.slice(0, 2 * traceBytes), span_id: digits.slice(2 * traceBytes) };
}
