// Records spans and metrics for client calls, following the OpenTelemetry semantic conventions for
// databases.

import type { CacheError } from "../../model/cache-error.js";
import { type TraceContext, traceContext } from "../../model/trace-context.js";
import type { Attributes, OpenTelemetry, OtelContext, OtelSpan } from "./open-telemetry.js";

/** An application-level call. */
export type Call = {
  readonly operation: string;
  readonly namespace: string;
  /** The number of keys, for multi-key operations. */
  readonly keys?: number | undefined;
};

/** How a call ended. */
export type CallOutcome = {
  readonly durationMs: number;
  /** The number of cache hits; undefined for calls that are not reads. */
  readonly hits: number | undefined;
  readonly error: unknown;
};

const scope = "holdfast";
/** SpanKind.CLIENT and SpanStatusCode.ERROR of OpenTelemetry. */
const clientKind = 2;
const errorStatus = 2;
const sampled = 1;
/** The context key of a call's {@link CallSpan}. */
const spanKey = Symbol("holdfast call");

/** In seconds, as the semantic conventions recommend. */
const durationBuckets = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10];

/** The span of one call, for the requests that it sends. */
export class CallSpan {
  readonly #span: OtelSpan;
  readonly #isList: boolean;
  #trace: TraceContext | undefined;

  constructor(span: OtelSpan, isList: boolean) {
    this.#span = span;
    this.#isList = isList;
  }

  /** The trace context for the nodes' logs; undefined if the span is not sampled. */
  get trace(): TraceContext | undefined {
    if (this.#trace !== undefined) return this.#trace;
    const { traceId, spanId, traceFlags } = this.#span.spanContext();
    if ((traceFlags & sampled) !== 0) this.#trace = traceContext(traceId, spanId);
    return this.#trace;
  }

  /** Records the node that responded to one of the call's requests. */
  recordServer(address: string): void {
    // A multi-key call is served by several nodes.
    if (this.#isList || !this.#span.isRecording()) return;
    const colon = address.lastIndexOf(":");
    this.#span.setAttributes({
      "server.address": address.slice(0, colon),
      "server.port": Number(address.slice(colon + 1)),
    });
  }

  /** Records a retry after a failed or timed-out attempt. */
  recordRetry({ code, message }: CacheError): void {
    this.#span.addEvent("retry", { "error.type": code, "error.message": message });
  }
}

export class Telemetry {
  readonly #api: OpenTelemetry;
  readonly #tracer: ReturnType<OpenTelemetry["trace"]["getTracer"]>;
  readonly #durations: { record(value: number, attributes?: Attributes): void };
  readonly #reads: { add(value: number, attributes?: Attributes): void };
  readonly #switches: { add(value: number, attributes?: Attributes): void };
  readonly #degradations: { add(value: number, attributes?: Attributes): void };
  readonly #dropped: { add(value: number, attributes?: Attributes): void };

  constructor(api: OpenTelemetry) {
    this.#api = api;
    this.#tracer = api.trace.getTracer(scope);
    const meter = api.metrics.getMeter(scope);
    this.#durations = meter.createHistogram("db.client.operation.duration", {
      description: "Duration of cache client operations.",
      unit: "s",
      advice: { explicitBucketBoundaries: durationBuckets },
    });
    this.#reads = meter.createCounter("holdfast.client.reads", {
      description: "Keys read, by hit or miss.",
      unit: "{key}",
    });
    this.#switches = meter.createCounter("holdfast.client.failovers", {
      description: "Switches between linked clusters, by destination and reason.",
      unit: "{switch}",
    });
    this.#degradations = meter.createCounter("holdfast.client.degradations", {
      description: "Namespaces that became, or ceased to be, degraded after a region failover.",
      unit: "{change}",
    });
    this.#dropped = meter.createCounter("holdfast.client.invalidations.dropped", {
      description: "Queued invalidations of keys and tags that were not delivered, by reason.",
      unit: "{invalidation}",
    });
  }

  recordDropped(namespace: string, count: number, reason: string): void {
    this.#dropped.add(count, { "db.namespace": namespace, "holdfast.reason": reason });
  }

  recordDegraded(namespace: string, isDegraded: boolean): void {
    this.#degradations.add(1, { "db.namespace": namespace, "holdfast.degraded": isDegraded });
  }

  recordFailover(to: number, reason: string): void {
    this.#switches.add(1, { "holdfast.cluster": to, "holdfast.reason": reason });
  }

  /** Runs a call within a span of its own. Call `end` once when its promise has settled. */
  begin<Result>(
    call: Call,
    run: () => Result,
  ): { readonly result: Result; readonly end: (end: CallOutcome) => void } {
    const { context, trace } = this.#api;
    const { operation, namespace, keys } = call;
    const attributes: Attributes = {
      "db.system.name": scope,
      "db.namespace": namespace,
      "db.operation.name": operation,
    };
    const batch = keys !== undefined && keys > 1 ? { "db.operation.batch.size": keys } : {};
    const span = this.#tracer.startSpan(`${operation} ${namespace}`, {
      kind: clientKind,
      attributes: { ...attributes, ...batch },
    });
    const callSpan = new CallSpan(span, keys !== undefined);
    const spanContext: OtelContext = trace
      .setSpan(context.active(), span)
      .setValue(spanKey, callSpan);
    const result = context.with(spanContext, run);
    return { result, end: (end) => this.#end(span, attributes, keys ?? 1, end) };
  }

  /** The span of the current call, if any. */
  get current(): CallSpan | undefined {
    return this.#api.context.active().getValue(spanKey) as CallSpan | undefined;
  }

  #end(
    span: OtelSpan,
    attributes: Attributes,
    keys: number,
    { durationMs, hits, error }: CallOutcome,
  ): void {
    if (error !== undefined) {
      const type = codeOf(error);
      const message = error instanceof Error ? error.message : String(error);
      attributes["error.type"] = type;
      span.setAttributes({ "error.type": type, "db.response.status_code": type });
      span.setStatus({ code: errorStatus, message });
    }
    this.#durations.record(durationMs / 1000, attributes);
    if (hits !== undefined) {
      span.setAttributes({ "db.response.returned_rows": hits });
      const labels = { "db.namespace": attributes["db.namespace"] ?? "" };
      if (hits > 0) this.#reads.add(hits, { ...labels, "holdfast.hit": true });
      if (keys > hits) this.#reads.add(keys - hits, { ...labels, "holdfast.hit": false });
    }
    span.end();
  }
}

/** Returns the code of a client error, or the class name of a loader's error. */
function codeOf(error: unknown): string {
  const { code, name } = (error ?? {}) as { readonly code?: unknown; readonly name?: unknown };
  return typeof code === "string" ? code : typeof name === "string" ? name : "_OTHER";
}
