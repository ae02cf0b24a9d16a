// The outcome of a forwarded run whose shard gets a new primary.

import { expect, it, vi } from "vitest";
import { emptyView } from "../../../src/base/byte-ranges.js";
import { RunForwarder } from "../../../src/service/batch/run-forwarder.js";
import { RemoteCommand } from "../../../src/service/batch/run-frames.js";

it.each([
  ["before its frame is sent", false, ["declined", "declined"]],
  ["after its frame is sent", true, ["unknown", "declined"]],
])("ends a run at once on a failover %s", (_, isSent, outcomes) => {
  const shard = { id: 0, epoch: 1, primary: { node: "n2" } };
  let map = { shards: [shard] };
  const [call, soon, onProgress, ended] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  const forwarder = new RunForwarder(
    {
      availability: { isUnavailable: () => false },
      bootId: "boot",
      calls: { call, serve: vi.fn() },
      clock: { now: () => 0 },
      metrics: { count: vi.fn() },
      timers: { soon },
      map: () => map,
      onProgress,
    } as never,
    { isSlow: () => false } as never,
  );
  const commands: RemoteCommand[] = [];
  const run = {
    namespace: "a",
    version: 2,
    input: emptyView,
    commands,
    awaited: 0,
    ended,
  } as const;
  for (const isRead of [false, true]) {
    commands.push(Object.assign(new RemoteCommand(run, shard as never, 0 as never), { isRead }));
  }
  forwarder.send(run);
  const endTurn = soon.mock.lastCall?.[0];
  if (isSent) endTurn();
  map = { shards: [{ id: 0, epoch: 2, primary: { node: "n3" } }] };
  onProgress.mock.lastCall?.[0]();
  endTurn();

  expect(call).toHaveBeenCalledTimes(isSent ? 1 : 0);
  expect(ended).toHaveBeenCalledOnce();
  expect(commands.map(({ outcome }) => outcome)).toEqual(outcomes);
  // The primary must remember a write that may be repeated.
  expect(forwarder.identities.ackedUpTo).toBe(isSent ? 0 : 1);
});
