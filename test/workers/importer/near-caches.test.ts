// A near cache keeps items from before a rollback, while the source server takes the writes.
import { describe, expect, it, vi } from "vitest";
import { connect, text } from "../../../src/sdk/index.js";
import { Copier } from "../../../src/workers/importer/copier.js";
import { eventually } from "../../eventually.js";
import { hasRedis7 } from "../../support/redis-server.js";
import { MigrationStage } from "./migration-stage.js";

describe.skipIf(!hasRedis7())("after a rollback (needs redis-server 7 or newer)", () => {
  it("a client reads its own writes before the importer has copied them", async () => {
    await using stage = await MigrationStage.start("eviction=adaptive");
    const keys = ["deleted", "set", "incremented", "invalidated"];
    await stage.redis.mset(keys.flatMap((key) => [key, 1]));
    await stage.cutOver(" --allow-eviction");
    const near = { maxBytes: "1mb" };
    await using cache = await connect({ endpoints: [stage.node.endpoint], shared: false, near });
    const items = cache.namespace("default", { codec: text });
    const read = () => Promise.all(keys.map((key) => items.get(key)));
    await eventually(async () => {
      await read();
      expect(cache.near?.items).toBe(keys.length);
    });
    using _ = vi.spyOn(Copier.prototype, "start").mockReturnValue();
    await stage.must("import back");
    await read();
    expect(cache.near?.items).toBe(keys.length);
    await items.delete("deleted");
    await items.set("set", "2");
    await items.increment("incremented");
    await items.invalidateKeys(["invalidated"]);
    expect(await read()).toEqual([undefined, "2", "2", undefined]);
  });
});
