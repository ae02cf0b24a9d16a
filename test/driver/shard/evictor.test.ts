// The order in which a node evicts, replicates and retries the writes that wait for memory.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { Evictor } from "../../../src/driver/shard/evictor.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { shardId } from "../../../src/model/ids.js";

it("replicates evictions before the write that waited for them", () => {
  const events: string[] = [];
  const log = (event: string): boolean => events.push(event) > 0;
  const ignore = (): void => undefined;
  const engine = { needsEviction: true, finishEviction: ignore };
  const victim = { trim: () => events.length === 0 && log("evict") };
  const memory = { settle: ignore, accounts: { clearRequests: ignore } };
  const drivers = new Map([[shardId(0), victim as never]]);
  const evictor = new Evictor(engine as never, drivers, memory as never, () => log("replicate"));
  const error = new CacheError("OVERLOADED", "no room");
  evictor.waits.add({ call: {} as never, bytes: 1, error, retry: () => log("write") });
  evictor.settle(instant(0));
  expect(events).toEqual(["evict", "replicate", "write"]);
});
