// Two workers of one link may report what they learned from its target at different times.
import { expect, it } from "vitest";
import { CdcTargets } from "../../../src/driver/shard/cdc-targets.js";

it("follows only a target's later states, or those of its replacement", () => {
  const targets = new CdcTargets(() => ({ links: "self,us" }));
  expect(targets.isNeeded("shop")).toBe(true);
  targets.record("us", { clusterId: "a", index: 7, names: ["shop"] });
  expect([targets.isNeeded("shop"), targets.isNeeded("users")]).toEqual([false, true]);
  const isNews = (clusterId: string, index: number) =>
    targets.isNews("us", { clusterId, index, names: [] });
  expect([isNews("a", 6), isNews("a", 8), isNews("b", 1)]).toEqual([false, true, true]);
  expect(targets.droppedBy("us", ["users"])).toEqual(["shop"]);
});
