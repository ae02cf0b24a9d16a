// Before the cutover, versions are hashes of the source's values, not positions in a shard's log.
import { describe, expect, it } from "vitest";
import { connect, text } from "../../../src/sdk/index.js";
import { hasRedis7 } from "../../support/redis-server.js";
import { MigrationStage } from "./migration-stage.js";

describe.skipIf(!hasRedis7())("after a cutover (needs redis-server 7 or newer)", () => {
  it("the tokens of earlier sessions report no lost write", async () => {
    await using stage = await MigrationStage.start("eviction=adaptive");
    await stage.cutOver(" --allow-eviction");
    await stage.must("import back");
    await using cache = await connect({ endpoints: [stage.node.endpoint], shared: false });
    const [writer, reader] = [cache.session(), cache.session()];
    await writer.namespace("default", { codec: text }).set("cart", "lamp");
    await reader.namespace("default").get("cart");
    await stage.must("import switch --allow-eviction");
    for (const { token } of [writer, reader]) {
      const items = cache.session(token).namespace("default", { codec: text });
      expect(await items.get("cart")).toBe("lamp");
    }
  });
});
