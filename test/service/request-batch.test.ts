// A list of requests on one primary: when replies leave, and what the general path receives.
import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import { instant } from "../../src/base/time.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { RequestBatch } from "../../src/service/request-batch.js";
import type { ExecuteOptions } from "../../src/service/request-context.js";
import { self, shard, state } from "../driver/shard/single-primary.js";
import { fastPathClient } from "./fast-path-client.js";

const item = { namespace: "loose", key: utf8("k") };
const get: DataRequest = { kind: "get", readMode: undefined, ...item };
const remove: DataRequest = { kind: "delete", ...item };
const increment: DataRequest = {
  kind: "increment",
  ...{ delta: 1, initial: 0, ttl: "none", writeConcern: undefined, identity: undefined },
  ...item,
};

function batchOf(isForClients = true) {
  const client = fastPathClient();
  const events: string[] = [];
  const batch = new RequestBatch({
    fastPath: client.fastPath,
    self: self.node,
    cache: { execute: ({ kind }) => void events.push(`general ${kind}`) },
    recover: ({ request }, { code }) => void events.push(`${code} ${request.kind}`),
    isForClients,
  });
  const run = (request: DataRequest, options: Partial<ExecuteOptions> = {}): void =>
    batch.execute(
      request,
      { deadline: instant(99), mayForward: true, epoch: 0, ...options },
      (one) => {
        const reply = one.ok ? one.reply : expect.unreachable();
        events.push(reply.kind === "get" ? `get ${fromUtf8(reply.value.slice(0, 9))}` : reply.kind);
      },
    );
  return { ...client, batch, run, events };
}

it("responds only once it has checked the lease", () => {
  const { batch, run, events } = batchOf();
  for (const request of [increment, get]) run(request);
  expect(events).toEqual([]);
  batch.end();
  expect(events).toEqual(["increment", "get 1"]);
});

it("repeats its reads, and reports its writes as unknown, if the lease has expired", () => {
  const { batch, run, events, node } = batchOf();
  for (const request of [increment, get]) run(request);
  node.now = 1000;
  batch.end();
  expect(events).toEqual(["INDETERMINATE increment", "general get"]);
});

it.each([
  ["its backup has left the in-sync set", "delete"],
  ["its primary is deposed", "INDETERMINATE delete"],
])("holds the reply to a delete until %s", (_, expected) => {
  const { batch, run, events, driver } = batchOf();
  run(remove);
  batch.end();
  driver.settleReplies();
  expect(events).toEqual([]);
  if (expected === "delete") driver.configure(shard(6, [self]), state, instant(20));
  else driver.stop();
  driver.settleReplies();
  expect(events).toEqual([expected]);
});

it.each<[string, Partial<ExecuteOptions>]>([
  ["a cancelled", { isAwaited: () => false }],
  ["an overdue", { deadline: instant(10) }],
  ["a traced", { trace: new Uint8Array(24) }],
  ["a misrouted", { epoch: 4 }],
])("leaves %s write to the general path", (_, options) => {
  const { batch, run, events } = batchOf();
  run(increment, options);
  run(get);
  batch.end();
  expect(events.toSorted()).toEqual(["general increment", "get "]);
});

it("overtakes no write that waits for a link", () => {
  const { run, events, pacer } = batchOf();
  pacer.isPacing = true;
  run(remove);
  expect(events).toEqual(["general delete"]);
});

it.each([
  { oneSlot: true },
  { import: "following" },
  { origin: "read_through", writePolicy: "write_through" },
] as const)("leaves a client's requests to the layers of a namespace with %j", (config) => {
  for (const isForClients of [true, false]) {
    const { batch, run, events, configure } = batchOf(isForClients);
    configure(config);
    run(increment);
    batch.end();
    expect(events).toEqual([isForClients ? "general increment" : "increment"]);
  }
});

it.each([
  [1, 32],
  [50_000, 3],
])("ends by itself, with values of %i bytes after %i reads", (bytes, reads) => {
  const { batch, run, events, fastPath, set } = batchOf();
  fastPath.begin();
  set("x".repeat(bytes));
  fastPath.end();
  do run(get);
  while (batch.isOpen);
  expect(events).toHaveLength(reads);
});
