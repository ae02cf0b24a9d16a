// The client's spans and metrics in an application with OpenTelemetry, and its events.
import * as api from "@opentelemetry/api";
import {
  AggregationTemporality,
  type DataPoint,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  type ReadableSpan,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from "vitest";
import { type CacheClient, type ClientEvents, connect, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { FakeCluster } from "../fake-cluster.js";
import { Refusal } from "../fake-node.js";

const spans = new InMemorySpanExporter();
const metrics = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
const reader = new PeriodicExportingMetricReader({ exporter: metrics });
const meters = new MeterProvider({ readers: [reader] });

beforeAll(() => {
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spans)] }).register();
  api.metrics.setGlobalMeterProvider(meters);
});

// Other test files run in the same process.
afterAll(async () => {
  api.trace.disable();
  api.context.disable();
  api.propagation.disable();
  api.metrics.disable();
  await meters.shutdown();
});

let cluster: FakeCluster;
let cache: CacheClient;

beforeEach(async () => {
  cluster = await FakeCluster.start();
  cache = await connect({ endpoints: cluster.endpoints, telemetry: api });
  spans.reset();
});

afterEach(async () => {
  await cache.close();
  await cluster[Symbol.asyncDispose]();
});

/** The finished span of this name. */
function spanOf(name: string): Promise<ReadableSpan> {
  return eventually(() => {
    const match = spans.getFinishedSpans().find((span) => span.name === name);
    if (match === undefined) throw new Error(`no span ${name}`);
    return match;
  });
}

const traceOf = (span: ReadableSpan): string => {
  const { traceId, spanId } = span.spanContext();
  return `00-${traceId}-${spanId}-01`;
};

/** The values of a metric, by its attributes. */
async function pointsOf(name: string): Promise<readonly DataPoint<unknown>[]> {
  await reader.forceFlush();
  const scopes = metrics.getMetrics().at(-1)?.scopeMetrics ?? [];
  const metric = scopes
    .flatMap((scope) => scope.metrics)
    .find((one) => one.descriptor.name === name);
  return metric?.dataPoints ?? [];
}

it("gives each call a span, and its trace to the node that serves it", async () => {
  const users = cache.namespace("default", { codec: text });
  const [key = ""] = cluster.keysOn("n2", 1);
  await users.set(key, "Ada");
  expect(await users.get(key)).toBe("Ada");
  const span = await spanOf("get default");
  expect(span.kind).toBe(api.SpanKind.CLIENT);
  const [host, port] = cluster.node("n2").address.split(":");
  expect(span.attributes).toEqual({
    "db.system.name": "holdfast",
    "db.namespace": "default",
    "db.operation.name": "get",
    "db.response.returned_rows": 1,
    "server.address": host,
    "server.port": Number(port),
  });
  const { traces } = cluster.node("n2");
  expect(traces).toEqual([traceOf(await spanOf("set default")), traceOf(span)]);
});

it("has one span for a list of keys, and for an invalidation", async () => {
  const users = cache.namespace("default", { codec: text });
  const keys = ["a", "b", "c", "d", "e", "f"];
  await users.set("a", "1");
  await users.getMany(keys);
  await users.invalidateTags(["t"]);
  const span = await spanOf("getMany default");
  expect(span.attributes).toMatchObject({
    "db.operation.batch.size": keys.length,
    "db.response.returned_rows": 1,
  });
  const invalidation = await spanOf("invalidateTags default");
  expect(spans.getFinishedSpans()).toHaveLength(3);
  const traces = cluster.nodes.flatMap((node) => node.traces);
  expect(traces.filter((trace) => trace === traceOf(span))).toHaveLength(keys.length);
  expect(traces.filter((trace) => trace === traceOf(invalidation))).toHaveLength(1);
});

