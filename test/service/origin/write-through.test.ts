// The parts of write-through that need no cluster.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { after, type Instant, instant } from "../../../src/base/time.js";
import type { DataRequest, SetRequest } from "../../../src/model/data-request.js";
import type { ClientCache } from "../../../src/service/client-cache.js";
import { ImportGate } from "../../../src/service/import/import-gate.js";
import { ImportedCache } from "../../../src/service/import/imported-cache.js";
import { OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import { WriteThrough } from "../../../src/service/origin/write-through.js";
import { isCancelled } from "../../../src/service/request-context.js";

const node = { random: new Random(1) };
const granted = { fence: {}, claim: { kind: "granted" } };

/** A node's write listener, with a fake clock. */
function setUp() {
  let now = instant(1000);
  let tick = (_now: Instant): void => undefined;
  const clock = { now: () => now } as ConstructorParameters<typeof OriginWorkers>[0];
  const workers = new OriginWorkers(clock, (receive) => {
    tick = receive;
  });
  const requests: DataRequest["kind"][] = [];
  const results: unknown[] = [];
  const cache = {
    execute: ({ kind }: DataRequest) => void requests.push(kind),
  };
  const writes = new WriteThrough({ cache, clock, workers, ...node });
  const tags: readonly string[] = [];
  const request = {
    kind: "set",
    namespace: "users",
    tags,
    condition: { kind: "none" },
  } as SetRequest;
  const options = { deadline: after(now, 5000), mayForward: true, epoch: 0 };
  writes.write(request, options, (executed) => results.push(executed));
  const advance = (ms: number) => {
    now = after(now, ms);
    tick(now);
  };
  return { workers, requests, results, advance };
}

it("refuses a write that no worker can handle, and leaves the item unchanged", () => {
  const { requests, results, advance } = setUp();
  advance(300);
  expect(results).toEqual([]);
  advance(200);
  const error = { code: "ORIGIN_FAILED", outcome: "refused" };
  expect(results).toMatchObject([{ ok: false, error }]);
  expect(requests).toEqual([]);
});

it("starts a write once a suitable worker connects", () => {
  const { workers, requests, results, advance } = setUp();
  const worker = workers.join(() => undefined);
  worker.updateView({ name: "starting", loadsFor: ["users"], writesFor: [], flushesFor: [] });
  advance(300);
  expect(requests).toEqual([]);
  worker.updateView({
    name: "following",
    loadsFor: ["users"],
    writesFor: ["users"],
    flushesFor: [],
  });
  advance(5000);
  expect(requests).toEqual(["delete"]);
  expect(results).toEqual([]);
});

it("invalidates the item after the origin was written, even if the caller has cancelled", () => {
  let isAwaited = true;
  const events: string[] = [];
  const execute: ClientCache["execute"] = ({ kind }, options, respond) => {
    if (!isCancelled(options)) events.push(kind);
    respond({ ok: true, reply: { kind, ...granted } as never });
  };
  const workers = {
    whenWritable: (_scope: unknown, ready: () => void) => ready(),
    submit: (_task: unknown, _scope: unknown, done: (outcome: object) => void) => {
      events.push("origin");
      isAwaited = false;
      done({ kind: "item" });
    },
  };
  const writes = new WriteThrough({
    cache: { execute },
    clock: { now: () => 0 },
    workers,
    ...node,
  } as never);
  const options = {
    deadline: instant(5000),
    mayForward: true,
    epoch: 0,
    isAwaited: () => isAwaited,
  };
  writes.write(
    { kind: "delete", namespace: "users", key: Uint8Array.of(1) },
    options,
    () => undefined,
  );
  expect(events).toEqual(["delete", "load", "origin", "delete"]);
});

it.each([
  ["origin", true],
  ["origin", false],
  ["source", true],
  ["source", false],
])("sends a waiting write to its %s only if it is still awaited (%s)", (target, staysAwaited) => {
  const clock = { now: () => instant(0), wall: () => 0 };
  const workers = new OriginWorkers(clock, () => undefined);
  let sent = 0;
  const worker = workers.join(() => void sent++);
  const view = { name: "w", loadsFor: [], writesFor: ["users"], flushesFor: [] };
  worker.updateView(view);
  const parked: (() => void)[] = [];
  const cache: ClientCache = {
    execute: ({ kind }, _options, respond) =>
      void parked.push(() => respond({ ok: true, reply: { kind, ...granted } as never })),
  };
  let isAwaited = true;
  const options = {
    deadline: instant(5000),
    mayForward: true,
    epoch: 0,
    isAwaited: () => isAwaited,
  };
  const request = { kind: "delete", namespace: "users", key: Uint8Array.of(1) } as const;
  if (target === "origin")
    new WriteThrough({ cache, clock, workers, ...node }).write(request, options, () => undefined);
  else {
    const gate = new ImportGate({ workers, clock } as never);
    gate.phaseOf = () => "following";
    new ImportedCache(cache, { gate, clock } as never).execute(request, options, () => undefined);
  }
  isAwaited = staysAwaited;
  for (const resume of parked) resume();
  worker.updateView({ ...view, relaysFor: { users: 1 } });
  expect(sent).toBe(Number(staysAwaited));
});
