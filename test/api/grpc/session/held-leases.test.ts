// The load leases of a client that disconnects.
import { expect, it } from "vitest";
import { HeldLeases } from "../../../../src/api/grpc/session/held-leases.js";
import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { ShardResult } from "../../../../src/driver/shard/shard-call.js";
import type { LoadRequest } from "../../../../src/model/data-request.js";

it("releases all leases, even those with the same stamp on different shards", () => {
  const released: string[] = [];
  const held = new HeldLeases({
    releaseLease: ({ key, lease }) => released.push(`${fromUtf8(key)} ${lease}`),
  });
  const leased = (stamp: number) =>
    ({
      ok: true,
      reply: { kind: "get", lease: { stamp, leaseMs: 500 } },
    }) as unknown as ShardResult;
  const load = (key: string) =>
    ({ kind: "load", namespace: "n", key: utf8(key) }) as unknown as LoadRequest;
  for (const key of ["a", "b", "c"]) held.record(load(key), leased(7));
  held.record(load("a"), leased(8));
  const filled = { ok: true, reply: { kind: "fill" } } as unknown as ShardResult;
  held.record({ ...load("b"), kind: "fill", lease: 7 } as never, filled);
  held.releaseAll();
  expect(released).toEqual(["a 7", "c 7", "a 8"]);
});
