// Structural types for the parts of `@opentelemetry/api` that the client uses, so that the client
// does not depend on that package.

export type Attributes = { [name: string]: string | number | boolean };

export type OtelContext = {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): OtelContext;
};

export type OtelSpan = {
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
  isRecording(): boolean;
  setAttributes(attributes: Attributes): unknown;
  addEvent(name: string, attributes?: Attributes): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  end(): void;
};

type MetricOptions = {
  description?: string;
  unit?: string;
  advice?: { explicitBucketBoundaries?: number[] };
};

export type OtelHistogram = { record(value: number, attributes?: Attributes): void };
export type OtelCounter = { add(value: number, attributes?: Attributes): void };

/** The module `@opentelemetry/api`, for the option `telemetry` of `connect`. */
export type OpenTelemetry = {
  readonly context: {
    active(): OtelContext;
    with<Result>(context: OtelContext, call: () => Result): Result;
  };
  readonly trace: {
    getTracer(name: string): {
      startSpan(name: string, options?: { kind?: number; attributes?: Attributes }): OtelSpan;
    };
    setSpan(context: OtelContext, span: OtelSpan): OtelContext;
  };
  readonly metrics: {
    getMeter(name: string): {
      createHistogram(name: string, options?: MetricOptions): OtelHistogram;
      createCounter(name: string, options?: MetricOptions): OtelCounter;
    };
  };
};
