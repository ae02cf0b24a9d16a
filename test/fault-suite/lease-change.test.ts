// The live checkers must see a lease extension in the rows that the cluster really writes.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { leaseChangeOf } from "../../jepsen-like/world/live/lease-change.js";

it("finds an extension of the lease and its end, and nothing else", () => {
  const pinned = new URL("../core/control/commands/snapshots/history-6.txt", import.meta.url);
  const changes = readFileSync(pinned, "utf8")
    .split("\n")
    .flatMap((line, index) => {
      const [kind = "", ...rest] = line.split(" | ");
      return leaseChangeOf({ index, time: 0, kind, reason: rest.at(-1) ?? "" }) ?? [];
    });
  expect(changes).toMatchObject([
    { fromMs: 1000, toMs: 4000 },
    { fromMs: 4000, toMs: 1000 },
  ]);
});