it("nests a loader's queries under the load's span", async () => {
  const users = cache.namespace("default", { codec: text });
  const tracer = api.trace.getTracer("database");
  const load = async () => {
    await new Promise((resolve) => setImmediate(resolve));
    tracer.startSpan("select").end();
    return "Ada";
  };
  await tracer.startActiveSpan("request", async (request) => {
    await users.getOrLoad("1", load);
    request.end();
  });
  await users.getOrLoad("1", load);
  const [request, loaded, select] = await Promise.all(
    ["request", "getOrLoad default", "select"].map(spanOf),
  );
  expect(loaded?.parentSpanContext?.spanId).toBe(request?.spanContext().spanId);
  expect(select?.parentSpanContext?.spanId).toBe(loaded?.spanContext().spanId);
  const loadSpans = await eventually(() => {
    const loads = spans.getFinishedSpans().filter(({ name }) => name === "getOrLoad default");
    expect(loads).toHaveLength(2);
    return loads.map(({ attributes }) => attributes["db.response.returned_rows"]);
  });
  expect(loadSpans).toEqual([0, 1]);
});

it("records why a call was slow or failed", async () => {
  const users = cache.namespace("default", { codec: text });
  const [key = ""] = cluster.keysOn("n1", 1);
  let refused = 0;
  cluster.node("n1").intercept = () => {
    return ++refused === 1 ? new Refusal("OVERLOADED", "too much at once") : undefined;
  };
  await users.set(key, "Ada");
  const retried = await spanOf("set default");
  expect(retried.events.map(({ name, attributes }) => [name, attributes])).toEqual([
    ["retry", { "error.type": "OVERLOADED", "error.message": "too much at once" }],
  ]);
  await expect(cache.namespace("gone").get("a")).rejects.toMatchObject({
    code: "UNKNOWN_NAMESPACE",
  });
  const failed = await spanOf("get gone");
  expect(failed.status.code).toBe(api.SpanStatusCode.ERROR);
  expect(failed.attributes).toMatchObject({ "error.type": "UNKNOWN_NAMESPACE" });
});

it("counts hits and misses, and measures how long calls take", async () => {
  const users = cache.namespace("metered", { codec: text });
  cluster.namespaces.set("metered", {
    ...cluster.namespaces.get("default"),
    name: "metered",
  } as never);
  await users.set("a", "1");
  await users.getMany(["a", "b", "c"]);
  const labels = { "db.namespace": "metered" };
  await eventually(async () => {
    const reads = (await pointsOf("holdfast.client.reads")).filter(
      ({ attributes }) => attributes["db.namespace"] === "metered",
    );
    expect(reads.map(({ attributes, value }) => [attributes, value])).toEqual([
      [{ ...labels, "holdfast.hit": true }, 1],
      [{ ...labels, "holdfast.hit": false }, 2],
    ]);
  });
  const durations = await pointsOf("db.client.operation.duration");
  expect(durations.filter((one) => one.attributes["db.namespace"] === "metered")).toMatchObject([
    { attributes: { "db.operation.name": "set" }, value: { count: 1 } },
    { attributes: { "db.operation.name": "getMany" }, value: { count: 1 } },
  ]);
});

it("emits an event for each call without OpenTelemetry", async () => {
  await using plain = await connect({ endpoints: cluster.endpoints });
  const received: ClientEvents["call"][] = [];
  const users = plain.namespace("default", { codec: text });
  await users.get("a");
  const stop = plain.on("call", (event) => received.push(event));
  await users.set("a", "1");
  await users.getMany(["a", "b"]);
  await eventually(() => expect(received).toHaveLength(2));
  stop();
  await users.get("a");
  expect(received).toMatchObject([
    { operation: "set", namespace: "default", hits: undefined, error: undefined },
    { operation: "getMany", keys: 2, hits: 1 },
  ]);
  expect(received.every(({ durationMs }) => durationMs > 0)).toBe(true);
  expect(cluster.nodes.flatMap((node) => node.traces)).toEqual([]);
});
